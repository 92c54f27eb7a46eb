#include "http/conn.h"

#include "address/sockets.h"
#include "base/check.h"
#include "base/mem.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    SEND_BUFFER_BYTES =
        128 << 10,         /* else the kernel takes up to 4 MB for a client that never reads */
    LINGER_MS = 2000,      /* without input */
    LINGER_MAX_MS = 30000, /* for a client that sends its whole body before it reads */
    BODY_CREDIT_MAX_MS = 30000,
    CONGESTED_WRITE_MS = 2000,
    PATH_MAX_BYTES = 2048,
};

static bool is_busy(const struct http_conn *c)
{
    return c->state == HTTP_CONN_HANDLING || c->state == HTTP_CONN_WRITING ||
           c->state == HTTP_CONN_STREAMING;
}

static void set_body_bytes(struct http_conn *c, size_t now_n)
{
    c->server->bodies_bytes = c->server->bodies_bytes - c->body.n + now_n;
}

static void drop_body(struct http_conn *c)
{
    set_body_bytes(c, 0);
    bytes_free(&c->body);
}

/* ---- closing ---- */

static void on_closed(uv_handle_t *h)
{
    struct http_conn *c = h->data;
    struct http_server *s = c->server;
    if (c->stream.owner)
        s->limits.streams->closed(c->stream.owner);
    s->limits.totals->queued_bytes -= c->counted_bytes;
    drop_body(c);
    http_parse_reset(&c->parser);
    bytes_free(&c->stream.queued);
    bytes_free(&c->path);
    bytes_free(&c->pending);
    bytes_free(&c->out);
    bytes_free(&c->wire);
    filter_free(c->filter);
    mem_free(c);
    http_server_handle_closed(s);
}

/* The admin listener's connections have a share of the descriptors to themselves. */
static void count_open(const struct http_server *s, int delta)
{
    if (!s->limits.streams)
        return;
    sockets_count(SOCKETS_HTTP, delta);
    s->limits.streams->counted(s->arg, delta);
}

/* The connection still counts in the totals afterwards. */
static void leave_server(struct http_conn *c)
{
    struct http_server *s = c->server;
    c->state = HTTP_CONN_CLOSED;
    if (c->prev)
        c->prev->next = c->next;
    else
        s->conns = c->next;
    if (c->next)
        c->next->prev = c->prev;
    s->slot[c->slot] = NULL;
    s->free_slot[s->free_n++] = c->slot;
    s->conns_n--;
    http_conn_unmark(c);
    http_place_free(http_conn_give_place(c));
    count_open(s, -1);
    if (c->filter && !c->out.n)
        http_filter_end(c);
    uv_close((uv_handle_t *)&c->tcp, on_closed);
}

void http_conn_close(struct http_conn *c)
{
    if (!c || c->state == HTTP_CONN_CLOSED)
        return;
    c->server->limits.totals->connections--;
    leave_server(c);
}

/* ---- reading ---- */

static void on_alloc(uv_handle_t *h, size_t suggested, uv_buf_t *buf)
{
    (void)suggested;
    struct http_conn *c = h->data;
    *buf = uv_buf_init(c->server->read_buf, sizeof c->server->read_buf);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf);

static void set_reading(struct http_conn *c, bool on)
{
    on = on && (!c->expired_ms || c->state == HTTP_CONN_LINGER);
    if (c->reading == on || c->state == HTTP_CONN_CLOSED)
        return;
    c->reading = on;
    if (on)
        uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
    else
        uv_read_stop((uv_stream_t *)&c->tcp);
}

void http_conn_stop_reading(struct http_conn *c)
{
    set_reading(c, false);
}

static void on_shutdown(uv_shutdown_t *req, int status)
{
    struct http_conn *c = req->data;
    if (status < 0)
        http_conn_close(c);
}

