/* Who is not let in, and that whoever knocks does no harm: strangers of all kinds at a node's door
 * while its peers go on. OpenSSL's command line is the stranger that speaks TLS. */
#include "ring.h"

#include "base/check.h"
#include "base/log.h"
#include "link/internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static struct ring ring, foreign;
static char folder[] = "/tmp/link_doors_XXXXXX";

/* ---- the log ---- */

static unsigned refusals;
static char last_why[200];

static void sink(void *arg, enum log_level level, const char *room, const char *event,
                 const struct log_field *fields, size_t n)
{
    (void)arg;
    (void)room;
    if (level != LOG_WARN || strcmp(event, "connection refused") != 0)
        return;
    refusals++;
    for (size_t i = 0; i < n; i++)
        if (strcmp(fields[i].name, "why") == 0)
            snprintf(last_why, sizeof last_why, "%s", fields[i].text);
}

static uint64_t refused(size_t node)
{
    struct link_stats s;
    link_stats(ring.node[node].link, &s);
    return s.refused;
}

static uint64_t invalid(size_t node)
{
    struct link_stats s;
    link_stats(ring.node[node].link, &s);
    return s.refused - s.unfinished;
}

/* ---- the peers go on ---- */

static void still_well(void)
{
    struct ring_done done = {0};
    assert_true(link_connected(ring.node[0].link, 2) && link_connected(ring.node[1].link, 1));
    link_call(ring.node[1].link, 1, LINK_FAST, LINK_REPORT, ring_number(1, 8),
              (uint32_t)speed_deadline_ms(2000), ring_done, &done);
    RING_UNTIL(&ring, 2000, done.calls == 1);
    assert_int_equal(done.code, ERR_OK);
    assert_int_equal(ring_count(&ring.node[0], 100), 0); /* never lost */
}

static int setup(void **state)
{
    (void)state;
    log_set_sink(sink, NULL, LOG_WARN);
    return mkdtemp(folder) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    char command[64];
    snprintf(command, sizeof command, "rm -rf %s", folder);
    return system(command);
}

/* ---- strangers without TLS ---- */

static int knock(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons((uint16_t)link_port(ring.node[0].link)),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT(fd >= 0 && connect(fd, (struct sockaddr *)&a, sizeof a) == 0);
    return fd;
}

static void hang_up_hard(int fd)
{
    struct linger now = {1, 0}; /* with a reset */
    ASSERT(setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof now) == 0);
    close(fd);
}

/* The start of a TLS 1.2 ClientHello, which then never goes on. */
static const char half_hello[] = "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03";

static void knocks(void)
{
    for (int i = 0; i < 150; i++) {
        int fd = knock();
        if (i % 5 == 1)
            ASSERT(write(fd, "GET / HTTP/1.1\r\n\r\n", 18) == 18);
        else if (i % 5 == 2)
            ASSERT(write(fd, half_hello, sizeof half_hello) == sizeof half_hello);
        else if (i % 5 == 3)
            shutdown(fd, SHUT_WR);
        if (i % 3 == 0)
            ring_turn(&ring);
        if (i % 2)
            hang_up_hard(fd);
        else
            close(fd);
    }
}

static void test_knocks(void **state)
{
    for (int plain = 0; plain < 2; plain++) {
        ring_open(&ring, 2, plain);
        ring_all_peers(&ring);
        knocks();
        ring_rest(&ring, 300);
        still_well();
        knocks();
        ring_rest(&ring, 300);
        still_well();
        RING_UNTIL(&ring, 300, refused(0) > 50 && invalid(0) < refused(0));
        ring_close(&ring);
    }
    (void)state;
}

/* Returns the bytes read, 0 after a close, or -1. The limits are checked in the link's own state,
 * because the other end sees accepts and closes late on a busy machine. */
static ssize_t receive_within_limits(int fd)
{
    const struct link *l = ring.node[0].link;
    unsigned overdue = 0;
    char bytes[64];
    for (const struct conn *c = l->conns; c; c = c->next)
        overdue += c->state == CONN_HELLO && c->ticks >= LINK_HANDSHAKE_TICKS;
    assert_in_range(overdue, 0, LINK_LANES + LINK_STRANGERS_MAX);
    assert_in_range(l->conns_n, 0, LINK_CONNS_MAX);
    ssize_t n = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT);
    return n < 0 && errno != EAGAIN ? 0 : n;
}

