/* Two nodes over real sockets, plain and with TLS: requests, large answers, file ranges, lost and
 * changed addresses, time limits, and what clients must not take from nodes. */
#include "pair.h"
#include "turns.h"

#include "../../lib/speed.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netdb.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

static bool is_secure(void **state)
{
    return *state != NULL;
}

/* Requests queue until the connection stands; answers of all sizes come back. */
static void test_requests_and_answers(void **state)
{
    static const size_t size[] = {8, 5000, 300000, ANSWER_MAX};
    struct world w;
    pair_set_up(&w, is_secure(state));
    for (size_t i = 0; i < sizeof size / sizeof *size; i++) {
        w.b.answer_bytes = size[i];
        w.a.answers = 0;
        pair_ask(&w, 20);
        pair_ask(&w, 3000);
        SPIN_UNTIL(&w, w.a.answers == 2, PAIR_WAIT_MS);
        assert_int_equal(w.a.answers, 2);
        pair_check_answer(&w.a, size[i]);
    }
    pair_spin(&w); /* network threads report their counts after sending */
    assert_int_equal(w.b.opened, 1);
    assert_int_equal(w.b.node, w.secure ? ME : PEER_UNPROVEN);
    assert_int_equal(w.b.requests, 8);
    assert_int_equal(w.b.got.n, 4 * 3020);
    assert_int_equal(net_stats(w.a.net)->peer_dials, 1);
    assert_int_equal(net_stats(w.a.net)->peer_open, 1);
    assert_int_equal(net_stats(w.b.net)->replica_open, 1);
    assert_int_equal(net_stats(w.b.net)->open, 0);
    assert_true(net_stats(w.b.net)->replica_out_bytes > 2 * ANSWER_MAX);
    assert_int_equal(net_stats(w.a.net)->replica_in_bytes, net_stats(w.b.net)->replica_out_bytes);
    /* Nodes may be idle for as long as they like: the sweep runs each second. */
    SPIN_UNTIL(&w, false, w.secure ? 1300 : 0);
    assert_int_equal(w.b.closed + w.a.peer_closed, 0);
    pair_tear_down(&w);
}

/* Requests that OpenSSL has taken from the socket while they could not be read on: poll does not
 * know of them, so it is the answers that make the connection go on. */
static void test_hidden_requests(void **state)
{
    (void)state;
    struct world w;
    pair_set_up(&w, true);
    w.b.counts_pending = true;
    for (int i = 0; i < 30; i++) /* two records, read at once */
        pair_ask(&w, 1000);
    for (int round = 0; round < 100 && w.b.requests < 30; round++) {
        uint32_t before = w.b.requests;
        SPIN_UNTIL(&w, w.b.requests > before, PAIR_WAIT_MS);
        SPIN_UNTIL(&w, false, 5);
        assert_true(w.b.requests > before);
        for (; w.b.pending; w.b.pending--) {
            struct send_part answer = pair_frame(10, 1);
            net_send(w.b.net, w.b.conn, &answer, 1);
        }
    }
    assert_int_equal(w.b.requests, 30);
    SPIN_UNTIL(&w, w.a.answers == 30, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 30);
    pair_tear_down(&w);
}

static void test_file_range(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    struct send_part whole = pair_frame(ANSWER_MAX, 3);
    int fd = openat(w.dir_fd, "segment", O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(fd, whole.buf->data, whole.buf->n), (ssize_t)whole.buf->n);
    assert_int_equal(fsync(fd), 0);
    buf_unref(whole.buf);
    w.b.answer_bytes = ANSWER_MAX;
    w.b.answer_by_file = true;
    for (uint32_t i = 1; i <= 3; i++) {
        if (i == 2) /* the second time it is cold */
            assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
        pair_ask(&w, 20);
        SPIN_UNTIL(&w, w.a.answers == i, PAIR_WAIT_MS);
        pair_check_answer(&w.a, ANSWER_MAX);
    }
    if (w.b.warms == 0)
        print_message("the file system keeps or hides what is cached\n");
    close(fd);
    pair_tear_down(&w);
}

