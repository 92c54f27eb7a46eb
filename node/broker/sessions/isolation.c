#include "broker/sessions/isolation.h"
#include "broker/sessions/requests.h"

enum {
    /* Both exceed the longest pause of Java's client between metadata requests, which is 1 s. */
    PATIENCE_MS = 1250,
    REFUSAL_MS = 1250,
    DIVERSION_MS = 3000, /* for a new connection with a login, and a few requests for metadata */
    SWEEP_MS = 250,
    REFUSED_MAX = 65536,
};

/* Another node may have a better response to these. Produce and Fetch report their results. */
static bool depends_on_roles(int16_t api_key)
{
    switch (api_key) {
    case WIRE_METADATA:
    case WIRE_FIND_COORDINATOR:
    case WIRE_JOIN_GROUP:
    case WIRE_SYNC_GROUP:
    case WIRE_HEARTBEAT:
    case WIRE_CONSUMER_GROUP_HEARTBEAT:
    case WIRE_SHARE_GROUP_HEARTBEAT:
    case WIRE_SHARE_FETCH:
    case WIRE_SHARE_ACKNOWLEDGE:
    case WIRE_OFFSET_COMMIT:
    case WIRE_OFFSET_FETCH:
    case WIRE_INIT_PRODUCER_ID:
    case WIRE_ADD_PARTITIONS_TO_TXN:
    case WIRE_ADD_OFFSETS_TO_TXN:
    case WIRE_TXN_OFFSET_COMMIT:
    case WIRE_END_TXN:
        return true;
    default:
        return false;
    }
}

static void begin_waiting(const struct broker *b, struct conn *c)
{
    if (!c->dismiss_ms && conn_should_leave(b, c))
        c->dismiss_ms = b->now_ms + PATIENCE_MS;
}

/* librdkafka sends the requests of groups on a connection of their own. */
static bool needs_disconnection(int16_t api_key)
{
    return api_key == WIRE_PRODUCE || (depends_on_roles(api_key) && api_key != WIRE_METADATA &&
                                       api_key != WIRE_FIND_COORDINATOR);
}

/* A consumer that is working through stored records also asks for metadata. */
void isolation_note_request(const struct broker *b, struct conn *c, int16_t api_key)
{
    c->has_old_metadata |= api_key == WIRE_METADATA;
    c->diversion.is_useless |= needs_disconnection(api_key);
    if (depends_on_roles(api_key) && !(c->is_served && api_key == WIRE_METADATA))
        begin_waiting(b, c);
}

void isolation_note_result(const struct broker *b, struct conn *c, bool is_served)
{
    if (!c)
        return;
    c->is_served = is_served;
    if (is_served)
        c->dismiss_ms = c->diversion.until_ms = 0;
    else
        begin_waiting(b, c);
}

/* ---- librdkafka's consumer ---- */

void isolation_note_dead_end(const struct broker *b, struct conn *c)
{
    if (conn_should_leave(b, c))
        c->diversion.is_useless = true;
}

/* A client that has been diverted also finds its coordinator through the other node. */
static bool stays_connected(const struct conn *c)
{
    return c->diversion.is_reader && (c->diversion.is_possible || !c->diversion.is_useless);
}

/* A connection that only asks for metadata is diverted too, because the client may have a second
 * one to this node under a bootstrap name. */
void isolation_note_reader(const struct broker *b, struct conn *c)
{
    ASSERT(conn_should_leave(b, c));
    c->diversion.is_reader = true;
    if (!stays_connected(c) || !c->dismiss_ms || b->now_ms < c->dismiss_ms)
        return;
    c->diversion.count++;
    c->diversion.until_ms = b->now_ms + DIVERSION_MS;
    /* In between, the client returns and gets any records that have become readable. */
    c->dismiss_ms = c->diversion.until_ms + PATIENCE_MS;
}

void isolation_note_fetch(const struct broker *b, struct conn *c, bool is_replicated)
{
    c->diversion.is_possible = is_replicated;
    isolation_note_reader(b, c);
}

/* Any leader in this node's view may be down or replaced, so the other replicas take turns. */
int32_t isolation_diverted_leader(const struct broker *b, const struct conn *c,
                                  const struct view_partition *p)
{
    if (p->replicas_n < 2)
        return p->leader;
    int32_t self = b->config.node_id, last = p->replicas_n - 1;
    if (!view_ids_have(p->replicas, p->replicas_n, self))
        return p->replicas[c->diversion.count % (uint32_t)p->replicas_n];
    int32_t node = p->replicas[c->diversion.count % (uint32_t)last];
    return node == self ? p->replicas[last] : node;
}

