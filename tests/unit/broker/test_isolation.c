/* An isolated node disconnects the clients that wait for it, and goes on serving stored records. */
#include "trio.h"

enum { SOON_MS = 2000, SHORT_MS = 300 };

static bool is_open(const struct trio *t, uint64_t conn)
{
    for (size_t i = 0; i < t->conns_n; i++)
        if (t->conn[i].id == conn)
            return t->conn[i].open;
    return false;
}

/* Node 1 leads a partition with one record, and has just been cut off. */
static int cut_off(void **state)
{
    struct trio *t = *state = trio_new(1, 3, 1, 2);
    assert_int_equal(trio_put(t, trio_connect(t, 1, PEER_CLIENT), 0, -1, -1, 0, "a")->error_code,
                     0);
    trio_cut(t, 1, true);
    return 0;
}

static int close_trio(void **state)
{
    trio_free(*state);
    return 0;
}

static void isolate(struct trio *t)
{
    trio_run_ms(t, 3000);
    trio_set_isolated(t, 1, true);
}

static void ask_metadata(struct trio *t, uint64_t conn)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    (void)trio_call(t, conn, WIRE_METADATA, 12, &req);
}

static uint64_t connect_as(struct trio *t, const char *software)
{
    uint64_t conn = trio_connect(t, 1, PEER_CLIENT);
    struct wire_api_versions_request req = {.client_software_name = slice_str(software),
                                            .client_software_version = SLICE_LIT("1")};
    (void)trio_send(t, conn, WIRE_API_VERSIONS, 3, &req);
    trio_run_ms(t, 20);
    (void)trio_poll(t, conn, WIRE_API_VERSIONS, 3);
    return conn;
}

static void test_writers_are_sent_away(void **state)
{
    struct trio *t = *state;
    uint64_t early = trio_connect(t, 1, PEER_CLIENT);
    uint64_t late = trio_connect(t, 1, PEER_CLIENT);
    trio_produce(t, early, 0, -1, 30000, -1, 0, "waits");
    isolate(t);
    const struct wire_produce_response_partition *r = trio_put(t, late, 0, -1, -1, 0, "refused");
    assert_int_equal(r->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(r->current_leader.leader_id, -1);
    assert_int_equal(trio_end(t, 1, 0), 2);
    TRIO_UNTIL(t, SOON_MS, !is_open(t, early) && !is_open(t, late));
}

/* The others may be down. Closing the connection would lose unread requests with acks=0. */
static void test_a_writer_with_acks_1_is_served(void **state)
{
    struct trio *t = *state;
    uint64_t conn = trio_connect(t, 1, PEER_CLIENT);
    isolate(t);
    assert_int_equal(trio_put(t, conn, 0, 1, -1, 0, "b")->error_code, 0);
    trio_run_ms(t, 2 * SOON_MS);
    assert_true(is_open(t, conn));
}

static void test_stored_records_are_served(void **state)
{
    struct trio *t = *state;
    uint64_t idle = trio_connect(t, 1, PEER_CLIENT);
    isolate(t);
    uint64_t reader = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 3; i++) {
        ask_metadata(t, reader);
        assert_true(trio_fetch(t, reader, 0, 0)->records.n > 0);
        ask_metadata(t, reader);
        trio_run_ms(t, SOON_MS);
    }
    assert_int_equal(trio_fetch(t, reader, 0, 1)->error_code, 0);
    TRIO_UNTIL(t, SOON_MS, !is_open(t, reader));
    assert_true(is_open(t, idle));
}

static void test_nobody_is_sent_away_before_or_after(void **state)
{
    struct trio *t = *state;
    uint64_t conn = trio_connect(t, 1, PEER_CLIENT);
    (void)trio_fetch(t, conn, 0, 1);
    isolate(t);
    ask_metadata(t, conn);
    trio_run_ms(t, SHORT_MS);
    trio_set_isolated(t, 1, false);
    trio_run_ms(t, SOON_MS);
    (void)trio_fetch(t, conn, 0, 1);
    assert_true(is_open(t, conn));
}