/* Who says nothing is shown out after two seconds, however many they are. */
static void test_silence(void **state)
{
    enum { N = 700 };
    static int fd[N];
    (void)state;
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    unsigned taken = 0;
    for (int i = 0; i < N; i++) {
        ssize_t got;
        fd[i] = knock();
        RING_UNTIL(&ring, 2000, (got = receive_within_limits(fd[i])) >= 0);
        taken += got > 0; /* the challenge */
    }
    still_well();
    print_message("%u of %d silent connections were taken\n", taken, N);
    assert_true(taken >= 100);
    for (int i = 0; i < N; i++)
        RING_UNTIL(&ring, 2500, receive_within_limits(fd[i]) == 0);
    still_well();
    for (int i = 0; i < N; i++)
        close(fd[i]);
    ring_close(&ring);
}

/* ---- strangers with TLS ---- */

static void put(const char *name, const char *text)
{
    char path[64];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void put_identity(const struct link_identity *id)
{
    put("ca.pem", id->ca_cert_pem);
    put("cert.pem", id->cert_pem);
    put("key.pem", id->key_pem);
}

/* openssl s_client with these arguments; its exit status. */
static int s_client(const char *arguments)
{
    char command[512], result[64];
    snprintf(result, sizeof result, "%s/result", folder);
    unlink(result);
    snprintf(command, sizeof command,
             "cd %s; (timeout 5 openssl s_client -connect 127.0.0.1:%d -verify_return_error "
             "-CAfile ca.pem %s </dev/null >output 2>&1; echo $? >r; mv r result) &",
             folder, link_port(ring.node[0].link), arguments);
    assert_int_equal(system(command), 0);
    RING_UNTIL(&ring, 6000, access(result, F_OK) == 0);
    FILE *f = fopen(result, "r");
    int status = -1;
    assert_int_equal(fscanf(f, "%d", &status), 1);
    fclose(f);
    return status;
}

static void test_certificates(void **state)
{
    (void)state;
    ring_open(&ring, 2, false);
    ring_open(&foreign, 1, false);
    ring_all_peers(&ring);
    put_identity(ring.node[1].identity);
    /* A member's certificate opens TLS, and no more: it says nothing that the hello asks for. */
    assert_int_equal(s_client("-cert cert.pem -key key.pem -verify_hostname writ-node-1"), 0);
    assert_int_not_equal(s_client("-cert cert.pem -key key.pem -verify_hostname writ-node-2"), 0);
    assert_int_not_equal(s_client("-cert cert.pem -key key.pem -tls1_2"), 0);
    RING_UNTIL(&ring, 1000, refused(0) >= 3);
    uint64_t before = refused(0);
    refusals = 0;
    ring_rest(&ring, 1100); /* the log takes one line a second */
    (void)s_client(""); /* no certificate; in TLS 1.3 the client learns it later than it exits */
    RING_UNTIL(&ring, 1000, refused(0) > before);
    assert_int_equal(refusals, 1);
    assert_true(last_why[0]);
    print_message("without a certificate: %s\n", last_why);
    before = refused(0);
    uint64_t invalid_before = invalid(0);
    ring_rest(&ring, 1100);
    put("cert.pem", foreign.node[0].identity->cert_pem);
    put("key.pem", foreign.node[0].identity->key_pem);
    (void)s_client("-cert cert.pem -key key.pem");
    RING_UNTIL(&ring, 1000, refused(0) > before);
    assert_int_equal(refusals, 2);
    assert_true(invalid(0) > invalid_before);
    print_message("with another authority's: %s\n", last_why);
    still_well();
    ring_close(&foreign);
    ring_close(&ring);
}

static void set_true(void *arg)
{
    *(bool *)arg = true;
}

/* A whole link of another cluster that knows the right link keys; and one without TLS. */
static void test_links(void **state)
{
    for (int plain = 0; plain < 2; plain++) {
        struct err err = {0};
        struct link *l;
        char address[64];
        ring_open(&ring, 2, false);
        ring_open(&foreign, 2, false);
        ring_all_peers(&ring);
        struct link_identity id = *foreign.node[1].identity;
        memcpy(id.link_public, ring.node[1].identity->link_public, 32);
        memcpy(id.link_secret, ring.node[1].identity->link_secret, 32);
        struct link_config c = {.identity = &id, .listen = "127.0.0.1:0", .plain = plain};
        assert_int_equal(link_open(&l, &ring.loop, &c, &err), 0);
        struct link_peer p = ring_peer(&ring, 0, address);
        assert_int_equal(link_set_peer(l, &p, &err), 0);
        uint64_t before = refused(0);
        /* without TLS both wait for the other to speak, until the time to do so is over */
        RING_UNTIL(&ring, 3500, refused(0) > before);
        ring_rest(&ring, 500);
        assert_false(link_connected(l, 1));
        still_well();
        bool closed = false;
        link_close(l, set_true, &closed);
        RING_UNTIL(&ring, 2000, closed);
        ring_close(&foreign);
        ring_close(&ring);
    }
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_knocks),
        cmocka_unit_test(test_silence),
        cmocka_unit_test(test_certificates),
        cmocka_unit_test(test_links),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
