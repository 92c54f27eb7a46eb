/* Quotas of clients: what they are told, and when they are not read from. */
#include "base/codec.h"
#include "broker/broker.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { KIB = 1 << 10 };

static struct world *open_world(const char *documents)
{
    struct world *w = world_new(&(struct world_options){.seed = 1, .governance_off = true});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "t", 1);
    world_disconnect(w, c);
    world_apply(w, documents);
    return w;
}

/* Sends so many values of a KiB; how long the last answer says to pause. */
static int32_t produce(struct world *w, uint64_t c, int n)
{
    char value[KIB] = {0};
    memset(value, 'x', sizeof value - 1);
    while (n-- > 0)
        assert_int_equal(client_produce_text(w, c, "t", 0, value).error, 0);
    struct slice frame = world_last_frame(w, c); /* it is the last field, and then a tag section */
    return (int32_t)be32_get(frame.p + frame.n - 5);
}

static void test_producer_pauses(void **state)
{
    (void)state;
    struct world *w = open_world("[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"*\","
                                 "\"produce\":\"10KiB\"}]");
    uint64_t c = world_connect(w);
    assert_int_equal(produce(w, c, 50), 0); /* a burst is free */
    assert_int_equal(broker_conn_pending(world_broker(w), c), 0);
    int32_t pause_ms = produce(w, c, 70); /* 20 KiB too much, and the heads of requests */
    assert_in_range(pause_ms, 2000, 3500);
    assert_true(broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED);
    world_run_ms(w, pause_ms - 200);
    assert_true(broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED);
    world_run_ms(w, 300);
    assert_int_equal(broker_conn_pending(world_broker(w), c), 0);
    world_apply(w, "[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"*\",\"fetch\":\"1KiB\"}]");
    assert_int_equal(produce(w, c, 200), 0);
    world_free(w);
}

static void test_consumer_pauses(void **state)
{
    (void)state;
    struct world *w = open_world("[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"anonymous\","
                                 "\"fetch\":\"10KiB\"}]");
    uint64_t c = world_connect(w), other = world_connect(w);
    for (int i = 0; i < 6; i++)
        assert_int_equal(produce(w, c, 30), 0);
    struct client_fetched got[200];
    assert_int_equal(client_read_all(w, c, "t", 0, 0, got, 200), 180);
    assert_true(broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED);
    assert_int_equal(broker_conn_pending(world_broker(w), other), 0); /* until it asks */
    world_run_ms(w, 30000);
    assert_int_equal(broker_conn_pending(world_broker(w), c), 0);
    world_free(w);
}

static void test_connections_are_paced(void **state)
{
    (void)state;
    struct world *w = open_world("[{\"kind\":\"Quota\",\"name\":\"q\",\"address\":\"*\","
                                 "\"connections\":2}]");
    uint64_t c = 0;
    for (int i = 0; i < 20; i++) {
        c = world_connect(w);
        assert_int_equal(broker_conn_pending(world_broker(w), c), 0);
    }
    for (int i = 0; i < 4; i++)
        c = world_connect(w);
    assert_true(broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED);
    world_run_ms(w, 3000);
    assert_int_equal(broker_conn_pending(world_broker(w), c), 0);
    world_free(w);
}

#define QUOTA(name, by, whom, limit, rate)                                                         \
    ("[{\"kind\":\"Quota\",\"name\":\"" name "\",\"" by "\":\"" whom "\",\"" limit "\":" rate "}"  \
     "]")

static bool pauses(struct world *w, uint64_t c)
{
    return broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED;
}

enum { PRODUCES, FETCHES, CREATES, BEATS, KINDS };

