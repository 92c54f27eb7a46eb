/* Restores which share groups come from release 0.3.0 or earlier (catalogue/editions/origin.h). */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "catalogue/editions/origin.h"

static int ask_if_exists(struct kafka *k, struct slice group, bool *exists, struct err *err)
{
    struct wire_share_group_describe_request req = wire_share_group_describe_request_default;
    void *response = NULL;
    int32_t node;
    req.group_ids = &group;
    req.group_ids_n = 1;
    int rc = kafka_coordinator(k, group, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_SHARE_GROUP_DESCRIBE, 1, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_share_group_describe_response *r = response;
    *exists = r->groups_n == 1 && r->groups[0].error_code != WIRE_E_GROUP_ID_NOT_FOUND;
    return *exists ? kafka_error(r->groups[0].error_code, "group", group, -1, err) : 0;
}

/* A group that the cluster already has keeps its own origin. */
static bool is_new_group(struct restore *r, struct slice group)
{
    struct err why;
    int64_t since_ms = 0;
    bool exists = false;
    int rc;
    if (!r->beside)
        return true;
    do
        rc = ask_if_exists(&r->l.k, group, &exists, &why);
    while (kafka_again(&r->l.k, rc, &since_ms));
    if (rc != 0)
        restore_failed(r, "the options of the group", group, &why);
    if (rc == ERR_UNAVAILABLE) /* do not wait as long again for each other group */
        r->l.k.trouble_max_ms = BOUNDS_LEADERLESS_MS;
    return rc == 0 && !exists;
}

static bool is_restored_queue(struct restore *r, const struct offset *o)
{
    const struct manifest_topic *t = manifest_topic(&r->m, (const char *)o->topic.p);
    return o->queue.n > 0 && t != NULL && r->state[t - r->m.topic] != TOPIC_SKIPPED &&
           r->state[t - r->m.topic] != TOPIC_FAILED;
}

/* Nodes before release 0.5.0 reject these units as invalid, and have no use for them. */
static void send_marks(struct restore *r, struct bytes *units)
{
    struct answer a = {0};
    struct err why;
    bytes_add_u8(units, ']');
    if (restore_send_units(r, bytes_slice(units), false, &a) != 0 ||
        (a.status / 100 != 2 && strcmp(answer_text(a.json, "code"), "units.invalid") != 0)) {
        (void)err_set(&why, ERR_UNAVAILABLE, "the cluster has not stored them");
        restore_failed(r, "the options of", SLICE_LIT("share groups"), &why);
    }
    answer_free(&a);
    bytes_clear(units);
}

void restore_group_origins(struct restore *r, const struct offsets *saved)
{
    struct bytes units = {0};
    struct slice last = SLICE_NULL;
    size_t n = 0;
    for (size_t i = 0; i < saved->n && !r->dry_run; i++) {
        const struct offset *o = saved->item[i];
        if (slice_eq(o->group, last) || !is_restored_queue(r, o))
            continue;
        last = o->group;
        if (!archive_group_is_earlier(r->saved.archive, last) || !is_new_group(r, last))
            continue;
        bytes_printf(&units, "%c{\"" ORIGIN_GROUP_UNIT "\":\"", units.n > 0 ? ',' : '[');
        hex_add(&units, last);
        bytes_add_str(&units, "\"}");
        if (++n % ORIGIN_REQUEST_MARKS_MAX == 0)
            send_marks(r, &units);
    }
    if (units.n > 0)
        send_marks(r, &units);
    bytes_free(&units);
}
