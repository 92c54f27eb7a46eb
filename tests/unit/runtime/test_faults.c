/* Connections between nodes that break: at every so many bytes of handshake, request and answer, by
 * an end, by a wrong byte, for want of descriptors. What was sent is told to be lost, once; no
 * wrong answer comes through; the next request is served. Also TLS keys that change in between. */
#include "pair.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

enum { ANSWER = 20000, LIMIT_MS = 60000 };

/* Between the two nodes: hands bytes on, counts them, and does what it is told at one of them. */
struct proxy {
    int listener, port, to_port;
    int side[2]; /* who has dialled, and where to */
    size_t at;   /* bytes handed on, in both directions */
    size_t fault_at;
    enum { FAULT_END, FAULT_RESET, FAULT_FLIP } fault;
    bool done;
};

static int socket_to(int port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&sa, sizeof sa), 0);
    return fd;
}

static void proxy_open(struct proxy *p, int to_port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof sa;
    *p = (struct proxy){.to_port = to_port, .side = {-1, -1}};
    p->listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(p->listener, (struct sockaddr *)&sa, n), 0);
    assert_int_equal(listen(p->listener, 16), 0);
    assert_int_equal(getsockname(p->listener, (struct sockaddr *)&sa, &n), 0);
    p->port = ntohs(sa.sin_port);
}

static void proxy_end(struct proxy *p, bool reset)
{
    struct linger hard = {.l_onoff = 1};
    for (int i = 0; i < 2; i++) {
        if (p->side[i] < 0)
            continue;
        if (reset)
            setsockopt(p->side[i], SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
        close(p->side[i]);
        p->side[i] = -1;
    }
}

static void proxy_step(struct proxy *p)
{
    if (p->side[0] < 0) {
        p->side[0] = accept(p->listener, NULL, NULL);
        if (p->side[0] < 0)
            return;
        p->side[1] = socket_to(p->to_port);
        for (int i = 0; i < 2; i++) /* or small pieces wait for acknowledgements */
            setsockopt(p->side[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        return;
    }
    for (int i = 0; i < 2 && p->side[0] >= 0; i++) {
        uint8_t piece[512];
        ssize_t n = recv(p->side[i], piece, sizeof piece, MSG_DONTWAIT);
        if (n == 0 || (n < 0 && errno != EAGAIN)) {
            proxy_end(p, false);
            return;
        }
        if (n < 0)
            continue;
        bool now = !p->done && p->at <= p->fault_at && p->fault_at < p->at + (size_t)n;
        size_t whole = p->fault_at - p->at;
        p->at += (size_t)n;
        p->done |= now;
        if (now && p->fault == FAULT_FLIP)
            piece[whole] ^= 0x20;
        else if (now)
            n = (ssize_t)whole;
        bool sent = send(p->side[!i], piece, (size_t)n, MSG_NOSIGNAL) == n;
        if (!sent || (now && p->fault != FAULT_FLIP))
            proxy_end(p, now && p->fault == FAULT_RESET);
    }
}

#define PROXY_UNTIL(cond_, ms_)                                                                    \
    do {                                                                                           \
        uint64_t end_ = uv_hrtime() / 1000000 + (ms_);                                             \
        for (int k_ = 0; !(cond_) && uv_hrtime() / 1000000 < end_; k_++) {                         \
            pair_spin(w);                                                                          \
            proxy_step(p);                                                                         \
            if (k_ > 500)                                                                          \
                usleep(200);                                                                       \
        }                                                                                          \
    } while (0)

/* One exchange with the fault; then one without. */
static void exchange(struct world *w, struct proxy *p)
{
    p->at = 0;
    p->done = false;
    w->a.answers = w->a.peer_closed = 0;
    pair_send_to(w, "127.0.0.1", p->port, 700);
    PROXY_UNTIL(w->a.answers || w->a.peer_closed, NET_PROOF_MS + 1000);
    if (!w->a.answers && !w->a.peer_closed) /* a length that promises more: the broker's deadline */
        net_peer_close(w->a.net, OTHER, "no answer");
    PROXY_UNTIL(w->a.answers || w->a.peer_closed, LIMIT_MS);
    assert_int_equal(w->a.answers + w->a.peer_closed, 1);
    if (w->a.answers)
        pair_check_answer(&w->a, ANSWER);
    p->done = true;
    for (int i = 0; i < 3 && !w->a.answers; i++) { /* the fault may still end what was dialled */
        pair_send_to(w, "127.0.0.1", p->port, 700);
        w->a.peer_closed = 0;
        PROXY_UNTIL(w->a.answers || w->a.peer_closed, LIMIT_MS);
    }
    assert_int_equal(w->a.answers, 1);
    pair_check_answer(&w->a, ANSWER);
    proxy_end(p, false);
    PROXY_UNTIL(w->a.peer_closed && net_stats(w->b.net)->replica_open == 0, LIMIT_MS);
    assert_int_equal(net_stats(w->b.net)->replica_open, 0);
    assert_int_equal(net_stats(w->a.net)->peer_open, 0);
}

static void test_breaks_at_each_place(void **state)
{
    (void)state;
    struct world world, *w = &world;
    struct proxy proxy, *p = &proxy;
    for (int secure = 0; secure < 2; secure++) {
        pair_set_up_timed(w, secure);
        proxy_open(p, net_replica_port(w->b.net));
        w->b.answer_bytes = ANSWER;
        for (size_t at = 0; at < 4500; at += secure ? 263 : 1009) {
            p->fault_at = at;
            p->fault = FAULT_END;
            exchange(w, p);
            p->fault = FAULT_RESET;
            exchange(w, p);
            p->fault = FAULT_FLIP; /* in a length it costs the time of a handshake */
            if (secure)
                exchange(w, p);
        }
        proxy_end(p, false);
        close(p->listener);
        pair_tear_down(w);
    }
}

/* No descriptor is left when a node is dialled, or when one comes. */
static void test_no_descriptors(void **state)
{
    (void)state;
    struct world w;
    struct rlimit old, none;
    pair_set_up_timed(&w, true);
    w.b.answer_bytes = ANSWER;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &old), 0);
    int next = dup(0);
    close(next);
    none = old;
    none.rlim_cur = (rlim_t)next;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, w.a.peer_closed, PAIR_WAIT_MS);
    none.rlim_cur = (rlim_t)next + 1; /* dials, but cannot accept */
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    uint32_t closed = w.a.peer_closed;
    pair_ask(&w, 20);
    SPIN_UNTIL(&w, net_stats(w.b.net)->replica_refused, PAIR_WAIT_MS);
    uint64_t refused = net_stats(w.b.net)->replica_refused;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &old), 0);
    SPIN_UNTIL(&w, w.a.answers == 1, PAIR_WAIT_MS);
    assert_int_equal(closed, 1);
    assert_true(refused > 0);
    assert_int_equal(w.a.answers, 1);
    assert_int_equal(w.a.peer_closed, 1);
    pair_tear_down(&w);
}

