/* The rule about heavy requests, and the lane that keeps it. */
#include "net/fair.h"
#include "net/limits.h"
#include "net/net.h"
#include "threads/thread.h"
#include "turns.h"

#include "base/codec.h"
#include "base/mem.h"

#include "../../lib/speed.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define MS 1000000ull

enum { PRODUCE = 0, FETCH = 1, METADATA = 3, JOIN_GROUP = 11, HEARTBEAT = 12 };

static void test_small_is_free(void **state)
{
    (void)state;
    struct fair f = {0};
    for (uint64_t i = 1; i < 1000; i++)
        assert_false(fair_charge(&f, FAIR_FREE_NS, 100, METADATA, i * MS));
    assert_true(fair_is_free(&f, 0));
    assert_false(fair_is_feared(FAIR_FEARED_BYTES, METADATA));
    assert_true(fair_is_feared(FAIR_FEARED_BYTES + 1, METADATA));
    assert_false(fair_is_feared(32 << 20, PRODUCE));
    assert_false(fair_is_too_much(32 << 20, FAIR_QUEUE_REDRIVE));
    assert_false(fair_is_too_much(32 << 20, PRODUCE));
    assert_false(fair_is_too_much(FAIR_MOST_BYTES, METADATA));
    assert_true(fair_is_too_much(FAIR_MOST_BYTES + 1, METADATA));
}

/* Whatever heavy requests come, and however long each takes, all together get a tenth. */
static void test_share(void **state)
{
    (void)state;
    struct fair f = {0};
    uint64_t now = 0, used = 0, seed = 7;
    for (int i = 0; i < 1000; i++) {
        if (!fair_is_free(&f, now))
            now += fair_wait_ms(&f, now) * MS;
        assert_true(fair_is_free(&f, now));
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        uint64_t took = FAIR_FREE_NS + 1 + (seed >> 33) % (500 * MS);
        now += took;
        used += took;
        assert_true(fair_charge(&f, took, 100, METADATA, now));
        assert_false(fair_is_free(&f, now));
    }
    now = f.free_at_ns;
    assert_true(used * 10 <= now);
    assert_true(used * 11 > now);
}

/* Two at the same time rest one after the other; nobody rests for ever; time pays. */
static void test_rest(void **state)
{
    (void)state;
    struct fair f = {0};
    fair_charge(&f, 100 * MS, 100, METADATA, 1000 * MS);
    fair_charge(&f, 100 * MS, 100, METADATA, 1100 * MS);
    assert_int_equal(f.free_at_ns, 2800 * MS);
    assert_int_equal(fair_wait_ms(&f, 2800 * MS), 1);
    fair_charge(&f, 3600000 * MS, 100, METADATA, 5000 * MS);
    assert_int_equal(f.free_at_ns, 5000 * MS + FAIR_REST_MAX_NS);
}

static void test_produce_has_its_bytes(void **state)
{
    (void)state;
    struct fair f = {0};
    size_t n = 16 << 20;
    assert_false(fair_charge(&f, 30 * MS, n, PRODUCE, MS));
    assert_true(fair_charge(&f, 30 * MS, 1000, PRODUCE, MS));
    assert_true(fair_charge(&f, 30 * MS, n, METADATA, MS));
}

static void test_grant(void **state)
{
    (void)state;
    struct fair f = {0};
    fair_grant(&f, 10 * MS);
    assert_false(fair_is_free(&f, 10 * MS + FAIR_GRANT_NS - 1));
    assert_true(fair_is_free(&f, 10 * MS + FAIR_GRANT_NS));
    assert_int_equal(fair_wait_ms(&f, 10 * MS), FAIR_GRANT_NS / MS + 1);
    f.free_at_ns = 1000 * MS;
    assert_false(fair_is_free(&f, 999 * MS));
    f.free_at_ns = 0;
    fair_arrived(&f);
    assert_true(fair_is_free(&f, 10 * MS));
}

/* A megabyte in each request, and none of them heavy: reading them is what takes the thread. */
static void test_large_rest_too(void **state)
{
    (void)state;
    struct fair f = {0};
    assert_false(fair_charge(&f, MS / 10, 1000000, METADATA, 10 * MS));
    assert_int_equal(f.free_at_ns, 10 * MS + (MS / 10 + 1000000) * FAIR_REST_TIMES);
    f = (struct fair){0};
    assert_false(fair_charge(&f, MS / 10, FAIR_FEARED_FETCH_BYTES, FETCH, 10 * MS));
    assert_false(fair_charge(&f, MS / 10, 1000000, PRODUCE, 10 * MS));
    assert_true(fair_is_free(&f, 10 * MS));
}