/* Sends one request of a kind on a connection of its own; is that paused afterwards? */
static bool is_throttled(struct world *w, uint64_t c, int kind)
{
    struct client_fetch f = {.max_wait_ms = 1, .leader_epoch = -1};
    if (kind == PRODUCES)
        produce(w, c, 1);
    else if (kind == FETCHES)
        client_fetch(w, c, "t", 0, &f);
    else if (kind == CREATES)
        client_create_topic(w, c, "other", 1);
    else
        world_call(w, c, WIRE_HEARTBEAT, 4, &wire_heartbeat_request_default);
    return pauses(w, c);
}

static void test_each_quota_throttles_its_own_kind(void **state)
{
    (void)state;
    static const char *const quotas[] = {
        [PRODUCES] = QUOTA("q", "principal", "*", "produce", "1024"),
        [FETCHES] = QUOTA("q", "principal", "*", "fetch", "1024"),
        [CREATES] = QUOTA("q", "principal", "*", "mutations", "1"),
        [BEATS] = QUOTA("q", "address", "::ffff:127.0.0.1", "connections", "1")};
    for (int limited = 0; limited < KINDS; limited++) {
        struct world *w = open_world(quotas[limited]);
        struct client_fetched got[40];
        uint64_t c[KINDS], greedy = world_connect(w);
        for (int kind = 0; kind < KINDS; kind++)
            c[kind] = world_connect(w);
        produce(w, greedy, 40);
        assert_int_equal(client_read_all(w, greedy, "t", 0, 0, got, 40), 40);
        client_create_topic(w, greedy, "wide", 30);
        for (int i = 0; i < 30; i++)
            greedy = world_connect(w);
        assert_int_equal(pauses(w, greedy), limited == BEATS); /* only new connections wait */
        for (int kind = 0; kind < KINDS; kind++)
            assert_int_equal(is_throttled(w, c[kind], kind), kind == limited && kind != BEATS);
        world_free(w);
    }
}

static void test_raised_quota_counts_at_once(void **state)
{
    (void)state;
    static const char *const raised[] = {QUOTA("q", "principal", "*", "produce", "1000000"),
                                         QUOTA("r", "principal", "anonymous", "produce", "1000000"),
                                         QUOTA("q", "principal", "*", "fetch", "1024")};
    for (size_t i = 0; i < sizeof raised / sizeof *raised; i++) {
        struct world *w = open_world(QUOTA("q", "principal", "*", "produce", "1024"));
        uint64_t c = world_connect(w);
        assert_int_equal(produce(w, c, 100), 25000);
        world_apply(w, raised[i]);
        assert_false(pauses(w, c));
        assert_int_equal(produce(w, c, 1), 0);
        world_free(w);
    }
}

static void test_reconnecting_consumer_keeps_to_its_rate(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "*", "fetch", "1024"));
    produce(w, world_connect(w), 5);
    int64_t began_ms = world_now_ms(w);
    for (int i = 0; i < 7; i++) { /* the last waits for 30 KiB, less the burst */
        uint64_t c = world_connect(w);
        struct client_fetched got[5];
        assert_int_equal(client_read_all(w, c, "t", 0, 0, got, 5), 5);
        world_disconnect(w, c);
    }
    assert_in_range(world_now_ms(w) - began_ms, 20000, 30000);
    uint64_t c = world_connect(w); /* it leaves while its Fetch waits */
    world_send(w, c, WIRE_FETCH, 4, &wire_fetch_request_default);
    world_run_ms(w, 10);
    assert_true(pauses(w, c));
    world_disconnect(w, c);
    world_run_ms(w, 30000);
    world_free(w);
}

static void test_reconnecting_producer_keeps_to_its_rate(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "*", "produce", "1024"));
    int64_t began_ms = world_now_ms(w);
    for (int i = 0; i < 31; i++) { /* the last waits for 30 KiB, less the burst */
        uint64_t c = world_connect(w);
        produce(w, c, 1);
        world_disconnect(w, c);
    }
    assert_in_range(world_now_ms(w) - began_ms, 20000, 30000);
    uint64_t c = world_connect(w); /* requests that wait together keep their order */
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0};
    client_batch(w, &none, &(struct client_record){.value = SLICE_LIT("v")}, 1, &batch);
    for (int i = 0; i < 3; i++)
        client_send_batch(w, c, "t", 0, bytes_slice(&batch), -1, 9);
    world_run_ms(w, 100);
    assert_int_equal(world_answers_waiting(w, c), 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(client_outcome(world_receive(w, c)).base_offset, 31 + i);
    bytes_free(&batch);
    world_free(w);
}

