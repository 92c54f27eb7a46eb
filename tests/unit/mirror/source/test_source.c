/* The client of a link, with a simulated clock and scripted brokers. */
#include "base/codec.h"
#include "events/loop/state.h"
#include "mirror/source/source.h"
#include "mirror/source/source_handshake.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { BROKER = 7, BROKER_PORT = 3, UPSTREAMS_MAX = 16, SESSION_MS = 10000 };

struct upstream {
    const struct upstream_handler *handler;
    void *arg;
    int32_t port, node;
    struct bytes in; /* requests without a response */
    bool is_closed;
};

static struct world {
    struct gateway gateway;
    int64_t now_ms;
    struct upstream upstream[UPSTREAMS_MAX];
    int upstreams_n, results_n;
    struct source *source;
    const char *cluster_id, *code;
    int32_t broker_port;
    int16_t version;
    bool closes_in_callback;
} w;

static int64_t now_ms(const struct gateway *g)
{
    (void)g;
    return w.now_ms;
}

static void fill(struct gateway *g, void *out, size_t n)
{
    (void)g;
    memset(out, 1, n);
}

static struct upstream *open_foreign(struct gateway *g, const struct foreign_broker *to,
                                     const struct upstream_handler *handler, void *arg)
{
    (void)g;
    assert_true(w.upstreams_n < UPSTREAMS_MAX && slice_eq_str(to->host, "::1"));
    w.upstream[w.upstreams_n] =
        (struct upstream){.handler = handler, .arg = arg, .port = to->port, .node = to->node};
    return &w.upstream[w.upstreams_n++];
}

static void send_bytes(struct upstream *u, struct slice bytes)
{
    assert_false(u->is_closed);
    bytes_add_slice(&u->in, bytes);
}

static void close_upstream(struct upstream *u)
{
    assert_false(u->is_closed);
    u->is_closed = true;
    bytes_free(&u->in);
}

static void pass(int64_t ms)
{
    w.now_ms += ms;
    for (int i = 0; gateway_fire_timers(&w.gateway); i++)
        assert_true(i < 10);
}

static void respond(struct upstream *u, int16_t api_key, const void *response)
{
    struct wire_request_header h;
    struct slice body;
    struct bytes out = {0};
    assert_true(u->in.n > 0);
    size_t n = be32_get(u->in.p);
    assert_int_equal(wire_decode_request_header(slice_of(u->in.p + 4, n), &h, &body, NULL), 0);
    assert_int_equal(h.api_key, api_key);
    u->in.n -= 4 + n;
    memmove(u->in.p, u->in.p + 4 + n, u->in.n);
    wire_begin_response(&out, api_key, h.api_version, h.correlation_id);
    assert_int_equal(wire_encode_response(api_key, h.api_version, response, &out), 0);
    struct buf *frame = buf_from(out.p + 4, out.n - 4);
    u->handler->frame(u->arg, frame);
    buf_unref(frame);
    bytes_free(&out);
    pass(0);
}

static void respond_metadata(struct upstream *u)
{
    struct wire_metadata_response_broker broker = {
        .node_id = BROKER, .host = SLICE_LIT("::1"), .port = w.broker_port};
    struct wire_metadata_response r = {
        .brokers = &broker, .brokers_n = 1, .cluster_id = slice_str(w.cluster_id)};
    respond(u, WIRE_METADATA, &r);
}

static struct upstream *newest(int32_t port)
{
    struct upstream *u = &w.upstream[w.upstreams_n - 1];
    assert_int_equal(u->port, port);
    assert_false(u->is_closed);
    return u;
}

static struct upstream *accept_at(int32_t port)
{
    struct wire_api_versions_response_api api[] = {
        {WIRE_METADATA, 0, 11}, {WIRE_SASL_HANDSHAKE, 0, 1}, {WIRE_SASL_AUTHENTICATE, 0, 9}};
    struct upstream *u = newest(port);
    u->handler->opened(u->arg);
    respond(u, WIRE_API_VERSIONS,
            &(struct wire_api_versions_response){.api_keys = api, .api_keys_n = 3});
    respond(u, WIRE_SASL_HANDSHAKE, &wire_sasl_handshake_response_default);
    respond(u, WIRE_SASL_AUTHENTICATE,
            &(struct wire_sasl_authenticate_response){.session_lifetime_ms = SESSION_MS});
    respond_metadata(u);
    return u;
}

static void drop(struct upstream *u)
{
    u->handler->failed(u->arg, UPSTREAM_BROKEN, "the connection was closed");
    assert_true(u->is_closed);
    pass(0);
}

static void on_result(void *arg, const struct source_result *r)
{
    (void)arg;
    w.results_n++;
    w.code = r->problem ? r->problem->code : "";
    w.version = r->version;
    if (w.closes_in_callback)
        source_close(w.source);
}

static struct source_call *ask(int32_t broker)
{
    struct source_request r = {
        .broker = broker, .api_key = WIRE_METADATA, .body = &wire_metadata_request_default};
    struct source_call *c = source_call(w.source, &r, on_result, NULL);
    pass(0);
    return c;
}

static void expect(int results_n, const char *code)
{
    assert_int_equal(w.results_n, results_n);
    assert_string_equal(w.code, code);
    w.results_n = 0;
}

