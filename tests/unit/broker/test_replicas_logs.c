/* Replication over several brokers: logs that have parted and become one again, replicas that come
 * and go, who may call itself one. */
#include "trio.h"

#include "broker/partitions/fetcher.h"
#include "broker/partitions/once/once_barrier.h"
#include "broker/partitions/once/once_memory.h"

#include "base/slice.h"

/* Records that were never acknowledged go when another node leads: the old leader truncates to
 * where its epoch ends in the new leader's log, not to its high watermark (KIP-101). */
static void test_old_leader_truncates(void **state)
{
    (void)state;
    struct trio *t = trio_new(7, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 5; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "kept")->error_code, 0);
    trio_cut(t, 1, true);
    for (int i = 0; i < 3; i++)
        trio_produce(t, c, 0, -1, 30000, -1, -1, "lost");
    trio_produce(t, c, 0, 1, 30000, -1, -1, "lost");
    trio_run_ms(t, 100);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 5);
    assert_int_equal(trio_end(t, 1, 0), 9);
    t->node[1].hears_views = false;
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 2);
    trio_run_ms(t, 10);
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT);
    for (int i = 0; i < 7; i++) {
        r = trio_put(t, c2, 0, -1, -1, -1, "new");
        assert_int_equal(r->error_code, 0);
        assert_int_equal(r->base_offset, 5 + i);
    }
    /* The old leader acknowledges none of them, whatever it believes (invariant 6). */
    trio_run_ms(t, 5000);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 5);
    t->node[1].hears_views = true;
    trio_cut(t, 1, false);
    trio_publish(t);
    int answers = 0;
    TRIO_UNTIL(t, 3000, trio_in_isr(t, 0, 1));
    while ((r = trio_produced(t, c)) != NULL) {
        assert_int_equal(r->error_code, answers == 3 ? 0 : WIRE_E_NOT_LEADER_OR_FOLLOWER);
        if (answers < 3) {
            assert_int_equal(r->current_leader.leader_id, 2);
            assert_int_equal(r->current_leader.leader_epoch, 1);
        }
        answers++;
    }
    assert_int_equal(answers, 4); /* acks=1 was told its record is stored, which is all it asked */
    assert_int_equal(t->node[1].broker->metrics.truncations, 1);
    assert_int_equal(t->node[1].broker->metrics.truncated_committed, 0);
    trio_run_ms(t, 1000);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* Node 2 leads without the second record, and passes the barrier to report that record's ID as
 * unused. Node 1, which has the record, then comes back. */
static void return_after_an_idle_leader(bool has_outage)
{
    struct trio *t = trio_new(7, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "kept")->error_code, 0);
    trio_cut(t, 1, true);
    trio_produce(t, c, 0, -1, 30000, -1, -1, "left out");
    trio_run_ms(t, 100);
    assert_int_equal(trio_end(t, 1, 0), 2);
    trio_crash(t, 1, false);
    trio_cut(t, 1, false);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 2);
    trio_run_ms(t, 1000);
    assert_int_equal(trio_part(t, 2, 0)->high_watermark, 1);
    assert_false(once_barrier_is_passed(trio_part(t, 2, 0)));
    once_barrier_append(t->node[2].broker, trio_part(t, 2, 0));
    trio_publish(t); /* any event has the batch written */
    TRIO_UNTIL(t, 2000, once_barrier_is_passed(trio_part(t, 2, 0)));
    if (has_outage) {
        trio_crash(t, 2, false);
        trio_crash(t, 3, false);
        t->part[0].isr = (struct trio_set){{2}, 1};
        trio_start(t, 2);
        trio_start(t, 3);
        trio_elect(t, 0, 2);
    }
    trio_start(t, 1);
    TRIO_UNTIL(t, 10000, t->part[0].isr.n == 3);
    trio_assert_same(t, 0);
    assert_int_equal(trio_end(t, 1, 0), 2);
    assert_true(plog_epoch_at(trio_part(t, 1, 0)->log, 1) > 0); /* the barrier, not the record */
    trio_free(t);
}

static void test_a_record_that_a_leader_left_out_does_not_return(void **state)
{
    (void)state;
    return_after_an_idle_leader(false);
    return_after_an_idle_leader(true);
}