static void test_slices(void **state)
{
    (void)state;
    struct fair f = {0};
    assert_true(fair_is_data(PRODUCE) && fair_is_data(FETCH) && !fair_is_data(HEARTBEAT));
    fair_begin_slice(&f, 1000 * MS);
    assert_int_equal(f.slice_end_ns, 1000 * MS + FAIR_SLICE_NS);
    fair_note_data(&f, 1000 * MS, 1000 * MS + 100);
    fair_begin_slice(&f, 1001 * MS);
    assert_int_equal(f.slice_end_ns, 1001 * MS + FAIR_SLICE_DATA_NS);
    fair_begin_slice(&f, 1000 * MS + FAIR_DATA_NS);
    assert_int_equal(f.slice_end_ns, 1000 * MS + FAIR_DATA_NS + FAIR_SLICE_NS);
    /* Between two looks much was done for records: what is set aside gets its part, up to a bound.
     */
    fair_note_data(&f, 2000 * MS, 2007 * MS);
    fair_note_data(&f, 2007 * MS, 2010 * MS);
    fair_begin_slice(&f, 2010 * MS);
    assert_int_equal(f.slice_end_ns, 2010 * MS + 10 * MS / FAIR_SLICE_PART);
    fair_note_data(&f, 3000 * MS, 9000 * MS);
    fair_begin_slice(&f, 9000 * MS);
    assert_int_equal(f.slice_end_ns, 9000 * MS + FAIR_SLICE_MAX_NS);
}

/* Joins and new connections rest while records are moving, and only then. */
static void test_rare(void **state)
{
    (void)state;
    struct fair f = {0};
    assert_true(fair_is_rare(JOIN_GROUP) && !fair_is_rare(HEARTBEAT) && !fair_is_rare(PRODUCE));
    fair_charge_rare(&f, FAIR_RARE_REQUESTS, MS, 1000 * MS);
    assert_true(fair_rare_is_free(&f, FAIR_RARE_REQUESTS, 1000 * MS));
    fair_note_data(&f, 1000 * MS, 1000 * MS + 100);
    fair_charge_rare(&f, FAIR_RARE_REQUESTS, MS, 1001 * MS);
    uint64_t at = 1001 * MS + FAIR_RARE_REST_TIMES * MS;
    assert_false(fair_rare_is_free(&f, FAIR_RARE_REQUESTS, at - 1));
    assert_true(fair_rare_is_free(&f, FAIR_RARE_REQUESTS, at));
    assert_int_equal(fair_rare_wait_ms(&f, FAIR_RARE_REQUESTS, 1001 * MS),
                     FAIR_RARE_REST_TIMES + 1);
    assert_true(fair_rare_is_free(&f, FAIR_NEW_CONNECTIONS, 1001 * MS));
}

/* 900 KB that unpack to 200 MB are not free; 5,000 signatures are. */
static void test_judged(void **state)
{
    (void)state;
    assert_true(fair_judged_free_ns(900000, 0) < 30 * MS);
    assert_true(fair_judged_free_ns(900000, 5000) > 5000 * MS / 15);
}

/* ---- With connections ---- */

enum { CONNS = 3, HEAVY_MS = 40, BIG = FAIR_FEARED_BYTES + 1000 };

struct world {
    uv_loop_t loop;
    struct budget budget;
    struct net *net;
    atomic_bool returned; /* bytes, to the budget */
    int peer[CONNS];
    uint64_t id[CONNS];
    int served[CONNS], closed;
    int first_served; /* served[0] at the last request of another connection */
    uint64_t served_ns[CONNS], heavy_ns[CONNS];
};

static int index_of(const struct world *w, uint64_t conn)
{
    for (int i = 0; i < CONNS; i++)
        if (w->id[i] == conn)
            return i;
    fail();
    return 0;
}

static void on_opened(void *arg, uint64_t conn, int32_t node, struct slice peer,
                      const struct broker_visitor *visitor)
{
    (void)visitor;
    struct world *w = arg;
    (void)node;
    w->id[peer.p[0] - '0'] = conn;
}

