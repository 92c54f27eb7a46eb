/* Connections, and the order of answers: Kafka answers the requests of a connection in the order in
 * which they came, whatever each of them waits for. */
#include "broker/catalogue_wait.h"
#include "broker/sessions/fetch_session.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/login.h"
#include "broker/sessions/off_primary.h"
#include "broker/sessions/permissions.h"
#include "broker/sessions/quotas.h"
#include "broker/sessions/sessions.h"
#include "broker/sessions/share_session.h"

#include "base/log.h"
#include "wire/describe.h"

#include <inttypes.h>

enum { FREE_ROWS_MAX = 1024, ROW_ARENA_KEEP_BYTES = 64 << 10 };

/* ---- rows ---- */

static struct request_row *row_new(struct broker *b)
{
    struct request_row *row = b->sessions.free_rows;
    if (row) {
        b->sessions.free_rows = row->next;
        b->sessions.free_rows_n--;
        struct arena kept = row->arena;
        memset(row, 0, sizeof *row);
        row->arena = kept;
    } else {
        row = MEM_NEW(struct request_row);
        arena_init(&row->arena, 0);
    }
    row->id = ++b->sessions.next_row_id;
    row->received_ms = b->now_ms;
    idmap_put(&b->sessions.rows, row->id, row);
    return row;
}

static void row_free(struct broker *b, struct request_row *row)
{
    idmap_remove(&b->sessions.rows, row->id);
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    for (size_t i = 0; i < row->send_n; i++)
        buf_unref(row->send[i].buf);
    backlog_remove(b, row);
    buf_unref(row->frame);
    row->frame = NULL;
    if (b->sessions.free_rows_n < FREE_ROWS_MAX && row->arena.used_bytes <= ROW_ARENA_KEEP_BYTES) {
        arena_reset(&row->arena);
        row->next = b->sessions.free_rows;
        b->sessions.free_rows = row;
        b->sessions.free_rows_n++;
    } else {
        arena_free(&row->arena);
        mem_free(row);
    }
}

struct request_row *row_by_id(const struct broker *b, uint64_t id)
{
    return idmap_get(&b->sessions.rows, id);
}

void row_set_deadline(struct broker *b, struct request_row *row, int64_t wait_ms)
{
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    deadlines_add(&b->sessions.deadlines, &row->deadline, b->now_ms + wait_ms);
}

void row_drop(struct broker *b, struct request_row *row)
{
    ASSERT(!row->conn);
    row_free(b, row);
}

/* Kafka's tools show the host as Java prints an address: "/10.0.0.1". */
struct group_call row_group_call(struct request_row *row, uint32_t part)
{
    struct slice peer = row->conn ? row->conn->peer : SLICE_NULL;
    while (peer.n > 0 && peer.p[peer.n - 1] != ':')
        peer.n--;
    if (peer.n > 0)
        peer.n--;
    struct slice client = row->header.client_id;
    return (struct group_call){
        .request = row->id,
        .part = part,
        .version = row->header.api_version,
        .holder = row->conn ? row->conn->holder : NULL,
        .client_id = client.p ? client : SLICE_LIT(""),
        .client_host = slice_str(arena_printf(&row->arena, "/%.*s", SLICE_FMT(peer))),
    };
}

void row_group_reply(struct broker *b, const struct group_reply *reply)
{
    struct request_row *row = row_by_id(b, reply->request);
    if (row) /* NULL if its connection is gone */
        row->handler->group_reply(b, row, reply);
}

void row_resume(struct broker *b, uint64_t id)
{
    struct request_row *row = row_by_id(b, id);
    if (row && row->state == ROW_ACTIVE)
        row->handler->resume(b, row);
}

/* ---- sending ---- */

static void conn_send(struct broker *b, struct conn *c, struct request_row *row)
{
    struct effect *e = broker_effect(b, EFFECT_SEND);
    e->conn = c->id;
    e->parts_n = row->send_n;
    e->part = arena_alloc(&b->fx->arena, row->send_n * sizeof *e->part);
    memcpy(e->part, row->send, row->send_n * sizeof *e->part);
    row->send_n = 0; /* the references went into the effect */
    quotas_rest(b, c, row->header.api_key);
    b->metrics.bytes_out += row->send_bytes;
    metric_observe(&b->metrics.api[WIRE_SLOT(row->header.api_key)].latency,
                   b->now_ms - row->received_ms);
}

static void row_begin(struct broker *b, struct request_row *row)
{
    ASSERT(!b->sessions.is_switching_view);
    row->state = ROW_ACTIVE;
    row->handler->begin(b, row);
}

static void conn_emit_close(struct broker *b, struct conn *c, const char *why)
{
    struct effect *e = broker_effect(b, EFFECT_CLOSE);
    e->conn = c->id;
    e->message = why;
    c->closing = true;
}