/* The partition is idle, so nothing else makes the follower report to its leader again. */
static void test_a_loading_follower_joins_when_once_is_removed(void **state)
{
    (void)state;
    static const struct contract contract = {.once = {.id = ONCE_CLOUDEVENT, .window_ms = 3600000}};
    struct trio *t = trio_new(7, 3, 1, 2);
    t->contract = &contract;
    trio_publish(t);
    trio_run_ms(t, 1000);
    struct once_memory *m = trio_part(t, 3, 0)->once;
    m->is_opening = true; /* no job ends this */
    trio_publish(t);
    trio_run_ms(t, 2000);
    assert_true(m->is_loading);
    t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_run_ms(t, 5000);
    assert_false(trio_in_isr(t, 0, 3));
    t->contract = NULL;
    trio_publish(t);
    TRIO_UNTIL(t, 30000, trio_in_isr(t, 0, 3));
    trio_free(t);
}

/* An idempotent producer's retry after a failover is found (invariant 19), the next is next. */
static void test_producer_survives_failover(void **state)
{
    (void)state;
    struct trio *t = trio_new(8, 3, 1, 2);
    struct wire_produce_response_partition *r;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 8; i++)
        assert_int_equal(trio_put(t, c, 0, -1, 77, i, "x")->error_code, 0);
    trio_crash(t, 1, true);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 3);
    trio_run_ms(t, 50);
    uint64_t c3 = trio_connect(t, 3, PEER_CLIENT);
    r = trio_put(t, c3, 0, -1, 77, 7, "x");
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->base_offset, 7);
    r = trio_put(t, c3, 0, -1, 77, 9, "x");
    assert_int_equal(r->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER); /* 8 may still come */
    r = trio_put(t, c3, 0, -1, 77, 8, "x");
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->base_offset, 8);
    trio_start(t, 1);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 1));
    trio_run_ms(t, 1000);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* A sequence that was truncated is forgotten: the producer sends it again and it is stored once. */
static void test_truncated_sequence_is_stored_again(void **state)
{
    (void)state;
    struct trio *t = trio_new(9, 2, 1, 1);
    struct wire_produce_response_partition *r;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 3; i++)
        assert_int_equal(trio_put(t, c, 0, -1, 9, i, "x")->error_code, 0);
    trio_cut(t, 1, true);
    assert_int_equal(trio_put(t, c, 0, 1, 9, 3, "x")->error_code, 0);
    t->part[0].isr = (struct trio_set){{2}, 1};
    trio_elect(t, 0, 2);
    trio_run_ms(t, 20);
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT);
    assert_int_equal(trio_put(t, c2, 0, -1, -1, -1, "other")->error_code, 0);
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 1));
    trio_elect(t, 0, 1);
    trio_run_ms(t, 20);
    r = trio_put(t, c, 0, -1, 9, 3, "x");
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->base_offset, 4);
    trio_run_ms(t, 1000);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* A node that comes back does not lead under a view of its earlier life: records that it had sent
 * to followers may be gone from its disk, and others would take their places in the same epoch. */
static void test_earlier_life_does_not_lead(void **state)
{
    (void)state;
    struct trio *t = trio_new(18, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 4; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_crash(t, 1, true);
    t->node[1].ahead = 10;
    trio_start(t, 1);
    trio_run_ms(t, 100);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_NONE);
    c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "b")->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    /* Its registration: the catalogue raises the epoch of what it leads. */
    t->node[1].epoch += 10;
    t->node[1].ahead = 0;
    trio_elect(t, 0, 1);
    trio_run_ms(t, 100);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_LEADER);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "b")->base_offset, 4);
    trio_free(t);
}

/* ---- who may call itself a replica ---- */

static struct wire_fetch_response *ask_as(struct trio *t, uint64_t conn, int16_t version,
                                          int32_t node, int64_t broker_epoch)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.partition_max_bytes = 1 << 20;
    p.current_leader_epoch = t->part[0].leader_epoch;
    p.synced_offset = 0;
    p.log_start_offset = 0;
    topic.topic = SLICE_LIT("t");
    memset(topic.topic_id, 0, 16);
    topic.topic_id[0] = topic.topic_id[1] = topic.topic_id[2] = 7;
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    req.replica_id = node;
    req.replica_state.replica_id = version >= 15 ? node : -1;
    req.replica_state.replica_epoch = broker_epoch;
    return trio_call(t, conn, WIRE_FETCH, version, &req);
}