static void spin(uint64_t ns)
{
    for (uint64_t end = thread_cpu_ns() + ns; thread_cpu_ns() < end;)
        ;
}

/* Metadata is heavy here, a heartbeat and a join take a millisecond, everything else nothing. */
static void on_request(void *arg, uint64_t conn, struct buf *frame)
{
    struct world *w = arg;
    int i = index_of(w, conn);
    w->served[i]++;
    if (i)
        w->first_served = w->served[0];
    w->served_ns[i] = thread_clock_ns();
    uint16_t key = be16_get(frame->data);
    if (key == METADATA) {
        w->heavy_ns[i] = w->served_ns[i];
        spin(HEAVY_MS * MS);
    }
    if (key == HEARTBEAT || key == JOIN_GROUP)
        spin(MS);
    buf_unref(frame);
}

static void on_closed(void *arg, uint64_t conn)
{
    struct world *w = arg;
    (void)conn;
    w->closed++;
}

static uint32_t on_pending(void *arg, uint64_t conn)
{
    (void)arg, (void)conn;
    return 0;
}

static void on_wake(void *arg)
{
    struct world *w = arg;
    if (cores_loops(turns_cores())) /* this can be any thread */
        w->returned = true;
    else
        net_budget_returned(w->net);
}

static void set_up(struct world *w)
{
    memset(w, 0, sizeof *w);
    uv_loop_init(&w->loop);
    budget_init(&w->budget, 8 << 20, on_wake, w);
    struct net_config config = {.max_connections = 10,
                                .max_frame_bytes = 8 << 20,
                                .max_pending = 100,
                                .max_out_bytes = 1 << 20,
                                .frame_timeout_ms = 60000,
                                .idle_timeout_ms = 60000,
                                .write_timeout_ms = 5000,
                                .budget = &w->budget,
                                .replica_budget = &w->budget,
                                .threads = cores_loops(turns_cores()),
                                .dir_fd = -1};
    struct net_handler handler = {.arg = w,
                                  .opened = on_opened,
                                  .request = on_request,
                                  .closed = on_closed,
                                  .pending = on_pending};
    net_new(&w->net, &w->loop, &config, &handler);
    for (int i = 0; i < CONNS; i++) {
        int pair[2];
        char name[2] = {(char)('0' + i), 0};
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
        w->peer[i] = pair[1];
        net_adopt(w->net, pair[0], NULL, slice_str(name), &(struct broker_visitor){0});
    }
    turns_take(w->net);
}

/* The turn publishes the limit to the network threads, which have nothing to read yet. */
static void set_memory(struct world *w, uint64_t limit_bytes)
{
    w->budget.limit_bytes = limit_bytes;
    turns_take(w->net);
}

static void spin_ms(struct world *w, uint64_t ms)
{
    for (uint64_t end = thread_clock_ns() + ms * MS; thread_clock_ns() < end; usleep(500)) {
        uv_run(&w->loop, UV_RUN_NOWAIT);
        if (atomic_exchange(&w->returned, false))
            net_budget_returned(w->net);
        turns_take(w->net);
    }
}

/* On a busy machine much time may pass before it is true. */
#define SPIN_UNTIL(w, condition)                                                                   \
    for (int left_ms = 60000; !(condition) && left_ms > 0; left_ms--)                              \
    spin_ms(w, 1)

static void send_request(struct world *w, int conn, uint16_t key, uint32_t size)
{
    uint8_t *p = mem_zalloc(1, size + 4);
    be32_put(p, size);
    be16_put(p + 4, key);
    assert_int_equal(write(w->peer[conn], p, size + 4), size + 4);
    mem_free(p);
}

static void tear_down(struct world *w)
{
    for (int i = 0; i < CONNS; i++)
        if (w->peer[i] >= 0)
            close(w->peer[i]);
    net_shutdown(w->net);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&w->loop), 0);
    net_free(w->net);
    assert_int_equal(budget_used(&w->budget), 0);
}

/* Two heavy requests at once: the second waits until the first has been paid for, a light one of
 * somebody else does not wait; then who was heavy is read from again. */
