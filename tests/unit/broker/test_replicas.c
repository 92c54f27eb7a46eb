/* Replication over several brokers: what is acknowledged, what is seen, who is in sync. */
#include "trio.h"

/* acks=all is answered when every in-sync replica has synced the record; then all logs are equal.
 */
static void test_acks_all(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 3, 3, 2);
    for (int part = 0; part < 3; part++) {
        uint64_t c = trio_connect(t, t->part[part].leader, PEER_CLIENT);
        for (int i = 0; i < 20; i++) {
            struct wire_produce_response_partition *r =
                trio_put(t, c, part, -1, -1, -1, "a record");
            assert_int_equal(r->error_code, 0);
            assert_int_equal(r->base_offset, i);
            for (int32_t n = 1; n <= 3; n++)
                assert_true(trio_end(t, n, part) > r->base_offset);
        }
    }
    trio_run_ms(t, 1000);
    for (int part = 0; part < 3; part++) {
        trio_assert_same(t, part);
        for (int32_t n = 1; n <= 3; n++)
            assert_int_equal(trio_part(t, n, part)->high_watermark, 20);
    }
    assert_int_equal(t->alters, 0); /* nobody left the ISR */
    trio_free(t);
}

/* Consumers see nothing above the high watermark; it does not move without the ISR. */
/* The leader sets the time of such a topic's batches, and followers take what it has set. */
static void test_log_append_time(void **state)
{
    (void)state;
    struct trio *t = trio_new(22, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->log_append_time = true;
    trio_publish(t);
    trio_run_ms(t, 100);
    for (int i = 0; i < 3; i++) {
        struct wire_produce_response_partition *r = trio_put(t, c, 0, -1, -1, -1, "a record");
        assert_int_equal(r->error_code, 0);
        assert_true(r->log_append_time_ms > 0);
    }
    for (int32_t n = 1; n <= 3; n++)
        assert_int_equal(trio_end(t, n, 0), 3);
    trio_assert_same(t, 0);
    trio_free(t);
}

static void test_high_watermark(void **state)
{
    (void)state;
    struct trio *t = trio_new(2, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), reader = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "seen")->error_code, 0);
    trio_cut(t, 3, true);
    /* acks=1 waits for this node's disk alone, and is not shown before the others have it. */
    assert_int_equal(trio_put(t, c, 0, 1, -1, -1, "not seen")->base_offset, 1);
    struct wire_fetch_response_partition *f = trio_fetch(t, reader, 0, 0);
    assert_int_equal(f->high_watermark, 1);
    struct wire_batch batch;
    assert_int_equal(wire_batch_parse(f->records, &batch, NULL), 0);
    assert_int_equal(batch.bytes.n, f->records.n); /* one batch */
    f = trio_fetch(t, reader, 0, 1);
    assert_int_equal(f->error_code, 0);
    assert_int_equal(f->records.n, 0);
    /* Beyond the end: an error; between high watermark and end: nothing yet. */
    assert_int_equal(trio_fetch(t, reader, 0, 2)->error_code, 0);
    assert_int_equal(trio_fetch(t, reader, 0, 3)->error_code, WIRE_E_OFFSET_OUT_OF_RANGE);
    trio_cut(t, 3, false);
    TRIO_UNTIL(t, 3000, trio_part(t, 1, 0)->high_watermark == 2);
    assert_true(trio_fetch(t, reader, 0, 1)->records.n > 0);
    trio_free(t);
}

/* A follower hears of the high watermark soon, also when nothing more is written: if it leads next,
 * consumers see what they saw. */
