/* The connections of a process (httpclient/stream.h). Each leads to the admin listener of a
 * simulated node, and has one HTTP request. After an upgrade, it carries Kafka's protocol. */
#include "base/minmax.h"
#include "harness/cluster_plant.h"
#include "harness/sim_admin.h"
#include "harness/sim_gateway.h"
#include "httpclient/stream.h"

#include <errno.h>
#include <stdlib.h>

enum { STALL_POLL_US = 20000, KAFKA_CALL_US = 3000000 };

/* What commands know as a struct stream. */
struct sim_stream {
    struct sim_caller at; /* the first member; at.conn is 0 before an upgrade */
    struct sim_process *process;
    struct sim_node *node;
    uint64_t life;
    struct bytes sent, received;
    size_t taken; /* of `received` */
    bool has_ended;
};

/* ---- Kafka's protocol ---- */

static void stream_observe(const struct sim_stream *s)
{
    if (s->process->observe)
        s->process->observe(s->process->c);
}

static void stream_hears(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct sim_stream *s = (struct sim_stream *)at;
    (void)c;
    bytes_add_be32(&s->received, (uint32_t)frame->n);
    bytes_add_slice(&s->received, buf_bytes(frame));
    stream_observe(s);
    process_wake(s->process);
}

static void stream_breaks(struct cluster *c, struct sim_caller *at)
{
    struct sim_stream *s = (struct sim_stream *)at;
    (void)c;
    s->has_ended = true;
    process_wake(s->process);
}

static void stream_upgrade(struct sim_stream *s, int node, struct broker_visitor visitor)
{
    struct sim_conn *k = net_open(s->process->c, node, -1);
    s->at = (struct sim_caller){.conn = k->id, .hear = stream_hears, .lost = stream_breaks};
    k->caller = &s->at;
    k->visitor = visitor;
}

static void stream_send_frames(struct sim_stream *s)
{
    struct sim_conn *k = net_find(s->process->c, s->at.conn);
    struct slice rest = bytes_slice(&s->sent);
    stream_observe(s);
    while (rest.n >= 4 && rest.n - 4 >= be32_get(rest.p)) {
        if (k && k->client_open)
            net_to_server(s->process->c, k, buf_from(rest.p + 4, be32_get(rest.p)));
        rest = slice_from(rest, 4 + (size_t)be32_get(rest.p));
    }
    if (rest.n > 0)
        memmove(s->sent.p, rest.p, rest.n);
    s->sent.n = rest.n;
}

static void stream_release(struct sim_stream *s)
{
    struct sim_conn *k = s->at.conn ? net_find(s->process->c, s->at.conn) : NULL;
    if (k) {
        k->caller = NULL;
        net_close_by_client(s->process->c, k);
    }
    bytes_free(&s->sent);
    bytes_free(&s->received);
}

void *process_kafka_call(int node, struct broker_visitor visitor, int16_t api, int16_t version,
                         const void *request, struct arena *arena)
{
    struct sim_stream s = {.process = process_self()};
    struct cluster *c = s.process->c;
    int64_t until_us = c->now_us + KAFKA_CALL_US;
    struct slice body;
    struct err err;
    int32_t correlation;
    void *response = NULL;
    stream_upgrade(&s, node, visitor);
    net_to_server(c, net_find(c, s.at.conn), client_frame(api, version, 1, request));
    while (s.received.n == 0 && !s.has_ended && c->now_us < until_us)
        process_wait(until_us);
    if (s.received.n > 0) {
        struct slice frame = arena_copy(arena, slice_from(bytes_slice(&s.received), 4));
        if (wire_decode_response_header(frame, api, version, &correlation, &body, &err) ||
            wire_decode_response(api, version, body, arena, &response, &err))
            cluster_violation(c, "a response to API %d cannot be read: %s", api, err.msg);
    }
    stream_release(&s);
    return c->result->violated ? NULL : response;
}

/* ---- HTTP ---- */

/* What follows the first `before` in the text, up to `end`. */
static struct slice text_between(struct slice text, const char *before, char end)
{
    const uint8_t *from = memmem(text.p, text.n, before, strlen(before));
    if (!from)
        return SLICE_NULL;
    text = slice_from(text, (size_t)(from - text.p) + strlen(before));
    return slice_of(text.p, (size_t)(slice_find(text, end) - text.p));
}

