/* A front whose guests get back what they say, and clients of OpenSSL's in front of it. */
#include "tlsproxy/tlsproxy.h"

#include "base/mem.h"
#include "tlsproxy/keys.h"
#include "tlsproxy/limits.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

static const char *folder; /* tests/harness/certificates.py has filled it */

struct world {
    struct tlsproxy *front;
    pthread_mutex_t lock;
    char principal[128]; /* of the last guest; "-": none */
    int guests;
    bool dismisses; /* guests are told a word and sent away */
};

static char *file(const char *name, const char *kind, char out[512])
{
    (void)snprintf(out, 512, "%s/%s.%s", folder, name, kind);
    return out;
}

static void *echo(void *arg)
{
    static const size_t size = 1 << 16;
    int fd = (int)(intptr_t)arg;
    char *buffer = mem_alloc(size);
    ssize_t n, put = 0;
    while (put >= 0 && (n = recv(fd, buffer, size, 0)) > 0)
        for (ssize_t at = 0; at < n && put >= 0; at += put)
            put = send(fd, buffer + at, (size_t)(n - at), MSG_NOSIGNAL);
    mem_free(buffer);
    close(fd);
    return NULL;
}

static void enter(void *arg, const struct tlsproxy_client *g)
{
    struct world *w = arg;
    struct slice who = g->principal.n ? g->principal : SLICE_LIT("-");
    pthread_t thread;
    pthread_mutex_lock(&w->lock);
    w->guests++;
    (void)snprintf(w->principal, sizeof w->principal, "%.*s", SLICE_FMT(who));
    pthread_mutex_unlock(&w->lock);
    fcntl(g->fd, F_SETFL, 0); /* this end may wait */
    if (w->dismisses) {
        ssize_t put = send(g->fd, "bye", 3, MSG_NOSIGNAL);
        assert_int_equal(put, 3);
        close(g->fd);
        return;
    }
    pthread_create(&thread, NULL, echo, (void *)(intptr_t)g->fd);
    pthread_detach(thread);
}

/* ca, crl: of clients */
static void set_up_for(struct world *w, const char *server, enum tlsproxy_certificates wanted,
                       const char *ca, const char *crl, int64_t lifetime_ms)
{
    char crt[512], key[512];
    struct err err;
    *w = (struct world){.principal = "-"};
    pthread_mutex_init(&w->lock, NULL);
    struct tlsproxy_listener door = {.host = "127.0.0.1",
                                     .whom = "tests",
                                     .use = SOCKETS_ADMIN,
                                     .certificates = wanted,
                                     .lifetime_ms = lifetime_ms,
                                     .enter = enter,
                                     .arg = w};
    struct tlsproxy_config config = {.certificate = file(server, "crt", crt),
                                     .key = file(server, "key", key),
                                     .client_ca = ca,
                                     .client_crl = crl,
                                     .rules = "RULE:^CN=([^,]*).*$/$1/",
                                     .door = &door,
                                     .doors_n = 1,
                                     .connections_max = 20};
    if (tlsproxy_start(&w->front, &config, &err))
        fail_msg("%s", err.msg);
}

static void set_up(struct world *w, const char *server, enum tlsproxy_certificates wanted)
{
    char ca[512];
    set_up_for(w, server, wanted, file("ca", "crt", ca), "", 0);
}

static void tear_down(struct world *w)
{
    tlsproxy_stop(w->front);
    tlsproxy_free(w->front);
}

struct client {
    int fd;
    SSL_CTX *ctx;
    SSL *ssl;
    char why[256]; /* what its side says of a failure */
};

static void note(struct client *c)
{
    ERR_error_string_n(ERR_peek_error(), c->why, sizeof c->why);
}

static int dial(const struct world *w)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)tlsproxy_port(w->front, 0))};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    return fd;
}

/* certificate NULL: none. False: why says it. TLS 1.3 tells a client of its certificate's fate with
 * the first answer only. */