static void test_slow_response_is_reported(void **state)
{
    (void)state;
    for (int secure = 0; secure <= 1; secure++) {
        struct world world, *w = &world;
        struct proxy proxy, *p = &proxy;
        pair_set_up(w, secure);
        proxy_open(p, net_replica_port(w->b.net));
        p->done = true;
        w->b.answer_bytes = 10 * (size_t)ANSWER;
        pair_send_to(w, "127.0.0.1", p->port, 700);
        PROXY_UNTIL(net_stats(w->a.net)->replica_in_bytes >= ANSWER / 2, LIMIT_MS);
        SPIN_UNTIL(w, false, 2 * PEER_RECEIVING_MS);
        w->a.receiving = 0;
        PROXY_UNTIL(w->a.answers, LIMIT_MS);
        assert_true(w->a.receiving > 0);
        pair_check_answer(&w->a, w->b.answer_bytes);
        proxy_end(p, false);
        close(p->listener);
        pair_tear_down(w);
    }
}

/* ---- Keys that change ---- */

struct client {
    struct certificate c;
    int port;
    int rounds;
    _Atomic bool done;
};

static void *run_client(void *arg)
{
    struct client *k = arg;
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    BIO *cert_in = BIO_new_mem_buf(k->c.cert_pem, -1), *key_in = BIO_new_mem_buf(k->c.key_pem, -1);
    X509 *cert = PEM_read_bio_X509(cert_in, NULL, NULL, NULL);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(key_in, NULL, NULL, NULL);
    SSL_CTX_use_certificate(ctx, cert);
    SSL_CTX_use_PrivateKey(ctx, key);
    SSL *ssl = SSL_new(ctx);
    int fd = socket_to(k->port);
    SSL_set_fd(ssl, fd);
    if (SSL_connect(ssl) == 1) {
        struct send_part request = pair_frame(700, 1);
        uint8_t *answer = mem_alloc(ANSWER + 4);
        for (bool ok = true; ok && k->rounds < 50;) {
            ok = SSL_key_update(ssl, SSL_KEY_UPDATE_REQUESTED) == 1 &&
                 SSL_write(ssl, request.buf->data, (int)request.buf->n) == (int)request.buf->n;
            for (int n = 0, got; ok && n < ANSWER + 4; n += got) {
                got = SSL_read(ssl, answer + n, ANSWER + 4 - n);
                ok = got > 0;
            }
            k->rounds += ok;
        }
        mem_free(answer);
        buf_unref(request.buf);
    }
    SSL_free(ssl);
    close(fd);
    X509_free(cert);
    EVP_PKEY_free(key);
    BIO_free(cert_in);
    BIO_free(key_in);
    SSL_CTX_free(ctx);
    atomic_store(&k->done, true);
    return NULL;
}

/* A client that asks for new keys before each of its requests. */
static void test_key_updates(void **state)
{
    (void)state;
    struct world w;
    struct client k = {0};
    pthread_t thread;
    pair_set_up_timed(&w, true);
    w.b.answer_bytes = ANSWER;
    certificate_make(&k.c, &w.authority, "writ-node-3", 10);
    k.port = net_replica_port(w.b.net);
    assert_int_equal(pthread_create(&thread, NULL, run_client, &k), 0);
    SPIN_UNTIL(&w, atomic_load(&k.done), LIMIT_MS);
    assert_true(atomic_load(&k.done));
    pthread_join(thread, NULL);
    assert_int_equal(k.rounds, 50);
    assert_int_equal(w.b.requests, 50);
    certificate_free(&k.c);
    pair_tear_down(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_slow_response_is_reported),
        cmocka_unit_test(test_breaks_at_each_place),
        cmocka_unit_test(test_no_descriptors),
        cmocka_unit_test(test_key_updates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
