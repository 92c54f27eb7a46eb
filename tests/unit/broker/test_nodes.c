/* What clients are told of the nodes: which there are, who leads and where. */
#include "trio.h"

#include "wire/api.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static int32_t told(struct trio *t, uint64_t conn, int16_t version)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_response *r = trio_call(t, conn, WIRE_METADATA, version, &req);
    return r->brokers_n;
}

/* A node that is gone stays in the list while its partitions find other leaders, and a while; for
 * old clients it does not. */
static void test_gone_a_moment_ago(void **state)
{
    (void)state;
    struct trio *t = trio_new(3, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    trio_publish(t); /* all have started */
    trio_run_ms(t, 100);
    assert_int_equal(told(t, c, 12), 3);
    trio_crash(t, 3, false);
    trio_publish(t);
    trio_run_ms(t, BROKER_LEFT_TOLD_MS / 2);
    assert_int_equal(told(t, c, 12), 3);
    assert_int_equal(told(t, c, 9), 2);
    trio_publish(t); /* a further change of something else */
    trio_run_ms(t, BROKER_LEFT_TOLD_MS / 2);
    assert_int_equal(told(t, c, 12), 2);
    /* It is a member, so topics get a replica there: it will come back. */
    assert_int_equal(default_replicas(t->node[1].broker), 3);
    trio_start(t, 3);
    trio_publish(t);
    trio_run_ms(t, 100);
    assert_int_equal(told(t, c, 12), 3);
    trio_free(t);
}

/* The partitions are encoded without the message's table, by which they are decoded here. */
static void test_partitions_in_every_version(void **state)
{
    (void)state;
    struct trio *t = trio_new(3, 3, 2, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    trio_crash(t, 3, false);
    t->part[1].isr = (struct trio_set){{2}, 1};
    trio_elect(t, 1, -1);
    trio_run_ms(t, 100);
    for (int16_t version = 0; wire_api_codec_has(WIRE_METADATA, version); version++) {
        struct wire_metadata_request req = wire_metadata_request_default;
        req.topics_n = -1;
        struct wire_metadata_response *r = trio_call(t, c, WIRE_METADATA, version, &req);
        assert_true(r->topics_n == 1 && r->topics[0].partitions_n == 2);
        for (int i = 0; i < 2; i++) {
            const struct wire_metadata_response_partition *p = &r->topics[0].partitions[i];
            const struct trio_part *is = &t->part[i];
            assert_int_equal(p->error_code, i == 1 ? WIRE_E_LEADER_NOT_AVAILABLE : 0);
            assert_int_equal(p->partition_index, i);
            assert_int_equal(p->leader_id, is->leader);
            assert_int_equal(p->leader_epoch, version >= 7 ? is->leader_epoch : -1);
            assert_true(p->replica_nodes_n == 3 && p->isr_nodes_n == is->isr.n);
            assert_memory_equal(p->replica_nodes, is->replicas.node, 3 * sizeof(int32_t));
            assert_memory_equal(p->isr_nodes, is->isr.node, (size_t)is->isr.n * sizeof(int32_t));
            assert_true(version < 5 || (p->offline_replicas_n == 1 && p->offline_replicas[0] == 3));
        }
    }
    trio_free(t);
}

/* KIP-951: Produce names the leader and its address together, Fetch below version 16 neither. */
static void test_who_leads_instead(void **state)
{
    (void)state;
    struct trio *t = trio_new(4, 3, 1, 1);
    uint64_t c = trio_connect(t, 2, PEER_CLIENT);
    struct wire_produce_response *r = NULL;
    trio_produce(t, c, 0, -1, 1000, -1, -1, "x");
    TRIO_UNTIL(t, 1000, (r = trio_poll(t, c, WIRE_PRODUCE, 10)) != NULL);
    const struct wire_produce_response_partition *p = &r->responses[0].partition_responses[0];
    assert_int_equal(p->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(p->current_leader.leader_id, 1);
    assert_int_equal(p->current_leader.leader_epoch, t->part[0].leader_epoch);
    assert_int_equal(r->node_endpoints_n, 1);
    assert_int_equal(r->node_endpoints[0].node_id, 1);
    assert_int_equal(r->node_endpoints[0].port, 9000);
    const struct wire_fetch_response_partition *f = trio_fetch(t, c, 0, 0);
    assert_int_equal(f->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(f->current_leader.leader_id, -1);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gone_a_moment_ago),
        cmocka_unit_test(test_partitions_in_every_version),
        cmocka_unit_test(test_who_leads_instead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