static void test_followers_hear_of_it(void **state)
{
    (void)state;
    struct trio *t = trio_new(21, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    for (int i = 0; i < 5; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 60);
    assert_int_equal(trio_part(t, 2, 0)->high_watermark, 5);
    assert_int_equal(trio_part(t, 3, 0)->high_watermark, 5);
    uint64_t before = t->node[2].broker->metrics.replica_requests;
    trio_run_ms(t, 2000); /* and then it is quiet again */
    assert_true(t->node[2].broker->metrics.replica_requests - before <= 5);
    trio_free(t);
}

/* A follower fetches on while the disk has not yet what it got: a record that comes in the middle
 * of a sync does not wait for its end to be sent. */
static void test_fetches_while_it_syncs(void **state)
{
    (void)state;
    struct trio *t = trio_new(22, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    bool ahead = false;
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "warm")->error_code, 0);
    for (int i = 0; i < 60; i++) {
        trio_produce(t, c, 0, -1, 30000, -1, -1, "a");
        int64_t until_us = t->now_us + 400;
        const struct plog *log = trio_part(t, 2, 0)->log;
        while (t->now_us < until_us) {
            int64_t end = plog_end_offset(log);
            bool syncs = plog_stable_offset(log) < end;
            assert_true(trio_step(t));
            ahead |= syncs && plog_end_offset(log) > end;
        }
    }
    assert_true(ahead);
    TRIO_UNTIL(t, 1000, trio_part(t, 1, 0)->high_watermark == 61);
    trio_run_ms(t, 100);
    trio_assert_same(t, 0);
    trio_free(t);
}

static uint64_t requests_for_ten_records(struct trio *t, uint64_t conn)
{
    uint64_t before = t->node[2].broker->metrics.replica_requests;
    for (int i = 0; i < 10; i++)
        assert_int_equal(trio_put(t, conn, 0, -1, -1, -1, "a")->error_code, 0);
    return t->node[2].broker->metrics.replica_requests - before;
}

/* On a fast disk, the next Fetch reports the sync, but does not wait for one that hangs. */
static void test_a_report_travels_with_the_next_fetch(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 2, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "warm")->error_code, 0);
    assert_int_equal(requests_for_ten_records(t, c), 20);
    store_set_sync_ns(t->node[2].broker->store, 100000);
    assert_int_equal(requests_for_ten_records(t, c), 10);

    uint64_t before = t->node[2].broker->metrics.replica_requests;
    t->sync_delay_ms = 1000;
    trio_produce(t, c, 0, -1, 30000, -1, -1, "a");
    trio_run_ms(t, 20);
    assert_int_equal(t->node[2].broker->metrics.replica_requests, before + 1);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 21);
    trio_free(t);
}

/* Followers get a batch in the step that begins its write. */
static void test_followers_do_not_wait_for_the_write(void **state)
{
    (void)state;
    struct trio *t = trio_new(25, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "warm")->error_code, 0);
    trio_run_ms(t, 10);
    const struct plog *log = trio_part(t, 1, 0)->log;
    uint64_t before = t->node[1].broker->metrics.replica_bytes_out;
    trio_produce(t, c, 0, -1, 30000, -1, -1, "a");
    while (plog_end_offset(log) == 1)
        assert_true(trio_step(t));
    assert_int_equal(plog_written_offset(log), 1);
    assert_true(t->node[1].broker->metrics.replica_bytes_out > before);
    trio_run_ms(t, 100);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* Under a steady load an acknowledgement takes the leader's wait and the follower's sync, and not
 * the rest of a round before them. */
static void test_ack_takes_no_second_round(void **state)
{
    (void)state;
    enum { RECORDS = 400 };
    struct trio *t = trio_new(23, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "warm")->error_code, 0);
    int64_t sent_us[RECORDS], all_us = 0;
    int sent = 0, answered = 0;
    while (answered < RECORDS) {
        if (sent < RECORDS && (sent == 0 || t->now_us >= sent_us[sent - 1] + 500)) {
            trio_produce(t, c, 0, -1, 30000, -1, -1, "a");
            sent_us[sent++] = t->now_us;
        }
        assert_true(trio_step(t));
        while (answered < sent && trio_produced(t, c))
            all_us += t->now_us - sent_us[answered++];
    }
    assert_true(all_us / RECORDS < 2800); /* syncs take 1,000 us; one more round made it 3,133 */
    trio_free(t);
}

/* The followers' progress in a partition that is hidden from clients counts at once, and not only
 * when their long polls end. */
