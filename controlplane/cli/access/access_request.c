#include "cli/access/access.h"

#include "base/json_write.h"

static void print_request_state(const cJSON *response)
{
    const cJSON *change = output_member(response, "change"), *group = NULL;
    const char *team = answer_text(response, "team"), *before = "";
    if (cJSON_IsNumber(change))
        (void)printf("Requested: change %d waits for %s%s (writ change accept %d).\n",
                     change->valueint, *team ? "the team " : "an administrator", team,
                     change->valueint);
    (void)printf("%s%s may read %s in the consumer groups ",
                 cJSON_IsNumber(change) ? "After the approval, " : "Granted: ",
                 answer_text(response, "principal"), answer_text(response, "topic"));
    cJSON_ArrayForEach(group, output_member(response, "groups"))
    {
        (void)printf("%s%s", before, cJSON_GetStringValue(group));
        before = ", ";
    }
    (void)printf(" (Grant %s).\n", answer_text(response, "grant"));
}

int cli_access_request(struct cli *c)
{
    struct bytes path = {0}, body = {0};
    struct json_writer w;
    struct answer a;
    if (!cli_value(c, "reason"))
        return cli_usage(c, "--reason is required: tell the topic's team why you need access");
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_member_cstr(&w, "reason", cli_value(c, "reason"));
    if (cli_value(c, "team"))
        json_member_cstr(&w, "team", cli_value(c, "team"));
    json_end_object(&w);
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, c->argument[0]);
    bytes_add_str(&path, "/access-requests");
    int rc = answer_get(c, "POST", bytes_cstr(&path), &body, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        print_request_state(a.json);
    answer_free(&a);
    bytes_free(&body);
    bytes_free(&path);
    return rc;
}

bool cli_tell_discovered(const struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    bool is_discovered = answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
                         cJSON_IsTrue(output_member(a.json, "discovered"));
    if (is_discovered)
        (void)fprintf(stderr,
                      "You may read only the contract. To read records, run: writ access request "
                      "%s --reason TEXT\n",
                      topic);
    answer_free(&a);
    bytes_free(&path);
    return is_discovered;
}