static void test_reconnecting_admin_keeps_to_its_rate(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "*", "mutations", "1"));
    static const char *const topics[] = {"a", "b", "c", "d"};
    int64_t began_ms = world_now_ms(w);
    for (int i = 0; i < 4; i++) { /* the last waits for 24 partitions, less the burst */
        uint64_t c = world_connect(w);
        client_create_topic(w, c, topics[i], 8);
        world_disconnect(w, c);
    }
    assert_in_range(world_now_ms(w) - began_ms, 13000, 20000);
    world_free(w);
}

static void test_raised_quota_ends_a_long_debt(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "*", "produce", "1024"));
    uint64_t c = world_connect(w);
    assert_int_equal(produce(w, c, 200), 25000);
    world_apply(w, QUOTA("q", "principal", "*", "produce", "2048"));
    world_run_ms(w, 11000);
    assert_false(pauses(w, c));
    assert_int_equal(produce(w, c, 1), 0);
    world_free(w);
}

/* One entry for a user (NULL: the default): limits to set or, below 0, to take away. */
static struct wire_alter_client_quotas_response_entry
alter(struct world *w, uint64_t c, const char *user, const char *key, double value)
{
    struct wire_alter_client_quotas_request_op op = {.key = slice_str(key), .remove = value < 0};
    memcpy(&op.value, &value, sizeof value);
    struct wire_alter_client_quotas_request_entity who = {
        .entity_type = SLICE_LIT("user"), .entity_name = user ? slice_str(user) : SLICE_NULL};
    struct wire_alter_client_quotas_request_entry entry = {
        .entity = &who, .entity_n = 1, .ops = &op, .ops_n = 1};
    struct wire_alter_client_quotas_request req = {.entries = &entry, .entries_n = 1};
    struct wire_alter_client_quotas_response *r =
        world_call(w, c, WIRE_ALTER_CLIENT_QUOTAS, 1, &req);
    assert_int_equal(r->entries_n, 1);
    return r->entries[0];
}

static struct wire_describe_client_quotas_response *describe(struct world *w, uint64_t c,
                                                             int8_t match_type, const char *user)
{
    struct wire_describe_client_quotas_request_component of = {.entity_type = SLICE_LIT("user"),
                                                               .match_type = match_type,
                                                               .match = user ? slice_str(user)
                                                                             : SLICE_NULL};
    struct wire_describe_client_quotas_request req = {.components = &of, .components_n = 1};
    return world_call(w, c, WIRE_DESCRIBE_CLIENT_QUOTAS, 1, &req);
}

