/* Connections: opens and frees them, and decodes their frames into requests. */
#include "broker/sessions/fetch_session.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/login.h"
#include "broker/sessions/off_primary.h"
#include "broker/sessions/permissions.h"
#include "broker/sessions/quotas.h"
#include "broker/sessions/requests.h"
#include "broker/sessions/sessions.h"
#include "broker/sessions/share_session.h"

#include "base/log.h"

#include <inttypes.h>

/* The response to a peer call does not wait for those to earlier requests. */
static void conn_send_aside(struct broker *b, uint64_t id, struct buf *frame)
{
    const struct conn *c = idmap_get(&b->sessions.conns, id);
    if (!c || c->closing) {
        buf_unref(frame);
        return;
    }
    struct effect *e = broker_effect(b, EFFECT_SEND);
    e->conn = c->id;
    e->parts_n = 1;
    e->part = arena_zalloc(&b->fx->arena, 1, sizeof *e->part);
    e->part->buf = frame;
    e->part->bytes = buf_bytes(frame);
    b->metrics.bytes_out += frame->n;
}

/* ---- connections ---- */

void conn_stop_all(struct broker *b)
{
    size_t at = 0;
    b->sessions.is_stopping = true;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        conn_close_if_finished(b, c);
}

/* While a backup is restored into an empty cluster clients find it as if it were not there yet:
 * they try again until it has its topics, records and offsets. */
static bool conn_turn_away(struct broker *b, struct conn *c)
{
    if (c->node != PEER_CLIENT || c->administers || c->closing || !b->view)
        return false;
    /* During a hold, links go on copying, and the gateway rejects its own clients. */
    bool is_held = b->view->hold.cluster == HOLD_ALL && !c->by_gateway && !c->is_link;
    if (b->view->restore != RESTORE_ALONE && !is_held)
        return false;
    conn_end(b, c,
             b->view->restore == RESTORE_ALONE ? "a backup is being restored"
                                               : "the cluster is held until writ restore --open");
    return true;
}

static void conn_resume_polls(struct broker *b)
{
    struct idmap polls = b->sessions.view_polls;
    size_t at = 0;
    b->sessions.view_polls = (struct idmap){0};
    for (struct request_row *row; (row = idmap_next(&polls, &at));)
        row_call(b, row, row->handler->resume);
    idmap_free(&polls);
}

static void conn_turn_away_all(struct broker *b)
{
    size_t at = 0, n = 0;
    struct conn *c;
    if (b->view->restore != RESTORE_ALONE && b->view->hold.cluster != HOLD_ALL)
        return;
    while ((c = idmap_next(&b->sessions.conns, &at)))
        n += conn_turn_away(b, c);
    if (n)
        log_event(LOG_INFO, "broker", "clients are sent away while a backup is restored",
                  LOG_I("connections", n));
}

void conn_view_moves(struct broker *b)
{
    b->sessions.is_switching_view = true;
}

void conn_view_moved(struct broker *b)
{
    login_view_moved(b);
    conn_resume_polls(b);
    conn_turn_away_all(b);
    b->sessions.is_switching_view = false;
}

void conn_open(struct broker *b, const struct event *ev)
{
    const struct broker_visitor *who = &ev->visitor;
    struct conn *c = MEM_NEW(struct conn);
    ASSERT(who->listener <= b->config.listeners_n);
    c->id = ev->conn;
    c->node = ev->node;
    c->peer = slice_of(mem_strndup((const char *)ev->peer.p, ev->peer.n), ev->peer.n);
    c->listener = who->listener;
    c->login_needed = who->login_needed;
    c->by_gateway = who->by_gateway;
    c->by_api = who->caller && !who->by_gateway;
    c->backs_up = who->backs_up;
    memcpy(c->request_id, who->request_id, sizeof c->request_id);
    if (who->caller)
        c->caller = *who->caller;
    else if (who->principal.n && !caller_enter(&c->caller, CALLER_CERTIFICATE, who->principal))
        conn_close(b, c, "no principal can have the name in the certificate");
    caller_set_address(&c->caller, c->peer);
    conn_set_holder(b, c);
    idmap_put(&b->sessions.conns, c->id, c);
    c->order = ++b->metrics.conns_opened;
    login_opened(b, c);
    if (!conn_turn_away(b, c) && !off_primary_refuse(b, c))
        quotas_conn_opened(b, c);
    conn_limit_opened(b, c, ev);
    conn_close_if_finished(b, c);
}

