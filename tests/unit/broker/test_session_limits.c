/* Connections, request memory and fetch sessions: the largest holder gives way. */
#include "broker/sessions/conn.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct world *open_world(void)
{
    return world_new(&(struct world_options){.seed = 1, .governance_off = true});
}

static uint64_t connect_as(struct world *w, const char *principal)
{
    return world_connect_as(w, (struct broker_visitor){.principal = slice_str(principal)});
}

static bool is_served(struct world *w, uint64_t c)
{
    return world_call(w, c, WIRE_METADATA, 9, &wire_metadata_request_default) != NULL;
}

static void test_connections(void **state)
{
    (void)state;
    enum { LIMIT = 8 };
    struct world *w = open_world();
    struct broker *b = world_broker(w);
    connections_free(b->sessions.connections);
    b->sessions.connections = connections_new(b->account, "max-connections", LIMIT);
    uint64_t ads[LIMIT];
    for (int i = 0; i < LIMIT; i++)
        assert_true(is_served(w, ads[i] = connect_as(w, "ads")));
    int64_t before_ms = world_now_ms(w);
    assert_false(is_served(w, connect_as(w, "ads")));
    assert_true(world_now_ms(w) - before_ms >= BROKER_REFUSAL_MS);

    for (int i = 0; i < 100; i++)
        (void)world_connect_as(w, (struct broker_visitor){.login_needed = true});
    assert_true(is_served(w, connect_as(w, "shop")));
    struct broker_visitor exempt = {.principal = SLICE_LIT("ads"), .beyond_limit = true};
    assert_true(is_served(w, world_connect_as(w, exempt)));
    for (int i = 0; i < LIMIT; i++)
        assert_true(is_served(w, ads[i]));
    const struct conn *c = idmap_get(&b->sessions.conns, ads[0]);
    assert_int_equal(c->holder->used[USAGE_CONNECTIONS], LIMIT + 1);
    world_free(w);
}

static void test_a_backlog_pauses_only_its_holder(void **state)
{
    (void)state;
    enum { BATCH_BYTES = 1000, BATCHES = 11 };
    static const char value[BATCH_BYTES];
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .sync_us = 200000});
    struct broker *b = world_broker(w);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0};
    uint64_t ads = connect_as(w, "ads"), shop = connect_as(w, "shop");
    client_create_topic(w, ads, "t", 2);
    client_batch(w, &none, &(struct client_record){.value = slice_of(value, sizeof value)}, 1,
                 &batch);
    share_set_limit(b->sessions.backlog, (int64_t)BATCHES * BATCH_BYTES);
    for (int i = 0; i < BATCHES; i++)
        client_send_batch(w, ads, "t", 0, bytes_slice(&batch), -1, 9);
    world_run_ms(w, 20);
    client_send_batch(w, shop, "t", 1, bytes_slice(&batch), -1, 9);
    world_run_ms(w, 20);
    assert_int_equal(broker_conn_pending(b, ads), BROKER_CONN_PAUSED);
    assert_int_equal(broker_conn_pending(b, shop), 1);
    for (int i = 0; i < BATCHES; i++)
        assert_int_equal(client_outcome(world_receive(w, ads)).base_offset, i);
    assert_int_equal(broker_conn_pending(b, ads), 0);
    bytes_free(&batch);
    world_free(w);
}

static bool gets_session(struct world *w, const char *principal)
{
    struct wire_fetch_request_partition partition = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = {
        .topic = SLICE_LIT("t"), .partitions = &partition, .partitions_n = 1};
    struct wire_fetch_request req = wire_fetch_request_default;
    req.session_epoch = 0;
    req.topics = &topic;
    req.topics_n = 1;
    const struct wire_fetch_response *r =
        world_call(w, connect_as(w, principal), WIRE_FETCH, 12, &req);
    return r->session_id != 0;
}

static void test_fetch_sessions(void **state)
{
    (void)state;
    struct world *w = open_world();
    client_create_topic(w, world_connect(w), "t", 1);
    share_set_limit(world_broker(w)->sessions.fetch_sessions, 10000);
    for (int n = 0; gets_session(w, "ads"); n++)
        assert_true(n < 20);
    assert_true(gets_session(w, "shop"));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections),
        cmocka_unit_test(test_a_backlog_pauses_only_its_holder),
        cmocka_unit_test(test_fetch_sessions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