/* The file has holes where the bytes are in memory. The second time the rest is cold. */
static void test_range_partly_in_memory(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    struct send_part whole = pair_frame(ANSWER_MAX, 3);
    int fd = openat(w.dir_fd, "segment", O_WRONLY | O_CREAT, 0600);
    for (size_t at = PAIR_PIECE_BYTES; at < whole.bytes.n; at += (size_t)2 * PAIR_PIECE_BYTES) {
        size_t n = whole.bytes.n - at < PAIR_PIECE_BYTES ? whole.bytes.n - at : PAIR_PIECE_BYTES;
        assert_int_equal(pwrite(fd, whole.bytes.p + at, n, (off_t)at), (ssize_t)n);
    }
    if (cores_loops(turns_cores())) /* a network thread that is delayed continues from the file */
        assert_int_equal(pwrite(fd, whole.bytes.p, whole.bytes.n, 0), (ssize_t)whole.bytes.n);
    assert_int_equal(fsync(fd), 0);
    w.b.tail = whole.bytes;
    w.b.answer_bytes = ANSWER_MAX;
    w.b.answer_by_file = true;
    for (uint32_t i = 1; i <= 2; i++) {
        pair_ask(&w, 20);
        SPIN_UNTIL(&w, w.a.answers == i, PAIR_WAIT_MS);
        assert_int_equal(w.a.answers, i);
        pair_check_answer(&w.a, ANSWER_MAX);
        assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
    }
    close(fd);
    pair_tear_down(&w);
    buf_unref(whole.buf);
}

static void test_names_are_looked_up(void **state)
{
    struct world w;
    struct addrinfo *found;
    if (getaddrinfo("localhost", NULL, NULL, &found) != 0) {
        print_message("this machine has no names: /etc/hosts is missing\n");
        skip();
    }
    freeaddrinfo(found);
    pair_set_up(&w, is_secure(state));
    w.b.answer_bytes = 100;
    pair_send_to(&w, "localhost", net_replica_port(w.b.net), 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 1);
    pair_send_to(&w, "no-such-host.invalid", 1, 20);
    SPIN_UNTIL(&w, w.a.peer_closed, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    assert_int_equal(w.a.answers, 1);
    pair_tear_down(&w);
}

/* A node that is not there, and one that goes: told once for all that was sent; the next request
 * dials anew. */
static void test_lost(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    pair_send_to(&w, "127.0.0.1", 1, 20);
    pair_send_to(&w, "127.0.0.1", 1, 20);
    SPIN_UNTIL(&w, w.a.peer_closed, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.b.requests == 1, PAIR_WAIT_MS);
    net_close(w.b.net, w.b.conn, "test");
    SPIN_UNTIL(&w, w.a.peer_closed == 2, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 2);
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 1);
    assert_int_equal(w.b.opened, 2);
    assert_int_equal(net_stats(w.a.net)->peer_dials, 3);
    assert_int_equal(net_stats(w.a.net)->peer_failures, 2);
    pair_tear_down(&w);
}

/* A host that answers no SYN. */
static void test_connect_time_limit(void **state)
{
    struct world w;
    pair_set_up_timed(&w, is_secure(state));
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof sa;
    int full = socket(AF_INET, SOCK_STREAM, 0), filler[4];
    assert_int_equal(bind(full, (struct sockaddr *)&sa, n), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(getsockname(full, (struct sockaddr *)&sa, &n), 0);
    for (int i = 0; i < 4; i++) {
        filler[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        connect(filler[i], (struct sockaddr *)&sa, n);
    }
    uint64_t began = uv_now(&w.loop);
    pair_send_to(&w, "127.0.0.1", ntohs(sa.sin_port), 20);
    SPIN_UNTIL(&w, w.a.peer_closed, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    assert_true(uv_now(&w.loop) - began >= PEER_CONNECT_MS - 100);
    assert_speed(uv_now(&w.loop) - began < PEER_CONNECT_MS + 1000);
    for (int i = 0; i < 4; i++)
        close(filler[i]);
    close(full);
    pair_tear_down(&w);
}

/* The broker leaves a node: it is told when that is done, unless it has sent again before. */
static void test_left(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.b.requests == 1, PAIR_WAIT_MS);
    net_peer_close(w.a.net, OTHER, "test");
    SPIN_UNTIL(&w, w.b.closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.b.closed, 1);
    assert_int_equal(w.a.peer_closed, 1);
    net_peer_close(w.a.net, OTHER, "there is none");
    pair_spin(&w);
    assert_int_equal(w.a.peer_closed, 1);
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    net_peer_close(w.a.net, OTHER, "test");
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 2, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 2);
    assert_int_equal(w.a.peer_closed, 1);
    assert_int_equal(w.b.opened, 3);
    pair_tear_down(&w);
}

/* A node that has moved: dialled at its new address at once when nothing is under way; else what is
 * under way and the new request are lost together. */
static void test_moved(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    pair_send_to(&w, "127.1", net_replica_port(w.b.net), 20);
    SPIN_UNTIL(&w, w.a.answers == 2, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 2);
    assert_int_equal(w.a.peer_closed, 0);
    assert_int_equal(w.b.opened, 2);
    w.b.answer_bytes = 0;
    pair_send_to(&w, "127.1", net_replica_port(w.b.net), 20);
    SPIN_UNTIL(&w, w.b.requests == 3, PAIR_WAIT_MS);
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.peer_closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    assert_int_equal(w.b.requests, 3);
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 3, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 3);
    pair_tear_down(&w);
}

