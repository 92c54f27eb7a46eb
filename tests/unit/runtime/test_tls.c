/* Who is let in at the replica port and who is believed when dialled, with openssl's own client and
 * server as the other side. */
#include "pair.h"

#include "net/conn.h"

#include "base/codec.h"
#include "base/log.h"

#include "../../lib/free_port.h"
#include "../../lib/speed.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

enum { LIMIT_MS = 60000 };

/* ---- What the log says ---- */

static uint32_t refusals;
static char refused_from[80], refused_why[200], lost_why[200];

static void on_log(void *arg, enum log_level level, const char *room, const char *event,
                   const struct log_field *field, size_t n)
{
    (void)arg;
    (void)room;
    if (level < LOG_WARN)
        return;
    bool refused = strcmp(event, "connection of a node refused") == 0;
    refusals += refused;
    for (size_t i = 0; i < n; i++) {
        if (refused && strcmp(field[i].name, "from") == 0)
            snprintf(refused_from, sizeof refused_from, "%s", field[i].text);
        if (strcmp(field[i].name, "why") == 0)
            snprintf(refused ? refused_why : lost_why, 200, "%s", field[i].text);
    }
}

/* ---- The other side ---- */

static void put_file(const struct world *w, const char *name, const void *p, size_t n)
{
    int fd = openat(w->dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert_int_equal(write(fd, p, n), (ssize_t)n);
    close(fd);
}

static void put_certificate(const struct world *w, const struct authority *by, const char *name,
                            int days)
{
    struct certificate c;
    certificate_make(&c, by, name, days);
    put_file(w, "cert", c.cert_pem, strlen(c.cert_pem));
    put_file(w, "key", c.key_pem, strlen(c.key_pem));
    put_file(w, "ca", w->authority.cert_pem, strlen(w->authority.cert_pem));
    certificate_free(&c);
}

static pid_t run(const struct world *w, const char *format, int port)
{
    char command[512];
    snprintf(command, sizeof command, format, port);
    pid_t pid = fork();
    if (pid == 0) {
        int forever[2]; /* input that neither comes nor ends */
        signal(SIGPIPE, SIG_DFL);
        setpgid(0, 0);
        if (chdir(w->dir) == 0 && pipe(forever) == 0 && dup2(forever[0], 0) == 0)
            execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    assert_true(pid > 0);
    return pid;
}

static bool ended(pid_t pid, int *status)
{
    return waitpid(pid, status, WNOHANG) == pid;
}

static void end(pid_t pid)
{
    kill(-pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

static size_t get_file(const struct world *w, const char *name, uint8_t *p, size_t size)
{
    int fd = openat(w->dir_fd, name, O_RDONLY);
    ssize_t n = fd < 0 ? 0 : read(fd, p, size);
    if (fd >= 0)
        close(fd);
    return n < 0 ? 0 : (size_t)n;
}

#define CLIENT                                                                                     \
    "exec openssl s_client -connect 127.0.0.1:%d -CAfile ca -verify_return_error -quiet "          \
    "-no_ign_eof "
#define WITH_CERT "-cert cert -key key "

/* ---- Accepting ---- */

/* A stranger's implementation with a node's certificate: its request arrives, its answer too. */
static void test_client_of_another_implementation(void **state)
{
    (void)state;
    struct world w;
    uint8_t got[4096];
    pair_set_up(&w, true);
    put_certificate(&w, &w.authority, "writ-node-3", 10);
    struct send_part request = pair_frame(700, 9), answer = pair_frame(3000, 3);
    put_file(&w, "request", request.buf->data, request.buf->n);
    w.b.answer_bytes = 3000;
    pid_t pid = run(&w, "(cat request; sleep 10) | " CLIENT WITH_CERT "-tls1_3 >answer 2>error",
                    net_replica_port(w.b.net));
    SPIN_UNTIL(&w, get_file(&w, "answer", got, sizeof got) == 3004, PAIR_WAIT_MS);
    assert_int_equal(get_file(&w, "answer", got, sizeof got), 3004);
    assert_memory_equal(got, answer.buf->data, 3004);
    assert_int_equal(w.b.opened, 1);
    assert_int_equal(w.b.node, 3);
    assert_int_equal(w.b.got.n, 700);
    assert_memory_equal(w.b.got.p, request.buf->data + 4, 700);
    end(pid);
    buf_unref(request.buf);
    buf_unref(answer.buf);
    pair_tear_down(&w);
}

/* Runs a client that must be refused: what it shows is a certificate of that authority (NULL: the
 * cluster's) with that name. */
static void refused(const char *options, const struct authority *by, const char *name, int days,
                    const char *why)
{
    struct world w;
    char command[300];
    int status = 0;
    pair_set_up(&w, true);
    put_certificate(&w, by ? by : &w.authority, name, days);
    refusals = 0;
    *refused_why = 0;
    snprintf(command, sizeof command, "%s%s >answer 2>error", CLIENT, options);
    pid_t pid = run(&w, command, net_replica_port(w.b.net));
    SPIN_UNTIL(&w, ended(pid, &status), PAIR_WAIT_MS);
    SPIN_UNTIL(&w, net_stats(w.b.net)->handshakes_failed, PAIR_WAIT_MS);
    assert_int_equal(net_stats(w.b.net)->handshakes_failed, 1);
    assert_int_equal(net_stats(w.b.net)->handshakes_rejected, 1);
    assert_int_equal(w.b.opened, 0);
    assert_int_equal(net_stats(w.b.net)->replica_open, 0);
    assert_int_equal(refusals, 1);
    assert_memory_equal(refused_from, "127.0.0.1:", 10);
    if (!strstr(refused_why, why))
        print_message("%s %s: refused because %s\n", options, name, refused_why);
    assert_non_null(strstr(refused_why, why));
    pair_tear_down(&w);
}

static void test_strangers_are_refused(void **state)
{
    (void)state;
    static const char good[] = "writ-node-3";
    static const char *const bad[] = {"node-3",       "writ-node-",           "writ-node-03",
                                      "writ-node-3x", "writ-node-4294967299", "Writ-node-3"};
    struct authority other;
    refused("", NULL, good, 10, "did not return a certificate");
    refused(WITH_CERT "-tls1_2", NULL, good, 10, "protocol");
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        refused(WITH_CERT, NULL, bad[i], 10, "not a node's");
    refused(WITH_CERT, NULL, good, -1, "expired");
    authority_make(&other, "the authority"); /* the same name, another key */
    refused(WITH_CERT, &other, good, 10, "signature");
    authority_free(&other);
}

static int raw_client(int port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&sa, sizeof sa), 0);
    return fd;
}

static bool closed_by_other(int fd)
{
    uint8_t byte;
    ssize_t n;
    do
        n = recv(fd, &byte, 1, MSG_DONTWAIT);
    while (n > 0); /* an alert */
    return n == 0 || (errno != EAGAIN && errno != EINTR);
}

static void test_plain_bytes_are_refused(void **state)
{
    (void)state;
    struct world w;
    pair_set_up(&w, true);
    int fd = raw_client(net_replica_port(w.b.net));
    struct send_part frame = pair_frame(100, 1);
    assert_int_equal(send(fd, frame.buf->data, frame.buf->n, 0), (ssize_t)frame.buf->n);
    SPIN_UNTIL(&w, closed_by_other(fd), PAIR_WAIT_MS);
    assert_true(closed_by_other(fd));
    assert_int_equal(w.b.opened + w.b.requests, 0);
    assert_int_equal(net_stats(w.b.net)->handshakes_failed, 1);
    close(fd);
    buf_unref(frame.buf);
    pair_tear_down(&w);
}

static int silent_server(int *port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof sa;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&sa, n), 0);
    assert_int_equal(listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&sa, &n), 0);
    *port = ntohs(sa.sin_port);
    return fd;
}