static void test_a_restore_does_not_delay_acks(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 100);
    trio_produce(t, c, 0, -1, 30000, -1, -1, "b");
    while (plog_end_offset(trio_part(t, 1, 0)->log) < 2)
        assert_true(trio_step(t));
    t->refilling = true;
    trio_publish(t);
    TRIO_UNTIL(t, 20, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(trio_fetch(t, c, 0, 0)->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    trio_free(t);
}

/* A follower that does not keep up leaves the ISR after the lag time; writes that waited for it are
 * acknowledged then. It joins again when it has caught up. */
static void test_isr_shrinks_and_grows(void **state)
{
    (void)state;
    struct trio *t = trio_new(3, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_cut(t, 3, true);
    int64_t from = trio_now_ms(t);
    trio_produce(t, c, 0, -1, 30000, -1, -1, "b");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, 0);
    int64_t took = trio_now_ms(t) - from;
    assert_true(took > 2000 && took < 5000);
    assert_false(trio_in_isr(t, 0, 3));
    assert_true(trio_in_isr(t, 0, 2));
    for (int i = 0; i < 10; i++)
        assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "c")->error_code, 0);
    trio_cut(t, 3, false);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 3));
    assert_int_equal(trio_end(t, 3, 0), 12);
    assert_int_equal(t->alters, 2);
    trio_run_ms(t, 1000);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* Nobody waits the lag time for a follower without room; it is back when it has some again. */
static void test_a_full_follower_leaves_at_once(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_set_full(t, 3, true);
    trio_run_ms(t, 5000);
    assert_true(trio_in_isr(t, 0, 3)); /* it lacks nothing */
    int64_t from = trio_now_ms(t);
    trio_produce(t, c, 0, -1, 30000, -1, -1, "b");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, 0);
    assert_true(trio_now_ms(t) - from < 200);
    assert_false(trio_in_isr(t, 0, 3));
    trio_run_ms(t, 5000);
    assert_int_equal(t->alters, 1); /* and does not come and go */
    trio_set_full(t, 3, false);
    TRIO_UNTIL(t, 5000, trio_in_isr(t, 0, 3));
    trio_run_ms(t, 1000);
    trio_assert_same(t, 0);
    trio_free(t);
}

/* Below min.insync.replicas: what is appended waits for its time-out, the high watermark stands
 * still (KIP-966), what comes is refused before it is stored. */
static void test_min_insync(void **state)
{
    (void)state;
    struct trio *t = trio_new(4, 2, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_cut(t, 2, true);
    trio_produce(t, c, 0, -1, 5000, -1, -1, "b");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    assert_int_equal(t->part[0].isr.n, 1);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 1);
    r = trio_put(t, c, 0, -1, -1, -1, "c");
    assert_int_equal(r->error_code, WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_int_equal(plog_end_offset(trio_part(t, 1, 0)->log), 2);
    r = trio_put(t, c, 0, 1, -1, -1, "d"); /* acks=1 asks less */
    assert_int_equal(r->error_code, 0);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 1);
    trio_cut(t, 2, false);
    TRIO_UNTIL(t, 5000, trio_part(t, 1, 0)->high_watermark == 3);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "e")->error_code, 0);
    trio_free(t);
}