const struct broker_listener *conn_listener(const struct broker *b, const struct conn *c)
{
    return c->listener ? &b->config.listener[c->listener - 1] : NULL;
}

static void conn_free(struct broker *b, struct conn *c)
{
    backlog_conn_gone(b, c);
    requests_conn_gone(b, c);
    conn_limit_closed(b, c);
    quotas_conn_gone(b, c);
    login_closed(b, c);
    fetch_session_end(b, c);
    share_sessions_lose(b, c);
    rights_free(b, c);
    idmap_remove(&b->sessions.conns, c->id);
    holder_unref(c->holder);
    mem_free((void *)c->peer.p);
    mem_free(c);
}

void conn_gone(struct broker *b, uint64_t id)
{
    struct conn *c = idmap_get(&b->sessions.conns, id);
    if (!c)
        return;
    conn_free(b, c);
    b->metrics.conns_closed++;
}

void conn_free_all(struct broker *b)
{
    size_t at = 0;
    struct conn *c;
    while ((c = idmap_next(&b->sessions.conns, &at))) {
        conn_free(b, c);
        at = 0; /* the map changed */
    }
    request_rows_free_all(b);
    idmap_free(&b->sessions.view_polls);
}

/* ---- a frame ---- */

static void conn_remember_client(struct conn *c, struct slice client_id)
{
    size_t n = client_id.n < sizeof c->client_id - 1 ? client_id.n : sizeof c->client_id - 1;
    if (!slice_eq(slice_str(c->client_id), slice_of(client_id.p, n)))
        c->payer.edition = 0; /* another purse, perhaps */
    if (n)
        memcpy(c->client_id, client_id.p, n);
    c->client_id[n] = 0;
}

/* Decodes the body; false after closing the connection. */
static bool conn_decode(struct broker *b, struct conn *c, struct request_row *row)
{
    struct err err = {0};
    const struct wire_request_header *h = &row->header;
    if (wire_decode_request(h->api_key, h->api_version, row->body, &row->arena, &row->request,
                            &err) == 0)
        return true;
    b->metrics.api[WIRE_SLOT(h->api_key)].refused++;
    struct err why = {0};
    err_set(&why, ERR_INVALID, "request %s version %d cannot be read: %s",
            wire_api_find(h->api_key)->name, h->api_version, err.msg);
    conn_close(b, c, why.msg);
    return false;
}

/* Between nodes versions are spoken that clients are not told of; but only a few APIs. */
static bool conn_serves(const struct conn *c, const struct wire_api *api,
                        const struct wire_request_header *h)
{
    if (!api || h->api_version < api->first ||
        (wire_api_is_private(api->key) && !conn_has_private_apis(c)))
        return false;
    if (!peer_is_node(c->node))
        return h->api_version <= api->last;
    return h->api_version <= api->codec_last &&
           (h->api_key == WIRE_FETCH || h->api_key == WIRE_API_VERSIONS ||
            h->api_key == WIRE_OFFSET_FOR_LEADER_EPOCH);
}

/* A message of the login without Kafka's header stands for a SaslAuthenticate. */
static bool conn_read_bare(struct broker *b, struct conn *c, struct request_row *row)
{
    struct wire_sasl_authenticate_request *req = arena_zalloc(&row->arena, 1, sizeof *req);
    const char *refused = login_refuses(b, c, WIRE_SASL_AUTHENTICATE, row->frame->n);
    if (refused) {
        conn_close(b, c, refused);
        return false;
    }
    req->auth_bytes = buf_bytes(row->frame);
    row->header.api_key = WIRE_SASL_AUTHENTICATE;
    row->request = req;
    row->handler = b->config.handlers[WIRE_SASL_AUTHENTICATE];
    b->metrics.api[WIRE_SASL_AUTHENTICATE].requests++;
    return true;
}