static void linger(struct http_conn *c)
{
    c->state = HTTP_CONN_LINGER;
    http_conn_note_leaving(c);
    c->deadline_ms = uv_now(c->server->loop) + LINGER_MS;
    c->linger_end_ms = uv_now(c->server->loop) + LINGER_MAX_MS;
    if (c->filter)
        http_filter_end(c);
    if (c->wire.n)
        http_conn_send(c); /* the shutdown waits for it */
    if (c->state == HTTP_CONN_CLOSED ||
        uv_shutdown(&c->shutdown, (uv_stream_t *)&c->tcp, on_shutdown)) {
        http_conn_close(c);
        return;
    }
    set_reading(c, true);
}

/* ---- writing ---- */

void http_conn_finish_response(struct http_conn *c)
{
    if (c->close_after) {
        linger(c);
        return;
    }
    c->state = HTTP_CONN_IDLE;
    c->deadline_ms = uv_now(c->server->loop) + c->server->limits.idle_timeout_ms;
    http_conn_note_busy(c, false);
    http_conn_resume_input(c);
}

static void on_write(uv_write_t *req, int status)
{
    struct http_conn *c = req->data;
    if (c->state == HTTP_CONN_CLOSED)
        return;
    if (status < 0) {
        http_conn_close(c);
        return;
    }
    bytes_free(&c->out);
    if (c->state == HTTP_CONN_STREAMING)
        http_conn_mark(c);
    else if (c->state != HTTP_CONN_LINGER)
        http_conn_finish_response(c);
}

void http_conn_send(struct http_conn *c)
{
    if (c->filter && !http_filter_encode(c)) {
        http_conn_close(c);
        return;
    }
    c->progress_ms = uv_now(c->server->loop);
    uv_buf_t buf = uv_buf_init((char *)c->out.p, (unsigned)c->out.n);
    int sent = uv_try_write((uv_stream_t *)&c->tcp, &buf, 1);
    if (sent < 0 && sent != UV_EAGAIN) {
        http_conn_close(c);
        return;
    }
    size_t done = sent > 0 ? (size_t)sent : 0;
    if (done == c->out.n) {
        bytes_free(&c->out);
        return;
    }
    buf = uv_buf_init((char *)c->out.p + done, (unsigned)(c->out.n - done));
    c->progress_left = c->out.n - done;
    if (uv_write(&c->write, (uv_stream_t *)&c->tcp, &buf, 1, on_write))
        http_conn_close(c);
}

void http_conn_answer(struct http_conn *c, struct http_response *r)
{
    if (c->server->stopping || c->identifying)
        c->close_after = true;
    c->identifying = false;
    bool bodyless = r->status == 204 || r->status == 304;
    http_conn_put_head(c, r, (int64_t)r->body.n, &c->out);
    if (!bodyless && !c->head_method)
        bytes_add_slice(&c->out, bytes_slice(&r->body));
    bytes_free(&r->body);
    http_parse_reset(&c->parser);
    drop_body(c);
    c->state = HTTP_CONN_WRITING;
    http_conn_send(c);
    if (c->state == HTTP_CONN_WRITING && c->out.n == 0)
        http_conn_finish_response(c);
}

int http_conn_take(struct http_conn *c, const char *protocol, const char *fields)
{
    char head[256];
    uv_os_fd_t fd;
    int n =
        snprintf(head, sizeof head,
                 "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s\r\n",
                 protocol, fields);
    ASSERT(n > 0 && (size_t)n < sizeof head);
    if (c->filter || c->pending.n || c->close_after || c->server->stopping ||
        uv_fileno((uv_handle_t *)&c->tcp, &fd))
        return -1;
    int own = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* closing the handle leaves it open */
    if (own < 0)
        return -1;
    uv_buf_t buf = uv_buf_init(head, (unsigned)n);
    /* Into an empty send buffer: what does not fit there goes to nobody. */
    if (uv_try_write((uv_stream_t *)&c->tcp, &buf, 1) != n) {
        close(own);
        return -1;
    }
    http_conn_close(c);
    return own;
}