static void stream_serve(struct sim_stream *s)
{
    struct slice all = bytes_slice(&s->sent);
    const uint8_t *blank = memmem(all.p, all.n, "\r\n\r\n", 4);
    ASSERT(blank);
    struct slice head = slice_of(all.p, (size_t)(blank - all.p) + 2);
    struct admin_request request = {
        .method = slice_of(head.p, (size_t)(slice_find(head, ' ') - head.p)),
        .target = text_between(head, " ", ' '),
        .authorization = text_between(head, "\r\nAuthorization: ", '\r'),
        .upgrade = text_between(head, "\r\nUpgrade: ", '\r'),
        .body = slice_from(all, head.n + 2)};
    struct admin_result result;
    bool responds = sim_admin_call(s->node, &request, &result);
    bytes_clear(&s->sent);
    s->has_ended = !responds || !result.visitor.caller;
    if (!s->has_ended) {
        bytes_printf(&s->received, "HTTP/1.1 101 Switching Protocols\r\nWrit-Node: %d\r\n\r\n",
                     s->node->at + 1);
        stream_upgrade(s, result.node, result.visitor);
    } else if (responds) {
        bytes_printf(&s->received, "HTTP/1.1 %d -\r\nContent-Length: %zu\r\n\r\n",
                     result.response.status, result.response.body.n);
        bytes_add_slice(&s->received, bytes_slice(&result.response.body));
    }
    api_response_free(&result.response);
}

/* ---- httpclient/stream.h ---- */

WRAPPED(int, stream_open, const struct stream_to *to, struct stream **out, struct err *err)
{
    struct cluster *c = process_self()->c;
    long at = strtol(to->port ? to->port : "", NULL, 10) - SIM_ADMIN_PORT;
    ASSERT(at >= 0 && at < c->nodes);
    if (process_survives_call())
        process_sleep(100, 1000);
    if (process_self()->is_killed || !c->node[at].up)
        return err_set(err, ERR_UNAVAILABLE, "Connection refused");
    struct sim_stream *s = MEM_NEW(struct sim_stream);
    *s = (struct sim_stream){
        .process = process_self(), .node = &c->node[at], .life = c->node[at].life};
    *out = (struct stream *)s;
    return 0;
}

WRAPPED(void, stream_close, struct stream *stream)
{
    if (stream)
        stream_release((struct sim_stream *)stream);
    mem_free(stream);
}

WRAPPED(bool, stream_write, struct stream *stream, struct slice text, int64_t deadline_ms)
{
    struct sim_stream *s = (struct sim_stream *)stream;
    (void)deadline_ms;
    if (!process_survives_call() || s->has_ended) {
        errno = EPIPE;
        return false;
    }
    bytes_add_slice(&s->sent, text);
    if (s->at.conn)
        stream_send_frames(s);
    return true;
}

WRAPPED(ssize_t, stream_read, struct stream *stream, void *p, size_t n, int64_t deadline_ms)
{
    struct sim_stream *s = (struct sim_stream *)stream;
    struct cluster *c = s->process->c;
    while (s->taken == s->received.n) {
        s->taken = s->received.n = 0;
        errno = 0;
        if (s->has_ended || !process_survives_call() || (!s->at.conn && s->node->life != s->life))
            return 0;
        if (!s->at.conn && node_runs(c, s->node)) {
            stream_serve(s);
        } else if (c->now_us < deadline_ms * 1000) {
            process_wait(
                min_i64(deadline_ms * 1000, s->at.conn ? INT64_MAX : c->now_us + STALL_POLL_US));
        } else {
            errno = ETIMEDOUT;
            return -1;
        }
    }
    n = n < s->received.n - s->taken ? n : s->received.n - s->taken;
    memcpy(p, s->received.p + s->taken, n);
    s->taken += n;
    return (ssize_t)n;
}

WRAPPED(const char *, stream_why, const struct stream *stream)
{
    (void)stream;
    return "Connection reset by peer";
}