/* A stopping node reads no more requests, but its disk can keep it running for long. A client
 * whose connection stayed open would wait all that time instead of asking another node. */
static void conn_close_if_finished(struct broker *b, struct conn *c)
{
    if (c->first || c->closing)
        return;
    if (b->sessions.is_stopping && c->node == PEER_CLIENT)
        conn_emit_close(b, c, "this node is stopping");
    else if (c->is_dismissed && c->dismiss_ms)
        conn_end(b, c, ISOLATION_REASON);
}

/* Sends what is ready from the head of the line, and begins what waited for its turn. */
static void conn_pump(struct broker *b, struct conn *c)
{
    if (c->pumping)
        return;
    c->pumping = true;
    while (c->first && !c->closing) {
        struct request_row *row = c->first;
        if (row->state == ROW_QUEUED) {
            if (b->sessions.is_switching_view) {
                if (!idmap_get(&b->sessions.postponed, c->id))
                    idmap_put(&b->sessions.postponed, c->id, c);
                break;
            }
            if (quotas_hold_request(b, c, row->header.api_key))
                break;
            row_begin(b, row);
            if (c->first != row)
                continue;
        }
        if (row->state != ROW_DONE)
            break;
        conn_send(b, c, row);
        if (row->close_reason)
            conn_end(b, c, arena_strdup(&b->fx->arena, slice_str(row->close_reason)));
        c->first = row->next;
        if (!c->first)
            c->last = NULL;
        c->pending--;
        row->conn = NULL;
        row_free(b, row);
    }
    c->pumping = false;
    conn_close_if_finished(b, c);
}

void row_begin_answer(struct broker *b, const struct request_row *row)
{
    bytes_clear(&b->out);
    wire_begin_response(&b->out, row->header.api_key, row->header.api_version,
                        row->header.correlation_id);
}

void row_answer_parts(struct broker *b, struct request_row *row, struct send_part *part, size_t n,
                      uint64_t size_bytes)
{
    ASSERT(row->state == ROW_ACTIVE && n > 0);
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    row->send = part;
    row->send_n = n;
    row->send_bytes = size_bytes;
    row->state = ROW_DONE;
    if (row->conn)
        conn_pump(b, row->conn);
    else
        row_free(b, row);
}

/* The response with the pause that its client is told of. */
static const void *row_tell_pause(struct request_row *row, const void *response, int32_t pause_ms)
{
    const struct wire_struct *s = wire_describe(row->header.api_key, true);
    size_t i = 0;
    while (i < s->fields_n && strcmp(s->field[i].name, "throttle_time_ms") != 0)
        i++;
    if (i == s->fields_n)
        return response;
    uint8_t *copy = arena_alloc(&row->arena, s->size_bytes);
    memcpy(copy, response, s->size_bytes);
    memcpy(copy + s->field[i].offset, &pause_ms, sizeof pause_ms);
    return copy;
}

/* With its length. */
static struct buf *row_encode(struct broker *b, struct request_row *row, const void *response)
{
    int32_t pause_ms = row->conn ? quotas_pause_ms(b, row->conn, row->header.api_key) : 0;
    if (pause_ms)
        response = row_tell_pause(row, response, pause_ms);
    row_begin_answer(b, row);
    int code =
        wire_encode_response(row->header.api_key, row->header.api_version, response, &b->out);
    ASSERT(code == 0); /* versions were checked at the door, texts are bounded */
    wire_end_frame(&b->out, 0, 0);
    return buf_from(b->out.p, b->out.n);
}

void row_answer(struct broker *b, struct request_row *row, const void *response)
{
    if (!row->conn) { /* nobody waits for it any more */
        row->state = ROW_DONE;
        row_free(b, row);
        return;
    }
    struct send_part *part = arena_zalloc(&row->arena, 1, sizeof *part);
    part->buf = row_encode(b, row, response);
    part->bytes = buf_bytes(part->buf);
    row_answer_parts(b, row, part, 1, part->bytes.n);
}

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

void conn_end(struct broker *b, struct conn *c, const char *why)
{
    b->metrics.conns_refused++;
    conn_emit_close(b, c, why);
}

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
        row->handler->resume(b, row);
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
    size_t at = 0;
    login_view_moved(b);
    conn_resume_polls(b);
    conn_turn_away_all(b);
    b->sessions.is_switching_view = false;
    for (struct conn *c; (c = idmap_next(&b->sessions.postponed, &at));)
        conn_pump(b, c);
    idmap_free(&b->sessions.postponed);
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

static void conn_release_rows(struct broker *b, struct conn *c)
{
    struct request_row *row = c->first;
    c->first = c->last = NULL;
    c->pending = 0;
    while (row) {
        struct request_row *next = row->next;
        row->conn = NULL;
        row->next = NULL;
        bool stays = false;
        if (row->state == ROW_ACTIVE) {
            catalogue_row_gone(b, row);
            stays = row->handler->abandon && !row->handler->abandon(b, row);
        }
        if (!stays) /* one that stays keeps its deadline: nobody waits for ever */
            row_free(b, row);
        row = next;
    }
}