/* The errors of ListOffsets and OffsetForLeaderEpoch for partition 0. */
static void look_as(struct trio *t, uint64_t conn, int32_t node, int16_t error)
{
    struct wire_list_offsets_request_partition lp = wire_list_offsets_request_partition_default;
    struct wire_list_offsets_request_topic lt = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request list = wire_list_offsets_request_default;
    lp.timestamp = -1;
    lt.name = SLICE_LIT("t");
    lt.partitions = &lp;
    list.topics = &lt;
    lt.partitions_n = list.topics_n = 1;
    list.replica_id = node;
    struct wire_list_offsets_response *l = trio_call(t, conn, WIRE_LIST_OFFSETS, 2, &list);
    assert_int_equal(l->topics[0].partitions[0].error_code, error);

    struct wire_offset_for_leader_epoch_request_partition ep =
        wire_offset_for_leader_epoch_request_partition_default;
    struct wire_offset_for_leader_epoch_request_topic et =
        wire_offset_for_leader_epoch_request_topic_default;
    struct wire_offset_for_leader_epoch_request epoch =
        wire_offset_for_leader_epoch_request_default;
    et.topic = SLICE_LIT("t");
    et.partitions = &ep;
    epoch.topics = &et;
    et.partitions_n = epoch.topics_n = 1;
    epoch.replica_id = node;
    struct wire_offset_for_leader_epoch_response *e =
        trio_call(t, conn, WIRE_OFFSET_FOR_LEADER_EPOCH, 3, &epoch);
    assert_int_equal(e->topics[0].partitions[0].error_code, error);
}