/* Nothing, or a handshake that drips, ends at its deadline; so does a dialled server that takes the
 * connection and says nothing. */
static void test_half_a_handshake_is_ended(void **state)
{
    (void)state;
    static const uint8_t hello[] = {22, 3, 1, 1, 0, 1, 0, 0, 252, 3, 3};
    struct world w;
    pair_set_up_timed(&w, true);
    refusals = 0;
    int silent = raw_client(net_replica_port(w.b.net)),
        slow = raw_client(net_replica_port(w.b.net));
    int port, server = silent_server(&port);
    uint64_t began = uv_now(&w.loop);
    pair_send_to(&w, "127.0.0.1", port, 20);
    for (size_t i = 0; !closed_by_other(slow) && uv_now(&w.loop) - began < LIMIT_MS; i++) {
        if (i < sizeof hello)
            assert_int_equal(send(slow, hello + i, 1, MSG_NOSIGNAL), 1);
        SPIN_UNTIL(&w, false, 100);
    }
    SPIN_UNTIL(&w, closed_by_other(silent), PAIR_WAIT_MS);
    assert_true(closed_by_other(silent) && closed_by_other(slow));
    assert_true(uv_now(&w.loop) - began >= NET_PROOF_MS - 10);
    assert_speed(uv_now(&w.loop) - began < NET_PROOF_MS + 1500);
    assert_int_equal(w.b.opened, 0);
    assert_int_equal(net_stats(w.b.net)->handshakes_failed, 2);
    assert_int_equal(net_stats(w.b.net)->handshakes_rejected, 0);
    assert_int_equal(refusals, 1); /* one line, not two */
    assert_string_equal(refused_why, "the handshake timed out");
    assert_int_equal(w.a.peer_closed, 1);
    assert_string_equal(lost_why, "time-out");
    close(server);
    close(silent);
    close(slow);
    pair_tear_down(&w);
}

