#include "broker/sessions/off_primary.h"

#include "base/log.h"
#include "catalogue/standby/site_addresses.h"

enum {
    STAY_MS = 1000, /* the client first gets errors that explain the matter */
    MISDIRECTED_MAX = 65536,
};

static const char NOT_PRIMARY[] = "this site is not the primary";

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

static bool is_on_closed_listener(const struct broker *b, const struct conn *c)
{
    return (b->sessions.closed_listeners >> c->listener & 1U) != 0;
}

bool off_primary_refuse(struct broker *b, struct conn *c)
{
    if (!b->view || c->closing || !conn_is_off_primary(b, c) || !is_on_closed_listener(b, c))
        return false;
    conn_end(b, c, NOT_PRIMARY);
    return true;
}

/* All connections of a client are closed, or a consumer would keep this site's leaders. */
static uint64_t client_of(const struct broker *b, const struct conn *c)
{
    uint64_t hash = hash_bytes(access_host(c->peer), b->config.seed);
    return hash_bytes(slice_str(c->client_id), hash_bytes(conn_principal(c), hash)) | 1;
}

static void close_misdirected(struct broker *b, struct broker_timer *timer)
{
    size_t at = 0;
    (void)timer;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        if (!c->closing && conn_is_off_primary(b, c) &&
            idmap_get(&b->sessions.misdirected, client_of(b, c)))
            conn_end(b, c, NOT_PRIMARY);
    idmap_free(&b->sessions.misdirected);
}

void off_primary_note_request(struct broker *b, const struct conn *c, int16_t api_key)
{
    struct sessions *s = &b->sessions;
    if (!needs_primary(api_key) || s->misdirected.n == MISDIRECTED_MAX ||
        idmap_get(&s->misdirected, client_of(b, c)))
        return;
    idmap_put(&s->misdirected, client_of(b, c), s);
    s->off_primary_timer.fire = close_misdirected;
    if (!broker_timer_is_set(&s->off_primary_timer))
        broker_timer_set(b, &s->off_primary_timer, STAY_MS);
}

static uint32_t find_closed_listeners(const struct broker *b)
{
    const struct broker_config *c = &b->config;
    uint32_t closed = site_refuses_kafka(b->view, c->after_handover, SLICE_LIT(""));
    for (size_t i = 0; i < c->listeners_n; i++)
        if (site_refuses_kafka(b->view, c->listener[i].after_handover, c->listener[i].name))
            closed |= 2U << i;
    return closed;
}

void off_primary_view_moved(struct broker *b, bool has_left)
{
    uint32_t closed = find_closed_listeners(b);
    bool closes_more = (closed & ~b->sessions.closed_listeners) != 0;
    size_t at = 0;
    b->sessions.closed_listeners = closed;
    if (closes_more)
        log_event(LOG_INFO, "site", "listeners refuse clients, because this site has handed over",
                  LOG_T("do", "point the clients at the primary; writ status names the listeners"));
    if (!closes_more && !has_left)
        return;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        if (conn_is_off_primary(b, c) && !c->closing && (has_left || is_on_closed_listener(b, c)))
            conn_end(b, c, NOT_PRIMARY);
}
