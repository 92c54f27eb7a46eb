/* Connections whose bytes pass through a filter (address/filter.h), which is how TLS is served
 * without a second socket. Output is encoded whole before it is sent, and input is decoded whole
 * when it is read, so partial writes and backpressure work as they do without a filter. */
#include "http/conn.h"

#include <string.h>

enum {
    UNSENT_MAX_BYTES = 16 << 10, /* of the filter's own messages, for a client that does not read */
    EXPIRED_QUIET_MS = 1000,     /* an expired connection closes after this long without output */
    EXPIRED_MAX_MS = 10000,      /* and after this long even if output continues */
};

/* Sends as much of `wire` as the socket accepts now. The rest precedes the next output. */
static void send_wire(struct http_conn *c)
{
    if (!c->wire.n)
        return;
    uv_buf_t buf = uv_buf_init((char *)c->wire.p, (unsigned)c->wire.n);
    int sent = uv_try_write((uv_stream_t *)&c->tcp, &buf, 1);
    if (sent <= 0)
        return;
    c->wire.n -= (size_t)sent;
    memmove(c->wire.p, c->wire.p + sent, c->wire.n);
    if (!c->wire.n)
        bytes_free(&c->wire);
}

bool http_filter_decode(struct http_conn *c, struct slice *in)
{
    struct bytes *plain = &c->server->decoded;
    uv_os_fd_t fd;
    bytes_clear(plain);
    enum filter_input result = c->filter->methods->decode(c->filter, *in, plain, &c->wire);
    send_wire(c);
    /* The socket now reports the end when it is next read, which is after the data is handled. */
    if (result == FILTER_INPUT_ENDED && uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0)
        shutdown(fd, SHUT_RD);
    *in = bytes_slice(plain);
    return result != FILTER_INPUT_FAILED && c->wire.n <= UNSENT_MAX_BYTES;
}

bool http_filter_encode(struct http_conn *c)
{
    bool ok = !c->out.n || c->filter->methods->encode(c->filter, bytes_slice(&c->out), &c->wire);
    bytes_free(&c->out);
    c->out = c->wire;
    c->wire = (struct bytes){0};
    return ok;
}

bool http_filter_send_now(struct http_conn *c, struct slice plain)
{
    if (!c->filter->methods->encode(c->filter, plain, &c->wire))
        return false;
    send_wire(c);
    return c->wire.n == 0;
}

void http_filter_end(struct http_conn *c)
{
    c->filter->methods->end(c->filter, &c->wire);
    send_wire(c);
}

/* A connection that keeps moving may miss every sweep. If it has expired, the request for which it
 * has moved is its last. */
bool http_filter_check_moved(struct http_conn *c)
{
    enum filter_verdict verdict = c->filter->methods->check(c->filter);
    c->close_after = verdict == FILTER_EXPIRED;
    return verdict != FILTER_REVOKED;
}

bool http_filter_check(struct http_conn *c, uint64_t now_ms)
{
    enum filter_verdict verdict = c->filter->methods->check(c->filter);
    if (verdict != FILTER_EXPIRED)
        return verdict != FILTER_REVOKED;
    if (!c->expired_ms) {
        c->expired_ms = c->progress_ms = now_ms;
        c->close_after = true;
    }
    if (c->state == HTTP_CONN_LINGER) /* which has its own deadline */
        return true;
    http_conn_stop_reading(c);
    return c->state != HTTP_CONN_IDLE && now_ms - c->progress_ms < EXPIRED_QUIET_MS &&
           now_ms - c->expired_ms < EXPIRED_MAX_MS;
}