/* The broker's deadline for a response passes sooner than a handshake on an overloaded machine. */
static void test_a_handshake_outlasts_its_request(void **state)
{
    (void)state;
    struct world w;
    pair_set_up(&w, true);
    int port, server = silent_server(&port);
    pair_send_to(&w, "127.0.0.1", port, 20);
    const struct peer *p = w.a.net->peers;
    SPIN_UNTIL(&w, p->conn && p->conn->proving, PAIR_WAIT_MS);
    net_peer_close(w.a.net, OTHER, "no response");
    SPIN_UNTIL(&w, w.a.peer_closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    pair_send_to(&w, "127.0.0.1", port, 20);
    assert_int_equal(net_stats(w.a.net)->peer_dials, 1);
    assert_int_equal(p->unanswered, 1);
    close(server);
    pair_tear_down(&w);
}

/* However many connect and say nothing, a node comes through. */
static void test_flood_does_not_keep_nodes_out(void **state)
{
    (void)state;
    enum { FLOOD = 3 * NET_PROOFS_MAX };
    struct world w;
    int fd[FLOOD];
    pair_set_up(&w, true);
    w.b.answer_bytes = 10;
    for (int i = 0; i < FLOOD; i++) {
        fd[i] = raw_client(net_replica_port(w.b.net));
        if (i == FLOOD / 2)
            pair_ask(&w, 20);
        if (i % 4 == 0)
            pair_spin(&w);
    }
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 1);
    assert_int_equal(w.a.peer_closed, 0);
    assert_int_equal(w.b.node, ME);
    assert_true(net_stats(w.b.net)->replica_open <= NET_PROOFS_MAX + 1);
    for (int i = 0; i < FLOOD; i++)
        close(fd[i]);
    pair_tear_down(&w);
}

/* ---- Dialling ---- */