/* Answers that nobody asked for, or that are larger than any that could have been asked for. */
static void test_bad_answers(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    struct send_part more = pair_frame(10, 1);
    net_send(w.b.net, w.b.conn, &more, 1);
    SPIN_UNTIL(&w, w.a.peer_closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    w.b.answer_bytes = ANSWER_MAX + 1;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.peer_closed == 2, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 2);
    assert_int_equal(w.a.answers, 1);
    pair_tear_down(&w);
}

/* Clients have used up their memory and connections, and are paused: nodes go on. */
static void test_clients_do_not_starve_nodes(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    struct buf *hog = budget_buf_forced(&w.b.budget, 5 << 20);
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)net_port(w.b.net))};
    int client[6];
    for (int i = 0; i < 6; i++) {
        client[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(connect(client[i], (struct sockaddr *)&sa, sizeof sa), 0);
    }
    SPIN_UNTIL(&w, net_stats(w.b.net)->refused == 2, PAIR_WAIT_MS);
    assert_int_equal(net_stats(w.b.net)->refused, 2);
    assert_int_equal(w.b.node, PEER_CLIENT);
    net_pause(w.b.net, true);
    w.b.answer_bytes = 300000;
    pair_ask(&w, 200000);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 1);
    assert_int_equal(w.b.node, w.secure ? ME : PEER_UNPROVEN);
    for (int i = 0; i < 6; i++)
        close(client[i]);
    buf_unref(hog);
    pair_tear_down(&w);
}

/* At the end nothing is read or dialled any more. */
static void test_halt(void **state)
{
    struct world w;
    pair_set_up(&w, is_secure(state));
    w.b.answer_bytes = 10;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    net_halt(w.a.net);
    SPIN_UNTIL(&w, w.b.closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.b.closed, 1);
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, false, 100);
    assert_int_equal(w.b.opened, 1);
    pair_tear_down(&w);
}

static bool loopback_up(bool up)
{
    struct ifreq r = {.ifr_name = "lo", .ifr_flags = up ? IFF_UP : 0};
    int fd = socket(AF_INET, SOCK_DGRAM, 0), rc = ioctl(fd, SIOCSIFFLAGS, &r);
    close(fd);
    return rc == 0;
}

/* The network goes without a word: both sides notice, whether they have just said something or
 * nothing at all, plain or with TLS. In a network of its own, so this is the last test. */
static void test_cut(void **state)
{
    (void)state;
    struct world world[4];
    bool noticed = false;
    if (unshare(CLONE_NEWNET) && unshare(CLONE_NEWUSER | CLONE_NEWNET)) {
        print_message("no network of its own to be had: %s\n", strerror(errno));
        skip();
    }
    assert_true(loopback_up(true));
    for (int i = 0; i < 4; i++) {
        pair_set_up(&world[i], i & 1);
        world[i].b.answer_bytes = 10;
        pair_ask(&world[i], 20);
        SPIN_UNTIL(&world[i], world[i].a.answers == 1, PAIR_WAIT_MS);
        assert_int_equal(world[i].a.answers, 1);
    }
    assert_true(loopback_up(false));
    for (int i = 0; i < 2; i++) {
        struct send_part answer = pair_frame(10, 1);
        pair_ask(&world[i], 20);
        net_send(world[i].b.net, world[i].b.conn, &answer, 1);
    }
    for (int ms = 0; ms < 2 * REPLICA_SILENCE_MS && !noticed; ms++) {
        noticed = true;
        for (int i = 0; i < 4; i++) {
            pair_spin(&world[i]);
            noticed &= world[i].a.peer_closed && world[i].b.closed;
        }
        usleep(1000);
    }
    assert_true(noticed);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(world[i].a.peer_closed, 1);
        assert_int_equal(world[i].b.closed, 1);
        assert_int_equal(world[i].a.answers, 1);
        pair_tear_down(&world[i]);
    }
}

int main(void)
{
#define BOTH(f) cmocka_unit_test_prestate(f, NULL), cmocka_unit_test_prestate(f, (void *)"TLS")
    const struct CMUnitTest tests[] = {
        BOTH(test_requests_and_answers),
        cmocka_unit_test(test_hidden_requests),
        BOTH(test_file_range),
        BOTH(test_range_partly_in_memory),
        BOTH(test_names_are_looked_up),
        BOTH(test_lost),
        cmocka_unit_test(test_connect_time_limit),
        BOTH(test_left),
        BOTH(test_moved),
        BOTH(test_bad_answers),
        BOTH(test_clients_do_not_starve_nodes),
        BOTH(test_halt),
        cmocka_unit_test(test_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
