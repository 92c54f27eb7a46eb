/* Connections on network threads: order, credits, memory, and files that change under a slow
 * reader. Unlike in the other tests, nothing wakes a thread but the messages under test. */
#include "base/codec.h"
#include "base/mem.h"
#include "net/limits.h"
#include "net/net.h"
#include "threads/cores.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

enum { CLIENTS = 16, SEGMENT_BYTES = 2 << 20, BUDGET_BYTES = 4 << 20, LONG_MS = 600000 };

struct split_client {
    int fd;
    uint64_t conn;
    struct bytes out, in;
    size_t written;
    uint32_t queued, served;
    bool is_slow, at_eof;
};

struct rig {
    uv_loop_t loop;
    struct net *net;
    struct budget budget;
    atomic_bool returned;
    char dir[32];
    int dir_fd, segment_fd;
    struct buf *segment; /* the file's bytes */
    struct split_client client[CLIENTS];
    uint32_t served, closed, pending;
    uint32_t pending_after; /* each request; 0: unchanged */
    bool holds_all;         /* `pending` applies to all clients, not only the first */
    bool echoes, has_tail;
};

static void rig_opened(void *arg, uint64_t conn, int32_t node, struct slice peer,
                       const struct broker_visitor *visitor)
{
    (void)arg, (void)conn, (void)node, (void)peer, (void)visitor;
}

/* A frame has its API key, its client and its number. */
static void rig_request(void *arg, uint64_t conn, struct buf *frame)
{
    struct rig *r = arg;
    struct split_client *c = &r->client[be16_get(frame->data + 2)];
    assert_int_equal(conn, c->conn);
    assert_int_equal(be32_get(frame->data + 4), c->served++);
    r->served++;
    if (r->pending_after)
        r->pending = r->pending_after;
    if (r->echoes) {
        struct buf *number = buf_from(frame->data + 4, 4);
        net_send(r->net, conn, &(struct send_part){.buf = number, .bytes = buf_bytes(number)}, 1);
    }
    buf_unref(frame);
}

static void rig_closed(void *arg, uint64_t conn)
{
    (void)conn;
    ((struct rig *)arg)->closed++;
}

static uint32_t rig_pending(void *arg, uint64_t conn)
{
    const struct rig *r = arg;
    return r->holds_all || conn == r->client[0].conn ? r->pending : 0;
}

static struct buf_slice rig_tail(void *arg, const struct fdcache_file *file, uint64_t position,
                                 size_t size)
{
    const struct rig *r = arg;
    (void)file;
    return (struct buf_slice){r->has_tail ? buf_ref(r->segment) : NULL,
                              slice_of(r->segment->data + position, size)};
}

static void rig_warm(void *arg, uint64_t conn, const char *path, uint64_t position, size_t n)
{
    (void)path, (void)position, (void)n;
    net_warmed(((struct rig *)arg)->net, conn);
}

static void rig_returned(void *arg)
{
    ((struct rig *)arg)->returned = true;
}

static void exchange_bytes(struct split_client *c)
{
    uint8_t chunk[65536];
    if (c->written < c->out.n) {
        ssize_t sent = write(c->fd, c->out.p + c->written, c->out.n - c->written);
        c->written += sent > 0 ? (size_t)sent : 0;
    }
    if (c->is_slow || c->at_eof)
        return;
    ssize_t got = read(c->fd, chunk, sizeof chunk);
    if (got > 0)
        bytes_add(&c->in, chunk, (size_t)got);
    else
        c->at_eof = got == 0 || errno != EAGAIN;
}

static void rig_step(struct rig *r, uint64_t began_ns)
{
    assert_true(thread_clock_ns() - began_ns < 120 * 1000000000ULL);
    for (int i = 0; i < CLIENTS; i++)
        exchange_bytes(&r->client[i]);
    uv_run(&r->loop, UV_RUN_NOWAIT);
    if (atomic_exchange(&r->returned, false))
        net_budget_returned(r->net);
    net_turn(r->net, true);
    if (!net_flush(r->net))
        usleep(100);
}

#define STEP_UNTIL(r, condition)                                                                   \
    for (uint64_t began_ns = thread_clock_ns(); !(condition);)                                     \
    rig_step(r, began_ns)