static bool meet(const struct world *w, struct client *c, int version, const char *certificate)
{
    char path[512], got[2];
    *c = (struct client){.fd = dial(w), .ctx = SSL_CTX_new(TLS_client_method())};
    SSL_CTX_set_max_proto_version(c->ctx, version);
    assert_int_equal(SSL_CTX_load_verify_file(c->ctx, file("ca", "crt", path)), 1);
    SSL_CTX_set_verify(c->ctx, SSL_VERIFY_PEER, NULL);
    if (certificate) {
        assert_int_equal(SSL_CTX_use_certificate_chain_file(c->ctx, file(certificate, "crt", path)),
                         1);
        assert_int_equal(
            SSL_CTX_use_PrivateKey_file(c->ctx, file(certificate, "key", path), SSL_FILETYPE_PEM),
            1);
    }
    c->ssl = SSL_new(c->ctx);
    SSL_set1_host(c->ssl, "localhost");
    SSL_set_fd(c->ssl, c->fd);
    ERR_clear_error();
    bool ok = SSL_connect(c->ssl) == 1 && SSL_write(c->ssl, "hi", 2) == 2 &&
              SSL_read(c->ssl, got, 2) == 2;
    if (!ok)
        note(c);
    return ok;
}

static void part(struct client *c)
{
    SSL_free(c->ssl);
    SSL_CTX_free(c->ctx);
    close(c->fd);
}

static void test_names(void **state)
{
    (void)state;
    struct world w;
    struct client c;
    set_up(&w, "server", TLSPROXY_CERTIFICATES_OPTIONAL);
    for (int version = TLS1_2_VERSION; version <= TLS1_3_VERSION; version++) {
        assert_true(meet(&w, &c, version, NULL));
        assert_string_equal(w.principal, "-");
        part(&c);
        assert_true(meet(&w, &c, version, "alice"));
        assert_string_equal(w.principal, "alice");
        assert_true(sk_X509_NAME_num(SSL_get0_peer_CA_list(c.ssl)) <= 0);
        part(&c);
        assert_false(meet(&w, &c, version, "alice-old"));
        assert_non_null(strstr(c.why, "certificate expired"));
        part(&c);
        assert_false(meet(&w, &c, version, "stranger"));
        assert_non_null(strstr(c.why, "unknown ca"));
        part(&c);
    }
    assert_int_equal(w.guests, 4);
    tear_down(&w);
    set_up(&w, "server", TLSPROXY_CERTIFICATES_REQUIRED);
    assert_false(meet(&w, &c, TLS1_3_VERSION, NULL));
    assert_non_null(strstr(c.why, "certificate required"));
    part(&c);
    assert_true(meet(&w, &c, TLS1_3_VERSION, "bob"));
    part(&c);
    tear_down(&w);
    set_up(&w, "server-other", TLSPROXY_CERTIFICATES_NONE);
    assert_false(meet(&w, &c, TLS1_3_VERSION, NULL));
    assert_int_equal(SSL_get_verify_result(c.ssl), X509_V_ERR_HOSTNAME_MISMATCH);
    part(&c);
    assert_int_equal(w.guests, 0);
    tear_down(&w);
}

static uint64_t sent_bytes(const struct world *w)
{
    struct bytes text = {0};
    struct metric_set set = {0};
    tlsproxy_metrics(w->front, &set);
    metric_set_write_text(&set, &text);
    bytes_add(&text, "", 1);
    const char *line = strstr((char *)text.p, "\nwrit_tls_sent_bytes_total ");
    uint64_t n = line ? strtoull(strchr(line, ' '), NULL, 10) : UINT64_MAX;
    metric_set_free(&set);
    bytes_free(&text);
    return n;
}

/* Much more than all buffers together, while nobody reads the answers at first. */
enum { MUCH = 32 << 20 };

