#include "kafka/groups/group_requests.h"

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
