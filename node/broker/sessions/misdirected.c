#include "broker/sessions/misdirected.h"

enum {
    STAY_MS = 1000, /* the client first gets errors that explain the matter */
    CLIENTS_MAX = 65536,
};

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

/* All connections of a client go, or a consumer would keep this site's leaders. */
static uint64_t client_of(const struct broker *b, const struct conn *c)
{
    uint64_t hash = hash_bytes(access_host(c->peer), b->config.seed);
    return hash_bytes(slice_str(c->client_id), hash_bytes(conn_principal(c), hash)) | 1;
}

/* `clients` is NULL for all. */
static void close_clients(struct broker *b, const struct idmap *clients)
{
    size_t at = 0;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        if (conn_is_off_primary(b, c) && !c->closing &&
            (!clients || idmap_get(clients, client_of(b, c))))
            conn_end(b, c, "this site is not the primary");
}

static void close_noted(struct broker *b, struct broker_timer *timer)
{
    (void)timer;
    close_clients(b, &b->sessions.misdirected);
    idmap_free(&b->sessions.misdirected);
}

void misdirected_note(struct broker *b, const struct conn *c, int16_t api_key)
{
    struct sessions *s = &b->sessions;
    if (!needs_primary(api_key) || s->misdirected.n == CLIENTS_MAX ||
        idmap_get(&s->misdirected, client_of(b, c)))
        return;
    idmap_put(&s->misdirected, client_of(b, c), s);
    s->misdirected_timer.fire = close_noted;
    if (!broker_timer_is_set(&s->misdirected_timer))
        broker_timer_set(b, &s->misdirected_timer, STAY_MS);
}

void misdirected_close_all(struct broker *b)
{
    close_clients(b, NULL);
}
