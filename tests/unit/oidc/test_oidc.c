/* Keys of an issuer that the test itself is, on loopback: brought, rotated, and kept while it is
 * away. */
#include "base/bytes.h"
#include "base/codec.h"
#include "oidc/oidc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <pthread.h>
#include <sodium.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { NOW_MS = 1000000, WAIT_MS = 60000, STEP_MS = 20 };

static struct {
    int fd, port;
    pthread_t thread;
    pthread_mutex_t lock;
    const char *status;            /* of /keys */
    char name[8], public_text[64]; /* the one key that it publishes */
    uint8_t secret[crypto_sign_SECRETKEYBYTES];
    unsigned asked;        /* for keys */
    struct oidc *verifier; /* if set: is shown `token` before the next keys are sent */
    struct slice token;
} issuer;

static void answer(int fd, const char *asked)
{
    char body[400] = "{}", text[800];
    const char *status = "404 Not Found";
    pthread_mutex_lock(&issuer.lock);
    if (strncmp(asked, "GET /.well-known/openid-configuration ", 38) == 0) {
        status = "200 OK";
        (void)snprintf(
            body, sizeof body,
            "{\"issuer\":\"http://127.0.0.1:%d\",\"jwks_uri\":\"http://127.0.0.1:%d/keys\"}",
            issuer.port, issuer.port);
    } else if (strncmp(asked, "GET /keys ", 10) == 0) {
        status = issuer.status;
        issuer.asked++;
        (void)snprintf(
            body, sizeof body,
            "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"%s\",\"x\":\"%s\"}]}",
            issuer.name, issuer.public_text);
        if (issuer.verifier) {
            struct jwt_who who;
            (void)oidc_verify(issuer.verifier, issuer.token, NOW_MS, &who, NULL);
            issuer.verifier = NULL;
            issuer.status = "503 Busy";
        }
    }
    pthread_mutex_unlock(&issuer.lock);
    (void)snprintf(text, sizeof text,
                   "HTTP/1.1 %s\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: %zu\r\n\r\n%s",
                   status, strlen(body), body);
    (void)send(fd, text, strlen(text), MSG_NOSIGNAL);
}

static void *serve(void *arg)
{
    (void)arg;
    for (;;) {
        char asked[2048] = "";
        int fd = accept(issuer.fd, NULL, NULL);
        if (fd < 0)
            return NULL;
        if (recv(fd, asked, sizeof asked - 1, 0) > 0)
            answer(fd, asked);
        (void)close(fd);
    }
}

/* A new key in the place of the last one. */
static void rotate(const char *name)
{
    uint8_t public_key[32];
    struct bytes text = {0};
    pthread_mutex_lock(&issuer.lock);
    (void)crypto_sign_keypair(public_key, issuer.secret);
    base64url_add(&text, slice_of(public_key, sizeof public_key));
    (void)snprintf(issuer.public_text, sizeof issuer.public_text, "%s", bytes_cstr(&text));
    (void)snprintf(issuer.name, sizeof issuer.name, "%s", name);
    pthread_mutex_unlock(&issuer.lock);
    bytes_free(&text);
}

static void set_status(const char *status)
{
    pthread_mutex_lock(&issuer.lock);
    issuer.status = status;
    pthread_mutex_unlock(&issuer.lock);
}

static unsigned times_asked(void)
{
    pthread_mutex_lock(&issuer.lock);
    unsigned n = issuer.asked;
    pthread_mutex_unlock(&issuer.lock);
    return n;
}

static void make_token(struct bytes *out)
{
    char text[300];
    uint8_t signature[64];
    bytes_clear(out);
    (void)snprintf(text, sizeof text, "{\"alg\":\"EdDSA\",\"kid\":\"%s\"}", issuer.name);
    base64url_add(out, slice_str(text));
    bytes_add_u8(out, '.');
    (void)snprintf(
        text, sizeof text,
        "{\"iss\":\"http://127.0.0.1:%d\",\"aud\":\"writ\",\"sub\":\"alice\",\"exp\":2000}",
        issuer.port);
    base64url_add(out, slice_str(text));
    (void)crypto_sign_detached(signature, NULL, out->p, out->n, issuer.secret);
    bytes_add_u8(out, '.');
    base64url_add(out, slice_of(signature, sizeof signature));
}

static int enter(void **state)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t a_n = sizeof a;
    (void)state;
    pthread_mutex_init(&issuer.lock, NULL);
    issuer.status = "200 OK";
    issuer.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (sodium_init() < 0 || bind(issuer.fd, (struct sockaddr *)&a, sizeof a) != 0 ||
        listen(issuer.fd, 16) != 0 || getsockname(issuer.fd, (struct sockaddr *)&a, &a_n) != 0)
        return -1;
    issuer.port = ntohs(a.sin_port);
    return pthread_create(&issuer.thread, NULL, serve, NULL);
}