static void test_lane(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    send_request(&w, 0, METADATA, BIG);
    send_request(&w, 0, 18, 100); /* behind it: waits with it */
    send_request(&w, 1, METADATA, BIG);
    SPIN_UNTIL(&w, w.served[0] + w.served[1]);
    int first = w.served[0] ? 0 : 1;
    uint64_t rests_ns = w.heavy_ns[first] + HEAVY_MS * (FAIR_REST_TIMES + 1) * MS;
    send_request(&w, 2, 18, 100);
    SPIN_UNTIL(&w, w.served[2] && (net_stats(w.net)->resting == 2 || thread_clock_ns() > rests_ns));
    assert_int_equal(w.served[2], 1);
    int served = w.served[0] + w.served[1];
    uint64_t heavy = net_stats(w.net)->heavy, resting = net_stats(w.net)->resting;
    if (thread_clock_ns() < rests_ns) { /* else the machine did not let this thread go on */
        assert_int_equal(served, 1);
        assert_int_equal(heavy, 1);
        assert_int_equal(resting, 2);
    }
    SPIN_UNTIL(&w, w.heavy_ns[1 - first]);
    assert_true(w.heavy_ns[1 - first] >= rests_ns);
    SPIN_UNTIL(&w, w.served[0] == 2 && w.served[1] == 1 && !net_stats(w.net)->resting);
    assert_int_equal(w.served[0], 2);
    assert_int_equal(w.served[1], 1);
    assert_int_equal(net_stats(w.net)->resting, 0);
    assert_int_equal(net_stats(w.net)->heavy, 2);
    tear_down(&w);
}

/* Requests that move no records wait for slices: a Produce comes in between, and whoever has few of
 * them does not wait behind somebody's many. */
static void test_storm(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    for (int i = 0; i < 100; i++)
        send_request(&w, 0, HEARTBEAT, 20);
    spin_ms(&w, 5);
    send_request(&w, 1, HEARTBEAT, 20);
    send_request(&w, 2, PRODUCE, 100);
    bool has_threads = cores_loops(turns_cores());
    if (has_threads) /* for them to read */
        usleep(50000);
    int before = w.served[0];
    while (!w.served[2] || !w.served[1])
        spin_ms(&w, 1);
    if (has_threads) /* a busy machine may delay them */
        assert_speed(w.first_served - before <= 20);
    else
        assert_in_range(w.served[0] - before, 0, 20);
    while (w.served[0] < 100)
        spin_ms(&w, 10);
    assert_int_equal(w.served[0], 100);
    tear_down(&w);
}

/* Joins get a fifth of the thread while records are moving, and all of it when they have stopped.
 */
static void test_joins_beside_records(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    uint64_t took_ns = 0, at_ns = thread_clock_ns();
    int rounds = 0, sent = 0, joins = 0;
    uint64_t breaks = 0;
    /* A busy machine may delay the threads that read the requests. */
    for (int counted = 0; counted < (joins < 2 ? 2000 : 50); rounds++) {
        int before = w.served[0];
        for (; sent < before + 100; sent++)
            send_request(&w, 0, JOIN_GROUP, 20);
        send_request(&w, 2, PRODUCE, 100);
        spin_ms(&w, 1);
        uint64_t round_ns = thread_clock_ns() - at_ns;
        at_ns += round_ns;
        if (round_ns > FAIR_DATA_NS / 2) { /* kept from the processor: no records were moving */
            breaks++;
            continue;
        }
        counted++;
        took_ns += round_ns;
        joins += w.served[0] - before;
    }
    assert_true(joins >= 2);
    assert_speed((uint64_t)joins <= took_ns / MS / (FAIR_RARE_REST_TIMES + 1) + 2 + breaks);
    SPIN_UNTIL(&w, w.served[0] == sent && w.served[2] == rounds);
    assert_int_equal(w.served[0], sent);
    assert_int_equal(w.served[2], rounds);
    tear_down(&w);
}

/* A loop that sleeps while nothing happens wakes for joins that rest. */
static void test_joins_wake_the_loop(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    send_request(&w, 2, PRODUCE, 100);
    while (!w.served[2])
        spin_ms(&w, 1);
    uint64_t best_ms = UINT64_MAX;
    for (int run = 1; run <= 20 && best_ms >= 900; run++) { /* the machine may take its time */
        for (int i = 0; i < 10; i++)
            send_request(&w, 0, JOIN_GROUP, 20);
        uint64_t began_ns = thread_clock_ns();
        while (w.served[0] < run * 10) {
            uv_run(&w.loop,
                   net_flush(w.net) || net_has_waiting(w.net) ? UV_RUN_NOWAIT : UV_RUN_ONCE);
            for (int k = 0; net_turn(w.net, !k); k++)
                ;
        }
        uint64_t took_ms = (thread_clock_ns() - began_ns) / MS;
        best_ms = took_ms < best_ms ? took_ms : best_ms;
    }
    assert_speed(best_ms <= 900); /* the sweep comes after 1,000 */
    tear_down(&w);
}