/* target: of the request, or NULL if its head is not complete and valid. */
static void answer_error(struct http_conn *c, struct slice target, int status, const char *why)
{
    if (c->stream.owner) {
        c->server->limits.streams->bad_body(c->stream.owner, status, why);
        return;
    }
    struct http_response r = {.status = status, .content_type = "application/problem+json"};
    bytes_printf(&r.body,
                 "{\"type\":\"about:blank\",\"title\":\"%s\",\"status\":%d,\"detail\":\"%s\","
                 "\"code\":\"http.refused\"}",
                 http_status_phrase(status), status, why);
    if (target.p && c->server->limits.shape_error)
        c->server->limits.shape_error(target, &r);
    c->close_after = true;
    http_conn_answer(c, &r);
}

/* ---- input ---- */

/* Returns false if the path is not valid. */
static bool describe(struct http_conn *c, struct http_request *out)
{
    size_t path_n, cap = c->parser.target.n + 4;
    struct slice query;
    cap = cap < PATH_MAX_BYTES ? cap : PATH_MAX_BYTES;
    bytes_reserve(&c->path, cap);
    if (!http_path_clean(c->parser.target, (char *)c->path.p, cap, &path_n, &query))
        return false;
    *out = (struct http_request){
        .id = ((uint64_t)c->generation << 32) | c->slot,
        .method = c->parser.method,
        .path = slice_of(c->path.p, path_n),
        .query = query,
        .field = c->parser.field,
        .fields_n = c->parser.fields_n,
        .body = bytes_slice(&c->body),
        .peer = slice_str(c->peer),
        .principal = *c->principal ? slice_str(c->principal) : SLICE_NULL,
        .received_ms = (int64_t)uv_now(c->server->loop),
        .tag = c->tag,
    };
    return true;
}

/* Reading pauses until the handler responds. */
static void hand_over(struct http_conn *c, http_handler handler, bool body_dropped)
{
    struct http_request req;
    if (!describe(c, &req)) {
        answer_error(c, c->parser.target, 400, "the path is not valid");
        return;
    }
    c->state = HTTP_CONN_HANDLING;
    c->deadline_ms = UINT64_MAX;
    http_conn_note_busy(c, true);
    req.body_dropped = body_dropped;
    if (c->server->limits.streams) {
        c->server->limits.streams->head(c->server->arg, c, &req);
        return;
    }
    set_reading(c, false);
    handler(c->server->arg, &req);
}

/* Moves the connection to another server if the request is for that one. `rest` follows the head.
 */
static bool transfer(struct http_conn *c, struct slice rest)
{
    struct http_server *s = c->server;
    struct http_request req;
    uv_os_fd_t fd;
    bool is_placed = c->is_placed, may_leave = !c->filter && s->limits.is_foreign;
    c->is_placed = false;
    if (is_placed || (!may_leave && !s->limits.choose) || !describe(c, &req))
        return false;
    bool leaves = may_leave && s->limits.is_foreign(s->arg, &req);
    void *to = !leaves && s->limits.choose ? s->limits.choose(s->arg, &req, &c->placement) : NULL;
    if (!leaves && !to)
        return false;
    int own = uv_fileno((uv_handle_t *)&c->tcp, &fd) ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (own < 0 && !leaves && !c->placement.must_move) {
        c->placement.stay = 0;
        return false;
    }
    if (own < 0) {
        answer_error(c, SLICE_NULL, 503, "the node has too many open files; try again");
        return true;
    }
    struct http_client *client = http_client_new(own, c->tag, req.peer, req.principal);
    bytes_add_slice(&client->input, bytes_slice(&c->parser.head));
    bytes_add_slice(&client->input, rest);
    if (leaves) {
        http_conn_close(c);
        s->limits.transfer(s->arg, client);
        return true;
    }
    client->totals = s->limits.totals;
    client->place = http_conn_give_place(c);
    client->placement = c->placement;
    client->filter = c->filter;
    client->wire = c->wire;
    c->filter = NULL;
    c->wire = (struct bytes){0};
    leave_server(c);
    s->limits.move(to, client);
    return true;
}

