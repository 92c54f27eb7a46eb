#include "commands/records/internal.h"

enum { OBSERVED_USERS_MAX = 50 }; /* of one topic */

static double count_of_flow(const cJSON *flow, const char *name)
{
    return cJSON_GetNumberValue(output_member(flow, name));
}

static void describe_flow(const cJSON *flow, const char *verb, struct bytes *out)
{
    const cJSON *service = output_member(flow, "service");
    bytes_printf(out, "the %s %s", answer_text(flow, "identified_by"), answer_text(flow, "name"));
    if (strcmp(answer_text(service, "kind"), "producer") == 0)
        bytes_printf(out, " of the service %s", answer_text(service, "name"));
    bytes_printf(out, " %s, last at %s", verb, answer_text(flow, "last_seen"));
}

int observed_users_tell(struct cli *c, const char *topic, enum observed which,
                        void (*tell)(void *arg, const char *topic, const char *detail), void *arg)
{
    static const char *const lists[][2] = {{"producers", "wrote"},
                                           {"groups", "read"},
                                           {"consumers", "read"},
                                           {"http_readers", "read over HTTP"}};
    struct bytes text = {0};
    struct answer a = {0};
    bytes_add_str(&text, "/v1/flows");
    query_add(&text, "topic", topic);
    query_add(&text, "services", "true");
    int rc = answer_any(c, "GET", bytes_cstr(&text), NULL, &a);
    const cJSON *item = cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(a.json, "items"), 0);
    size_t n = 0;
    for (size_t i = 0; i < (which == OBSERVED_WRITERS ? 1 : sizeof lists / sizeof *lists); i++) {
        const cJSON *flow;
        cJSON_ArrayForEach(flow, cJSON_GetObjectItemCaseSensitive(item, lists[i][0]))
        {
            if (n++ >= OBSERVED_USERS_MAX)
                continue;
            bytes_clear(&text);
            bool has_failed = i == 0 && count_of_flow(flow, "records") == 0 &&
                              count_of_flow(flow, "rejected") > 0;
            describe_flow(flow, has_failed ? "tried to write" : lists[i][1], &text);
            if (which == OBSERVED_WRITERS && *answer_text(flow, "client_id"))
                bytes_printf(&text, ", with the client ID %s", answer_text(flow, "client_id"));
            tell(arg, topic, bytes_cstr(&text));
        }
    }
    if (n > OBSERVED_USERS_MAX) {
        bytes_clear(&text);
        bytes_printf(&text, "writ flows lists %zu more clients", n - OBSERVED_USERS_MAX);
        tell(arg, topic, bytes_cstr(&text));
    }
    if (which == OBSERVED_ALL &&
        cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(item, "groups_hidden")))
        tell(arg, topic, "it is read by groups that you may not view");
    if (rc == 0 && a.status != 200)
        tell(arg, topic, "its clients are not known, because its flows could not be read");
    else if (cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(item, "missing")) > 0)
        tell(arg, topic, "not all nodes responded, so it may have further clients");
    answer_free(&a);
    bytes_free(&text);
    return rc;
}