static void test_kafka_changes_them(void **state)
{
    (void)state;
    struct world *w = open_world("[{\"kind\":\"Quota\",\"name\":\"of-a-document\",\"principal\":"
                                 "\"anonymous\",\"fetch\":\"1MiB\"}]");
    uint64_t c = world_connect(w);
    assert_int_equal(alter(w, c, "web", "producer_byte_rate", 1024).error_code, 0);
    assert_int_equal(alter(w, c, "web", "consumer_byte_rate", 2048).error_code, 0);
    assert_int_equal(alter(w, c, NULL, "request_percentage", 50).error_code, 0);
    assert_int_equal(alter(w, c, "ANONYMOUS", "producer_byte_rate", 4096).error_code, 0);
    const struct view *view = world_view(w);
    assert_int_equal(view->documents_n, 3);
    const struct view_document *d =
        view_document_by_name(view, DOCUMENT_QUOTA, SLICE_LIT("of-a-document"));
    assert_int_equal(d->document->quota.produce, 4096);
    assert_int_equal(d->document->quota.fetch, 1 << 20);
    view_unref(view);

    struct wire_describe_client_quotas_response *r = describe(w, c, 0, "web");
    assert_int_equal(r->entries_n, 1);
    assert_int_equal(r->entries[0].values_n, 2);
    double value;
    memcpy(&value, &r->entries[0].values[0].value, sizeof value);
    assert_true(value == 1024);
    r = describe(w, c, 1, NULL);
    assert_int_equal(r->entries_n, 1);
    assert_null(r->entries[0].entity[0].entity_name.p);
    assert_int_equal(describe(w, c, 2, NULL)->entries_n, 3);

    assert_int_equal(alter(w, c, "web", "no_such_rate", 1).error_code, WIRE_E_INVALID_REQUEST);
    assert_int_equal(alter(w, c, "web", "producer_byte_rate", 0.5).error_code,
                     WIRE_E_INVALID_REQUEST);
    assert_true(slice_eq_str(alter(w, c, "web", "producer_byte_rate", 0x1p63).error_message,
                             "the limit is too large; remove it instead"));
    assert_int_equal(alter(w, c, "web", "producer_byte_rate", -1).error_code, 0);
    assert_int_equal(alter(w, c, "web", "consumer_byte_rate", -1).error_code, 0);
    assert_int_equal(alter(w, c, "web", "consumer_byte_rate", -1).error_code, 0); /* again */
    assert_int_equal(describe(w, c, 0, "web")->entries_n, 0);
    world_free(w);
}

static void test_entries_for_one_entity_add_up(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "web", "fetch", "1024"));
    uint64_t c = world_connect(w);
    struct wire_alter_client_quotas_request_entity who = {.entity_type = SLICE_LIT("user"),
                                                          .entity_name = SLICE_LIT("web")};
    struct wire_alter_client_quotas_request_op op[] = {{.key = SLICE_LIT("producer_byte_rate")},
                                                       {.key = SLICE_LIT("request_percentage")},
                                                       {.key = SLICE_LIT("consumer_byte_rate")}};
    struct wire_alter_client_quotas_request_entry entry[3];
    for (int i = 0; i < 3; i++) {
        memcpy(&op[i].value, &(double){50}, sizeof(double));
        entry[i] = (struct wire_alter_client_quotas_request_entry){
            .entity = &who, .entity_n = 1, .ops = &op[i], .ops_n = 1};
    }
    struct wire_alter_client_quotas_request req = {.entries = entry, .entries_n = 3};
    world_call(w, c, WIRE_ALTER_CLIENT_QUOTAS, 1, &req);
    assert_int_equal(describe(w, c, 0, "web")->entries[0].values_n, 3);
    op[0].remove = op[1].remove = op[2].remove = true;
    world_call(w, c, WIRE_ALTER_CLIENT_QUOTAS, 1, &req);
    assert_int_equal(describe(w, c, 0, "web")->entries_n, 0);
    world_free(w);
}

static void test_empty_name_is_not_an_absent_name(void **state)
{
    (void)state;
    struct world *w = open_world(QUOTA("q", "client_id", "app", "fetch", "1024"));
    uint64_t c = world_connect(w);
    struct wire_alter_client_quotas_request_entity who[] = {
        {.entity_type = SLICE_LIT("user"), .entity_name = SLICE_LIT("")},
        {.entity_type = SLICE_LIT("client-id"), .entity_name = SLICE_LIT("app")}};
    struct wire_alter_client_quotas_request_op op = {.key = SLICE_LIT("consumer_byte_rate"),
                                                     .remove = true};
    struct wire_alter_client_quotas_request_entry entry = {
        .entity = who, .entity_n = 2, .ops = &op, .ops_n = 1};
    struct wire_alter_client_quotas_request req = {.entries = &entry, .entries_n = 1};
    struct wire_alter_client_quotas_response *r =
        world_call(w, c, WIRE_ALTER_CLIENT_QUOTAS, 1, &req);
    assert_int_equal(r->entries[0].error_code, WIRE_E_INVALID_REQUEST);
    assert_int_equal(describe(w, c, 0, "")->entries_n, 0);
    world_free(w);
}

