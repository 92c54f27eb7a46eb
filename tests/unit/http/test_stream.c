/* The streaming server, over socket pairs and with the loop driven by the test. */
#include "http/stream.h"

#include "address/filter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

enum { QUEUED_MAX = 1 << 20, ITERATIONS_MAX = 100000 };

static struct fixture {
    uv_loop_t loop;
    struct http_server *server;
    struct http_conn *conn;
    int client;
    struct bytes body, received;
    bool body_ended, writable, closed;
    int bad_status;
    bool moves, must_move;
    struct http_client *moving;
    enum filter_verdict verdict;
} f;

static void on_head(void *arg, struct http_conn *c, const struct http_request *request)
{
    struct http_head head;
    (void)request;
    f.conn = c;
    http_stream_accept(c, arg, &head);
    http_head_free(&head);
}

static void on_body(void *owner, struct slice piece, bool last)
{
    (void)owner;
    bytes_add_slice(&f.body, piece);
    f.body_ended = last;
    if (!last)
        http_stream_pause(f.conn, true);
}

static void on_bad_body(void *owner, int status, const char *why)
{
    (void)owner, (void)why;
    f.bad_status = status;
    http_stream_cut(f.conn);
}

static void on_writable(void *owner)
{
    (void)owner;
    f.writable = true;
}

static void on_closed(void *owner)
{
    (void)owner;
    f.closed = true;
}

static void on_counted(void *arg, int delta)
{
    (void)arg, (void)delta;
}

static void *on_choose(void *arg, const struct http_request *head, struct http_placement *placement)
{
    (void)head;
    placement->must_move = f.must_move;
    return f.moves ? arg : NULL;
}

static void on_move(void *destination, struct http_client *client)
{
    (void)destination;
    f.moving = client;
}

static void iterate(void)
{
    uv_run(&f.loop, UV_RUN_NOWAIT);
    http_server_flush(f.server);
}

/* Returns false at the end of the connection. */
static bool receive(void)
{
    uint8_t buffer[65536];
    iterate();
    ssize_t n = read(f.client, buffer, sizeof buffer);
    if (n > 0)
        bytes_add(&f.received, buffer, (size_t)n);
    return n != 0;
}

static void send_text(const char *text)
{
    assert_int_equal(write(f.client, text, strlen(text)), strlen(text));
    iterate();
}

static int set_up(void **state)
{
    static const struct http_stream_hooks hooks = {on_head,     on_body,   on_bad_body,
                                                   on_writable, on_closed, on_counted};
    struct http_limits limits = {.streams = &hooks,
                                 .max_queued_bytes = QUEUED_MAX,
                                 .choose = on_choose,
                                 .move = on_move,
                                 .max_connections = 2,
                                 .head_timeout_ms = 3600000,
                                 .body_min_bytes_per_s = 1,
                                 .idle_timeout_ms = 3600000,
                                 .write_timeout_ms = 3600000};
    int pair[2];
    (void)state;
    f = (struct fixture){0};
    if (uv_loop_init(&f.loop) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) ||
        http_server_start(&f.server, &f.loop, NULL, 0, &limits, NULL, &f, NULL))
        return -1;
    f.client = pair[0];
    http_server_take(f.server, pair[1], SLICE_LIT("127.0.0.1:1"), SLICE_NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close(f.client);
    http_server_stop(f.server, 0, NULL, NULL);
    uv_run(&f.loop, UV_RUN_DEFAULT);
    bytes_free(&f.body);
    bytes_free(&f.received);
    return uv_loop_close(&f.loop);
}

static const char *respond(const char *request, int64_t length)
{
    bytes_clear(&f.received);
    send_text(request);
    http_stream_begin(f.conn, &(struct http_response){.status = 200}, length);
    http_stream_write(f.conn, SLICE_LIT("0123456789"));
    http_stream_write(f.conn, SLICE_LIT("a"));
    http_stream_end(f.conn);
    receive();
    return strstr(bytes_cstr(&f.received), "\r\n\r\n") + 4;
}

static void test_framing_of_responses(void **state)
{
    (void)state;
    assert_string_equal(respond("GET / HTTP/1.1\r\nHost: x\r\n\r\n", -1),
                        "0000000b\r\n0123456789a\r\n0\r\n\r\n");
    assert_string_equal(respond("HEAD / HTTP/1.1\r\nHost: x\r\n\r\n", -1), "");
    assert_string_equal(respond("GET / HTTP/1.1\r\nHost: x\r\n\r\n", 11), "0123456789a");
    assert_string_equal(respond("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", -1),
                        "0123456789a");
    assert_false(receive());
}

static void test_an_unread_body_is_not_taken_for_a_request(void **state)
{
    (void)state;
    respond(
        "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 27\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n",
        11);
    assert_non_null(strstr(bytes_cstr(&f.received), "Connection: close"));
    assert_false(receive());
}