/* May it send a body of so many bytes? */
static bool may_send(const struct http_conn *c, uint64_t n)
{
    const struct http_limits *l = &c->server->limits;
    if (n <= l->strange_body_bytes || !l->identify || c->known)
        return true;
    return n <= l->strange_large_bytes &&
           c->server->bodies_bytes - c->body.n + n <= l->max_bodies_bytes / 4;
}

static void dispatch_without_body(struct http_conn *c)
{
    drop_body(c);
    c->close_after = true;
    hand_over(c, c->server->handler, true);
}

void http_conn_begin_body(struct http_conn *c)
{
    if (c->parser.has_length && !may_send(c, c->parser.length)) {
        dispatch_without_body(c);
        return;
    }
    c->state = HTTP_CONN_BODY;
    c->deadline_ms = uv_now(c->server->loop) + c->server->limits.head_timeout_ms;
    if (c->parser.expect_continue && (c->parser.chunked || c->parser.length)) {
        static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
        uv_buf_t buf = uv_buf_init((char *)go_on, sizeof go_on - 1);
        /* 25 bytes into an empty send buffer: if they do not fit the connection is dead anyway. */
        if (c->filter ? !http_filter_send_now(c, slice_str(go_on))
                      : uv_try_write((uv_stream_t *)&c->tcp, &buf, 1) != (int)(sizeof go_on - 1))
            http_conn_close(c);
    }
}

void http_conn_read_body(struct http_conn *c, bool known)
{
    c->identifying = false;
    c->known = known;
    http_conn_begin_body(c);
    if (c->state == HTTP_CONN_BODY)
        http_conn_resume_input(c);
}

static void on_head(struct http_conn *c)
{
    const struct http_limits *l = &c->server->limits;
    c->close_after |= !c->parser.keep_alive;
    c->head_method = slice_eq_str(c->parser.method, "HEAD");
    c->may_wait = slice_eq_str(c->parser.method, "GET");
    c->known = false;
    c->identifying = l->identify && (c->parser.chunked || c->parser.length > l->strange_body_bytes);
    if (l->streams)
        hand_over(c, NULL, false);
    else if (c->parser.has_length && c->parser.length > l->max_body_bytes)
        answer_error(c, c->parser.target, 413, "the body exceeds this server's size limit");
    else if (c->identifying)
        hand_over(c, l->identify, false);
    else
        http_conn_begin_body(c);
}

static void add_body(struct http_conn *c)
{
    const struct http_limits *l = &c->server->limits;
    size_t n = c->body.n + c->parser.body.n;
    if (n > l->max_body_bytes) {
        answer_error(c, c->parser.target, 413, "the body exceeds this server's size limit");
        return;
    }
    if (!may_send(c, n)) {
        dispatch_without_body(c);
        return;
    }
    if (n > l->strange_body_bytes &&
        c->server->bodies_bytes + c->parser.body.n > l->max_bodies_bytes) {
        answer_error(c, c->parser.target, 503,
                     n > l->max_bodies_bytes ? "the body needs more memory than memory-limit leaves"
                                             : "too many request bodies at once; try again");
        return;
    }
    set_body_bytes(c, n);
    bytes_add_slice(&c->body, c->parser.body);
    /* Each byte buys time at the least rate, so that a dripping client does not stay for ever. */
    c->deadline_ms += c->parser.body.n * 1000 / l->body_min_bytes_per_s;
}

/* Each piece of a streamed body buys time, but only so much in advance. */
static void pass_body(struct http_conn *c)
{
    const struct http_limits *l = &c->server->limits;
    struct slice piece = c->parser.body;
    if (piece.n > c->stream.body_left) {
        answer_error(c, SLICE_NULL, 413, "the body exceeds the size limit of this route");
        return;
    }
    uint64_t latest_ms = uv_now(c->server->loop) + BODY_CREDIT_MAX_MS;
    c->stream.body_left -= piece.n;
    c->deadline_ms += piece.n * 1000 / l->body_min_bytes_per_s;
    c->deadline_ms = c->deadline_ms < latest_ms ? c->deadline_ms : latest_ms;
    l->streams->body(c->stream.owner, piece, false);
}