/* The metadata is the member's ID, so that the second join causes a rebalance. */
static void send_join(struct world *w, uint64_t c, struct slice member)
{
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = {SLICE_LIT("p"), member};
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = req.rebalance_timeout_ms = 300000;
    req.member_id = member;
    req.protocol_type = SLICE_LIT("test");
    req.protocols = &p;
    req.protocols_n = 1;
    world_send(w, c, WIRE_JOIN_GROUP, 3, &req);
}

/* The last join answers all three. Its own response gives the SyncGroup its turn, while the first
 * member's response still waits behind another request. */
static void test_held_group_requests_are_answered_once(void **state)
{
    enum { MEMBERS = 3 };
    (void)state;
    struct world *w = open_world(QUOTA("q", "principal", "*", "fetch", "1024"));
    uint64_t c[MEMBERS];
    struct slice member[MEMBERS];
    struct client_fetched got[20];
    for (int i = 0; i < MEMBERS; i++)
        c[i] = world_connect(w);
    world_call(w, c[0], WIRE_FIND_COORDINATOR, 3,
               &(struct wire_find_coordinator_request){.key = SLICE_LIT("g")});
    world_run_ms(w, 100);
    for (int i = 0; i < MEMBERS; i++) {
        send_join(w, c[i], SLICE_LIT(""));
        world_run_ms(w, 10);
    }
    for (int i = 0; i < MEMBERS; i++)
        member[i] = ((struct wire_join_group_response *)world_receive(w, c[i]))->member_id;

    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic idle = {
        .topic = SLICE_LIT("idle"), .partitions = &p, .partitions_n = 1};
    struct wire_fetch_request poll = wire_fetch_request_default;
    poll.max_wait_ms = 30000;
    poll.min_bytes = poll.topics_n = 1;
    poll.topics = &idle;
    client_create_topic(w, c[0], "idle", 1);
    produce(w, c[1], 20);
    world_send(w, c[0], WIRE_FETCH, 4, &poll);
    send_join(w, c[0], member[0]);
    world_run_ms(w, 10);
    assert_int_equal(client_read_all(w, c[1], "t", 0, 0, got, 20), 20);

    uint64_t held = world_connect(w);
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = SLICE_LIT("g");
    sync.member_id = SLICE_LIT("unknown");
    world_send(w, held, WIRE_FETCH, 4, &wire_fetch_request_default);
    send_join(w, held, member[1]);
    send_join(w, held, member[2]);
    world_send(w, held, WIRE_SYNC_GROUP, 3, &sync);
    world_run_ms(w, 60000);
    assert_int_equal(world_answers_waiting(w, held), 4);
    assert_int_equal(world_answers_waiting(w, c[0]), 2);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_producer_pauses),
        cmocka_unit_test(test_consumer_pauses),
        cmocka_unit_test(test_connections_are_paced),
        cmocka_unit_test(test_each_quota_throttles_its_own_kind),
        cmocka_unit_test(test_raised_quota_counts_at_once),
        cmocka_unit_test(test_held_group_requests_are_answered_once),
        cmocka_unit_test(test_reconnecting_consumer_keeps_to_its_rate),
        cmocka_unit_test(test_reconnecting_producer_keeps_to_its_rate),
        cmocka_unit_test(test_raised_quota_ends_a_long_debt),
        cmocka_unit_test(test_kafka_changes_them),
        cmocka_unit_test(test_reconnecting_admin_keeps_to_its_rate),
        cmocka_unit_test(test_entries_for_one_entity_add_up),
        cmocka_unit_test(test_empty_name_is_not_an_absent_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
