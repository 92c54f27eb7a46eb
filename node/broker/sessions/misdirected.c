#include "broker/sessions/misdirected.h"

enum { STAY_MS = 1000 }; /* the client first gets errors that explain the matter */

static bool is_kafka_client(const struct conn *c)
{
    return conn_is_application(c) && !c->by_gateway;
}

/* Commits are missing, because consumers that assign their partitions send them by default. */
static bool needs_primary(int16_t api_key)
{
    switch (api_key) {
    case WIRE_PRODUCE:
    case WIRE_INIT_PRODUCER_ID:
    case WIRE_ADD_PARTITIONS_TO_TXN:
    case WIRE_ADD_OFFSETS_TO_TXN:
    case WIRE_TXN_OFFSET_COMMIT:
    case WIRE_END_TXN:
    case WIRE_JOIN_GROUP:
    case WIRE_HEARTBEAT:
    case WIRE_CONSUMER_GROUP_HEARTBEAT:
    case WIRE_SHARE_GROUP_HEARTBEAT:
    case WIRE_SHARE_FETCH:
        return true;
    default:
        return false;
    }
}

bool misdirected_must_leave(const struct broker *b, struct conn *c, int16_t api_key)
{
    if (!is_kafka_client(c) || !needs_primary(api_key))
        return false;
    if (!c->stays_until_ms)
        c->stays_until_ms = b->now_ms + STAY_MS;
    return b->now_ms >= c->stays_until_ms;
}

void misdirected_close_all(struct broker *b)
{
    size_t at = 0;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        if (is_kafka_client(c) && !c->closing)
            conn_end(b, c, MISDIRECTED_REASON);
}