/* Who asks and goes at once, as members do that leave their group, is served all the same. */
static void test_served_after_its_end(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    for (int i = 0; i < 20; i++)
        send_request(&w, 0, HEARTBEAT, 20);
    send_request(&w, 1, HEARTBEAT, 20);
    send_request(&w, 2, JOIN_GROUP, 20);
    send_request(&w, 2, HEARTBEAT, 20);
    for (int i = 1; i <= 2; i++) {
        close(w.peer[i]);
        w.peer[i] = -1;
    }
    SPIN_UNTIL(&w, w.served[1] == 1 && w.served[2] == 2 && w.closed == 2);
    assert_int_equal(w.served[1], 1);
    assert_int_equal(w.served[2], 2);
    assert_int_equal(w.closed, 2);
    tear_down(&w);
}

/* On a busy machine any request can count as heavy. The requests behind it are still served. */
static void test_served_after_a_heavy_request_and_its_end(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    send_request(&w, 0, METADATA, 20);
    send_request(&w, 0, HEARTBEAT, 20);
    close(w.peer[0]);
    w.peer[0] = -1;
    SPIN_UNTIL(&w, w.closed);
    assert_int_equal(w.served[0], 2);
    assert_int_equal(w.closed, 1);
    tear_down(&w);
}

/* One that has gone while it waited leaves nothing behind, nor does an end while some wait. */
static void test_gone_in_the_lane(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    for (int i = 0; i < CONNS; i++)
        send_request(&w, i, METADATA, BIG);
    SPIN_UNTIL(&w, net_stats(w.net)->resting == 3);
    assert_int_equal(net_stats(w.net)->resting, 3);
    int gone = !w.served[0] ? 0 : !w.served[1] ? 1 : 2; /* one that has not been served */
    close(w.peer[gone]);
    w.peer[gone] = -1;
    SPIN_UNTIL(&w, w.closed);
    assert_int_equal(w.closed, 1);
    if (!w.served[gone]) /* else its turn came first: the machine was busy */
        assert_true(net_stats(w.net)->resting <= 2);
    tear_down(&w);
}

/* More than 4 MiB is a Produce, or refused: by its first bytes, or when it is whole. */
static void test_too_much(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    uint8_t head[7] = {0};
    be32_put(head, 5 << 20);
    for (int i = 0; i < 2; i++) { /* Produce, Metadata */
        head[5] = i ? METADATA : PRODUCE;
        assert_int_equal(write(w.peer[i], head, sizeof head), sizeof head);
    }
    SPIN_UNTIL(&w, w.closed);
    spin_ms(&w, 30);
    assert_int_equal(w.closed, 1);
    assert_int_equal(net_stats(w.net)->open, 2);
    assert_int_equal(net_stats(w.net)->closed_by_limit, 1);
    tear_down(&w);
}

/* Requests that stand still with most of the memory do not keep small ones waiting, and go when
 * another large one wants to come in. */
static void test_half_giants(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    set_memory(&w, 2 << 20); /* 1.75 MB for large ones */
    uint8_t *p = mem_zalloc(1, 1 << 20);
    be32_put(p, 3 << 20);
    size_t sent[2] = {0};
    for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 2; i++) {
            ssize_t n =
                send(w.peer[i], p + (sent[i] ? 8 : 0), sent[i] ? 60000 : 60008, MSG_NOSIGNAL);
            sent[i] += n > 0 ? (size_t)n : 0;
        }
        spin_ms(&w, 5);
    }
    SPIN_UNTIL(&w, net_stats(w.net)->stalled > 0 || w.closed);
    assert_true(net_stats(w.net)->stalled > 0 || w.closed);
    send_request(&w, 2, 18, 100);
    SPIN_UNTIL(&w, w.served[2]);
    assert_int_equal(w.served[2], 1);
    SPIN_UNTIL(&w, w.closed);
    assert_true(w.closed >= 1);
    mem_free(p);
    tear_down(&w);
}

