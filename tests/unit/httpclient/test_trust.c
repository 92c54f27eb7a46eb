/* Whom the non-blocking client trusts, and what its address hook sees with a proxy. */
#include "../runtime/certificates.h"
#include "httpclient/transfer.h"
#include "server.h"

#include <netinet/in.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

enum { CONNECTIONS_MAX = 16 };

static SSL_CTX *context;
static int listener;

/* Responds once on each connection, and leaves it open. */
static void *serve(void *arg)
{
    static const char response[] = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    SSL *open[CONNECTIONS_MAX];
    char request[1024];
    int n = 0;
    for (int fd; n < CONNECTIONS_MAX && (fd = accept(listener, NULL, NULL)) >= 0; n++) {
        open[n] = SSL_new(context);
        (void)SSL_set_fd(open[n], fd);
        if (SSL_accept(open[n]) == 1 && SSL_read(open[n], request, sizeof request) > 0)
            (void)SSL_write(open[n], response, sizeof response - 1);
    }
    while (n-- > 0) {
        (void)close(SSL_get_fd(open[n]));
        SSL_free(open[n]);
    }
    return arg;
}

static int listen_with(const struct certificate *c)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof a;
    BIO *cert_in = BIO_new_mem_buf(c->cert_pem, -1), *key_in = BIO_new_mem_buf(c->key_pem, -1);
    X509 *cert = PEM_read_bio_X509(cert_in, NULL, NULL, NULL);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(key_in, NULL, NULL, NULL);
    context = SSL_CTX_new(TLS_server_method());
    assert_int_equal(SSL_CTX_use_cert_and_key(context, cert, key, NULL, 1), 1);
    X509_free(cert);
    EVP_PKEY_free(key);
    BIO_free(cert_in);
    BIO_free(key_in);
    listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&a, n), 0);
    assert_int_equal(listen(listener, CONNECTIONS_MAX), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&a, &n), 0);
    return ntohs(a.sin_port);
}

static void on_done(void *arg, struct outgoing_response *r)
{
    bytes_add_str(arg, r->error != 0 ? r->message : bytes_cstr(&r->body));
}

/* Checks that the body or the message contains the text. */
static void expect(struct outgoing *o, struct outgoing_request r, const char *text)
{
    struct bytes result = {0};
    struct err err;
    r.method = "GET";
    r.max_bytes = 4096;
    r.done = on_done;
    r.arg = &result;
    if (outgoing_start(o, &r, NULL, &err) != 0)
        bytes_add_str(&result, err.msg);
    while (result.n == 0)
        (void)uv_run(uv_default_loop(), UV_RUN_ONCE);
    if (strstr(bytes_cstr(&result), text) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", bytes_cstr(&result), text);
    bytes_free(&result);
}

#define EXPECT(o, text, ...) expect(o, (struct outgoing_request){__VA_ARGS__}, text)

static void finish(struct outgoing *o)
{
    outgoing_free(o);
    assert_int_equal(uv_run(uv_default_loop(), UV_RUN_DEFAULT), 0);
}

static void test_authorities_of_a_request(void **state)
{
    struct authority right, wrong;
    struct certificate c;
    pthread_t thread;
    char url[64], by_address[64];
    (void)state;
    authority_make(&right, "right");
    authority_make(&wrong, "wrong");
    certificate_make(&c, &right, "localhost", 1);
    int port = listen_with(&c);
    (void)snprintf(url, sizeof url, "https://localhost:%d/", port);
    (void)snprintf(by_address, sizeof by_address, "https://127.0.0.1:%d/", port);
    assert_int_equal(pthread_create(&thread, NULL, serve, NULL), 0);
    struct outgoing *o = outgoing_new(&(struct outgoing_config){.loop = uv_default_loop()});
    struct slice pem = slice_str(right.cert_pem);
    EXPECT(o, "ok", .url = url, .authorities_pem = pem);
    /* The open connection must not serve requests that trust other authorities. */
    EXPECT(o, "is not accepted", .url = url, .authorities_pem = slice_str(wrong.cert_pem));
    EXPECT(o, "is not accepted", .url = url);
    EXPECT(o, "not valid PEM", .url = url, .authorities_pem = SLICE_LIT("text"));
    EXPECT(o, "is not accepted", .url = by_address, .authorities_pem = pem);
    EXPECT(o, "is not accepted", .url = by_address, .authorities_pem = pem, .max_redirects = 1);
    finish(o);
    /* In TLS 1.3, the client learns of this only after it has sent the request. */
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    o = outgoing_new(&(struct outgoing_config){.loop = uv_default_loop()});
    EXPECT(o, "no TLS connection", .url = url, .authorities_pem = pem);
    finish(o);
    o = outgoing_new(&(struct outgoing_config){uv_default_loop(), "/nonexistent", 0});
    EXPECT(o, "/nonexistent contains no CA certificates", .url = url);
    finish(o);
    (void)shutdown(listener, SHUT_RDWR);
    (void)pthread_join(thread, NULL);
    (void)close(listener);
    SSL_CTX_free(context);
    certificate_free(&c);
    authority_free(&right);
    authority_free(&wrong);
}

static bool deny(void *arg, const struct sockaddr *address)
{
    (void)arg;
    (void)address;
    return false;
}

static void test_the_hook_with_a_proxy(void **state)
{
    (void)state;
    assert_int_equal(clearenv(), 0);
    assert_int_equal(setenv("http_proxy", server_url(""), 1), 0);
    struct outgoing *o = outgoing_new(&(struct outgoing_config){.loop = uv_default_loop()});
    EXPECT(o, "GET http://a.test/x HTTP/1.1", .url = "http://a.test/x", .allows = deny);
    EXPECT(o, "is not allowed", .url = server_url("/x"), .allows = deny);
    finish(o);
    /* It sees an address in the URL, in any notation. These calls connect to nothing. */
    struct transfer t = {.proxied = true, .r.allows = deny, .url.host = "0xc0000207"};
    assert_int_equal(transfer_on_connected(&t, "127.0.0.1", "", 1, 1), CURL_PREREQFUNC_ABORT);
    assert_string_equal(t.denied, "192.0.2.7");
}

static void test_what_cannot_be_signed(void **state)
{
    const struct outgoing_s3 s3 = {"key", "secret", "region", NULL};
    struct outgoing *o = outgoing_new(&(struct outgoing_config){.loop = uv_default_loop()});
    (void)state;
    EXPECT(o, "SignedHeaders=host;x-amz-content-sha256;x-amz-date,", .url = server_url("/x"),
           .s3 = &s3);
    EXPECT(o, "SignedHeaders=host;", .url = server_url("/x?a=&b=c%2F~"), .s3 = &s3);
    const char *const queries[] = {"/x?",      "/x?uploads", "/x?b=1&a=2", "/x?a=1&a=2", "/x?a=b/c",
                                   "/x?a=%2f", "/x?a=%41",   "/x?a=%2",    "/x?a=1&"};
    for (size_t i = 0; i < sizeof queries / sizeof *queries; i++)
        EXPECT(o, "not in canonical form", .url = server_url(queries[i]), .s3 = &s3);
    EXPECT(o, "is empty", .url = server_url("/x"), .s3 = &s3, .fields = SLICE_LIT("A: \r\n"));
    finish(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_authorities_of_a_request),
                                       cmocka_unit_test(test_the_hook_with_a_proxy),
                                       cmocka_unit_test(test_what_cannot_be_signed)};
    (void)signal(SIGPIPE, SIG_IGN); /* for the server's SSL_write */
    return cmocka_run_group_tests(tests, server_start, server_stop);
}