static void test_who_is_a_replica(void **state)
{
    (void)state;
    struct trio *t = trio_new(10, 3, 1, 1);
    struct wire_fetch_response *r;
    uint64_t client = trio_connect(t, 1, PEER_CLIENT);
    /* On the client port nobody is. */
    assert_int_equal(ask_as(t, client, 12, 2, -1)->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    r = ask_as(t, client, 4, 2, -1); /* no error of the whole answer in this version */
    assert_int_equal(r->responses[0].partitions[0].error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    look_as(t, client, 2, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    look_as(t, client, -1, 0);
    look_as(t, client, -2, 0); /* Kafka's tools for debugging */
    /* On the replica port: the node of the certificate, and only that. */
    uint64_t two = trio_connect(t, 1, 2), unproven = trio_connect(t, 1, PEER_UNPROVEN);
    assert_int_equal(ask_as(t, two, 16, 3, 103)->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    assert_int_equal(ask_as(t, two, 16, -1, -1)->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    assert_int_equal(ask_as(t, two, 14, 2, -1)->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    r = ask_as(t, two, 16, 2, 102);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->responses[0].partitions[0].error_code, 0);
    assert_int_equal(ask_as(t, unproven, 16, 3, 103)->responses[0].partitions[0].error_code, 0);
    /* An earlier or unknown life of that node (KIP-903). */
    assert_int_equal(ask_as(t, two, 16, 2, 101)->responses[0].partitions[0].error_code,
                     WIRE_E_STALE_BROKER_EPOCH);
    assert_int_equal(ask_as(t, two, 16, 2, 103)->responses[0].partitions[0].error_code,
                     WIRE_E_STALE_BROKER_EPOCH);
    trio_free(t);
}

/* Through the replica port come records for a quarantine, and for no other topic. */
static void test_replica_port(void **state)
{
    (void)state;
    struct trio *t = trio_new(11, 2, 1, 1);
    uint64_t two = trio_connect(t, 1, 2);
    trio_produce(t, two, 0, -1, 1000, -1, -1, "no");
    trio_run_ms(t, 10);
    assert_int_equal(plog_end_offset(trio_part(t, 1, 0)->log), 0);
    trio_free(t);
}

/* A follower whose log has parted is not counted: its offsets mean other records. */
static void test_parted_follower_does_not_count(void **state)
{
    (void)state;
    struct trio *t = trio_new(22, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 5; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 100);
    trio_cut(t, 1, true); /* a planned move; node 1 stays in the ISR and does not hear of it */
    t->node[1].hears_views = false;
    trio_elect(t, 0, 2);
    trio_run_ms(t, 10);
    assert_int_equal(plog_last_epoch(trio_part(t, 2, 0)->log), 1); /* noted without a record */
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT), one = trio_connect(t, 2, 1);
    for (int i = 0; i < 20; i++)
        assert_int_equal(trio_put(t, c2, 0, 1, -1, -1, "b")->error_code, 0);
    /* Four records of epoch 0 that nobody else has. */
    struct wire_fetch_response_partition *r = trio_fetch_as(t, one, 1, 9, 0);
    assert_int_equal(r->diverging_epoch.epoch, 0);
    assert_int_equal(r->diverging_epoch.end_offset, 5);
    assert_int_equal(trio_part(t, 2, 0)->high_watermark, 5);
    trio_fetch_as(t, one, 1, 5, 0);
    trio_fetch_as(t, one, 1, 9, 1);
    assert_int_equal(trio_part(t, 2, 0)->high_watermark, 9);
    trio_free(t);
}

/* What a leader answers belongs to the Fetch and the log end that were asked with. */
static void test_answer_of_another_time(void **state)
{
    (void)state;
    struct trio *t = trio_new(23, 2, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 100);
    struct broker *b = t->node[2].broker;
    struct partition *p = trio_part(t, 2, 0);
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    wire_batch_builder_init(&bb, 0);
    wire_batch_builder_add(&bb, 1, SLICE_NULL, SLICE_LIT("b"), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    wire_batch_set_base_offset(batch.p, 1);
    wire_batch_set_leader_epoch(batch.p, 1);
    struct buf *frame = buf_from(batch.p, batch.n);
    struct wire_fetch_response_partition rp = wire_fetch_response_partition_default;
    struct wire_fetch_response_topic topic = wire_fetch_response_topic_default;
    struct wire_fetch_response resp = wire_fetch_response_default;
    struct fetcher *f = p->fetcher;
    int32_t id = f->correlation_id;
    rp.records = buf_bytes(frame);
    rp.high_watermark = 2;
    topic.partitions = &rp;
    topic.partitions_n = 1;
    resp.responses = &topic;
    resp.responses_n = 1;
    memcpy(topic.topic_id, p->topic->id.bytes, 16);
    uint64_t errors = b->metrics.replica_errors;
    p->asked_in = id + 1; /* the answer is to an earlier one */
    assert_true(fetched_take(b, f, id, &resp, frame));
    p->asked_in = id;
    p->told_end = 0; /* asked from another offset */
    assert_true(fetched_take(b, f, id, &resp, frame));
    p->told_end = 1;
    p->asked = false; /* not asked for any more */
    assert_true(fetched_take(b, f, id, &resp, frame));
    p->asked = true;
    p->barred = true; /* it may have to be cut first */
    assert_true(fetched_take(b, f, id, &resp, frame));
    p->barred = false;
    rp.partition_index = 1; /* about something else */
    assert_true(fetched_take(b, f, id, &resp, frame));
    rp.partition_index = -1;
    assert_true(fetched_take(b, f, id, &resp, frame));
    rp.partition_index = 0;
    assert_int_equal(plog_end_offset(p->log), 1);
    assert_int_equal(b->metrics.replica_errors, errors); /* nothing was even looked at */
    assert_true(fetched_take(b, f, id, &resp, frame));
    assert_int_equal(plog_end_offset(p->log), 2);
    /* Another answer to the same question changes nothing. */
    assert_true(fetched_take(b, f, id, &resp, frame));
    assert_int_equal(plog_end_offset(p->log), 2);
    assert_int_equal(b->metrics.replica_errors, errors);
    resp.error_code = WIRE_E_FETCH_SESSION_ID_NOT_FOUND;
    assert_false(fetched_take(b, f, id, &resp, frame));
    buf_unref(frame);
    bytes_free(&batch);
    wire_batch_builder_free(&bb);
    trio_free(t);
}

/* ---- moves ---- */

/* A replica that is new gets everything, joins, and the one it replaces is removed only when the
 * view says so. */
static void test_replica_moves(void **state)
{
    (void)state;
    struct trio *t = trio_new(12, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->part[0].replicas = t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_run_ms(t, 10);
    assert_null(trio_part(t, 3, 0));
    for (int i = 0; i < 30; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a record of some length")->error_code, 0);
    t->part[0].replicas = (struct trio_set){{1, 2, 3}, 3};
    t->part[0].partition_epoch++;
    trio_publish(t);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 3));
    assert_int_equal(trio_end(t, 3, 0), 30);
    t->part[0].replicas = t->part[0].isr = (struct trio_set){{1, 3}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_run_ms(t, 1000);
    assert_null(trio_part(t, 2, 0));
    trio_assert_same(t, 0);
    /* After a restart it is really gone. */
    trio_crash(t, 2, true);
    trio_start(t, 2);
    assert_null(store_next(t->node[2].broker->store, NULL));
    trio_free(t);
}

/* The same while the node is away: what it finds on its disk is removed, but not under a view of an
 * earlier life, which may be older than the replica. */
static void test_replica_moves_while_away(void **state)
{
    (void)state;
    struct trio *t = trio_new(20, 3, 2, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 100);
    trio_crash(t, 3, true);
    t->part[0].replicas = t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    t->node[3].ahead = 10;
    trio_start(t, 3);
    trio_run_ms(t, 100);
    assert_int_equal(t->node[3].broker->partitions.orphan_replicas, 1);
    t->node[3].epoch += 10;
    t->node[3].ahead = 0;
    trio_publish(t);
    trio_run_ms(t, 100);
    assert_int_equal(t->node[3].broker->partitions.orphan_replicas, 0);
    assert_non_null(trio_part(t, 3, 1));
    trio_crash(t, 3, true);
    trio_start(t, 3);
    assert_int_equal(t->node[3].broker->partitions.orphan_replicas, 0);
    trio_free(t);
}

static int32_t delete_below(struct trio *t, uint64_t c, int64_t offset, int32_t timeout_ms)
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
    req.timeout_ms = timeout_ms;
    struct wire_delete_records_response *r = trio_call(t, c, WIRE_DELETE_RECORDS, 2, &req);
    struct wire_delete_records_response_partition *o = &r->topics[0].partitions[0];
    assert_int_equal(o->low_watermark, o->error_code ? -1 : offset);
    return o->error_code;
}

/* A replica that begins when the leader's log does not begin at 0 starts there. */
static void test_begins_at_leaders_start(void **state)
{
    (void)state;
    struct trio *t = trio_new(13, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    trio_crash(t, 3, true);
    t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    for (int i = 0; i < 30; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a record")->error_code, 0);
    struct partition *p = trio_part(t, 1, 0);
    assert_int_equal(delete_below(t, c, 20, 5000), 0);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a record")->error_code, 0);
    assert_int_equal(plog_start_offset(p->log), 20);
    trio_start(t, 3);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 3));
    assert_int_equal(plog_start_offset(trio_part(t, 3, 0)->log), 20);
    assert_int_equal(trio_end(t, 3, 0), 31);
    trio_run_ms(t, 1000);
    assert_int_equal(plog_start_offset(trio_part(t, 2, 0)->log), 20); /* followed */
    trio_free(t);
}

/* What the producer wrote while a replica was away, and nobody can read any more, that one has
 * never seen: as leader it says so, and does not call the next batch a gap (45, which fails the
 * record). */
static void test_producer_of_records_that_were_missed(void **state)
{
    (void)state;
    struct trio *t = trio_new(23, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 3; i++)
        assert_int_equal(trio_put(t, c, 0, -1, 77, i, "x")->error_code, 0);
    trio_run_ms(t, 1000);
    trio_crash(t, 3, true);
    t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    for (int i = 3; i < 9; i++)
        assert_int_equal(trio_put(t, c, 0, -1, 77, i, "x")->error_code, 0);
    assert_int_equal(delete_below(t, c, 9, 5000), 0);
    trio_start(t, 3);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 3));
    trio_elect(t, 0, 3);
    trio_run_ms(t, 50);
    uint64_t c3 = trio_connect(t, 3, PEER_CLIENT);
    int16_t code = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    for (int i = 0; i < 1000 && code == WIRE_E_NOT_LEADER_OR_FOLLOWER; i++) {
        code = trio_put(t, c3, 0, -1, 77, 9, "x")->error_code; /* those before may still come */
        trio_run_ms(t, 100);
    }
    assert_int_equal(code, 0);
    assert_int_equal(trio_end(t, 3, 0), 10);
    trio_free(t);
}

/* DeleteRecords is answered when all in-sync replicas have raised their start: no failover brings
 * it back (KIP-107, invariant 13). */
static void test_delete_records(void **state)
{
    (void)state;
    struct trio *t = trio_new(19, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 6; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 1000);
    int64_t from = trio_now_ms(t);
    assert_int_equal(delete_below(t, c, 3, 5000), 0);
    assert_true(trio_now_ms(t) - from < 20);
    for (int32_t n = 1; n <= 3; n++)
        assert_int_equal(plog_start_offset(trio_part(t, n, 0)->log), 3);
    assert_int_equal(delete_below(t, c, 7, 5000), WIRE_E_OFFSET_OUT_OF_RANGE);
    trio_cut(t, 3, true);
    from = trio_now_ms(t);
    assert_int_equal(delete_below(t, c, 5, 700), WIRE_E_REQUEST_TIMED_OUT);
    assert_in_range(trio_now_ms(t) - from, 700, 710);
    trio_cut(t, 3, false);
    assert_int_equal(delete_below(t, c, 5, 5000), 0);
    assert_int_equal(plog_start_offset(trio_part(t, 3, 0)->log), 5);
    trio_free(t);
}

/* A position whose epoch is older than all that the log has (its records were deleted before this
 * replica was made) is not truncated: Kafka names the epoch that was asked about. */
static void test_epoch_older_than_the_log(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 1, 1, 1);
    struct wire_offset_for_leader_epoch_request_partition p =
        wire_offset_for_leader_epoch_request_partition_default;
    struct wire_offset_for_leader_epoch_request_topic topic =
        wire_offset_for_leader_epoch_request_topic_default;
    struct wire_offset_for_leader_epoch_request req = wire_offset_for_leader_epoch_request_default;
    p.leader_epoch = t->part[0].leader_epoch;
    trio_elect(t, 0, 1);
    trio_run_ms(t, 100);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    topic.topic = SLICE_LIT("t");
    topic.partitions = &p;
    req.topics = &topic;
    topic.partitions_n = req.topics_n = 1;
    struct wire_offset_for_leader_epoch_response *r =
        trio_call(t, c, WIRE_OFFSET_FOR_LEADER_EPOCH, 4, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    assert_int_equal(r->topics[0].partitions[0].leader_epoch, p.leader_epoch);
    assert_int_equal(r->topics[0].partitions[0].end_offset, 0);
    trio_free(t);
}

static int32_t list_earliest(struct trio *t, int32_t node, int64_t *offset)
{
    uint64_t c = trio_connect(t, node, PEER_CLIENT);
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    struct wire_list_offsets_request_topic topic = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request_partition p = wire_list_offsets_request_partition_default;
    p.timestamp = -2;
    topic.name = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    struct wire_list_offsets_response *r = trio_call(t, c, WIRE_LIST_OFFSETS, 5, &req);
    *offset = r->topics[0].partitions[0].offset;
    int32_t error = r->topics[0].partitions[0].error_code;
    trio_hang_up(t, c);
    return error;
}

/* A follower raises its start before its leader does, and leads next: it tells nobody of it until
 * the other, which may lead after it, has raised its own (invariant 13). */
static void test_start_over_failover(void **state)
{
    (void)state;
    struct trio *t = trio_new(23, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    int64_t start;
    for (int i = 0; i < 6; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 1000);
    trio_cut(t, 3, true);
    assert_int_equal(delete_below(t, c, 5, 700), WIRE_E_REQUEST_TIMED_OUT);
    assert_int_equal(plog_start_offset(trio_part(t, 2, 0)->log), 5);
    assert_int_equal(plog_start_offset(trio_part(t, 1, 0)->log), 0); /* last */
    assert_int_equal(list_earliest(t, 1, &start), 0);
    assert_int_equal(start, 0);
    struct wire_fetch_response_partition *f = trio_fetch(t, c, 0, 0);
    assert_int_equal(f->log_start_offset, 0);
    assert_true(f->records.n > 0); /* what may be told is there to be read */

    trio_crash(t, 1, false);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    assert_int_equal(list_earliest(t, 2, &start), WIRE_E_OFFSET_NOT_AVAILABLE);
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT);
    f = trio_fetch(t, c2, 0, 0);
    assert_int_equal(f->error_code, 0); /* not out of range: that would tell it */
    assert_int_equal(f->log_start_offset, -1);
    trio_cut(t, 3, false);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    TRIO_UNTIL(t, 5000, list_earliest(t, 2, &start) == 0);
    assert_int_equal(start, 5);
    assert_int_equal(plog_start_offset(trio_part(t, 3, 0)->log), 5);
    assert_int_equal(trio_fetch(t, c2, 0, 0)->error_code, WIRE_E_OFFSET_OUT_OF_RANGE);
    /* Node 3 was told that all have it: it leads without asking anybody. */
    trio_run_ms(t, 1000);
    trio_crash(t, 2, false);
    trio_elect(t, 0, 3);
    TRIO_UNTIL(t, 100, trio_part(t, 3, 0)->role == ROLE_LEADER);
    assert_int_equal(list_earliest(t, 3, &start), 0);
    assert_int_equal(start, 5);
    trio_free(t);
}

/* As consumers do: it may take 500 ms. */
static uint64_t read_patiently(struct trio *t, int32_t node, int64_t offset)
{
    uint64_t c = trio_connect(t, node, PEER_CLIENT);
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.fetch_offset = offset;
    p.partition_max_bytes = 1 << 20;
    topic.topic = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = req.topics_n = 1;
    req.topics = &topic;
    req.max_wait_ms = 500;
    req.min_bytes = 1;
    trio_send(t, c, WIRE_FETCH, 12, &req);
    return c;
}

/* All nodes come back, one after the other: who asks for the start of the log waits for the answer
 * instead of being told to ask again, and gets the right one; and who reads from there gets its
 * record, instead of an empty answer that says that there is none. */
static void test_start_after_a_full_restart(void **state)
{
    (void)state;
    struct trio *t = trio_new(25, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    int64_t start;
    for (int i = 0; i < 6; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    assert_int_equal(delete_below(t, c, 5, 5000), 0);
    trio_run_ms(t, 50); /* too short for what is written once a second */
    for (int32_t n = 1; n <= 3; n++)
        trio_crash(t, n, true);
    trio_start(t, 1);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 100);
    assert_int_equal(start_told(trio_part(t, 1, 0)), -1);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 5); /* it has forgotten the last one */
    uint64_t reader = read_patiently(t, 1, 5);
    trio_run_ms(t, 1000);
    assert_null(trio_poll(t, reader, WIRE_FETCH, 12));
    trio_start(t, 2);
    trio_start(t, 3);
    assert_int_equal(list_earliest(t, 1, &start), 0);
    assert_int_equal(start, 5);
    struct wire_fetch_response *r = NULL;
    TRIO_UNTIL(t, 1000, (r = trio_poll(t, reader, WIRE_FETCH, 12)) != NULL);
    assert_true(r->responses[0].partitions[0].records.n > 0);
    /* At its end the log is at its end: nobody waits longer than asked for. */
    reader = read_patiently(t, 1, 6);
    TRIO_UNTIL(t, 550, (r = trio_poll(t, reader, WIRE_FETCH, 12)) != NULL);
    assert_int_equal(r->responses[0].partitions[0].high_watermark, 6);
    /* What was told long enough ago is remembered: nobody has to wait. */
    trio_run_ms(t, 3000);
    for (int32_t n = 1; n <= 3; n++)
        trio_crash(t, n, true);
    trio_start(t, 2);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 10);
    assert_int_equal(start_told(trio_part(t, 2, 0)), 5);
    trio_free(t);
}

/* Retention is the leader's, and followers go where it goes; what never was on enough replicas is
 * kept. */
static void test_retention_is_the_leaders(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->part[0].isr = (struct trio_set){{1}, 1};
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_cut(t, 2, true);
    trio_cut(t, 3, true);
    for (int i = 0; i < 3; i++)
        assert_int_equal(trio_put(t, c, 0, 1, -1, -1, "a")->error_code, 0);
    t->retention_ms = 2000;
    t->version++;
    trio_publish(t);
    trio_run_ms(t, 10000);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 0);
    assert_int_equal(plog_start_offset(trio_part(t, 1, 0)->log), 0);
    trio_cut(t, 2, false);
    trio_cut(t, 3, false);
    TRIO_UNTIL(t, 10000, plog_start_offset(trio_part(t, 1, 0)->log) == 3);
    trio_run_ms(t, 1000);
    for (int32_t n = 2; n <= 3; n++)
        assert_int_equal(plog_start_offset(trio_part(t, n, 0)->log), 3);
    trio_free(t);
}

/* A failover while nothing is written: the new leader is followed at once although the follower's
 * long poll at it names other partitions only. */
static void test_failover_is_quick_when_idle(void **state)
{
    (void)state;
    struct trio *t = trio_new(14, 3, 3, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    int64_t worst = 0;
    for (int round = 0; round < 20; round++) {
        trio_run_ms(t, 1000 + round * 37);
        int32_t to = 1 + (t->part[0].leader % 3);
        trio_elect(t, 0, to);
        int64_t from = trio_now_ms(t);
        TRIO_UNTIL(t, 100, trio_part(t, to, 0)->role == ROLE_LEADER);
        uint64_t ct = trio_connect(t, to, PEER_CLIENT);
        struct wire_produce_response_partition *r = trio_put(t, ct, 0, -1, -1, -1, "b");
        assert_int_equal(r->error_code, 0);
        int64_t took = trio_now_ms(t) - from;
        worst = took > worst ? took : worst;
    }
    assert_true(worst < 20);
    assert_int_equal(t->alters, 0);
    trio_free(t);
}

/* A leader that answers an epoch that the follower does not have yet, and the other way round: no
 * truncation, only a pause (KIP-279, KIP-320). */
static void test_epochs_that_differ(void **state)
{
    (void)state;
    struct trio *t = trio_new(15, 2, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 4; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    t->node[2].hears_views = false;
    trio_elect(t, 0, 1);
    trio_run_ms(t, 1000); /* the follower's view is old: FENCED_LEADER_EPOCH */
    assert_true(t->node[2].broker->metrics.replica_errors > 0);
    assert_int_equal(trio_end(t, 2, 0), 4);
    t->node[2].hears_views = true;
    trio_publish(t);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    uint64_t errors = t->node[2].broker->metrics.replica_errors;
    t->node[1].hears_views = false;
    trio_elect(t, 0, 1);
    trio_run_ms(t, 1000); /* the leader's view is old: UNKNOWN_LEADER_EPOCH */
    assert_true(t->node[2].broker->metrics.replica_errors > errors);
    assert_int_equal(trio_end(t, 2, 0), 5);
    t->node[1].hears_views = true;
    trio_publish(t);
    trio_run_ms(t, 10);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    assert_int_equal(t->node[2].broker->metrics.truncations, 0);
    trio_free(t);
}

/* A consumer whose position is beyond a truncation is told where the logs parted (KIP-320). */
static void test_consumer_is_told_of_truncation(void **state)
{
    (void)state;
    struct trio *t = trio_new(16, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 4; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    uint64_t c2 = trio_connect(t, 2, PEER_CLIENT);
    assert_int_equal(trio_put(t, c2, 0, -1, -1, -1, "b")->error_code, 0);
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    p.current_leader_epoch = 1;
    p.fetch_offset = 5;
    p.last_fetched_epoch = 0; /* it read record 4 of epoch 0, of which nobody knows any more */
    p.partition_max_bytes = 1000;
    topic.topic = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    struct wire_fetch_response *r = trio_call(t, c2, WIRE_FETCH, 12, &req);
    struct wire_fetch_response_partition *rp = &r->responses[0].partitions[0];
    assert_int_equal(rp->error_code, 0);
    assert_int_equal(rp->diverging_epoch.epoch, 0);
    assert_int_equal(rp->diverging_epoch.end_offset, 4);
    assert_int_equal(rp->records.n, 0);
    p.fetch_offset = 4; /* it may go on here */
    r = trio_call(t, c2, WIRE_FETCH, 12, &req);
    rp = &r->responses[0].partitions[0];
    assert_int_equal(rp->diverging_epoch.end_offset, -1);
    assert_true(rp->records.n > 0);
    trio_free(t);
}

/* ListOffsets: nothing above the high watermark; a new leader that does not know yet how far it is
 * says so (KIP-207). */
static void test_list_offsets(void **state)
{
    (void)state;
    struct trio *t = trio_new(17, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 4; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 1000);
    trio_cut(t, 3, true);
    trio_cut(t, 2, true);
    assert_int_equal(trio_put(t, c, 0, 1, -1, -1, "b")->error_code, 0);
    struct wire_list_offsets_request_partition p = wire_list_offsets_request_partition_default;
    struct wire_list_offsets_request_topic topic = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    p.timestamp = -1;
    topic.name = SLICE_LIT("t");
    topic.partitions = &p;
    topic.partitions_n = 1;
    req.topics = &topic;
    req.topics_n = 1;
    struct wire_list_offsets_response *r = trio_call(t, c, WIRE_LIST_OFFSETS, 7, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    assert_int_equal(r->topics[0].partitions[0].offset, 4);
    t->part[0].isr = (struct trio_set){{1, 2, 3}, 3};
    trio_elect(t, 0, 1); /* again, with its own record above the high watermark */
    trio_run_ms(t, 10);
    r = trio_call(t, c, WIRE_LIST_OFFSETS, 7, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, WIRE_E_OFFSET_NOT_AVAILABLE);
    trio_cut(t, 3, false);
    trio_cut(t, 2, false);
    TRIO_UNTIL(t, 5000, trio_part(t, 1, 0)->high_watermark == 5);
    r = trio_call(t, c, WIRE_LIST_OFFSETS, 7, &req);
    assert_int_equal(r->topics[0].partitions[0].offset, 5);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_old_leader_truncates),
        cmocka_unit_test(test_a_record_that_a_leader_left_out_does_not_return),
        cmocka_unit_test(test_a_loading_follower_joins_when_once_is_removed),
        cmocka_unit_test(test_producer_survives_failover),
        cmocka_unit_test(test_truncated_sequence_is_stored_again),
        cmocka_unit_test(test_earlier_life_does_not_lead),
        cmocka_unit_test(test_who_is_a_replica),
        cmocka_unit_test(test_replica_port),
        cmocka_unit_test(test_parted_follower_does_not_count),
        cmocka_unit_test(test_answer_of_another_time),
        cmocka_unit_test(test_replica_moves),
        cmocka_unit_test(test_replica_moves_while_away),
        cmocka_unit_test(test_begins_at_leaders_start),
        cmocka_unit_test(test_producer_of_records_that_were_missed),
        cmocka_unit_test(test_delete_records),
        cmocka_unit_test(test_epoch_older_than_the_log),
        cmocka_unit_test(test_start_over_failover),
        cmocka_unit_test(test_start_after_a_full_restart),
        cmocka_unit_test(test_retention_is_the_leaders),
        cmocka_unit_test(test_failover_is_quick_when_idle),
        cmocka_unit_test(test_epochs_that_differ),
        cmocka_unit_test(test_consumer_is_told_of_truncation),
        cmocka_unit_test(test_list_offsets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