static int set_up(void **state)
{
    static const struct gateway_io io = {
        .now_ms = now_ms,
        .random = fill,
        .upstream = {.open_foreign = open_foreign, .send = send_bytes, .close = close_upstream}};
    struct slice servers[] = {SLICE_LIT("[::1]:1"), SLICE_LIT("[::1]:2")};
    struct link_source settings = {
        .servers = {servers, 2},
        .login = {.mechanism = LINK_LOGIN_PLAIN, .user = SLICE_LIT("mover")}};
    (void)state;
    w = (struct world){.gateway.io = &io, .cluster_id = "old", .broker_port = BROKER_PORT};
    w.source = source_open(
        &w.gateway, &settings,
        (struct view_link){.secret = SLICE_LIT("password"), .cluster_id = SLICE_LIT("old")});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    if (!w.closes_in_callback)
        source_close(w.source);
    for (int i = 0; i < w.upstreams_n; i++)
        assert_true(w.upstream[i].is_closed);
    assert_int_equal(w.gateway.timers.n, 0);
    deadlines_free(&w.gateway.timers);
    return 0;
}

static void test_pipelines_and_cancels(void **state)
{
    (void)state;
    source_call_cancel(ask(BROKER));
    struct source_call *first = ask(BROKER);
    ask(BROKER);
    accept_at(1);
    struct upstream *u = accept_at(BROKER_PORT);
    assert_int_equal(u->in.n, 2 * (4 + (size_t)be32_get(u->in.p)));
    source_call_cancel(first);
    source_call_cancel(ask(BROKER));
    w.closes_in_callback = true;
    respond_metadata(u);
    respond_metadata(u);
    expect(1, "");
    assert_int_equal(w.version, 11);
}

static void test_awaits_a_response_while_it_arrives(void **state)
{
    (void)state;
    ask(SOURCE_ANY_BROKER);
    struct upstream *u = accept_at(1);
    for (int i = 0; i < 5; i++) {
        pass(9000);
        u->handler->partial(u->arg);
    }
    pass(9999);
    assert_int_equal(w.results_n, 0);
    pass(1);
    expect(1, "link.unreachable");
}

static void test_fails_fast_during_backoff(void **state)
{
    (void)state;
    for (int round = 0; round < 3; round++) {
        ask(SOURCE_ANY_BROKER);
        drop(newest(1));
        drop(newest(2));
        pass((100 << round) - 1);
        ask(BROKER);
        expect(2, "link.unreachable");
        pass(1);
    }
    assert_int_equal(w.upstreams_n, 6);
}

static void test_passes_over_a_silent_server(void **state)
{
    (void)state;
    ask(SOURCE_ANY_BROKER);
    pass(1000);
    struct upstream *u = accept_at(2);
    respond_metadata(u);
    expect(1, "");
    ask(BROKER + 1);
    expect(1, "link.unreachable");
    source_call(w.source,
                &(struct source_request){.broker = SOURCE_ANY_BROKER, .api_key = WIRE_FETCH},
                on_result, NULL);
    pass(0);
    expect(1, "link.protocol");
    pass(60000);
    assert_true(u->is_closed);
}

static void test_never_sends_twice(void **state)
{
    (void)state;
    ask(SOURCE_ANY_BROKER);
    drop(accept_at(1));
    expect(1, "link.unreachable");
    ask(SOURCE_ANY_BROKER);
    struct upstream *u = accept_at(2);
    pass(10000);
    expect(1, "link.unreachable");
    assert_true(u->is_closed && w.upstreams_n == 2);
}

static void test_renews_before_the_session_ends(void **state)
{
    (void)state;
    ask(SOURCE_ANY_BROKER);
    struct upstream *old = accept_at(1);
    pass(SESSION_MS / 2);
    ask(SOURCE_ANY_BROKER);
    respond_metadata(old);
    expect(1, "");
    assert_true(old->is_closed);
    respond_metadata(accept_at(1));
    expect(1, "");
}

static void test_verifies_a_moved_broker(void **state)
{
    (void)state;
    ask(BROKER);
    accept_at(1);
    struct upstream *u = accept_at(BROKER_PORT);
    w.broker_port++;
    respond_metadata(u);
    expect(1, "");
    w.cluster_id = "another";
    ask(BROKER);
    accept_at(w.broker_port);
    expect(1, "link.other-cluster");
}

static struct upstream *accept_upgrade(struct upstream *u, int32_t asked, int32_t responder)
{
    struct wire_api_versions_response_api api = {WIRE_METADATA, 0, 11};
    assert_int_equal(u->node, asked);
    u->handler->upgraded(u->arg, responder);
    u->handler->opened(u->arg);
    respond(u, WIRE_API_VERSIONS,
            &(struct wire_api_versions_response){.api_keys = &api, .api_keys_n = 1});
    respond_metadata(u);
    return u;
}

static void test_prefers_the_url_of_a_sites_node(void **state)
{
    struct slice urls[] = {SLICE_LIT("https://[::1]:1"), SLICE_LIT("https://[::1]:2")};
    (void)state;
    source_close(w.source);
    w.source = source_open(
        &w.gateway, &(struct link_source){.kind = LINK_KIND_WRIT, .servers = {urls, 2}},
        (struct view_link){.secret = SLICE_LIT("token\n"), .cluster_id = SLICE_LIT("old")});
    ask(BROKER);
    struct upstream *relayed = accept_upgrade(newest(1), BROKER, BROKER + 1);
    accept_upgrade(newest(2), SOURCE_ANY_BROKER, BROKER);
    respond_metadata(relayed);
    expect(1, "");
    ask(BROKER);
    assert_true(relayed->is_closed);
    drop(accept_upgrade(newest(2), BROKER, BROKER));
    expect(1, "link.unreachable");
    pass(100);
    ask(BROKER);
    respond_metadata(accept_upgrade(newest(1), BROKER, BROKER + 1));
    expect(1, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_pipelines_and_cancels, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_awaits_a_response_while_it_arrives, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_fails_fast_during_backoff, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_passes_over_a_silent_server, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_never_sends_twice, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_renews_before_the_session_ends, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_verifies_a_moved_broker, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_prefers_the_url_of_a_sites_node, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