static void rig_start_with(struct rig *r, uint32_t idle_timeout_ms, uint32_t frame_timeout_ms,
                           uint32_t max_pending, unsigned threads)
{
    *r = (struct rig){.dir = "/tmp/writ-split-XXXXXX", .segment = buf_new(SEGMENT_BYTES)};
    assert_non_null(mkdtemp(r->dir));
    r->dir_fd = open(r->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    r->segment_fd = openat(r->dir_fd, "segment", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    for (size_t i = 0; i < SEGMENT_BYTES; i++)
        r->segment->data[i] = (uint8_t)(1 + i % 251);
    assert_int_equal(write(r->segment_fd, r->segment->data, SEGMENT_BYTES), SEGMENT_BYTES);
    uv_loop_init(&r->loop);
    budget_init(&r->budget, BUDGET_BYTES, rig_returned, r);
    struct net_config config = {.max_connections = CLIENTS,
                                .max_frame_bytes = 1 << 20,
                                .max_pending = max_pending,
                                .max_out_bytes = BUDGET_BYTES,
                                .frame_timeout_ms = frame_timeout_ms,
                                .idle_timeout_ms = idle_timeout_ms,
                                .write_timeout_ms = LONG_MS,
                                .budget = &r->budget,
                                .dir_fd = r->dir_fd,
                                .threads = threads};
    struct net_handler handler = {.arg = r,
                                  .opened = rig_opened,
                                  .request = rig_request,
                                  .closed = rig_closed,
                                  .pending = rig_pending,
                                  .tail_ref = rig_tail,
                                  .warm = rig_warm};
    net_new(&r->net, &r->loop, &config, &handler);
    for (int i = 0; i < CLIENTS; i++) {
        int pair[2], buffer_bytes = 100000;
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
        setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
        r->client[i].fd = pair[1];
        r->client[i].conn =
            net_adopt(r->net, pair[0], NULL, SLICE_LIT("test"), &(struct broker_visitor){0});
    }
    net_turn(r->net, false);
    net_flush(r->net);
}

static void rig_start(struct rig *r, uint32_t idle_timeout_ms)
{
    rig_start_with(r, idle_timeout_ms, LONG_MS, 8, CORES_LOOPS_MAX);
}

static void rig_stop(struct rig *r)
{
    net_shutdown(r->net);
    uv_run(&r->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&r->loop), 0);
    net_free(r->net);
    assert_int_equal(r->closed, CLIENTS);
    assert_int_equal(budget_used(&r->budget), 0);
    assert_int_equal(r->segment->refs, 1);
    for (int i = 0; i < CLIENTS; i++) {
        close(r->client[i].fd);
        bytes_free(&r->client[i].in);
        bytes_free(&r->client[i].out);
    }
    buf_unref(r->segment);
    close(r->segment_fd);
    unlinkat(r->dir_fd, "segment", 0);
    close(r->dir_fd);
    rmdir(r->dir);
}

static void queue_request(struct rig *r, int client, uint16_t api_key, uint32_t size)
{
    struct split_client *c = &r->client[client];
    bytes_add_be32(&c->out, size);
    bytes_add_be16(&c->out, api_key);
    bytes_add_be16(&c->out, (uint16_t)client);
    bytes_add_be32(&c->out, c->queued++);
    bytes_add(&c->out, r->segment->data, size - 8);
}

/* The client receives the start of the segment from `position` on, and then stops reading. */
static void begin_slow_read(struct rig *r, int client, uint64_t position)
{
    struct split_client *c = &r->client[client];
    struct send_part part = {.range = {.path = "segment",
                                       .segment = 1,
                                       .position = position,
                                       .size_bytes = SEGMENT_BYTES - position}};
    net_send(r->net, c->conn, &part, 1);
    STEP_UNTIL(r, c->in.n);
    c->is_slow = true;
}

/* Each client shuts down its side behind far more requests than it has credit for. */
static void test_order_up_to_the_end(void **state)
{
    enum { EACH = 500 };
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    r.echoes = true;
    for (int i = 0; i < CLIENTS; i++) {
        for (int k = 0; k < EACH; k++)
            queue_request(&r, i, k % 7 ? 0 : 12, 20);
        STEP_UNTIL(&r, r.client[i].written == r.client[i].out.n);
        shutdown(r.client[i].fd, SHUT_WR);
    }
    for (int i = 0; i < CLIENTS; i++) {
        STEP_UNTIL(&r, r.client[i].at_eof);
        assert_int_equal(r.client[i].in.n, 4 * EACH);
        for (size_t k = 0; k < EACH; k++)
            assert_int_equal(be32_get(r.client[i].in.p + 4 * k), k);
    }
    rig_stop(&r);
}

/* The data thread takes nothing from this connection, and there is never a response. */
static void test_credit_bounds_what_is_read(void **state)
{
    static const uint32_t size[] = {1000, 100000};
    (void)state;
    for (size_t i = 0; i < sizeof size / sizeof *size; i++) {
        struct rig r;
        rig_start(&r, LONG_MS);
        r.pending = UINT32_MAX;
        while (r.client[0].out.n < SEGMENT_BYTES)
            queue_request(&r, 0, 0, size[i]);
        for (int k = 0; k < 50; k++, usleep(1000))
            exchange_bytes(&r.client[0]);
        queue_request(&r, CORES_LOOPS_MAX, 0, 20); /* on the same thread */
        STEP_UNTIL(&r, r.served);
        assert_int_equal(r.client[0].served, 0);
        assert_true(net_stats(r.net)->in_bytes <
                    (i ? NET_TRANSIT_BYTES : NET_TRANSIT_FRAMES * size[i]) + NET_LOOP_BUFFER_BYTES);
        r.pending = 0;
        net_resume(r.net, r.client[0].conn);
        STEP_UNTIL(&r, r.client[0].served == r.client[0].queued);
        rig_stop(&r);
    }
}

/* The clients send while the data thread is busy elsewhere. */
static void send_unattended(struct rig *r)
{
    for (int k = 0; k < 50; k++, usleep(1000))
        for (int i = 0; i < CLIENTS; i++)
            exchange_bytes(&r->client[i]);
}

static void release_first(struct rig *r)
{
    r->pending = 0;
    net_resume(r->net, r->client[0].conn);
    net_turn(r->net, true);
    net_flush(r->net);
}

static void test_throttled_client_is_not_read_ahead(void **state)
{
    enum { SIZE = 100000 };
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    r.pending_after = UINT32_MAX;
    queue_request(&r, 0, 0, SIZE);
    STEP_UNTIL(&r, r.served);
    for (int k = 0; k < 10; k++)
        queue_request(&r, 0, 0, SIZE);
    release_first(&r);
    send_unattended(&r);
    STEP_UNTIL(&r, r.served == 2);
    assert_in_range(budget_used(&r.budget), 0, 2 * NET_CHUNK_LEAST_BYTES);
    rig_stop(&r);
}

static void test_held_clients_leave_memory_to_others(void **state)
{
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    r.holds_all = true;
    r.pending = 8;
    for (int k = 0; k < 30 * CLIENTS; k++)
        queue_request(&r, k % CLIENTS, 0, 20000);
    send_unattended(&r);
    assert_true(budget_has(&r.budget, NET_LOOP_BUFFER_BYTES));
    rig_stop(&r);
}

/* The second client really is slow. It shows that their thread has looked for timeouts. */
static void test_held_client_is_not_too_slow(void **state)
{
    struct rig r;
    (void)state;
    rig_start_with(&r, LONG_MS, 1, 8, CORES_LOOPS_MAX);
    r.pending = UINT32_MAX;
    queue_request(&r, 0, 0, 20);
    queue_request(&r, 0, 0, 20);
    queue_request(&r, CORES_LOOPS_MAX, 0, 20);
    r.client[0].out.n--;
    r.client[CORES_LOOPS_MAX].out.n--;
    STEP_UNTIL(&r, r.client[CORES_LOOPS_MAX].at_eof);
    STEP_UNTIL(&r, net_stats(r.net)->closed_by_limit);
    assert_int_equal(net_stats(r.net)->closed_by_limit, 1);
    rig_stop(&r);
}

/* The pause begins while a request is arriving. The slow client shows that timeouts were checked.
 */
static void test_pause_does_not_count_as_slow_sending(void **state)
{
    (void)state;
    for (unsigned threads = 0; threads <= 1; threads++) {
        struct rig r;
        struct split_client *c = &r.client[0];
        rig_start_with(&r, LONG_MS, 1500, 8, threads);
        queue_request(&r, 0, 0, 100000); /* so the next gets its whole buffer at once */
        STEP_UNTIL(&r, r.served);
        queue_request(&r, 0, 0, 100000);
        c->out.n -= 99990;
        STEP_UNTIL(&r, net_stats(r.net)->in_bytes == c->out.n);
        r.pending = UINT32_MAX;
        net_resume(r.net, c->conn);
        queue_request(&r, 1, 0, 2000);
        r.client[1].out.n--;
        STEP_UNTIL(&r, r.client[1].at_eof);
        c->out.n += 99990;
        release_first(&r);
        STEP_UNTIL(&r, c->served == 2 || c->at_eof);
        assert_int_equal(c->served, 2);
        rig_stop(&r);
    }
}

static void test_one_pending_request(void **state)
{
    struct rig r;
    (void)state;
    rig_start_with(&r, LONG_MS, LONG_MS, 1, CORES_LOOPS_MAX);
    r.pending_after = 1;
    for (int k = 0; k < 3; k++)
        queue_request(&r, 0, 0, NET_CHUNK_LEAST_BYTES);
    send_unattended(&r);
    for (uint32_t k = 1; k <= 3; k++) {
        STEP_UNTIL(&r, r.served >= k);
        release_first(&r);
    }
    rig_stop(&r);
}

static void test_exhausted_budget(void **state)
{
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    struct buf *all = budget_buf_forced(&r.budget, BUDGET_BYTES);
    for (int i = 0; i < CLIENTS; i++)
        queue_request(&r, i, 0, 30000);
    STEP_UNTIL(&r, net_stats(r.net)->stalled == CLIENTS);
    assert_int_equal(net_stats(r.net)->in_bytes, 0);
    buf_unref(all);
    STEP_UNTIL(&r, r.served == CLIENTS);
    assert_int_equal(r.closed, 0);
    rig_stop(&r);
}

/* Readers below the punch are closed before it. The last one reads above it, and continues. */
static void test_punch_under_slow_readers(void **state)
{
    enum { BELOW = SEGMENT_BYTES / 2, LAST = CLIENTS - 1 };
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    for (int i = 0; i < CLIENTS; i++)
        begin_slow_read(&r, i, i == LAST ? BELOW : 0);
    net_close_readers(r.net, "segment", BELOW);
    assert_false(net_readers_closed(r.net));
    STEP_UNTIL(&r, net_readers_closed(r.net));
    /* The kernel shares the pages that are already in a socket, so those are left as they are. */
    uint8_t *zeros = mem_zalloc(1, BELOW / 2);
    assert_int_equal(pwrite(r.segment_fd, zeros, BELOW / 2, BELOW / 2), BELOW / 2);
    mem_free(zeros);
    for (int i = 0; i < CLIENTS; i++) {
        struct split_client *c = &r.client[i];
        c->is_slow = false;
        STEP_UNTIL(&r, c->at_eof || c->in.n >= BELOW);
        assert_int_equal(c->at_eof, i != LAST);
        assert_memory_equal(c->in.p, r.segment->data + (i == LAST ? BELOW : 0), c->in.n);
    }
    rig_stop(&r);
}

/* What was queued before the close is sent. Nothing later is, and requests in transit are not
 * served. */
static void test_revocation_under_a_slow_reader(void **state)
{
    struct rig r;
    struct split_client *c = &r.client[0];
    (void)state;
    rig_start(&r, LONG_MS);
    begin_slow_read(&r, 0, 0);
    queue_request(&r, 0, 1, 20);
    exchange_bytes(c);
    for (int k = 0; k < 60000 && !net_stats(r.net)->in_bytes; k++)
        usleep(1000);
    net_close(r.net, c->conn, "revoked");
    begin_slow_read(&r, 0, 0);
    assert_false(net_drained(r.net));
    c->is_slow = false;
    STEP_UNTIL(&r, c->at_eof && net_drained(r.net));
    assert_int_equal(c->in.n, SEGMENT_BYTES);
    assert_int_equal(r.served, 0);
    rig_stop(&r);
}

static void test_slow_reader_releases_the_tail(void **state)
{
    struct rig r;
    (void)state;
    rig_start(&r, LONG_MS);
    r.has_tail = true;
    begin_slow_read(&r, 0, 0);
    STEP_UNTIL(&r, r.segment->refs == 1);
    r.client[0].is_slow = false;
    STEP_UNTIL(&r, r.client[0].in.n == SEGMENT_BYTES);
    assert_memory_equal(r.client[0].in.p, r.segment->data, SEGMENT_BYTES);
    rig_stop(&r);
}

static void test_idle_unless_a_request_is_pending(void **state)
{
    struct rig r;
    (void)state;
    rig_start(&r, 1);
    r.pending = 1;
    STEP_UNTIL(&r, r.closed >= CLIENTS - 1);
    queue_request(&r, 0, 0, 20);
    STEP_UNTIL(&r, r.served || r.client[0].at_eof);
    assert_int_equal(r.closed, CLIENTS - 1);
    rig_stop(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order_up_to_the_end),
        cmocka_unit_test(test_credit_bounds_what_is_read),
        cmocka_unit_test(test_throttled_client_is_not_read_ahead),
        cmocka_unit_test(test_held_clients_leave_memory_to_others),
        cmocka_unit_test(test_held_client_is_not_too_slow),
        cmocka_unit_test(test_pause_does_not_count_as_slow_sending),
        cmocka_unit_test(test_one_pending_request),
        cmocka_unit_test(test_exhausted_budget),
        cmocka_unit_test(test_punch_under_slow_readers),
        cmocka_unit_test(test_revocation_under_a_slow_reader),
        cmocka_unit_test(test_slow_reader_releases_the_tail),
        cmocka_unit_test(test_idle_unless_a_request_is_pending),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