static void end_body(struct http_conn *c)
{
    c->state = HTTP_CONN_HANDLING;
    c->stream.reads_body = false;
    c->stream.body_read = true;
    c->server->limits.streams->body(c->stream.owner, SLICE_LIT(""), true);
}

/* Input that arrives while a request is being handled. A streaming server keeps reading until there
 * is some, so that it notices when the client disconnects. */
static void take_early_input(struct http_conn *c, struct slice in)
{
    const struct http_stream *st = &c->stream;
    if (st->upgraded && !st->paused && !c->pending.n) {
        if (st->owner && in.n)
            c->server->limits.streams->body(st->owner, in, false);
        return;
    }
    bytes_add_slice(&c->pending, in);
    set_reading(c, c->server->limits.streams && !c->pending.n);
}

static void take_input(struct http_conn *c, struct slice in)
{
    bool streams = c->server->limits.streams != NULL;
    while (c->state != HTTP_CONN_CLOSED && c->state != HTTP_CONN_LINGER) {
        if (is_busy(c)) {
            take_early_input(c, in);
            return;
        }
        size_t used;
        enum http_parse_event ev = http_parse_feed(&c->parser, in, &used);
        in = slice_of(in.p + used, in.n - used);
        if (c->state == HTTP_CONN_IDLE && http_parse_started(&c->parser)) {
            c->state = HTTP_CONN_HEAD;
            c->deadline_ms = uv_now(c->server->loop) + c->server->limits.head_timeout_ms;
        }
        switch (ev) {
        case HTTP_PARSE_NEED:
            return;
        case HTTP_PARSE_HEAD:
            if (!transfer(c, in))
                on_head(c);
            break;
        case HTTP_PARSE_BODY:
            (streams ? pass_body : add_body)(c);
            break;
        case HTTP_PARSE_DONE:
            if (streams)
                end_body(c);
            else
                hand_over(c, c->server->handler, false);
            break;
        case HTTP_PARSE_FAIL:
            answer_error(c, SLICE_NULL, c->parser.fail_status, c->parser.fail_reason);
            break;
        }
    }
}

/* After an answer: first what was pipelined behind it, then the socket again. Called from within
 * take_input when the kernel takes an answer at once; the loop there goes on by itself. */
void http_conn_resume_input(struct http_conn *c)
{
    if (c->pending.n || c->stream.reads_body) { /* the end of a body needs no further input */
        struct bytes waiting = c->pending;
        c->pending = (struct bytes){0};
        take_input(c, waiting.n ? bytes_slice(&waiting) : SLICE_LIT(""));
        bytes_free(&waiting);
    }
    if (c->state == HTTP_CONN_IDLE || c->state == HTTP_CONN_HEAD || c->state == HTTP_CONN_BODY ||
        (c->stream.upgraded && !c->pending.n))
        set_reading(c, true);
}

void http_conn_receive(struct http_conn *c, struct slice in)
{
    if (c->filter && !http_filter_decode(c, &in))
        http_conn_close(c);
    else if (in.n)
        take_input(c, in);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct http_conn *c = stream->data;
    if (n == 0)
        return;
    if (n < 0) {
        /* A half-close while an answer is under way: it still wants the answer. A streamed
         * GET may never end, so there it counts as a disconnection. */
        if (n == UV_EOF && is_busy(c) && !(c->stream.owner && c->may_wait)) {
            c->close_after = c->half_closed = true;
            set_reading(c, false);
            return;
        }
        http_conn_close(c);
        return;
    }
    if (c->state == HTTP_CONN_LINGER) {
        uint64_t idle_ms = uv_now(c->server->loop) + LINGER_MS;
        c->deadline_ms = idle_ms < c->linger_end_ms ? idle_ms : c->linger_end_ms;
        return;
    }
    http_conn_receive(c, slice_of(buf->base, (size_t)n));
}

static void on_refused(uv_handle_t *h)
{
    struct http_conn *c = h->data;
    struct http_server *s = c->server;
    mem_free(c);
    http_server_handle_closed(s);
}

