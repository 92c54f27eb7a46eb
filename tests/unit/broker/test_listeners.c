/* Who comes by which listener, and what that means for them. */
#include "broker/state.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const struct broker_listener outside[] = {
    {.name = SLICE_LIT("outside"),
     .host = SLICE_LIT("broker.example"),
     .port = 9093,
     .logins = LOGIN_SCRAM_SHA_512,
     .tls = true},
};

static void test_login_first(void **state)
{
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .listener = outside, .listeners_n = 1});
    uint64_t c = world_connect_as(w, (struct broker_visitor){.listener = 1, .login_needed = true});
    assert_non_null(world_call(w, c, WIRE_API_VERSIONS, 3, &wire_api_versions_request_default));
    assert_null(world_call(w, c, WIRE_METADATA, 9, &wire_metadata_request_default));
    assert_true(world_closed(w, c));
    /* Who has shown a certificate is let in. */
    c = world_connect_as(w,
                         (struct broker_visitor){.listener = 1, .principal = SLICE_LIT("alice")});
    assert_non_null(world_call(w, c, WIRE_METADATA, 9, &wire_metadata_request_default));
    world_free(w);
}

static void add_node(struct world *w, int32_t id, struct slice listeners)
{
    static const enum request_kind steps[] = {REQUEST_NODE_REGISTER, REQUEST_NODE_UNFENCE};
    for (size_t i = 0; i < 2; i++) {
        struct request *r = request_new(steps[i]);
        if (steps[i] == REQUEST_NODE_UNFENCE) {
            r->node.id = id;
        } else {
            r->registration.node = (struct view_node){.id = id,
                                                      .kafka_host = SLICE_LIT("plain.example"),
                                                      .kafka_port = 9092,
                                                      .role = SLICE_LIT("voter"),
                                                      .raft_id = (uint64_t)id,
                                                      .incarnation = (uint64_t)id,
                                                      .state = SLICE_LIT("active"),
                                                      .listeners = listeners};
            r->registration.clean = true;
        }
        struct result *result = world_request(w, r);
        assert_int_equal(result->code, ERR_OK);
        result_free(result);
        mem_free(result);
    }
}

static void check_told(struct world *w, uint32_t listener, size_t n, const char *first,
                       int32_t port)
{
    uint64_t c = world_connect_as(w, (struct broker_visitor){.listener = listener});
    struct wire_metadata_response *m =
        world_call(w, c, WIRE_METADATA, 9, &wire_metadata_request_default);
    struct wire_describe_cluster_response *d =
        world_call(w, c, WIRE_DESCRIBE_CLUSTER, 0, &wire_describe_cluster_request_default);
    assert_int_equal(m->brokers_n, n);
    assert_int_equal(d->brokers_n, n);
    const struct wire_metadata_response_broker *last = &m->brokers[n - 1];
    if (!slice_eq_str(last->host, first) || last->port != port)
        fail_msg("told %.*s:%d", SLICE_FMT(last->host), last->port);
    assert_true(slice_eq(d->brokers[n - 1].host, last->host));
}

/* Of each node the address of the listener by which the client came; who lacks it is not told. */
static void test_addresses(void **state)
{
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 2, .listener = outside, .listeners_n = 1});
    add_node(w, 2, SLICE_NULL); /* as the first release registers */
    check_told(w, 0, 2, "plain.example", 9092);
    check_told(w, 1, 1, "broker.example", 9093);
    add_node(w, 3, SLICE_LIT("out 1 a\noutside 19093 three.example\noutside2 2 b\n"));
    check_told(w, 0, 3, "plain.example", 9092);
    check_told(w, 1, 2, "three.example", 19093);
    add_node(w, 3, SLICE_LIT("other 1 a\n")); /* its configuration has changed */
    check_told(w, 1, 1, "broker.example", 9093);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_login_first),
        cmocka_unit_test(test_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