static void test_java_cannot_return_at_once(void **state)
{
    struct trio *t = *state;
    isolate(t);
    uint64_t conn = connect_as(t, "apache-kafka-java");
    ask_metadata(t, conn);
    TRIO_UNTIL(t, SOON_MS, !is_open(t, conn));
    trio_run_ms(t, 1000);
    assert_false(is_open(t, connect_as(t, "apache-kafka-java")));
    assert_true(is_open(t, connect_as(t, "librdkafka")));
    trio_run_ms(t, SHORT_MS);
    assert_true(is_open(t, connect_as(t, "apache-kafka-java")));
}

static int32_t leader_told(struct trio *t, uint64_t conn, bool names_topic)
{
    struct wire_metadata_request_topic topic = {.name = trio_part(t, 1, 0)->topic->name};
    struct wire_metadata_request req = {.topics = &topic, .topics_n = names_topic ? 1 : -1};
    const struct wire_metadata_response *r = trio_call(t, conn, WIRE_METADATA, 12, &req);
    return r->topics[0].partitions[0].leader_id;
}

static void fetch_until_diverted(struct trio *t, uint64_t conn)
{
    TRIO_UNTIL(t, SOON_MS, trio_fetch(t, conn, 0, 1)->error_code == WIRE_E_NOT_LEADER_OR_FOLLOWER);
}

/* kcat exits when it loses its last connection. */
static void test_librdkafka_tries_each_replica_and_stays_connected(void **state)
{
    struct trio *t = *state;
    uint64_t conn = connect_as(t, "librdkafka");
    uint64_t other = connect_as(t, "librdkafka");
    int32_t told[2];
    isolate(t);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(leader_told(t, conn, true), 1);
        fetch_until_diverted(t, conn);
        told[i] = leader_told(t, conn, true);
        assert_int_equal(leader_told(t, conn, false), told[i]);
        assert_true(trio_fetch(t, other, 0, 0)->records.n > 0);
        assert_int_equal(leader_told(t, other, false), 1);
        TRIO_UNTIL(t, 2 * SOON_MS, leader_told(t, conn, true) == 1);
    }
    assert_int_equal(told[0] * told[1], 2 * 3);
    fetch_until_diverted(t, conn);
    trio_set_isolated(t, 1, false);
    assert_int_equal(leader_told(t, conn, true), 1);
    assert_int_equal(trio_fetch(t, conn, 0, 1)->error_code, 0);
}

/* The leader in the isolated node's view may have failed since. */
static void test_librdkafka_is_diverted_from_another_leader(void **state)
{
    struct trio *t = *state;
    trio_elect(t, 0, 2);
    trio_run_ms(t, SHORT_MS);
    uint64_t conn = connect_as(t, "librdkafka");
    isolate(t);
    assert_int_equal(leader_told(t, conn, true), 2);
    TRIO_UNTIL(t, 4 * SOON_MS, leader_told(t, conn, true) == 3);
}

/* Its partitions may all be on the nodes that are down. */
static void test_librdkafka_may_wait_for_leaders(void **state)
{
    struct trio *t = *state;
    uint64_t reader = connect_as(t, "librdkafka");
    uint64_t writer = connect_as(t, "librdkafka");
    uint64_t admin = connect_as(t, "librdkafka");
    isolate(t);
    assert_int_equal(leader_told(t, reader, true), 1);
    assert_int_equal(leader_told(t, writer, true), 1);
    assert_int_equal(leader_told(t, admin, false), 1);
    (void)trio_put(t, writer, 0, -1, -1, 0, "refused");
    trio_run_ms(t, SOON_MS);
    assert_false(is_open(t, writer));
    assert_false(is_open(t, admin));
    assert_int_not_equal(leader_told(t, reader, true), 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, cut_off, close_trio)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_writers_are_sent_away),
        CASE(test_a_writer_with_acks_1_is_served),
        CASE(test_stored_records_are_served),
        CASE(test_nobody_is_sent_away_before_or_after),
        CASE(test_java_cannot_return_at_once),
        CASE(test_librdkafka_tries_each_replica_and_stays_connected),
        CASE(test_librdkafka_is_diverted_from_another_leader),
        CASE(test_librdkafka_may_wait_for_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
