#include "kafka/groups/group_requests.h"
#include "broker/lease.h"

int16_t subscription_refused(const struct broker *b, const struct request_row *row,
                             const struct slice *topic, int32_t topics_n, const char **why)
{
    int16_t error = 0;
    for (int32_t i = 0; !error && i < topics_n; i++)
        error = access_refused_text(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, topic[i], why);
    return error;
}

int16_t heartbeat_overruled(bool may_be_old, const struct group_reply *reply,
                            int16_t response_error)
{
    /* A coordinator that may have been replaced must not confirm the member's state. */
    if (may_be_old)
        return WIRE_E_NOT_COORDINATOR;
    if (response_error)
        return 0;
    return reply->error;
}

int16_t commit_await_view(const struct broker *b, struct group_commit_item *item, size_t items_n)
{
    int16_t error = 0;
    if (lease_confirmed(b))
        return 0;
    for (size_t i = 0; i < items_n; i++) {
        if (item[i].error != WIRE_E_UNKNOWN_TOPIC_OR_PARTITION ||
            topic_is_known_as_deleted(b, item[i].topic))
            continue;
        item[i].error = 0;
        error = WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    }
    return error;
}

int32_t distinct_group_ids(struct broker *b, struct request_row *row, const struct slice *id,
                           int32_t ids_n, struct slice **out)
{
    struct map seen;
    int32_t n = 0;
    map_init(&seen, broker_random(b));
    *out = arena_alloc(&row->arena, (size_t)ids_n * sizeof **out);
    for (int32_t i = 0; i < ids_n; i++)
        if (!map_put(&seen, id[i], row))
            (*out)[n++] = id[i];
    map_free(&seen);
    return n;
}