static struct http_conn *conn_new(struct http_server *s)
{
    struct http_conn *c = MEM_NEW(struct http_conn);
    c->server = s;
    uv_tcp_init(s->loop, &c->tcp);
    s->open_handles++;
    c->tcp.data = c->write.data = c->shutdown.data = c;
    return c;
}

/* `rc` of taking its socket. False: there is no room, and it is closed. */
static bool enlist(struct http_conn *c, int rc)
{
    struct http_server *s = c->server;
    bool fits = c->has_moved || http_server_count_in(s);
    if (rc || !fits || s->stopping) {
        s->limits.totals->connections--;
        uv_close((uv_handle_t *)&c->tcp, on_refused);
        return false;
    }
    c->slot = s->free_slot[--s->free_n];
    s->slot[c->slot] = c;
    c->generation = ++s->next_generation;
    if (s->conns_n++ == 0)
        http_server_start_sweep(s);
    count_open(s, 1);
    c->next = s->conns;
    if (s->conns)
        s->conns->prev = c;
    s->conns = c;
    return true;
}

static void begin(struct http_conn *c)
{
    http_parse_init(&c->parser);
    int size_bytes = SEND_BUFFER_BYTES;
    uv_send_buffer_size((uv_handle_t *)&c->tcp, &size_bytes);
    c->state = HTTP_CONN_IDLE;
    /* the first request must come soon */
    c->deadline_ms = uv_now(c->server->loop) + c->server->limits.head_timeout_ms;
    set_reading(c, true);
}

struct http_conn *http_conn_accept(struct http_server *s, struct http_listener *listener)
{
    struct http_conn *c = conn_new(s);
    if (!enlist(c, uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&c->tcp)))
        return NULL;
    c->tag = listener->tag;
    uv_tcp_nodelay(&c->tcp, 1);
    begin(c);
    return c;
}

void http_conn_adopt(struct http_server *s, struct http_client *client)
{
    struct http_conn *c = conn_new(s);
    int rc = uv_tcp_open(&c->tcp, client->fd); /* any stream socket */
    if (!rc)
        client->fd = -1;
    c->has_moved = c->is_placed = client->totals != NULL;
    client->totals = NULL;
    if (enlist(c, rc)) {
        memcpy(c->peer, client->peer, sizeof c->peer);
        memcpy(c->principal, client->principal, sizeof c->principal);
        c->tag = client->tag;
        c->placement = client->placement;
        c->place = client->place;
        client->place = NULL;
        http_conn_close(http_conn_take_place(c));
        c->pending = client->input;
        client->input = (struct bytes){0};
        c->filter = client->filter;
        client->filter = NULL;
        c->wire = client->wire;
        client->wire = (struct bytes){0};
        begin(c);
        if (c->filter && !c->has_moved)
            http_conn_receive(c, SLICE_LIT(""));
        else if (c->filter && !http_filter_check_moved(c))
            http_conn_close(c);
        else
            http_conn_resume_input(c);
    }
    http_client_free(client);
}

void http_conn_check_deadline(struct http_conn *c, uint64_t now_ms)
{
    if (http_conn_is_displaced(c) || (c->filter && !http_filter_check(c, now_ms))) {
        http_conn_close(c);
        return;
    }
    if (c->out.n > 0) {
        size_t left = uv_stream_get_write_queue_size((uv_stream_t *)&c->tcp);
        if (left != c->progress_left) {
            c->progress_left = left;
            c->progress_ms = now_ms;
        }
        bool congested = c->server->limits.streams && http_server_is_congested(c->server);
        if (now_ms - c->progress_ms >
            (congested ? CONGESTED_WRITE_MS : c->server->limits.write_timeout_ms))
            http_conn_close(c);
        return;
    }
    if (c->stream.wants_room) /* the server was congested */
        http_conn_mark(c);
    if (is_busy(c) || now_ms < c->deadline_ms)
        return;
    if (c->state == HTTP_CONN_HEAD || c->state == HTTP_CONN_BODY)
        answer_error(c, SLICE_NULL, 408, "the request arrived too slowly");
    else
        http_conn_close(c);
}