static void test_much(void **state)
{
    (void)state;
    struct world w;
    struct client c;
    set_up(&w, "server", TLSPROXY_CERTIFICATES_NONE);
    assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
    fcntl(c.fd, F_SETFL, O_NONBLOCK);
    uint8_t *out = mem_alloc(MUCH), *in = mem_alloc(MUCH);
    for (size_t i = 0; i < MUCH; i++)
        out[i] = (uint8_t)(i * 7 + (i >> 11));
    size_t sent = 0, got = 0, n, stuck = 0;
    SSL_set_mode(c.ssl, SSL_MODE_ENABLE_PARTIAL_WRITE);
    /* First it says as much as is taken. */
    while (stuck < 300 && sent < MUCH) {
        if (SSL_write_ex(c.ssl, out + sent, MUCH - sent, &n) == 1) {
            sent += n;
            stuck = 0;
        } else {
            usleep(1000);
            stuck++;
        }
    }
    assert_in_range(sent, 1, MUCH - 1); /* it was held up */
    /* Little waits in the kernel, so the server notices when a slow client reads. */
    int unread = 0;
    assert_int_equal(ioctl(c.fd, FIONREAD, &unread), 0);
    assert_in_range(sent_bytes(&w), 0, (uint64_t)unread + (512 << 10));
    while (got < MUCH) {
        if (sent < MUCH && SSL_write_ex(c.ssl, out + sent, MUCH - sent, &n) == 1)
            sent += n;
        if (SSL_read_ex(c.ssl, in + got, MUCH - got, &n) == 1)
            got += n;
        else if (SSL_get_error(c.ssl, 0) != SSL_ERROR_WANT_READ)
            fail_msg("ended after %zu", got);
    }
    assert_memory_equal(in, out, MUCH);
    mem_free(in);
    mem_free(out);
    part(&c);
    tear_down(&w);
}

/* Each side's end reaches the other, behind what was said before. */
static void test_ends(void **state)
{
    (void)state;
    struct world w;
    struct client c;
    char got[8];
    set_up(&w, "server", TLSPROXY_CERTIFICATES_NONE);
    assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
    assert_int_equal(SSL_write(c.ssl, "last", 4), 4);
    SSL_shutdown(c.ssl); /* it has nothing more to say, and listens */
    assert_int_equal(SSL_read(c.ssl, got, 8), 4);
    assert_int_equal(SSL_read(c.ssl, got, 8), 0);
    assert_int_equal(SSL_get_error(c.ssl, 0), SSL_ERROR_ZERO_RETURN);
    part(&c);
    w.dismisses = true;
    assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
    assert_int_equal(SSL_read(c.ssl, got, 8), 1); /* of "bye", behind two that meet() has read */
    assert_int_equal(SSL_read(c.ssl, got, 8), 0);
    assert_int_equal(SSL_get_error(c.ssl, 0), SSL_ERROR_ZERO_RETURN);
    part(&c);
    tear_down(&w);
}

/* Echoes the first data, and leaves the session to the test. */
static void enter_directly(void *arg, const struct tlsproxy_client *g)
{
    struct bytes plain = {0}, wire = {0};
    g->filter->methods->decode(g->filter, SLICE_NULL, &plain, &wire);
    g->filter->methods->encode(g->filter, bytes_slice(&plain), &wire);
    *(struct tlsproxy_client *)arg = *g;
    (void)send(g->fd, wire.p, wire.n, MSG_NOSIGNAL);
    bytes_free(&plain);
    bytes_free(&wire);
}

static enum filter_input update_keys(struct client *c, struct filter *server, int times)
{
    struct bytes plain = {0}, wire = {0};
    char *sent = NULL;
    SSL_set0_wbio(c->ssl, BIO_new(BIO_s_mem()));
    for (int i = 0; i < times; i++) {
        assert_int_equal(SSL_key_update(c->ssl, SSL_KEY_UPDATE_NOT_REQUESTED), 1);
        assert_int_equal(SSL_write(c->ssl, "x", 1), 1);
    }
    size_t n = (size_t)BIO_get_mem_data(SSL_get_wbio(c->ssl), &sent);
    enum filter_input result = server->methods->decode(server, slice_of(sent, n), &plain, &wire);
    assert_int_equal(plain.n, TLSPROXY_KEY_UPDATES_MAX);
    bytes_free(&plain);
    bytes_free(&wire);
    return result;
}