static void test_acks_1_waits_like_acks_all_under_a_contract(void **state)
{
    (void)state;
    static const struct contract contract = {.mode = MODE_OFF};
    struct trio *t = trio_new(4, 2, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->contract = &contract;
    trio_publish(t);
    trio_run_ms(t, 100);
    trio_produce(t, c, 0, 1, 0, -1, -1, "without a timeout");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(trio_end(t, 2, 0), 1);
    trio_cut(t, 2, true);
    trio_produce(t, c, 0, 1, 5000, -1, -1, "on one disk");
    TRIO_UNTIL(t, 10000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    assert_int_equal(trio_put(t, c, 0, 1, -1, -1, "c")->error_code, WIRE_E_NOT_ENOUGH_REPLICAS);
    trio_free(t);
}

/* acks=all is not answered before its time-out while a member of the ISR is silent, and then with
 * REQUEST_TIMED_OUT; the record stays, and a retry finds it. */
static void test_timeout(void **state)
{
    (void)state;
    struct trio *t = trio_new(5, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, 5, 0, "a")->error_code, 0);
    trio_cut(t, 3, true);
    int64_t from = trio_now_ms(t);
    trio_produce(t, c, 0, -1, 700, 5, 1, "b");
    TRIO_UNTIL(t, 3000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    assert_in_range(trio_now_ms(t) - from, 700, 710);
    assert_true(trio_in_isr(t, 0, 3));
    trio_cut(t, 3, false);
    r = trio_put(t, c, 0, -1, 5, 1, "b");
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->base_offset, 1);
    assert_int_equal(plog_end_offset(trio_part(t, 1, 0)->log), 2);
    trio_free(t);
}

/* A retry waits for the record that it repeats, not for what was appended since. */
static void test_retry_waits_for_its_own_record(void **state)
{
    (void)state;
    struct trio *t = trio_new(25, 3, 1, 2);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 1, PEER_CLIENT);
    uint64_t three = trio_connect(t, 1, 3);
    assert_int_equal(trio_put(t, c, 0, -1, 5, 0, "a")->error_code, 0);
    trio_crash(t, 3, false); /* and is played by hand */
    trio_produce(t, c2, 0, -1, 300, 5, 1, "b");
    trio_run_ms(t, 50);
    trio_produce(t, c, 0, -1, 20000, -1, -1, "later");
    TRIO_UNTIL(t, 500, (r = trio_produced(t, c2)) != NULL);
    assert_int_equal(r->error_code, WIRE_E_REQUEST_TIMED_OUT);
    trio_produce(t, c2, 0, -1, 20000, 5, 1, "b");
    trio_run_ms(t, 50);
    assert_null(trio_produced(t, c2));
    trio_fetch_as(t, three, 3, 2, 0); /* node 3 has "b", but not what follows */
    TRIO_UNTIL(t, 50, (r = trio_produced(t, c2)) != NULL);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->base_offset, 1);
    assert_null(trio_produced(t, c));
    trio_free(t);
}

/* The same when the client has gone meanwhile: what waited for it is let go. */
static void test_timeout_of_a_client_that_went(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_cut(t, 3, true);
    trio_produce(t, c, 0, -1, 700, -1, -1, "b");
    trio_run_ms(t, 100);
    trio_hang_up(t, c);
    trio_run_ms(t, 100);
    assert_non_null(trio_part(t, 1, 0)->ack.first);
    trio_run_ms(t, 700);
    assert_null(trio_part(t, 1, 0)->ack.first);
    trio_free(t);
}

/* While a change of the ISR is not decided the larger of both counts (KIP-497): a follower that is
 * proposed holds the high watermark, also when the catalogue's answer was lost. */
static void test_proposed_member_counts(void **state)
{
    (void)state;
    struct trio *t = trio_new(6, 3, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    trio_cut(t, 3, true);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0); /* after the lag time */
    assert_false(trio_in_isr(t, 0, 3));
    /* It is accepted, but the leader hears neither that nor the view. */
    t->node[1].hears_views = false;
    t->silent_alter = true;
    trio_cut(t, 3, false);
    TRIO_UNTIL(t, 3000, trio_in_isr(t, 0, 3));
    trio_run_ms(t, 50);
    trio_cut(t, 3, true);
    trio_produce(t, c, 0, -1, 10000, -1, -1, "b");
    trio_run_ms(t, 2500);
    assert_null(trio_produced(t, c));
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 1);
    /* Node 3 may lead now without the record: it was never acknowledged. */
    trio_free(t);
}

/* The catalogue is away: whom the leader has proposed counts for as long as a request may be on its
 * way, and then no more. */