static pid_t run_server(struct world *w, const char *more, int port)
{
    char command[300];
    snprintf(command, sizeof command,
             "exec openssl s_server -accept 127.0.0.1:%%d -cert cert -key key -CAfile ca %s "
             ">received 2>error",
             more);
    pid_t pid = run(w, command, port);
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)port)};
    for (int i = 0, rc = -1; rc && i < 3000; i++) {
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        rc = connect(fd, (struct sockaddr *)&sa, sizeof sa);
        close(fd);
        usleep(20000);
    }
    return pid;
}

static void test_server_of_another_implementation(void **state)
{
    (void)state;
    struct world w;
    uint8_t got[4096];
    pair_set_up(&w, true);
    put_certificate(&w, &w.authority, "writ-node-7", 10);
    int port = free_port();
    pid_t pid = run_server(&w, "-quiet -tls1_3 -Verify 1 -verify_return_error", port);
    struct send_part request = pair_frame(700, (uint8_t)700);
    pair_send_to(&w, "127.0.0.1", port, 700);
    SPIN_UNTIL(&w, get_file(&w, "received", got, sizeof got) >= 704, PAIR_WAIT_MS);
    assert_int_equal(get_file(&w, "received", got, sizeof got), 704);
    assert_memory_equal(got, request.buf->data, 704);
    assert_int_equal(net_stats(w.a.net)->peer_open, 1);
    end(pid);
    SPIN_UNTIL(&w, w.a.peer_closed == 1, PAIR_WAIT_MS);
    assert_int_equal(w.a.peer_closed, 1);
    buf_unref(request.buf);
    pair_tear_down(&w);
}

/* Dials a server that must not be believed: nothing of the request goes out. */
static void disbelieved(struct world *w, const char *options, const char *why)
{
    uint8_t got[64];
    int port = free_port();
    uint32_t before = w->a.peer_closed;
    *lost_why = 0;
    pid_t pid = run_server(w, options, port);
    pair_send_to(w, "127.0.0.1", port, 700);
    SPIN_UNTIL(w, w->a.peer_closed > before, PAIR_WAIT_MS);
    assert_int_equal(w->a.peer_closed, before + 1);
    assert_int_equal(get_file(w, "received", got, sizeof got), 0);
    if (!strstr(lost_why, why))
        print_message("%s: lost because %s\n", options, lost_why);
    assert_non_null(strstr(lost_why, why));
    end(pid);
}

static void test_false_servers_are_left(void **state)
{
    (void)state;
    struct world w;
    struct authority other;
    pair_set_up(&w, true);
    put_certificate(&w, &w.authority, "writ-node-8", 10);
    disbelieved(&w, "-quiet", "to node 8, but node 7 was expected");
    pair_tear_down(&w);

    pair_set_up(&w, true);
    put_certificate(&w, &w.authority, "localhost", 10);
    disbelieved(&w, "-quiet", "not a node's");
    pair_tear_down(&w);

    pair_set_up(&w, true);
    authority_make(&other, "another");
    put_certificate(&w, &other, "writ-node-7", 10);
    disbelieved(&w, "-quiet", "certificate");
    authority_free(&other);
    pair_tear_down(&w);

    pair_set_up(&w, true);
    put_certificate(&w, &w.authority, "writ-node-7", 10);
    disbelieved(&w, "-quiet -tls1_2", "protocol");
    pair_tear_down(&w);
}

/* A server that is not TLS at all. */
static void test_plain_servers_are_left(void **state)
{
    (void)state;
    struct world w, plain;
    pair_set_up(&plain, false);
    pair_set_up(&w, true);
    pair_send_to(&w, "127.0.0.1", net_replica_port(plain.b.net), 20);
    for (int i = 0; i < 300000 && !w.a.peer_closed; i++) {
        pair_spin(&w);
        pair_spin(&plain);
        usleep(200);
    }
    assert_int_equal(w.a.peer_closed, 1);
    assert_int_equal(plain.b.requests, 0);
    pair_tear_down(&plain);
    pair_tear_down(&w);
}

/* ---- Starting ---- */