static void test_a_paused_body_waits(void **state)
{
    (void)state;
    send_text("PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
              "1\r\na\r\n1\r\nb\r\n0\r\n\r\n");
    assert_int_equal(f.body.n, 0);
    http_stream_read(f.conn, 2);
    for (size_t n = 1; n <= 2; n++) {
        iterate();
        iterate();
        assert_true(f.body.n == n && !f.body_ended);
        http_stream_pause(f.conn, false);
    }
    iterate();
    assert_true(f.body_ended);
}

static void test_a_body_beyond_its_limit(void **state)
{
    (void)state;
    send_text("PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n");
    http_stream_read(f.conn, 2);
    iterate();
    assert_true(f.bad_status == 413 && f.body.n == 0);
}

static void write_unread(size_t n)
{
    static const uint8_t zeros[1024];
    send_text("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    http_stream_begin(f.conn, &(struct http_response){.status = 200}, -1);
    for (size_t i = 0; i < n; i += sizeof zeros)
        http_stream_write(f.conn, slice_of(zeros, sizeof zeros));
    iterate();
    assert_false(http_stream_is_writable(f.conn));
}

static void test_a_slow_client_holds_up_its_writer(void **state)
{
    (void)state;
    write_unread(QUEUED_MAX * 3 / 4);
    assert_false(f.writable || http_server_is_congested(f.server));
    for (int i = 0; i < ITERATIONS_MAX && !f.writable; i++)
        receive();
    assert_true(f.writable);
    shutdown(f.client, SHUT_WR);
    iterate();
    assert_true(f.closed);
}

static void test_congestion_disconnects_a_client_that_does_not_read(void **state)
{
    (void)state;
    write_unread((size_t)2 * QUEUED_MAX);
    assert_true(http_server_is_congested(f.server));
    for (int i = 0; i < 600 && !f.closed; i++)
        uv_run(&f.loop, UV_RUN_ONCE);
    assert_true(f.closed);
    assert_false(http_server_is_congested(f.server));
}

static bool mock_encode(struct filter *filter, struct slice plain, struct bytes *wire)
{
    (void)filter;
    bytes_add_slice(wire, plain);
    return true;
}

static void mock_end(struct filter *filter, struct bytes *wire)
{
    (void)filter, (void)wire;
}

static enum filter_verdict mock_check(struct filter *filter)
{
    (void)filter;
    return f.verdict;
}

static void mock_destroy(struct filter *filter)
{
    (void)filter;
}

static struct http_client *begin_move(enum filter_verdict verdict)
{
    static const struct filter_methods methods = {NULL, mock_encode, mock_end, mock_check,
                                                  mock_destroy};
    static struct filter filter = {&methods};
    f.moves = true;
    f.verdict = verdict;
    send_text("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    f.moving->filter = &filter;
    return f.moving;
}

static void test_revocation_is_noticed_in_a_move(void **state)
{
    (void)state;
    http_server_resume(f.server, begin_move(FILTER_REVOKED));
    assert_null(f.conn);
    assert_false(receive());
}

static void test_expiry_is_noticed_in_a_move(void **state)
{
    (void)state;
    http_server_resume(f.server, begin_move(FILTER_EXPIRED));
    assert_string_equal(respond("", 11), "0123456789a");
    assert_non_null(strstr(bytes_cstr(&f.received), "Connection: close"));
}

static void test_a_move_without_a_destination(void **state)
{
    (void)state;
    struct http_client *client = begin_move(FILTER_VALID);
    send_text("unread");
    http_client_refuse(client, "code", "detail");
    receive();
    assert_non_null(strstr(bytes_cstr(&f.received), "HTTP/1.1 503"));
    assert_false(receive());
}

static void send_without_descriptors(void)
{
    struct rlimit old;
    getrlimit(RLIMIT_NOFILE, &old);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, old.rlim_max});
    send_text("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    setrlimit(RLIMIT_NOFILE, &old);
}

static void test_a_move_without_descriptors(void **state)
{
    (void)state;
    f.moves = true;
    send_without_descriptors();
    assert_non_null(f.conn);
    assert_string_equal(respond("", 11), "0123456789a");
    f.must_move = true;
    send_without_descriptors();
    receive();
    assert_non_null(strstr(bytes_cstr(&f.received), "HTTP/1.1 503"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_framing_of_responses),
        TEST(test_an_unread_body_is_not_taken_for_a_request),
        TEST(test_a_paused_body_waits),
        TEST(test_a_body_beyond_its_limit),
        TEST(test_a_slow_client_holds_up_its_writer),
        TEST(test_congestion_disconnects_a_client_that_does_not_read),
        TEST(test_revocation_is_noticed_in_a_move),
        TEST(test_expiry_is_noticed_in_a_move),
        TEST(test_a_move_without_a_destination),
        TEST(test_a_move_without_descriptors),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