static void test_catalogue_is_away(void **state)
{
    (void)state;
    struct trio *t = trio_new(26, 3, 1, 1);
    struct wire_produce_response_partition *r = NULL;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->part[0].isr = (struct trio_set){{1}, 1};
    t->part[0].partition_epoch++;
    t->refuse_alter = true;
    trio_publish(t);
    assert_int_equal(trio_put(t, c, 0, -1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, 1000); /* both others are proposed, in vain */
    trio_cut(t, 3, true);
    int64_t from = trio_now_ms(t);
    trio_produce(t, c, 0, -1, 100000, -1, -1, "b");
    TRIO_UNTIL(t, 60000, (r = trio_produced(t, c)) != NULL);
    assert_int_equal(r->error_code, 0);
    assert_in_range(trio_now_ms(t) - from, REPLICA_DOUBT_MS - 1000, REPLICA_DOUBT_MS + 10000);
    assert_int_equal(t->part[0].isr.n, 1);
    trio_free(t);
}

static void assert_metric(struct trio *t, int32_t node, const char *line)
{
    struct bytes text = {0};
    struct metric_set set = {0};
    broker_metrics(t->node[node].broker, &set);
    metric_set_write_text(&set, &text);
    if (!strstr(bytes_cstr(&text), line))
        fail_msg("node %d does not tell %s", node, line);
    bytes_free(&text);
}

/* When all who hold a partition are dead the others must tell. */
static void test_metrics_of_what_is_away(void **state)
{
    (void)state;
    struct trio *t = trio_new(24, 3, 2, 2);
    t->part[1].replicas = t->part[1].isr = (struct trio_set){.node = {2}, .n = 1};
    trio_elect(t, 1, 2);
    trio_run_ms(t, 100);
    assert_metric(t, 1, "\nwrit_partitions_offline 0\n");
    trio_crash(t, 2, false);
    trio_crash(t, 3, false);
    t->part[0].isr = (struct trio_set){.node = {1}, .n = 1};
    t->part[0].partition_epoch++;
    trio_elect(t, 1, -1);
    trio_run_ms(t, 100);
    assert_metric(t, 1, "\nwrit_partitions_offline 1\n");
    assert_metric(t, 1, "\nwrit_partitions_under_replicated 1\n");
    assert_metric(t, 1, "\nwrit_partitions_under_min_isr 1\n");
    trio_free(t);
}

static void test_overloaded_leader_is_followed(void **state)
{
    (void)state;
    struct trio *t = trio_new(23, 3, 1, 2);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    t->response_delay_ms = 4000;
    assert_int_equal(trio_put(t, c, 0, 1, -1, -1, "a record")->error_code, 0);
    trio_run_ms(t, 60000);
    assert_true(trio_end(t, 2, 0) == 1 && trio_end(t, 3, 0) == 1);
    size_t connections = t->conns_n;
    trio_run_ms(t, 60000);
    assert_int_equal(t->conns_n, connections);
    /* After the overload, a silent leader is abandoned as soon as before. */
    t->response_delay_ms = 0;
    trio_run_ms(t, 40000);
    t->response_delay_ms = 4000;
    TRIO_UNTIL(t, 3000, t->conns_n > connections);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_overloaded_leader_is_followed),
        cmocka_unit_test(test_acks_all),
        cmocka_unit_test(test_log_append_time),
        cmocka_unit_test(test_high_watermark),
        cmocka_unit_test(test_followers_hear_of_it),
        cmocka_unit_test(test_fetches_while_it_syncs),
        cmocka_unit_test(test_a_report_travels_with_the_next_fetch),
        cmocka_unit_test(test_followers_do_not_wait_for_the_write),
        cmocka_unit_test(test_ack_takes_no_second_round),
        cmocka_unit_test(test_a_restore_does_not_delay_acks),
        cmocka_unit_test(test_isr_shrinks_and_grows),
        cmocka_unit_test(test_a_full_follower_leaves_at_once),
        cmocka_unit_test(test_min_insync),
        cmocka_unit_test(test_acks_1_waits_like_acks_all_under_a_contract),
        cmocka_unit_test(test_timeout),
        cmocka_unit_test(test_retry_waits_for_its_own_record),
        cmocka_unit_test(test_timeout_of_a_client_that_went),
        cmocka_unit_test(test_proposed_member_counts),
        cmocka_unit_test(test_catalogue_is_away),
        cmocka_unit_test(test_metrics_of_what_is_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
