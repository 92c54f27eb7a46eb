#include "http/conn.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    QUEUE_BYTES = 64 << 10, /* of one response, above which it is not writable */
    CHUNK_HEAD_BYTES = 10,  /* eight hexadecimal digits, CR and LF */
};

/* ---- The request ---- */

void http_stream_accept(struct http_conn *c, void *owner, struct http_head *head)
{
    struct http_parser *p = &c->parser;
    c->stream = (struct http_stream){.owner = owner, .body_read = !p->chunked && !p->length};
    *head = (struct http_head){p->head, p->field};
    p->head = (struct bytes){0};
    p->field = NULL;
    p->fields_n = 0;
    p->method = p->target = p->host = SLICE_NULL;
}

bool http_stream_will_wait(struct http_conn *c)
{
    c->may_wait = true;
    return !c->half_closed;
}

uint64_t http_stream_length(const struct http_conn *c)
{
    return c->parser.length;
}

void http_stream_read(struct http_conn *c, uint64_t max_bytes)
{
    if (c->state != HTTP_CONN_HANDLING)
        return;
    c->stream.reads_body = true;
    c->stream.body_left = max_bytes;
    http_conn_begin_body(c);
    http_conn_mark(c);
}

void http_stream_pause(struct http_conn *c, bool paused)
{
    struct http_stream *st = &c->stream;
    st->paused = paused;
    if (paused && c->state == HTTP_CONN_BODY) {
        c->state = HTTP_CONN_HANDLING;
    } else if (!paused && c->state == HTTP_CONN_HANDLING && st->reads_body) {
        c->state = HTTP_CONN_BODY;
        c->deadline_ms = uv_now(c->server->loop) + c->server->limits.head_timeout_ms;
    }
    if (!paused)
        http_conn_mark(c);
}

/* ---- The response ---- */

static void count_queued(struct http_conn *c)
{
    size_t n = c->out.n + c->stream.queued.n;
    if (n != c->counted_bytes)
        c->server->limits.totals->queued_bytes += n - c->counted_bytes;
    c->counted_bytes = n;
}

void http_stream_begin(struct http_conn *c, const struct http_response *r, int64_t length)
{
    struct http_stream *st = &c->stream;
    if (c->state == HTTP_CONN_CLOSED)
        return;
    st->upgraded = r->status == 101;
    st->discards = c->head_method || r->status == 204 || r->status == 304;
    st->chunked = length < 0 && !st->upgraded && c->parser.minor > 0;
    st->missing = st->discards || length < 0 ? 0 : (uint64_t)length;
    st->reads_body = false;
    if (!st->body_read || c->server->stopping || (length < 0 && !st->chunked))
        c->close_after = true;
    http_conn_put_head(c, r, length, &st->queued);
    c->state = HTTP_CONN_STREAMING;
    http_conn_mark(c);
}

void http_stream_write(struct http_conn *c, struct slice bytes)
{
    struct http_stream *st = &c->stream;
    if (c->state == HTTP_CONN_CLOSED || st->discards || bytes.n == 0)
        return;
    ASSERT(c->state == HTTP_CONN_STREAMING);
    if (st->chunked && !st->chunk_at) {
        bytes_add(&st->queued, "00000000\r\n", CHUNK_HEAD_BYTES);
        st->chunk_at = st->queued.n;
    }
    bytes_add_slice(&st->queued, bytes);
    st->missing -= bytes.n < st->missing ? bytes.n : st->missing;
    count_queued(c);
    http_conn_mark(c);
}

static void close_chunk(struct http_stream *st)
{
    if (!st->chunk_at)
        return;
    uint8_t *digit = st->queued.p + st->chunk_at - 2;
    for (size_t n = st->queued.n - st->chunk_at; n; n >>= 4)
        *--digit = (uint8_t) "0123456789abcdef"[n & 15];
    bytes_add(&st->queued, "\r\n", 2);
    st->chunk_at = 0;
}

static bool has_room(const struct http_conn *c)
{
    const struct http_server *s = c->server;
    bool scarce = s->limits.totals->queued_bytes >= s->limits.max_queued_bytes / 4;
    return c->state != HTTP_CONN_CLOSED && c->out.n == 0 && !http_server_is_congested(s) &&
           c->stream.queued.n < (scarce ? 1 : QUEUE_BYTES);
}

bool http_stream_is_writable(struct http_conn *c)
{
    bool writable = has_room(c);
    c->stream.wants_room = c->stream.wants_room || !writable;
    return writable;
}

void http_stream_end(struct http_conn *c)
{
    struct http_stream *st = &c->stream;
    st->owner = NULL;
    st->ended = true;
    close_chunk(st);
    if (st->chunked && !st->discards)
        bytes_add_str(&st->queued, "0\r\n\r\n");
    c->close_after = c->close_after || st->missing > 0;
    http_conn_mark(c);
}

void http_stream_cut(struct http_conn *c)
{
    c->stream.owner = NULL;
    http_conn_close(c);
}

/* ---- Flushing ---- */

static void flush(struct http_conn *c)
{
    struct http_stream *st = &c->stream;
    if (c->state == HTTP_CONN_STREAMING && c->out.n == 0 && st->queued.n) {
        close_chunk(st);
        c->out = st->queued;
        st->queued = (struct bytes){0};
        http_conn_send(c);
    }
    if (c->state == HTTP_CONN_CLOSED)
        return;
    count_queued(c);
    if (c->state == HTTP_CONN_STREAMING && st->ended && c->counted_bytes == 0) {
        *st = (struct http_stream){0};
        http_parse_reset(&c->parser);
        http_conn_finish_response(c);
        return;
    }
    if (st->owner && st->wants_room && has_room(c)) {
        st->wants_room = false;
        c->server->limits.streams->writable(st->owner);
    }
    if (c->state == HTTP_CONN_BODY || (st->upgraded && !st->paused && st->owner))
        http_conn_resume_input(c);
}

void http_server_set_memory(struct http_server *s, size_t bodies_bytes, size_t queued_bytes)
{
    s->limits.max_bodies_bytes = bodies_bytes;
    s->limits.max_queued_bytes = queued_bytes;
}

bool http_server_is_congested(const struct http_server *s)
{
    return s->limits.totals->queued_bytes > s->limits.max_queued_bytes;
}

bool http_server_flush(struct http_server *s)
{
    /* Connections that are marked meanwhile wait for the next call. */
    size_t n = s->marked_n;
    for (size_t i = 0; i < n && s->marked_n > 0; i++) {
        struct http_conn *c = TAILQ_FIRST(&s->marked);
        http_conn_unmark(c);
        flush(c);
    }
    return n > 0;
}