/* ---- Java's client ----
 *
 * After unchanged metadata it delays its next request for them, but reconnects at once, and then
 * prefers the open connection. Its new connections are therefore refused until it has asked another
 * node. */

static uint64_t client_key(const struct broker *b, const struct conn *c)
{
    return hash_bytes(slice_str(c->client_id), hash_bytes(access_host(c->peer), b->config.seed)) |
           1;
}

static bool is_java(const struct conn *c)
{
    return slice_starts(slice_str(c->software), SLICE_LIT("apache-kafka-java/"));
}

static void begin_refusal(struct broker *b, const struct conn *c)
{
    struct idmap *refused = &b->sessions.refused[0];
    if (is_java(c) && refused->n < REFUSED_MAX && !idmap_get(refused, client_key(b, c)))
        idmap_put(refused, client_key(b, c), refused);
}

_Static_assert(REFUSAL_MS == SESSIONS_REFUSALS * SWEEP_MS, "one set for each sweep");

static void age_refusals(struct sessions *s)
{
    idmap_free(&s->refused[SESSIONS_REFUSALS - 1]);
    memmove(s->refused + 1, s->refused, (SESSIONS_REFUSALS - 1) * sizeof *s->refused);
    s->refused[0] = (struct idmap){0};
}

void isolation_check_client(struct broker *b, struct conn *c)
{
    if (!conn_should_leave(b, c) || !is_java(c))
        return;
    for (size_t i = 0; i < SESSIONS_REFUSALS && !c->closing; i++)
        if (idmap_get(&b->sessions.refused[i], client_key(b, c)))
            conn_end(b, c, ISOLATION_REASON);
}

/* ---- Closing ---- */

/* Other requests, such as a read from tiered storage, are never interrupted. */
static bool may_wait_for_peers(const struct request_row *row)
{
    int16_t key = row->header.api_key;
    return key == WIRE_FETCH ? !row->conn->is_served : key == WIRE_PRODUCE || depends_on_roles(key);
}

/* A connection is closed between requests if possible, so that no stored batch is sent again. */
static void look_at(struct broker *b, struct conn *c)
{
    struct request_row *row = conn_first_unanswered(c);
    bool may_close = !row || may_wait_for_peers(row);
    if (row) /* the request may have arrived before the isolation */
        c->diversion.is_useless |= needs_disconnection(row->header.api_key);
    if (may_close && row && b->now_ms - row->received_ms >= PATIENCE_MS) {
        begin_waiting(b, c);
        if (row->header.api_key == WIRE_FETCH && row->state == ROW_ACTIVE)
            row_call(b, row, row->handler->hurry);
        if (c->is_dismissed && !conn_first_unanswered(c))
            return; /* it is closed when this last response has been sent */
    }
    if (!may_close || stays_connected(c) || !c->dismiss_ms || b->now_ms < c->dismiss_ms) {
        c->is_dismissed = false;
        return;
    }
    if (c->has_old_metadata)
        begin_refusal(b, c);
    if (c->is_dismissed || !conn_first_unanswered(c))
        conn_end(b, c, ISOLATION_REASON);
    c->is_dismissed = true;
}

static void sweep(struct broker *b, struct broker_timer *timer)
{
    size_t at = 0;
    age_refusals(&b->sessions);
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        if (!c->closing && conn_should_leave(b, c))
            look_at(b, c);
    broker_timer_set(b, timer, SWEEP_MS);
}

void isolation_set(struct broker *b, bool is_isolated)
{
    struct sessions *s = &b->sessions;
    size_t at = 0;
    b->is_isolated = is_isolated;
    s->isolation_timer.fire = sweep;
    if (is_isolated) {
        broker_timer_set(b, &s->isolation_timer, 0);
        return;
    }
    broker_timer_stop(b, &s->isolation_timer);
    for (size_t i = 0; i < SESSIONS_REFUSALS; i++)
        age_refusals(s);
    for (struct conn *c; (c = idmap_next(&s->conns, &at));) {
        c->dismiss_ms = 0;
        c->is_dismissed = c->has_old_metadata = false;
        c->diversion = (struct diversion){0};
    }
}
