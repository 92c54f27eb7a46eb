/* Idempotent producers over several brokers: gaps that the cluster makes itself (a batch is told to
 * come again, those behind it are here already), and a memory of sequences that survives changes of
 * leader, restarts, truncation and retention. */
#include "trio.h"

enum { PID = 7, SEQUENCE = WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER };

static void expect(struct trio *t, uint64_t conn, int32_t sequence, int16_t error, int64_t offset)
{
    struct wire_produce_response_partition *r = trio_put(t, conn, 0, -1, PID, sequence, "x");
    if (r->error_code != error || r->base_offset != offset)
        fail_msg("sequence %d is answered %d at offset %lld, expected %d at %lld", sequence,
                 r->error_code, (long long)r->base_offset, error, (long long)offset);
}

/* Sends it again and again, as clients do, until it is told the final error; how long that took. */
static int64_t until_final(struct trio *t, uint64_t conn, int64_t pid, int32_t sequence,
                           int16_t first, int16_t final)
{
    int64_t from = trio_now_ms(t);
    for (;;) {
        struct wire_produce_response_partition *r = trio_put(t, conn, 0, -1, pid, sequence, "x");
        if (r->error_code == final)
            return trio_now_ms(t) - from;
        assert_int_equal(r->error_code, first);
        assert_true(trio_now_ms(t) - from < BROKER_GAP_MS);
        trio_run_ms(t, 100);
    }
}

/* What librdkafka 2.0.2 met: two batches on one connection, the first reaches a node that does not
 * lead yet, the second reaches it when it does. 45 for the second raises the producer's epoch, or
 * ends it. It is told the same as the first, and both come again in order. */
static void test_pipelined_over_a_change_of_leader(void **state)
{
    (void)state;
    struct trio *t = trio_new(41, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    expect(t, c2, 1, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 2, 0)->role == ROLE_LEADER);
    expect(t, c2, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c2, 3, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    for (int32_t i = 1; i < 4; i++)
        expect(t, c2, i, 0, i);
    trio_free(t);
}

/* The same on two connections: the first batch is lost with the old leader's, the one behind it is
 * at the new leader before the client has noticed. */
static void test_lost_with_the_old_leader(void **state)
{
    (void)state;
    struct trio *t = trio_new(42, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    trio_cut(t, 1, true);
    trio_produce(t, c, 0, -1, 30000, PID, 1, "x");
    trio_run_ms(t, 20);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 2, 0)->role == ROLE_LEADER);
    expect(t, c2, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c2, 1, 0, 1);
    expect(t, c2, 2, 0, 2);
    /* A gap that nothing explains any more is one: the client must hear of it. */
    expect(t, c2, 9, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    trio_run_ms(t, BROKER_GAP_MS);
    assert_in_range(until_final(t, c2, PID, 9, WIRE_E_NOT_LEADER_OR_FOLLOWER, SEQUENCE),
                    BROKER_GAP_DOUBT_MS, BROKER_GAP_DOUBT_MS + 1000);
    expect(t, c2, 9, SEQUENCE, -1);
    expect(t, c2, 3, 0, 3);
    trio_free(t);
}

/* A leader that does not know yet that another one leads: a client whose metadata are old comes
 * back to it with a batch that follows what the other one has acknowledged. */
static void test_at_a_leader_of_yesterday(void **state)
{
    (void)state;
    struct trio *t = trio_new(48, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    t->node[1].hears_views = false;
    trio_run_ms(t, BROKER_GAP_MS);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 2, 0)->role == ROLE_LEADER);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_publish(t);
    expect(t, c2, 1, 0, 1);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_LEADER);
    expect(t, c, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c2, 2, 0, 2);
    trio_free(t);
}

/* A leader whose view nobody confirms may be one of yesterday for however long it is cut off: it
 * never says that a gap is the producer's. */
static void test_at_a_leader_without_a_lease(void **state)
{
    (void)state;
    struct trio *t = trio_new(49, 3, 1, 2);
    trio_crash(t, 1, false);
    t->lease_checked = true; /* and none is ever given */
    trio_start(t, 1);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 1000);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_LEADER);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    trio_run_ms(t, BROKER_GAP_MS);
    for (int64_t ms = 0; ms < 2 * BROKER_GAP_DOUBT_MS; ms += 500) {
        expect(t, c, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
        struct wire_produce_response_partition *r = trio_put(t, c, 0, -1, PID + 1, 5, "x");
        assert_int_equal(r->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
        trio_run_ms(t, 500);
    }
    txn_refused(trio_part(t, 1, 0)->producers, PID, 0); /* it may have gone on at a new leader */
    expect(t, c, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c, 1, 0, 1);
    trio_free(t);
}

/* What lies behind the expected sequence is no gap, and nothing before it can come. */
static void test_behind_is_refused_at_once(void **state)
{
    (void)state;
    struct trio *t = trio_new(43, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    for (int32_t i = 0; i < 7; i++)
        expect(t, c, i, 0, i);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 2, 0)->role == ROLE_LEADER);
    expect(t, c2, 1, SEQUENCE, -1);
    expect(t, c2, 2, 0, 2); /* one of the last five */
    trio_free(t);
}