static int leave(void **state)
{
    (void)state;
    (void)shutdown(issuer.fd, SHUT_RDWR);
    (void)pthread_join(issuer.thread, NULL);
    (void)close(issuer.fd);
    return 0;
}

static struct oidc *start(const char *url, const char *keys)
{
    struct oidc_config config = {
        .issuer = url, .keys = keys, .terms = {.audience = "writ", .claim = "sub", .scope = ""}};
    struct oidc *o = NULL;
    struct err err = {0};
    if (oidc_start(&o, &config, &err) != 0)
        fail_msg("%s", err.msg);
    return o;
}

/* Until the token passes, or is refused for `why`. */
static void await(struct oidc *o, const struct bytes *token, const char *why)
{
    struct err err = {0};
    struct jwt_who who;
    for (int left_ms = WAIT_MS; left_ms > 0; left_ms -= STEP_MS) {
        int rc = oidc_verify(o, bytes_slice(token), NOW_MS, &who, &err);
        if (why == NULL ? rc == 0 : rc != 0 && strstr(err.msg, why) != NULL)
            return;
        (void)usleep(STEP_MS * 1000);
    }
    fail_msg("waited in vain: %s", err.msg);
}

static void await_problem(struct oidc *o, const char *problem)
{
    struct oidc_facts f = {0};
    for (int left_ms = WAIT_MS; left_ms > 0; left_ms -= STEP_MS) {
        oidc_facts(o, &f);
        if (*problem == '\0' ? f.problem[0] == '\0' && f.keys > 0
                             : strstr(f.problem, problem) != NULL)
            return;
        (void)usleep(STEP_MS * 1000);
    }
    fail_msg("waited in vain: %s", f.problem);
}

static void test_keys_rotate(void **state)
{
    char url[64];
    struct bytes first = {0}, second = {0};
    struct jwt_who who;
    struct err err;
    (void)state;
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d", issuer.port);
    rotate("k1");
    make_token(&first);
    struct oidc *o = start(url, "");
    await(o, &first, NULL);
    /* An unknown key causes one fetch, however often it is shown. A token that arrives during that
     * fetch causes another, because its key may be newer than the response. That one fails. */
    rotate("k2");
    make_token(&second);
    unsigned before = times_asked();
    pthread_mutex_lock(&issuer.lock);
    issuer.verifier = o;
    issuer.token = bytes_slice(&second);
    for (int i = 0; i < 3; i++)
        assert_int_equal(oidc_verify(o, bytes_slice(&second), NOW_MS, &who, &err), ERR_DENIED);
    pthread_mutex_unlock(&issuer.lock);
    await_problem(o, "/keys returned status 503");
    assert_int_equal(times_asked(), before + 2);

    /* While the issuer is away, its last keys count. They no longer include the old one. */
    await(o, &first, "no such key");
    assert_int_equal(oidc_verify(o, bytes_slice(&second), NOW_MS, &who, &err), 0);
    assert_string_equal(who.principal, "alice");
    assert_int_equal(who.expires_ms, 2000000);
    set_status("200 OK");
    oidc_stop(o);
    bytes_free(&first);
    bytes_free(&second);
}

static void test_what_is_refused(void **state)
{
    char url[64];
    struct err err;
    (void)state;
    rotate("k1");
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d/", issuer.port);
    struct oidc *o = start(url, ""); /* the document says it without the slash */
    await_problem(o, "a different issuer than oauth-issuer");
    oidc_stop(o);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d/keys", issuer.port);
    set_status("302 Found");
    o = start("i", url);
    await_problem(o, "not followed");
    set_status("200 OK");
    await_problem(o, "");
    oidc_stop(o);
    o = start("i", "/nonexistent");
    await_problem(o, "No such file");
    oidc_stop(o);
    assert_int_equal(oidc_check_source("http://login.example.com/keys", &err), ERR_INVALID);
    assert_int_equal(oidc_check_source("http://localhost.example.com/keys", &err), ERR_INVALID);
    assert_int_equal(oidc_check_source("http://127.0.0.1.example.com/keys", &err), ERR_INVALID);
    assert_int_equal(oidc_check_source("https://login.example.com/keys", &err), 0);
}

static void test_file(void **state)
{
    char path[] = "/tmp/writ-oidc-XXXXXX", text[300];
    struct bytes token = {0};
    int fd = mkstemp(path);
    (void)state;
    rotate("k1");
    make_token(&token);
    int n =
        snprintf(text, sizeof text,
                 "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"k1\",\"x\":\"%s\"}]}",
                 issuer.public_text);
    assert_int_equal(write(fd, text, (size_t)n), n);
    (void)close(fd);
    (void)snprintf(text, sizeof text, "http://127.0.0.1:%d", issuer.port);
    struct oidc *o = start(text, path);
    await(o, &token, NULL);
    oidc_stop(o);
    (void)unlink(path);
    bytes_free(&token);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_keys_rotate),
        cmocka_unit_test(test_what_is_refused),
        cmocka_unit_test(test_file),
    };
    return cmocka_run_group_tests(tests, enter, leave);
}
