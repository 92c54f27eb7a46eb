#include "broker/sessions/sessions.h"

static void close_at_once(struct broker *b, struct conn *c)
{
    struct effect *e = broker_effect(b, EFFECT_CLOSE);
    e->conn = c->id;
    e->message = "the node has too many connections";
    e->at_once = true;
    c->closing = true;
    broker_timer_stop(b, &c->refusal);
    connections_remove(b->sessions.connections, &c->place);
}

static void close_displaced(struct broker *b, struct connection *displaced)
{
    if (displaced)
        close_at_once(b, OWNER_OF(displaced, struct conn, place));
}

static void on_refusal_due(struct broker *b, struct broker_timer *timer)
{
    close_at_once(b, OWNER_OF(timer, struct conn, refusal));
}

/* A refused client gets no error code, because some clients never retry after a failed login. */
bool conn_limit_admit(struct broker *b, struct conn *c)
{
    if (c->place.state == CONNECTION_ADMITTED && c->place.holder == c->holder)
        return true;
    struct connection_verdict v =
        connections_admit(b->sessions.connections, &c->place, c->holder, 0);
    close_displaced(b, v.displaced);
    if (v.is_admitted)
        return true;
    connections_dismiss(b->sessions.connections, &c->place);
    c->closing = true;
    c->refusal.fire = on_refusal_due;
    broker_timer_set(b, &c->refusal, BROKER_REFUSAL_MS);
    return false;
}

void conn_limit_opened(struct broker *b, struct conn *c, const struct event *ev)
{
    if (c->node != PEER_CLIENT || c->closing)
        return;
    c->is_beyond_limit = ev->visitor.beyond_limit;
    if (c->is_beyond_limit) {
        holder_count(c->holder, USAGE_CONNECTIONS, 1);
        return;
    }
    int64_t spare = ev->connections_left ? ev->connections_left - 1 : INT64_MAX;
    connection_note(&c->place, b->now_ms, false);
    close_displaced(
        b, connections_arrive(b->sessions.connections, &c->place, access_host(c->peer), spare));
    if (!c->login_needed)
        (void)conn_limit_admit(b, c);
}

void conn_limit_closed(struct broker *b, struct conn *c)
{
    if (c->is_beyond_limit)
        holder_count(c->holder, USAGE_CONNECTIONS, -1);
    broker_timer_stop(b, &c->refusal);
    connections_remove(b->sessions.connections, &c->place);
}