static void cannot_start(const char *ca, const struct certificate *c, const char *key, int32_t node,
                         const char *why)
{
    struct tls *tls = NULL;
    struct err err = {0};
    assert_int_equal(tls_new(&tls, ca, c->cert_pem, key, node, &err), ERR_INVALID);
    if (!strstr(err.msg, why))
        print_message("%s\n", err.msg);
    assert_non_null(strstr(err.msg, why));
}

static void test_start(void **state)
{
    (void)state;
    struct authority a, other;
    struct certificate good, old, second, misnamed;
    struct tls *tls;
    authority_make(&a, "the authority");
    authority_make(&other, "another");
    certificate_make(&good, &a, "writ-node-3", 10);
    certificate_make(&second, &a, "writ-node-4", 10);
    certificate_make(&misnamed, &a, "node-3", 10);
    certificate_make(&old, &a, "writ-node-3", -1);
    cannot_start(other.cert_pem, &good, good.key_pem, 3, "certificate");
    cannot_start("nothing", &good, good.key_pem, 3, "authority");
    cannot_start(a.cert_pem, &good, second.key_pem, 3, "do not match");
    cannot_start(a.cert_pem, &good, "nothing", 3, "key");
    cannot_start(a.cert_pem, &good, good.key_pem, 4, "belongs to node 3, but this is node 4");
    cannot_start(a.cert_pem, &misnamed, misnamed.key_pem, 3, "not named");
    cannot_start(a.cert_pem, &old, old.key_pem, 3, "expired");
    assert_int_equal(tls_new(&tls, a.cert_pem, good.cert_pem, good.key_pem, 3, NULL), 0);
    tls_free(tls);
    certificate_free(&good);
    certificate_free(&second);
    certificate_free(&misnamed);
    certificate_free(&old);
    authority_free(&a);
    authority_free(&other);
}

static void test_plain_is_for_loopback(void **state)
{
    (void)state;
    struct world w;
    struct err err;
    pair_set_up(&w, false);
    net_stop_listening(w.a.net);
    pair_spin(&w);
    assert_int_equal(net_listen_replicas(w.a.net, "0.0.0.0", 0, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "loopback"));
    assert_int_equal(net_listen_replicas(w.a.net, "127.0.0.1", 0, &err), 0);
    pair_tear_down(&w);
}

/* The loop stalls beyond the timeouts for connecting and for the handshake. */
static void test_busy_nodes_connect_at_the_first_attempt(void **state)
{
    (void)state;
    struct world w;
    pair_set_up_timed(&w, true);
    w.b.answer_bytes = 10;
    uv_update_time(&w.loop);
    pair_ask(&w, 20);
    const struct peer *p = w.a.net->peers;
    usleep((PEER_CONNECT_MS + 100) * 1000);
    SPIN_UNTIL(&w, !p->conn || (w.b.net->oldest_proof && tls_has_hello(w.b.net->oldest_proof->tls)),
               PAIR_WAIT_MS);
    usleep((NET_PROOF_MS + 100) * 1000);
    SPIN_UNTIL(&w, w.a.answers || w.a.peer_closed, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 1);
    pair_tear_down(&w);
}

int main(void)
{
    log_set_sink(on_log, NULL, LOG_DEBUG);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_busy_nodes_connect_at_the_first_attempt),
        cmocka_unit_test(test_client_of_another_implementation),
        cmocka_unit_test(test_strangers_are_refused),
        cmocka_unit_test(test_plain_bytes_are_refused),
        cmocka_unit_test(test_half_a_handshake_is_ended),
        cmocka_unit_test(test_a_handshake_outlasts_its_request),
        cmocka_unit_test(test_flood_does_not_keep_nodes_out),
        cmocka_unit_test(test_server_of_another_implementation),
        cmocka_unit_test(test_false_servers_are_left),
        cmocka_unit_test(test_plain_servers_are_left),
        cmocka_unit_test(test_start),
        cmocka_unit_test(test_plain_is_for_loopback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
