/* The output of a connection: its responses in order, and its end. No function here frees or
 * begins a request, so any part of the broker may call them at any time. */
#include "broker/sessions/isolation.h"
#include "broker/sessions/quotas.h"
#include "broker/sessions/requests.h"

#include "base/log.h"

static void conn_send(struct broker *b, struct conn *c, struct request_row *row)
{
    ASSERT(row->state == ROW_DONE);
    struct effect *e = broker_effect(b, EFFECT_SEND);
    e->conn = c->id;
    e->parts_n = row->send_n;
    e->part = arena_alloc(&b->fx->arena, row->send_n * sizeof *e->part);
    memcpy(e->part, row->send, row->send_n * sizeof *e->part);
    row->send_n = 0; /* the references went into the effect */
    row->state = ROW_SENT;
    quotas_rest(b, c, row->header.api_key);
    b->metrics.bytes_out += row->send_bytes;
    metric_observe(&b->metrics.api[WIRE_SLOT(row->header.api_key)].latency,
                   b->now_ms - row->received_ms);
}

/* Kafka sends a connection's responses in the order of its requests, so each one waits for all
 * before it. Nothing is sent on a connection that is closing. */
void conn_send_responses(struct broker *b, struct conn *c)
{
    if (c->closing)
        return;
    for (struct request_row *row = c->first; row && row_is_answered(row); row = row->next)
        if (row->state == ROW_DONE)
            conn_send(b, c, row);
}

/* The responses that were given before the close are sent before it. */
static void conn_emit_close(struct broker *b, struct conn *c, const char *why)
{
    conn_send_responses(b, c);
    struct effect *e = broker_effect(b, EFFECT_CLOSE);
    e->conn = c->id;
    e->message = why;
    c->closing = true;
}

void conn_end(struct broker *b, struct conn *c, const char *why)
{
    if (c->closing)
        return;
    b->metrics.conns_refused++;
    conn_emit_close(b, c, why);
}

void conn_close(struct broker *b, struct conn *c, const char *why)
{
    if (c->closing)
        return;
    log_event(LOG_INFO, "broker", "connection closed", LOG_I("conn", c->id), LOG_S("peer", c->peer),
              LOG_T("why", why));
    conn_end(b, c, arena_strdup(&b->fx->arena, slice_str(why)));
}

/* A stopping node reads no more requests, but its disk can keep it running for long. A client
 * whose connection stayed open would wait all that time instead of asking another node. */
void conn_close_if_finished(struct broker *b, struct conn *c)
{
    if (c->first || c->closing)
        return;
    if (b->sessions.is_stopping && c->node == PEER_CLIENT)
        conn_emit_close(b, c, "this node is stopping");
    else if (c->is_dismissed && c->dismiss_ms)
        conn_end(b, c, ISOLATION_REASON);
}
