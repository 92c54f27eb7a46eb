/* The non-blocking client on a libuv loop. */
#include "httpclient/outgoing.h"
#include "server.h"

#include <dlfcn.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

static uv_loop_t loop;
static struct outgoing *client;

struct result {
    int calls, error, status, addresses;
    bool reused, denies, frees;
    char text[4096]; /* the body, or the message */
};

static void on_done(void *arg, struct outgoing_response *r)
{
    struct result *out = arg;
    out->calls++;
    out->error = r->error;
    out->status = r->status;
    out->reused = r->reused;
    (void)snprintf(out->text, sizeof out->text, "%s", r->error ? r->message : bytes_cstr(&r->body));
    if (out->frees) {
        outgoing_free(client);
        client = NULL;
    }
}

static bool allows(void *arg, const struct sockaddr *address)
{
    struct result *out = arg;
    const struct sockaddr_in *v4 = (const void *)address;
    out->addresses +=
        address->sa_family == AF_INET && ntohl(v4->sin_addr.s_addr) == INADDR_LOOPBACK;
    return !out->denies;
}

static int try_start(struct outgoing_request r, struct result *out, struct transfer **t)
{
    struct err err;
    r.method = r.method != NULL ? r.method : "GET";
    r.max_bytes = r.max_bytes > 0 ? r.max_bytes : sizeof out->text;
    r.allows = allows;
    r.done = on_done;
    r.arg = out;
    return outgoing_start(client, &r, t, &err);
}

static void await(const struct result *r)
{
    while (r->calls == 0)
        assert_true(uv_run(&loop, UV_RUN_ONCE) != 0 || r->calls > 0);
}

static struct result call(struct outgoing_request r, bool denies)
{
    struct result out = {.denies = denies};
    assert_int_equal(try_start(r, &out, NULL), 0);
    assert_int_equal(out.calls, 0);
    await(&out);
    return out;
}

#define REQUEST(...) ((struct outgoing_request){__VA_ARGS__})
#define CALL(...)    call(REQUEST(__VA_ARGS__), false)

static int set_up(void **state)
{
    (void)state;
    int rc = uv_loop_init(&loop);
    client =
        outgoing_new(&(struct outgoing_config){.loop = &loop, .max_requests = SERVER_GATHERED});
    return rc;
}

static int tear_down(void **state)
{
    (void)state;
    outgoing_free(client);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop); /* fails if a handle is left */
}

static void test_the_first_request_loads_libcurl(void **state)
{
    (void)state;
    assert_null(dlopen("libcurl.so.4", RTLD_LAZY | RTLD_NOLOAD));
    assert_string_equal(CALL(.url = server_url("/plain")).text, "hello");
    assert_non_null(dlopen("libcurl.so.4", RTLD_LAZY | RTLD_NOLOAD));
}

static void test_requests_run_concurrently(void **state)
{
    static struct result all[SERVER_GATHERED + 1];
    (void)state;
    for (int i = 0; i <= SERVER_GATHERED; i++)
        assert_int_equal(try_start(REQUEST(.url = server_url("/gather")), &all[i], NULL),
                         i < SERVER_GATHERED ? 0 : ERR_LIMIT);
    for (int i = 0; i < SERVER_GATHERED; i++) {
        await(&all[i]);
        assert_int_equal(all[i].status, 200);
    }
    assert_true(CALL(.url = server_url("/plain")).reused);
}