static void test_direct_session_limits_key_updates(void **state)
{
    (void)state;
    char crt[512], key[512];
    struct world w = {0};
    struct client c;
    struct err err;
    struct tlsproxy_client served = {0};
    struct tlsproxy_listener listener = {.host = "127.0.0.1",
                                         .whom = "tests",
                                         .direct = true,
                                         .awaits_data = true,
                                         .enter = enter_directly,
                                         .arg = &served};
    struct tlsproxy_config config = {.certificate = file("server", "crt", crt),
                                     .key = file("server", "key", key),
                                     .client_ca = "",
                                     .client_crl = "",
                                     .rules = "DEFAULT",
                                     .door = &listener,
                                     .doors_n = 1,
                                     .connections_max = 1};
    assert_int_equal(tlsproxy_start(&w.front, &config, &err), 0);
    assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
    tlsproxy_join(w.front);
    for (int i = 0; i < 3; i++)
        assert_int_equal(update_keys(&c, served.filter, TLSPROXY_KEY_UPDATES_MAX),
                         FILTER_INPUT_OPEN);
    assert_int_equal(update_keys(&c, served.filter, 1000), FILTER_INPUT_FAILED);
    filter_free(served.filter);
    close(served.fd);
    part(&c);
    tlsproxy_free(w.front);
}

/* One whose records are damaged is told, and others on its thread never see what was for it. */
static void test_damaged(void **state)
{
    (void)state;
    enum { OTHERS = 8 };
    static const uint8_t record[5 + 32] = {23, 3, 3, 0, 32};
    struct world w;
    struct client other[OTHERS], c;
    char got[2];
    set_up(&w, "server", TLSPROXY_CERTIFICATES_NONE);
    for (int i = 0; i < OTHERS; i++)
        assert_true(meet(&w, &other[i], TLS1_3_VERSION, NULL));
    for (int round = 0; round < OTHERS; round++) {
        assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
        assert_int_equal(send(c.fd, record, sizeof record, 0), sizeof record);
        assert_true(SSL_read(c.ssl, got, 1) <= 0);
        note(&c);
        assert_non_null(strstr(c.why, "bad record mac"));
        part(&c);
        for (int i = 0; i < OTHERS; i++) {
            assert_int_equal(SSL_write(other[i].ssl, "hi", 2), 2);
            assert_int_equal(SSL_read(other[i].ssl, got, 2), 2);
        }
    }
    for (int i = 0; i < OTHERS; i++)
        part(&other[i]);
    tear_down(&w);
}

/* Who does not speak TLS, who says nothing, and more than there may be. */
static void test_strangers(void **state)
{
    (void)state;
    struct world w;
    struct client c;
    char got[64];
    int fd[30];
    set_up(&w, "server", TLSPROXY_CERTIFICATES_NONE);
    int plain = dial(&w);
    assert_int_equal(send(plain, "GET / HTTP/1.1\r\n\r\n", 18, 0), 18);
    while (recv(plain, got, sizeof got, 0) > 0)
        ;
    close(plain);
    assert_true(meet(&w, &c, TLS1_3_VERSION, NULL));
    for (int i = 0; i < 30; i++)
        fd[i] = dial(&w);
    assert_int_equal(recv(fd[29], got, sizeof got, 0), 0); /* closed at once */
    assert_int_equal(SSL_write(c.ssl, "hi", 2), 2);
    assert_int_equal(SSL_read(c.ssl, got, 2), 2);
    for (int i = 0; i < 30; i++)
        close(fd[i]);
    part(&c);
    struct bytes text = {0};
    struct metric_set set = {0};
    tlsproxy_metrics(w.front, &set);
    metric_set_write_text(&set, &text);
    assert_non_null(strstr(bytes_cstr(&text), "writ_tls_handshakes_failed_total 1\n"));
    bytes_free(&text);
    tear_down(&w);
}

/* dir/to.kind: what the others have, one after the other, at once. */
static void put(const char *kind, const char *to, const char *const *from)
{
    char path[512], next[512], out[512], chunk[4096];
    FILE *all = fopen(file("next", kind, next), "w");
    assert_non_null(all);
    for (; *from; from++) {
        FILE *one = fopen(file(*from, kind, path), "r");
        assert_non_null(one);
        for (size_t n; (n = fread(chunk, 1, sizeof chunk, one));)
            assert_int_equal(fwrite(chunk, 1, n, all), n);
        assert_int_equal(fclose(one), 0);
    }
    assert_int_equal(fclose(all), 0);
    assert_int_equal(rename(next, file(to, kind, out)), 0);
}

static bool answers(struct client *c)
{
    char got[2];
    return SSL_write(c->ssl, "hi", 2) == 2 && SSL_read(c->ssl, got, 2) == 2;
}