/* Requests that fit only one after another must not each hold a part and wait for the rest. */
static void test_large_requests_take_turns(void **state)
{
    (void)state;
    enum { SENDERS = 3, SIZE = 3500000, PIECE = 60000 };
    struct world w;
    size_t sent[SENDERS] = {0};
    uint64_t began_ns = thread_clock_ns();
    uint8_t *p = mem_zalloc(1, SIZE + 4);
    be32_put(p, SIZE);
    set_up(&w);
    for (int round = 0; round < 1000; round++) {
        for (int i = 0; i < SENDERS; i++) {
            size_t left = SIZE + 4 - sent[i];
            ssize_t n = send(w.peer[i], p + sent[i], left < PIECE ? left : PIECE, MSG_NOSIGNAL);
            sent[i] += n > 0 ? (size_t)n : 0;
        }
        uv_run(&w.loop, UV_RUN_NOWAIT);
        turns_take(w.net);
    }
    bool was_stopped = thread_clock_ns() - began_ns > NET_PRESSED_MS * MS; /* a busy machine */
    assert_true(w.served[0] + w.served[1] + w.served[2] > 0 || was_stopped);
    mem_free(p);
    tear_down(&w);
}

/* The first connection sends all of a request but its last bytes, and then one of them in each
 * step_ms. The second sends a request that does not fit beside it. Returns false if the machine
 * stopped the test for so long that the limits could apply to either. */
static bool compete(struct world *w, uint64_t step_ms)
{
    enum { SIZE = 3500000, LAST = 16 };
    size_t sent[2] = {0};
    uint8_t *p = mem_zalloc(1, SIZE + 4);
    uint64_t began_ns = thread_clock_ns(), now_ns = began_ns, step_ns = 0, longest_ns = 0;
    be32_put(p, SIZE);
    set_memory(w, 7 << 20);
    while (!w->served[1] && now_ns - began_ns < 60000 * MS) {
        bool trickles = sent[0] >= SIZE + 4 - LAST;
        size_t want[2] = {trickles ? 0 : SIZE + 4 - LAST - sent[0],
                          trickles ? SIZE + 4 - sent[1] : 0};
        if (trickles && sent[0] < SIZE + 4 && now_ns - step_ns > step_ms * MS)
            want[0] = 1;
        for (int i = 0; i < 2; i++) {
            ssize_t n = want[i] ? send(w->peer[i], p + sent[i], want[i], MSG_NOSIGNAL) : 0;
            sent[i] += n > 0 ? (size_t)n : 0;
        }
        step_ns = want[0] ? now_ns : step_ns;
        spin_ms(w, 1);
        uint64_t took_ns = thread_clock_ns() - now_ns;
        longest_ns = took_ns > longest_ns ? took_ns : longest_ns;
        now_ns += took_ns;
        if (longest_ns > NET_PRESSED_MS / 4 * MS)
            break;
    }
    mem_free(p);
    return longest_ns <= NET_PRESSED_MS / 4 * MS;
}

/* The connection that holds memory and sends nothing is closed, not the one that waits for it. */
static void test_a_silent_request_gives_way(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    if (compete(&w, 60000))
        assert_true(w.served[1] == 1 && w.closed == 1);
    tear_down(&w);
}

static void test_a_slow_request_is_waited_for(void **state)
{
    (void)state;
    struct world w;
    set_up(&w);
    if (compete(&w, 250))
        assert_true(w.served[0] == 1 && w.served[1] == 1 && w.closed == 0);
    tear_down(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_small_is_free),
        cmocka_unit_test(test_share),
        cmocka_unit_test(test_rest),
        cmocka_unit_test(test_produce_has_its_bytes),
        cmocka_unit_test(test_too_much),
        cmocka_unit_test(test_grant),
        cmocka_unit_test(test_large_rest_too),
        cmocka_unit_test(test_lane),
        cmocka_unit_test(test_gone_in_the_lane),
        cmocka_unit_test(test_half_giants),
        cmocka_unit_test(test_large_requests_take_turns),
        cmocka_unit_test(test_a_silent_request_gives_way),
        cmocka_unit_test(test_a_slow_request_is_waited_for),
        cmocka_unit_test(test_slices),
        cmocka_unit_test(test_storm),
        cmocka_unit_test(test_rare),
        cmocka_unit_test(test_judged),
        cmocka_unit_test(test_joins_beside_records),
        cmocka_unit_test(test_joins_wake_the_loop),
        cmocka_unit_test(test_served_after_its_end),
        cmocka_unit_test(test_served_after_a_heavy_request_and_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