static void test_what_is_sent(void **state)
{
    static const char *const invalid[] = {"A: b\nC: d\r\n", "A b: c\r\n", "\r\nGET /", ": a\r\n"};
    struct result r = CALL(.method = "PUT", .url = server_url("/a/../b//%C3%BC?q=%2F"),
                           .fields = SLICE_LIT("Empty:\r\nA: b\r\n"), .body = SLICE_LIT("body"));
    (void)state;
    assert_non_null(strstr(r.text, "PUT /a/../b//%C3%BC?q=%2F HTTP/1.1\r\n"));
    assert_non_null(strstr(r.text, "\r\nEmpty:\r\nA: b\r\nContent-Length: 4\r\n\r\nbody"));
    assert_null(strstr(r.text, "Content-Type"));
    r = CALL(.method = "POST", .url = server_url("/echo"));
    assert_non_null(strstr(r.text, "Content-Length: 0\r\n"));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal(
            try_start(REQUEST(.url = server_url("/"), .fields = slice_str(invalid[i])), &r, NULL),
            ERR_INVALID);
    assert_int_equal(try_start(REQUEST(.url = "ftp://127.0.0.1/"), &r, NULL), ERR_INVALID);
    assert_int_equal(try_start(REQUEST(.method = "GET /", .url = server_url("/")), &r, NULL),
                     ERR_INVALID);
}

static void test_limits_and_redirects(void **state)
{
    (void)state;
    assert_int_equal(CALL(.url = server_url("/chunks"), .max_bytes = 4).error, ERR_LIMIT);
    assert_string_equal(CALL(.url = server_url("/chunks"), .max_bytes = 4, .truncates = true).text,
                        "hell");
    assert_int_equal(CALL(.url = server_url("/silent"), .timeout_ms = 50).error, ERR_UNAVAILABLE);
    assert_int_equal(CALL(.url = server_url("/moved")).status, 302);
    assert_string_equal(CALL(.url = server_url("/moved"), .max_redirects = 1).text, "hello");
    assert_int_equal(CALL(.url = server_url("/loop"), .max_redirects = 3).error, ERR_DENIED);
}

static void test_the_hook_sees_resolved_addresses(void **state)
{
    char url[100];
    int connections = server_connections;
    (void)state;
    (void)snprintf(url, sizeof url, "http://localhost%s", strrchr(server_url("/plain"), ':'));
    struct result r = call(REQUEST(.url = url), true);
    assert_int_equal(r.error, ERR_DENIED);
    assert_int_equal(r.addresses, 1);
    assert_non_null(strstr(r.text, "is not allowed"));
    assert_int_equal(CALL(.url = server_url("/plain")).status, 200);
    assert_int_equal(server_connections, connections + 1);
    /* An open connection is no way around it. */
    int requests = server_requests;
    assert_int_equal(call(REQUEST(.url = server_url("/plain")), true).error, ERR_DENIED);
    assert_int_equal(CALL(.url = server_url("/plain")).status, 200);
    assert_int_equal(server_requests, requests + 1);
}

static void test_a_refused_connection(void **state)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof a;
    char url[100];
    int fd = socket(AF_INET, SOCK_STREAM, 0); /* bound, but not listening */
    (void)state;
    assert_int_equal(bind(fd, (struct sockaddr *)&a, n), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &n), 0);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(a.sin_port));
    assert_non_null(strstr(CALL(.url = url).text, ": Connection refused"));
    (void)close(fd);
}

static void test_cancel_and_free(void **state)
{
    struct result canceled = {0}, pending = {0}, last = {.frees = true};
    struct transfer *t;
    (void)state;
    assert_int_equal(try_start(REQUEST(.url = server_url("/silent")), &canceled, &t), 0);
    assert_int_equal(try_start(REQUEST(.url = server_url("/silent")), &pending, NULL), 0);
    assert_int_equal(CALL(.url = server_url("/plain")).status, 200);
    outgoing_cancel(client, t);
    assert_int_equal(try_start(REQUEST(.url = server_url("/plain")), &last, NULL), 0);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(last.calls, 1);
    assert_int_equal(canceled.calls + pending.calls, 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {TEST(test_the_first_request_loads_libcurl),
                                       TEST(test_requests_run_concurrently),
                                       TEST(test_what_is_sent),
                                       TEST(test_limits_and_redirects),
                                       TEST(test_the_hook_sees_resolved_addresses),
                                       TEST(test_a_refused_connection),
                                       TEST(test_cancel_and_free)};
    return cmocka_run_group_tests(tests, server_start, server_stop);
}