/* The batch that was refused for good is sent anew, while this node does not lead for a moment. */
static void test_refusal_before_a_change_of_leader(void **state)
{
    (void)state;
    struct trio *t = trio_new(48, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    txn_refused(trio_part(t, 1, 0)->producers, PID, 0);
    expect(t, c, 2, SEQUENCE, -1);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 1, 0)->role != ROLE_LEADER);
    expect(t, c, 1, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    trio_elect(t, 0, 1);
    TRIO_UNTIL(t, 100, trio_part(t, 1, 0)->role == ROLE_LEADER);
    expect(t, c, 2, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c, 1, 0, 1);
    expect(t, c, 2, 0, 2);
    trio_free(t);
}

/* A producer's first batch is told to come again: so is the second, although the producer is
 * unknown and may begin anywhere. */
static void test_first_batch_comes_again(void **state)
{
    (void)state;
    struct trio *t = trio_new(44, 3, 1, 2);
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT);
    expect(t, c2, 0, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, trio_part(t, 2, 0)->role == ROLE_LEADER);
    expect(t, c2, 1, WIRE_E_NOT_LEADER_OR_FOLLOWER, -1);
    expect(t, c2, 0, 0, 0);
    expect(t, c2, 1, 0, 1);
    /* One that has nothing before it goes on soon. */
    assert_in_range(until_final(t, c2, PID + 1, 5, WIRE_E_NOT_LEADER_OR_FOLLOWER, 0),
                    BROKER_GAP_UNKNOWN_MS, BROKER_GAP_UNKNOWN_MS + 500);
    trio_free(t);
}

/* A leader that stays, but had too few replicas in sync for a while: the batch that came then is to
 * come again, so is the one that came right after. */
static void test_too_few_replicas_for_a_while(void **state)
{
    (void)state;
    struct trio *t = trio_new(45, 2, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    trio_cut(t, 2, true);
    struct wire_produce_response_partition *r = NULL;
    trio_produce(t, c, 0, -1, 5000, PID, 1, "x");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    assert_false(trio_in_isr(t, 0, 2));
    expect(t, c, 2, WIRE_E_NOT_ENOUGH_REPLICAS, -1);
    trio_cut(t, 2, false);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 2));
    expect(t, c, 3, WIRE_E_NOT_ENOUGH_REPLICAS, -1);
    expect(t, c, 1, 0, 1); /* stored before */
    expect(t, c, 2, 0, 2);
    expect(t, c, 3, 0, 3);
    trio_free(t);
}

/* A retry of what is stored is answered from memory also where a new batch would be refused. */
static void test_retry_with_too_few_replicas(void **state)
{
    (void)state;
    struct trio *t = trio_new(46, 2, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    expect(t, c, 0, 0, 0);
    trio_cut(t, 2, true);
    struct wire_produce_response_partition *r = NULL;
    trio_produce(t, c, 0, -1, 5000, -1, -1, "x");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    expect(t, c, 1, WIRE_E_NOT_ENOUGH_REPLICAS, -1);
    expect(t, c, 0, 0, 0);
    trio_free(t);
}

static int32_t delete_below(struct trio *t, uint64_t c, int64_t offset)
{
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic topic = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    p.offset = offset;
    topic.name = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    req.timeout_ms = 30000;
    struct wire_delete_records_response *r = trio_call(t, c, WIRE_DELETE_RECORDS, 2, &req);
    return r->topics[0].partitions[0].error_code;
}

/* The records of a producer are gone everywhere, its sequences are not: over restarts with a power
 * cut, and with another leader. */
static void test_memory_outlives_records(void **state)
{
    (void)state;
    struct trio *t = trio_new(47, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int32_t i = 0; i < 8; i++)
        expect(t, c, i, 0, i);
    trio_run_ms(t, 200);
    assert_int_equal(delete_below(t, c, 8), 0);
    trio_run_ms(t, 200);
    for (int32_t n = 1; n <= 3; n++) {
        assert_int_equal(plog_start_offset(trio_part(t, n, 0)->log), 8);
        trio_crash(t, n, true);
    }
    for (int32_t n = 1; n <= 3; n++)
        trio_start(t, n);
    trio_elect(t, 0, 3);
    TRIO_UNTIL(t, 5000, trio_part(t, 3, 0)->role == ROLE_LEADER);
    uint64_t c3 = trio_connect(t, 3, PEER_CLIENT);
    expect(t, c3, 7, 0, 7);
    trio_run_ms(t, BROKER_GAP_MS);
    until_final(t, c3, PID, 9, WIRE_E_NOT_LEADER_OR_FOLLOWER, SEQUENCE);
    expect(t, c3, 8, 0, 8);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipelined_over_a_change_of_leader),
        cmocka_unit_test(test_lost_with_the_old_leader),
        cmocka_unit_test(test_at_a_leader_of_yesterday),
        cmocka_unit_test(test_at_a_leader_without_a_lease),
        cmocka_unit_test(test_behind_is_refused_at_once),
        cmocka_unit_test(test_refusal_before_a_change_of_leader),
        cmocka_unit_test(test_first_batch_comes_again),
        cmocka_unit_test(test_too_few_replicas_for_a_while),
        cmocka_unit_test(test_retry_with_too_few_replicas),
        cmocka_unit_test(test_memory_outlives_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