/* A list that comes, and an authority that goes, while their clients are in. */
static void test_revoked(void **state)
{
    (void)state;
    static const char *const all[] = {"first", "second", "ca", NULL},
                             *const less[] = {"first", NULL}, *const none[] = {"none", NULL},
                             *const carols[] = {"carol", NULL};
    struct world w;
    struct client carol, dave, erin, c;
    char ca[512], crl[512], got[2];
    put("crt", "trusted", all);
    put("crl", "lists", none);
    set_up_for(&w, "server", TLSPROXY_CERTIFICATES_REQUIRED, file("trusted", "crt", ca),
               file("lists", "crl", crl), 0);
    assert_true(meet(&w, &carol, TLS1_3_VERSION, "carol"));
    assert_true(meet(&w, &dave, TLS1_2_VERSION, "dave"));
    assert_true(meet(&w, &erin, TLS1_3_VERSION, "erin"));
    assert_false(meet(&w, &c, TLS1_3_VERSION, "alice")); /* there is no list of her authority */
    part(&c);
    put("crl", "lists", carols);
    put("crt", "trusted", less);
    assert_int_equal(SSL_read(carol.ssl, got, 2), 0); /* the end */
    assert_int_equal(SSL_read(erin.ssl, got, 2), 0);
    assert_true(answers(&dave));
    assert_false(meet(&w, &c, TLS1_3_VERSION, "carol"));
    assert_non_null(strstr(c.why, "certificate revoked"));
    part(&c);
    part(&carol);
    part(&dave);
    part(&erin);
    tear_down(&w);
}

/* An overdue list counts; and who has come by a certificate comes anew after its time. */
static void test_overdue(void **state)
{
    (void)state;
    struct world w;
    struct client c;
    char ca[512], crl[512], got[2];
    int64_t end_ms, due_ms;
    set_up_for(&w, "server", TLSPROXY_CERTIFICATES_OPTIONAL, file("first", "crt", ca),
               file("old", "crl", crl), 1);
    tlsproxy_lists(w.front, &end_ms, &due_ms);
    assert_int_equal(end_ms / 1000, 1580515200); /* 2020-02-01 */
    assert_true(due_ms < end_ms);
    assert_false(meet(&w, &c, TLS1_3_VERSION, "carol"));
    assert_non_null(strstr(c.why, "certificate revoked"));
    part(&c);
    assert_true(meet(&w, &c, TLS1_3_VERSION, "dave"));
    assert_int_equal(SSL_read(c.ssl, got, 2), 0);
    assert_int_equal(SSL_get_error(c.ssl, 0), SSL_ERROR_ZERO_RETURN);
    part(&c);
    tear_down(&w);
}

static void test_files(void **state)
{
    (void)state;
    static const struct {
        const char *certificate, *key, *ca, *crl, *why;
    } bad[] = {{"nowhere", "server", "ca", "none", "No such file"},
               {"server", "renewed", "ca", "none", "key values mismatch"},
               {"server", "server", "nowhere", "none", "No such file"},
               {"server", "server", "first", "nowhere", "No such file"},
               {"server", "server", "first", "empty", "no start line"},
               {"server", "server", "first", "half", "bad end line"}};
    char crt[512], key[512], ca[512], crl[512];
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct tlsproxy *f;
        struct err err;
        struct tlsproxy_config config = {.certificate = file(bad[i].certificate, "crt", crt),
                                         .key = file(bad[i].key, "key", key),
                                         .client_ca = file(bad[i].ca, "crt", ca),
                                         .client_crl = file(bad[i].crl, "crl", crl),
                                         .rules = "DEFAULT"};
        assert_int_equal(tlsproxy_start(&f, &config, &err), ERR_INVALID);
        if (!strstr(err.msg, bad[i].why))
            fail_msg("%s", err.msg);
    }
}