static void conn_free(struct broker *b, struct conn *c)
{
    backlog_conn_gone(b, c);
    conn_release_rows(b, c);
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

void conn_close(struct broker *b, struct conn *c, const char *why)
{
    if (c->closing)
        return;
    log_event(LOG_INFO, "broker", "connection closed", LOG_I("conn", c->id), LOG_S("peer", c->peer),
              LOG_T("why", why));
    conn_end(b, c, arena_strdup(&b->fx->arena, slice_str(why)));
}

void conn_free_all(struct broker *b)
{
    size_t at = 0;
    struct conn *c;
    while ((c = idmap_next(&b->sessions.conns, &at))) {
        conn_free(b, c);
        at = 0; /* the map changed */
    }
    size_t it = 0;
    struct request_row *row;
    while ((row = idmap_next(&b->sessions.rows,
                             &it))) { /* orphans: acks=0, or the connection went first */
        row_free(b, row);
        it = 0;
    }
    idmap_free(&b->sessions.view_polls);
    while (b->sessions.free_rows) {
        row = b->sessions.free_rows;
        b->sessions.free_rows = row->next;
        arena_free(&row->arena);
        mem_free(row);
    }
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

static void conn_append(struct conn *c, struct request_row *row)
{
    row->conn = c;
    if (c->last)
        c->last->next = row;
    else
        c->first = row;
    c->last = row;
    c->pending++;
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

/* Its header, who answers it, and its body. *known: of a version that is served; else there is no
 * body. False after closing the connection. */
static bool conn_read(struct broker *b, struct conn *c, struct request_row *row, bool *known)
{
    struct err err = {0};
    const struct wire_request_header *h = &row->header;
    if (login_is_bare(c))
        return *known = conn_read_bare(b, c, row);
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
    *known = conn_serves(c, api, h);
    if (!*known && !(row->handler && row->handler->unknown_version)) {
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
    return !*known || conn_decode(b, c, row);
}

/* Takes its place in the line, and begins if it need not wait for its turn. */
static void conn_enter(struct broker *b, struct conn *c, struct request_row *row, bool known)
{
    struct request_row *head = c->first;
    conn_append(c, row);
    if (row->handler->when_head && head) { /* its turn comes in conn_pump */
        if (head->state == ROW_ACTIVE && head->handler->hurry)
            head->handler->hurry(b, head);
    } else if (known) {
        if (!quotas_hold_request(b, c, row->header.api_key))
            row_begin(b, row);
    } else {
        row->state = ROW_ACTIVE;
        row->handler->unknown_version(b, row);
    }
}

void conn_request(struct broker *b, uint64_t id, struct buf *frame)
{
    struct conn *c = idmap_get(&b->sessions.conns, id);
    bool known;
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
    struct request_row *row = row_new(b);
    row->conn_id = id;
    row->frame = frame;
    if (!conn_read(b, c, row, &known)) {
        row_free(b, row);
        return;
    }
    connection_note(&c->place, b->now_ms, false);
    backlog_add(b, c, row);
    if (known && row->handler->unanswered && row->handler->unanswered(c, row)) {
        row->no_answer = true;
        row_begin(b, row);
    } else {
        conn_enter(b, c, row, known);
    }
}

int16_t conn_check_replica(const struct request_row *row, int32_t replica_id)
{
    bool node = row->conn && peer_is_node(row->conn->node);
    return node || replica_id < 0 ? 0 : WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
}

/* Returns the first request that has waited only for a pause, or NULL. */
static struct request_row *conn_first_held(const struct conn *c)
{
    struct request_row *row = c->closing ? NULL : c->first;
    while (row && (row->state != ROW_QUEUED || row->handler->when_head))
        row = row->next;
    return row;
}

static void conn_end_pause(struct broker *b, struct conn *c)
{
    broker_effect(b, EFFECT_RESUME)->conn = c->id;
    for (struct request_row *row = c->first; row; row = row->next)
        if (row->state == ROW_QUEUED && (row == c->first || !row->handler->when_head))
            row->received_ms = b->now_ms; /* its time limits begin now */
    conn_pump(b, c);
    /* A Produce that arrives from now on begins at once, and must not overtake these. */
    for (struct request_row *row; (row = conn_first_held(c));)
        row_begin(b, row);
}

void conn_expire_rows(struct broker *b)
{
    struct deadline *due;
    while ((due = deadlines_pop(&b->sessions.deadlines, b->now_ms))) {
        struct request_row *row = OWNER_OF(due, struct request_row, deadline);
        row->handler->expire(b, row);
    }
    for (struct conn *c; (c = quotas_next_rested(b));)
        conn_end_pause(b, c);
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