/* Reads the header, selects the handler and decodes the body. Returns false after closing the
 * connection. */
static bool conn_read(struct broker *b, struct conn *c, struct request_row *row)
{
    struct err err = {0};
    const struct wire_request_header *h = &row->header;
    if (login_is_bare(c))
        return conn_read_bare(b, c, row);
    if (wire_decode_request_header(buf_bytes(row->frame), &row->header, &row->body, &err)) {
        conn_close(b, c, err.msg);
        return false;
    }
    const char *refused = login_refuses(b, c, h->api_key, row->frame->n);
    if (refused) {
        conn_close(b, c, refused);
        return false;
    }
    const struct wire_api *api = wire_api_find(h->api_key);
    if (api)
        row->handler = b->config.handlers[WIRE_SLOT(h->api_key)];
    row->is_unsupported = !conn_serves(c, api, h);
    if (row->is_unsupported && !(row->handler && row->handler->unknown_version)) {
        if (row->handler)
            b->metrics.api[WIRE_SLOT(h->api_key)].refused++;
        err_set(&err, ERR_UNSUPPORTED, "API key %d version %d is not supported", h->api_key,
                h->api_version);
        conn_close(b, c, err.msg);
        return false;
    }
    if (c->pending >= BROKER_PIPELINE_MAX) {
        conn_close(b, c, "too many requests without a response");
        return false;
    }
    b->metrics.api[WIRE_SLOT(h->api_key)].requests++;
    conn_remember_client(c, h->client_id);
    if (b->view && conn_is_off_primary(b, c))
        off_primary_note_request(b, c, h->api_key);
    if (b->is_isolated)
        isolation_note_request(b, c, h->api_key);
    return row->is_unsupported || conn_decode(b, c, row);
}

void conn_request(struct broker *b, uint64_t id, struct buf *frame)
{
    struct conn *c = idmap_get(&b->sessions.conns, id);
    if (!c || c->closing || b->failed) {
        buf_unref(frame);
        return;
    }
    b->metrics.bytes_in += frame->n + 4;
    if (peer_is_node(c->node) && peer_is_call(buf_bytes(frame))) {
        if (!peer_receive(b, id, frame, conn_send_aside))
            conn_close(b, c, "a call from another node cannot be read");
        return;
    }
    struct request_row *row = request_row_new(b);
    row->conn_id = id;
    row->frame = frame;
    if (!conn_read(b, c, row)) {
        request_row_free(b, row);
        return;
    }
    connection_note(&c->place, b->now_ms, false);
    backlog_add(b, c, row);
    requests_add(b, c, row);
}

int16_t conn_check_replica(const struct request_row *row, int32_t replica_id)
{
    bool node = row->conn && peer_is_node(row->conn->node);
    return node || replica_id < 0 ? 0 : WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
}

uint32_t broker_conn_pending(const struct broker *b, uint64_t conn)
{
    const struct conn *c = idmap_get(&b->sessions.conns, conn);
    if (!c)
        return 0;
    return (c->rest.place || c->is_backlogged) && !c->hung_up ? BROKER_CONN_PAUSED : c->pending;
}

void broker_conn_hung_up(struct broker *b, uint64_t conn)
{
    struct conn *c = idmap_get(&b->sessions.conns, conn);
    if (c)
        c->hung_up = true;
}

void broker_conn_took(struct broker *b, uint64_t conn, uint64_t took_ns)
{
    if (!quota_is_empty(b->sessions.quotas))
        quotas_charge(b, idmap_get(&b->sessions.conns, conn), QUOTA_REQUESTS, took_ns / 1000);
}