static void test_abandoned_handshake_gets_no_response(void **state)
{
    (void)state;
    struct world w;
    char got;
    set_up(&w, "server", TLSPROXY_CERTIFICATES_NONE);
    struct client c = {.fd = dial(&w), .ctx = SSL_CTX_new(TLS_client_method())};
    char *hello;
    c.ssl = SSL_new(c.ctx);
    SSL_set_bio(c.ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    assert_int_equal(SSL_connect(c.ssl), -1);
    long n = BIO_get_mem_data(SSL_get_wbio(c.ssl), &hello);
    assert_int_equal(send(c.fd, hello, (size_t)n, MSG_MORE), n); /* in one segment with the FIN */
    shutdown(c.fd, SHUT_WR);
    assert_int_equal(recv(c.fd, &got, 1, 0), 0);
    part(&c);
    tear_down(&w);
}

static void install(const char *name)
{
    put("crt", "own", (const char *[]){name, NULL});
    put("key", "own", (const char *[]){name, NULL});
}

static void test_worse_certificate_is_held_back(void **state)
{
    (void)state;
    static const struct {
        const char *host, *before, *after, *problem;
    } cases[] = {{"localhost", "server", "server-old", "has expired"},
                 {"localhost", "server", "server-other", "not valid for localhost"},
                 {"127.0.0.1", "server", "server-other", "not valid for 127.0.0.1"},
                 {"localhost", "server", "server-client", "key usage"},
                 {"localhost", "server", "server-lapsed", "intermediate certificate has expired"},
                 {"localhost", "server", "server-bare", "lacks its intermediate"},
                 {"localhost", "server", "server-direct", ""},
                 {"localhost", "server-lapsed", "server-other", ""},
                 {"localhost", "server", "renewed", ""},
                 {"localhost", "server-old", "server-other", ""},
                 {"uncovered.example", "server", "server-other", ""}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char crt[512], key[512], ca[512], crl[512], problem[TLSPROXY_PROBLEM_BYTES];
        uint8_t before[TLSPROXY_DIGEST_BYTES], after[TLSPROXY_DIGEST_BYTES];
        int64_t end_ms, due_ms;
        struct keys *k;
        struct err err;
        struct tlsproxy_listener door = {0};
        struct tlsproxy_config config = {.certificate = file("own", "crt", crt),
                                         .key = file("own", "key", key),
                                         .client_ca = file("first", "crt", ca),
                                         .client_crl = file("own", "crl", crl),
                                         .door = &door,
                                         .doors_n = 1};
        (void)snprintf(door.advertised, sizeof door.advertised, "%s", cases[i].host);
        install(cases[i].before);
        put("crl", "own", (const char *[]){"none", NULL});
        assert_int_equal(keys_new(&k, &config, &err), 0);
        keys_digest(k, before);
        install(cases[i].after);
        put("crl", "own", (const char *[]){"old", NULL});
        assert_true(keys_look(k));
        assert_false(keys_look(k));
        keys_digest(k, after);
        assert_int_equal(keys_problem(k, problem), *cases[i].problem != 0);
        assert_non_null(strstr(problem, cases[i].problem));
        assert_int_equal(memcmp(before, after, sizeof after) == 0, *problem != 0);
        keys_lists(k, &end_ms, &due_ms);
        assert_int_equal(end_ms / 1000, 1580515200); /* revocations are not held back */
        install("renewed");
        assert_true(keys_look(k));
        assert_false(keys_problem(k, problem));
        keys_free(k);
    }
}

int main(int argc, char **argv)
{
    char made[] = "/tmp/writ-front-XXXXXX", command[1024];
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_worse_certificate_is_held_back),
        cmocka_unit_test(test_abandoned_handshake_gets_no_response),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_much),
        cmocka_unit_test(test_ends),
        cmocka_unit_test(test_direct_session_limits_key_updates),
        cmocka_unit_test(test_strangers),
        cmocka_unit_test(test_damaged),
        cmocka_unit_test(test_files),
        cmocka_unit_test(test_revoked),
        cmocka_unit_test(test_overdue),
    };
    signal(SIGPIPE, SIG_IGN);
    folder = mkdtemp(made);
    (void)snprintf(
        command, sizeof command,
        "cd %s/tests/harness && /usr/bin/python3 certificates.py %s && ./revocation %s && "
        "cd %s && : >empty.crl && head -c 300 none.crl >half.crl",
        argc > 1 ? argv[1] : ".", folder, folder, folder);
    if (system(command)) /* NOLINT(cert-env33-c): the test's own script */
        return 1;
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    (void)snprintf(command, sizeof command, "rm -r %s", folder);
    return system(command) || rc; /* NOLINT(cert-env33-c) */
}
