/* Queues on one broker: acquiring, locks, retries, dead letters, ordering and restarts. */
#include "queue_jobs.h"
#include "transactional.h"

#include "broker/health.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/queues.h"
#include "harness/first_alarm.h"
#include "queue/store.h"

static void crash(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void test_each_record_goes_to_one_holder_until_it_is_accepted(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, DROPS);
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b"), other = worker_of(s.w, "c");
    put_jobs(&s, 0, "abcd");
    put_jobs(&s, 0, "ef");
    assert_string_equal(take(&a, 3), "0-2x1");
    assert_string_equal(a.values, "a,b,c,");
    assert_string_equal(take(&b, 9), "3-5x1");
    assert_string_equal(b.values, "d,e,f,");
    assert_int_equal(answer(&b, 2, 3, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_int_equal(answer(&b, 3, 4, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&b, 3, 4, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_int_equal(answer(&a, 1, 1, QUEUE_RETURN), 0);
    assert_int_equal(answer(&a, 2, 2, QUEUE_REJECT), 0);
    assert_string_equal(take(&b, 9), "0-0x2 1-1x1");
    crash(&s);
    assert_int_equal(answer(&b, 0, 0, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_string_equal(take(&b, 9), "0-0x2 1-1x1 5-5x1");
    other.group = "print";
    other.loose = true;
    assert_string_equal(take(&other, 1), "0-3x1");
    assert_null(topic_by_name(world_broker(s.w), SLICE_LIT(DEAD)));
    world_free(s.w);
}

static void test_a_group_begins_where_its_first_take_says(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b");
    put_jobs(&s, 0, "ab");
    world_run_ms(s.w, 1000);
    b.group = "print";
    b.settings = (struct queue_settings){.start = QUEUE_START_TIME, .start_ms = world_now_ms(s.w)};
    put_jobs(&s, 0, "c");
    assert_string_equal(take(&b, 9), "2-2x1");
    a.settings.start = QUEUE_START_LATEST;
    assert_string_equal(take(&a, 9), "");
    put_jobs(&s, 0, "d");
    crash(&s);
    assert_string_equal(take(&a, 9), "3-3x1");
    apply_jobs(&s, ",\"partitions\":2");
    put_jobs(&s, 1, "e"); /* before the group has noticed the new partition */
    a.partition = 1;
    assert_string_equal(take(&a, 9), "0-0x1");
    world_free(s.w);
}

static void test_waiting_takes_divide_what_arrives(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker k[3] = {worker_of(s.w, "a"), worker_of(s.w, "b"), worker_of(s.w, "c")};
    assert_string_equal(take(&k[0], 0), "");
    for (int i = 0; i < 3; i++) {
        k[i].wait_ms = 5000;
        take_begin(&k[i], 100);
    }
    put_jobs(&s, 0, "abcdef");
    world_run_ms(s.w, 5);
    assert_string_equal(k[0].values, "a,b,");
    assert_string_equal(k[1].values, "c,d,");
    assert_string_equal(k[2].values, "e,f,");
    int64_t from_ms = world_now_ms(s.w);
    assert_string_equal(take(&k[0], 1), "");
    assert_in_range(world_now_ms(s.w) - from_ms, 5000, 5010);
    world_free(s.w);
}

static void test_a_lock_expires_unless_it_is_renewed(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, DROPS);
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b");
    a.settings = b.settings = (struct queue_settings){QUEUE_START_EARLIEST, 0, 1000, .attempts = 3};
    b.wait_ms = 5000;
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&a, 9), "0-2x1");
    world_run_ms(s.w, 900);
    assert_int_equal(answer(&a, 0, 0, QUEUE_RENEW), 0);
    assert_string_equal(take(&b, 9), "1-2x2");
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&b, 9), "1-1x3"); /* one of the two may have crashed its holders */
    assert_string_equal(take(&b, 9), "2-2x3");
    assert_string_equal(take(&b, 9), "");
    assert_true(metrics_have(&s, "\nwrit_queue_dropped_records_total 2\n"));
    world_free(s.w);
}

static void test_a_queue_that_keeps_trying_drops_nothing(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    a.settings = (struct queue_settings){QUEUE_START_EARLIEST, 0, 1000, .keeps_trying = true};
    a.wait_ms = 5000;
    put_jobs(&s, 0, "a");
    for (int expires = 0; expires < 20; expires++)
        assert_string_not_equal(take(&a, 9), "");
    assert_string_equal(take(&a, 9), "0-0x21");
    world_free(s.w);
}

static void test_a_released_record_waits_durably_and_ends_as_a_dead_letter(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"2s\",\"20d\"],\"retention\":{\"time\":\"22d\"}");
    struct worker a = worker_of(s.w, "a");
    struct client_fetched got[4];
    put_jobs(&s, 0, "ab");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    int64_t from_ms = world_now_ms(s.w);
    assert_string_equal(take(&a, 9), "1-1x1");
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), 0);
    crash(&s);
    a.wait_ms = 5000;
    assert_string_equal(take(&a, 9), "0-0x2");
    assert_in_range(world_now_ms(s.w) - from_ms, 1980, 2020);
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    world_crash(s.w);
    world_set_time(s.w, INT64_C(20) * 86400000 - 8000);
    world_start(s.w, NULL);
    s.conn = world_connect(s.w);
    assert_string_equal(take(&a, 9), "");
    assert_true(metrics_have(&s, "waiting_records{topic=\"" JOBS "\",group=\"mail\"} 1\n"));
    assert_true(metrics_have(&s, "at_risk_partitions{topic=\"" JOBS "\",group=\"mail\"} 1\n"));
    assert_string_equal(take(&a, 9), "0-0x3");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_string_equal(take(&a, 9), "");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 4), 1);
    assert_true(slice_eq_str(got[0].key, "a") && slice_eq_str(got[0].value, "a"));
    assert_true(slice_eq_str(header_of(got, "writ-retry-origin"), JOBS "/0/0"));
    assert_true(slice_eq_str(header_of(got, "writ-retry-reason"), "no such address"));
    assert_true(slice_eq_str(header_of(got, "writ-retry-by"), "ann"));
    assert_true(slice_eq_str(header_of(got, "__dlq.errors.delivery.count"), "3"));
    assert_null(topic_by_name(world_broker(s.w), SLICE_LIT(JOBS ".retry-1.mail")));
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, 2);
    world_free(s.w);
}

static void test_a_dead_letter_is_stored_once_wherever_the_power_fails(void **state)
{
    (void)state;
    for (int steps = 0; steps < 40; steps++) {
        struct shop s = open_jobs((uint64_t)steps + 1, ",\"queue\":{\"dead_letters\":\"keep\"}");
        struct worker a = worker_of(s.w, "a");
        struct client_fetched got[8];
        put_jobs(&s, 0, "abc");
        assert_string_equal(take(&a, 9), "0-2x1");
        answer_begin(&a, 0, 2, QUEUE_REJECT);
        for (int i = 0; i < steps; i++)
            world_step(s.w);
        bool acknowledged = a.done;
        crash(&s);
        a = worker_of(s.w, "a");
        if (*take(&a, 9)) {
            assert_false(acknowledged);
            assert_int_equal(answer(&a, 0, 2, QUEUE_REJECT), 0);
        }
        world_run_ms(s.w, 1000);
        assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 8), 3);
        world_free(s.w);
    }
}

static void test_a_record_waits_for_the_earlier_ones_of_its_key(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"queue\":{\"ordering\":\"key\"},\"retry\":[\"1s\"]");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "aab");
    put_jobs(&s, 0, "bac");
    assert_string_equal(take(&a, 9), "0-0x1 2-2x1 5-5x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_int_equal(answer(&a, 2, 2, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "3-3x1");
    crash(&s);
    assert_string_equal(take(&a, 9), "3-3x1 5-5x1");
    a.wait_ms = 5000;
    assert_string_equal(take(&a, 9), "0-0x2");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    assert_string_equal(take(&a, 9), "1-1x1");
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "4-4x1");
    world_free(s.w);
}

static void test_a_few_records_of_a_large_batch_are_sent_without_the_rest(void **state)
{
    (void)state;
    for (int codec = WIRE_CODEC_NONE; codec <= WIRE_CODEC_GZIP; codec++) {
        struct shop s = open_jobs(1, "");
        struct worker a = worker_of(s.w, "a");
        struct client_producer producer = CLIENT_PRODUCER_NONE;
        struct client_record record[200];
        static char value[200][200];
        for (int i = 0; i < 200; i++) {
            for (int k = snprintf(value[i], sizeof value[i], "job %04d", i); k < 200; k++)
                value[i][k] = (char)world_random(s.w, 256);
            record[i] = (struct client_record){.value = slice_of(value[i], sizeof value[i])};
        }
        producer.codec = codec;
        assert_int_equal(client_produce(s.w, s.conn, JOBS, 0, &producer, record, 200).error, 0);
        assert_string_equal(take(&a, 150), "0-149x1");
        assert_int_equal(answer(&a, 7, 7, QUEUE_RELEASE), 0);
        assert_string_equal(take(&a, 2), "7-7x2 150-150x1");
        assert_string_equal(a.values, "job 0007,job 0150,");
        assert_in_range(a.part.size_bytes, 400, 600);
        world_free(s.w);
    }
}

static void test_gaps_markers_and_aborted_records_are_not_acquired(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    struct app p = producer(w, "p");
    struct worker a = worker_of(w, "a"), all = worker_of(w, "b");
    a.topic = all.topic = T;
    a.settings.committed = true;
    all.group = "print";
    write_to(&p, 0, "x");
    assert_int_equal(end(&p, false), 0);
    world_run_ms(w, 50);
    write_to(&p, 0, "y");
    assert_string_equal(take(&a, 9), "");
    assert_string_equal(take(&all, 9), "0-0x1 2-2x1");
    assert_int_equal(end(&p, true), 0);
    a.wait_ms = 1000;
    assert_string_equal(take(&a, 9), "2-2x1");
    assert_int_equal(answer(&a, 2, 2, QUEUE_ACCEPT), 0);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).lag, 0);
    world_free(w);

    struct shop s =
        open_jobs(1, ",\"once\":{\"id\":\"header\",\"header\":\"id\",\"window\":\"1h\"}");
    a = worker_of(s.w, "a");
    put_jobs(&s, 0, "ab");
    put_jobs(&s, 0, "acbda");
    put_jobs(&s, 0, "e");
    take(&a, 4);
    assert_string_equal(a.values, "a,b,c,d,");
    take(&a, 4);
    assert_string_equal(a.values, "e,");
    assert_true(metrics_have(&s, "\nwrit_queue_deliveries_total 5\n"));
    world_free(s.w);
}

static void test_offsets_are_described_altered_and_deleted(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abcde");
    assert_string_equal(take(&a, 4), "0-3x1");
    assert_int_equal(answer(&a, 2, 3, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    struct queue_offsets_item told = offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0);
    assert_true(told.start == 1 && told.lag == 2);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_ALTER, 3).error, 0);
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_string_equal(take(&a, 9), "3-4x1");
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_ALTER, 1000).error, 0);
    assert_string_equal(take(&a, 9), "");
    put_jobs(&s, 0, "f");
    assert_string_equal(take(&a, 9), "5-5x1");
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DELETE, 0).error, 0);
    crash(&s);
    world_run_ms(s.w, 100);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, -1);
    assert_string_equal(take(&a, 9), "0-5x1");
    world_free(s.w);
}

static void test_records_that_leave_the_log_are_counted_as_lost(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1h\"],\"retention\":{\"time\":\"10s\"}" DROPS);
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&a, 2), "0-1x1");
    assert_int_equal(answer(&a, 0, 1, QUEUE_RELEASE), 0);
    world_run_ms(s.w, 900000);
    assert_true(metrics_have(&s, "\nwrit_queue_lost_records_total 3\n"));
    s.conn = world_connect(s.w);
    put_jobs(&s, 0, "d");
    assert_string_equal(take(&a, 9), "3-3x1");
    world_free(s.w);
}

static void test_compaction_leaves_no_gap_or_waiting_record_unfinished(void **state)
{
    (void)state;
    struct shop s =
        open_jobs(1, ",\"retry\":[\"2m\"],\"retention\":{\"cleanup\":\"compact\"},"
                     "\"compaction\":{\"max_lag\":\"1s\"},\"key\":{\"format\":\"string\"}");
    struct worker a = worker_of(s.w, "a"), late = worker_of(s.w, "b");
    struct client_fetched got[8];
    put_jobs(&s, 0, "abc");
    put_jobs(&s, 0, "d");
    assert_string_equal(take(&a, 9), "0-3x1");
    assert_int_equal(answer(&a, 0, 3, QUEUE_RELEASE), 0);
    put_jobs(&s, 0, "bd");
    world_run_ms(s.w, 121000);
    assert_int_equal(client_read_gaps(s.w, s.conn, JOBS, 0, 0, got, 8), 4);
    assert_string_equal(take(&a, 9), "0-0x2 2-2x2 4-5x1");
    late.group = "print";
    assert_string_equal(take(&late, 9), "0-0x1 2-2x1 4-5x1");
    assert_string_equal(late.values, "a,c,b,d,");
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 2, 2, QUEUE_ACCEPT), 0);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, 4);
    world_free(s.w);
}

static void test_an_ordered_record_that_nobody_acknowledges_becomes_one_dead_letter(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"queue\":{\"ordering\":\"key\"},\"retry\":[\"1s\"]");
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b");
    struct client_fetched got[4];
    a.settings.lock_ms = b.settings.lock_ms = 500;
    b.wait_ms = 5000;
    put_jobs(&s, 0, "aa");
    assert_string_equal(take(&a, 9), "0-0x1");
    assert_string_equal(take(&b, 9), "0-0x2");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), WIRE_E_INVALID_RECORD_STATE);
    assert_string_equal(take(&b, 9), "1-1x1");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 4), 1);
    assert_true(slice_eq_str(header_of(got, "writ-retry-reason"),
                             "the lock expired or the consumer disconnected on the last attempt"));
    world_free(s.w);
}

static void test_without_a_lease_nothing_is_acquired_unless_the_coordinator_agrees(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){
        .seed = 1, .governance_off = true, .groups_partitions = 2, .lease_checked = true});
    struct worker a = worker_of(w, "a");
    uint64_t conn = world_connect(w);
    client_create_topic(w, conn, JOBS, 1);
    assert_string_equal(take(&a, 0), "");
    assert_int_equal(client_produce_text(w, conn, JOBS, 0, "a").error, 0);
    world_run_ms(w, 2000);
    assert_string_equal(take(&a, 9), "0-0x1");
    assert_int_equal(client_produce_text(w, conn, JOBS, 0, "b").error, 0);
    world_run_ms(w, 2000);
    /* Another leader has opened the queue, and this node has not heard of it. */
    struct coordinator *c;
    struct bytes state_bytes = {0};
    assert_int_equal(groups_find(world_broker(w), SLICE_LIT("mail"), false, &c), 0);
    queue_store_open(
        c->queues, &(struct queue_state){{SLICE_LIT("mail"), SLICE_LIT(JOBS), 0}, .head.token = 2},
        &state_bytes);
    take_begin(&a, 9);
    worker_wait(&a);
    assert_true(a.part.error == WIRE_E_NOT_LEADER_OR_FOLLOWER && a.part.acquired_n == 0);
    bytes_free(&state_bytes);
    world_free(w);
}

/* Sends the first batch of dead letters, as writ redrive does, through the admin listener. */
static const struct wire_queue_redrive_response *redrive(struct shop *s, uint64_t conn,
                                                         bool dry_run)
{
    struct wire_queue_redrive_request req = {
        .group_id = SLICE_LIT("mail"), .topic = SLICE_LIT(JOBS), .dry_run = dry_run};
    const struct wire_fetch_response *got =
        client_fetch(s->w, s->conn, DEAD, 0, &(struct client_fetch){.leader_epoch = -1});
    struct wire_batch batch;
    assert_int_equal(wire_batch_parse(got->responses[0].partitions[0].records, &batch, NULL), 0);
    wire_batch_set_producer((uint8_t *)batch.bytes.p, batch.bytes.n, INT64_MAX, 0, 0);
    req.records = batch.bytes;
    return world_call(s->w, conn, WIRE_QUEUE_REDRIVE, 0, &req);
}

static void test_a_batch_is_continued_after_a_restart_and_at_the_limit_of_locks(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abcdefghijkl");
    assert_string_equal(take(&a, 6), "0-5x1");
    assert_int_equal(answer(&a, 0, 1, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 3, 4, QUEUE_ACCEPT), 0);
    crash(&s);
    assert_string_equal(take(&a, 3), "2-2x1 5-6x1");
    assert_string_equal(a.values, "c,f,g,");
    a.loose = true;
    a.settings.held_max = 5;
    assert_string_equal(take(&a, 9), "7-8x1");
    assert_int_equal(answer(&a, 5, 5, QUEUE_RELEASE), 0);
    assert_string_equal(take(&a, 9), "5-5x2");
    assert_int_equal(answer(&a, 5, 8, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "9-11x1");
    world_free(s.w);
}

static void test_the_gaps_of_a_compacted_batch_do_not_count_against_a_limit(void **state)
{
    (void)state;
    struct shop s =
        open_jobs(1, ",\"retention\":{\"cleanup\":\"compact\"},\"compaction\":{\"max_lag\":\"1s\"},"
                     "\"key\":{\"format\":\"string\"}");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "axbxxcxdx");
    world_run_ms(s.w, 120000);
    assert_string_equal(take(&a, 2), "0-0x1 2-2x1");
    assert_int_equal(answer(&a, 2, 2, QUEUE_RELEASE), 0);
    assert_string_equal(take(&a, 3), "2-2x2 5-5x1 7-7x1");
    assert_string_equal(a.values, "b,c,d,");
    assert_string_equal(take(&a, 3), "8-8x1");
    world_free(s.w);
}

static void test_a_redrive_does_not_bring_back_a_deleted_queue(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1s\"]");
    struct worker a = worker_of(s.w, "a");
    struct caller caller = {.principal = "anonymous"};
    struct broker_visitor command = {.caller = &caller};
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DELETE, 0).error, 0);
    for (int dry_run = 0; dry_run < 2; dry_run++) {
        const struct wire_queue_redrive_response *r =
            redrive(&s, world_connect_as(s.w, command), dry_run);
        assert_true(r->error_code &&
                    slice_starts(r->error_message, SLICE_LIT("the group no longer")));
    }
    assert_string_equal(take(&a, 9), "0-2x1");
    world_free(s.w);
}

static void test_a_redrive_returns_each_record_once_and_keeps_the_missing_ones(void **state)
{
    (void)state;
    struct shop s =
        open_jobs(1, ",\"retry\":[\"1s\"],\"retention\":{\"cleanup\":\"compact\"},"
                     "\"compaction\":{\"max_lag\":\"1s\"},\"key\":{\"format\":\"string\"}");
    struct worker a = worker_of(s.w, "a"), other = worker_of(s.w, "b");
    struct caller caller = {.principal = "anonymous"};
    struct broker_visitor command = {.caller = &caller};
    struct client_fetched got[8];
    other.group = "print";
    put_jobs(&s, 0, "abcb");
    assert_string_equal(take(&a, 9), "0-3x1");
    assert_string_equal(take(&other, 9), "0-3x1");
    assert_int_equal(answer(&other, 0, 3, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 3, 3, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 0, 2, QUEUE_REJECT), 0);
    world_run_ms(s.w, 120000);
    assert_null(redrive(&s, world_connect(s.w), false)); /* a client's connection is closed */
    for (int attempt = 0; attempt < 2; attempt++) {
        const struct wire_queue_redrive_response *r =
            redrive(&s, world_connect_as(s.w, command), false);
        assert_true(r->error_code == 0 && r->missing == 1);
        crash(&s);
        assert_string_equal(take(&a, 9), attempt == 0 ? "0-0x1 2-2x1" : "");
        assert_true(attempt > 0 ||
                    (answer(&a, 0, 0, QUEUE_ACCEPT) == 0 && answer(&a, 2, 2, QUEUE_ACCEPT) == 0));
    }
    assert_string_equal(take(&other, 9), "");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 3, got, 8), 1);
    assert_true(slice_eq_str(got[0].key, "b"));
    assert_true(slice_eq_str(header_of(got, "writ-retry-refused"), DEAD_LETTER_MISSING));
    world_free(s.w);
}

#define BRIEF ",\"retry\":[\"1h\"],\"retention\":{\"time\":\"10s\"}"
enum { BRIEF_IS_GONE_MS = 900000 };

static void test_a_record_that_leaves_the_log_while_it_is_held_blocks_no_other(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, BRIEF ",\"queue\":{\"ordering\":\"key\"}");
    struct worker a = worker_of(s.w, "a");
    struct client_fetched got[4];
    a.settings.lock_ms = 2 * BRIEF_IS_GONE_MS;
    put_jobs(&s, 0, "ab");
    assert_string_equal(take(&a, 9), "0-1x1");
    world_apply(s.w, "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"" JOBS "\","
                     "\"retention\":{\"max\":\"10s\"}}]");
    world_run_ms(s.w, BRIEF_IS_GONE_MS);
    s.conn = world_connect(s.w);
    put_jobs(&s, 0, "ab");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    assert_int_equal(answer(&a, 1, 1, QUEUE_RELEASE), 0);
    world_run_ms(s.w, 1000);
    assert_string_equal(take(&a, 9), "2-3x1");
    assert_int_equal(answer(&a, 2, 3, QUEUE_REJECT), 0);
    world_run_ms(s.w, 1000);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 4), 2);
    assert_true(metrics_have(&s, "\nwrit_queue_lost_records_total 2\n"));
    world_free(s.w);
}

/* No topic can have the name for the dead letters of this group, so they keep their sequence
 * number. */
static struct worker worker_with_long_group(struct shop *s)
{
    static char group[241];
    struct worker k = worker_of(s->w, "a");
    k.group = memset(group, 'g', sizeof group - 1);
    return k;
}

static void test_the_alarm_names_a_group_that_is_too_long_for_dead_letters(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1s\"]");
    struct worker a = worker_with_long_group(&s);
    char text[800];
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    world_run_ms(s.w, 61000);
    assert_true(first_alarm(queues_alarm, world_broker(s.w), text, sizeof text));
    assert_non_null(strstr(text, "use a shorter name"));
    world_free(s.w);
}

/* Records are read in pieces, so a new leader may take several steps to rebuild a batch. */
static void test_dead_letters_that_leave_the_log_are_not_kept_for_the_next_batch(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, BRIEF);
    struct worker a = worker_with_long_group(&s);
    for (int i = 0; i < 32; i++)
        put_jobs(&s, 0, "abcdefghijklmnopqrstuvwxyzABCDEF");
    assert_string_equal(take(&a, 2), "0-1x1");
    assert_int_equal(answer(&a, 0, 1, QUEUE_REJECT), 0);
    struct queue_letter_writer *writer = &LIST_FIRST(&world_broker(s.w)->queues.led)->writer;
    /* This is the state after the first piece, if the second cannot be read. */
    wire_batch_builder_add(&writer->builder, 0, SLICE_NULL, SLICE_LIT("a"), NULL, 0);
    bytes_free(&writer->batch);
    writer->last = 0;
    writer->again_ms = world_broker(s.w)->now_ms + 2 * BRIEF_IS_GONE_MS;
    for (int quarter = 0; quarter < 4; quarter++) { /* retention waits for them at first */
        world_run_ms(s.w, BRIEF_IS_GONE_MS / 2 - 250);
        assert_string_equal(take(&a, 0), ""); /* keeps the queue open */
    }
    s.conn = world_connect(s.w);
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 1), "1024-1024x1");
    assert_int_equal(answer(&a, 1024, 1024, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    assert_true(writer->batch.n > 0 && writer->first == 1024 && writer->last == 1024);
    world_free(s.w);
}

static void test_each_take_has_its_own_isolation_level(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    struct app p = producer(w, "p");
    struct worker a = worker_of(w, "a"), all = worker_of(w, "b");
    a.topic = all.topic = T;
    a.settings.committed = true;
    assert_string_equal(take(&a, 9), "");
    a.wait_ms = 5000;
    take_begin(&a, 9);
    assert_string_equal(take(&all, 9), "");
    write_to(&p, 0, "x");
    assert_int_equal(end(&p, false), 0);
    worker_wait(&a);
    assert_string_equal(a.ranges, "");
    world_free(w);
}

static void test_a_new_queue_is_like_the_others_of_its_group_and_topic(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"partitions\":2");
    struct worker a = worker_of(s.w, "a");
    a.settings = (struct queue_settings){QUEUE_START_LATEST, .ordered = true};
    a.partition = 1;
    assert_string_equal(take(&a, 9), "");
    apply_jobs(&s, ",\"partitions\":4");
    a.settings.ordered = false;
    for (int32_t partition = 0; partition < 4; partition++)
        put_jobs(&s, partition, "aab");
    a.partition = 2;
    assert_string_equal(take(&a, 9), "0-0x1 2-2x1");
    a.partition = 0;
    assert_string_equal(take(&a, 9), "");
    a.partition = 3;
    assert_string_equal(take(&a, 9), "0-0x1 2-2x1");
    world_free(s.w);
}

static void fire_lose(struct broker *b, struct broker_timer *timer)
{
    const struct worker *k = OWNER_OF(timer, struct worker, timer);
    queue_return_all(b, slice_str(k->group), slice_str(k->name), true);
}

static void test_a_record_that_ends_its_holders_takes_no_other_with_it(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1h\",\"1d\"]");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&a, 9), "0-2x1");
    worker_start(&a, fire_lose);
    assert_string_equal(take(&a, 9), "0-2x2");
    worker_start(&a, fire_lose);
    assert_string_equal(take(&a, 9), "0-0x3");
    worker_start(&a, fire_lose);
    assert_string_equal(take(&a, 9), "1-1x3");
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_record_goes_to_one_holder_until_it_is_accepted),
        cmocka_unit_test(test_a_group_begins_where_its_first_take_says),
        cmocka_unit_test(test_waiting_takes_divide_what_arrives),
        cmocka_unit_test(test_a_lock_expires_unless_it_is_renewed),
        cmocka_unit_test(test_a_queue_that_keeps_trying_drops_nothing),
        cmocka_unit_test(test_a_released_record_waits_durably_and_ends_as_a_dead_letter),
        cmocka_unit_test(test_a_dead_letter_is_stored_once_wherever_the_power_fails),
        cmocka_unit_test(test_a_record_waits_for_the_earlier_ones_of_its_key),
        cmocka_unit_test(test_a_few_records_of_a_large_batch_are_sent_without_the_rest),
        cmocka_unit_test(test_gaps_markers_and_aborted_records_are_not_acquired),
        cmocka_unit_test(test_offsets_are_described_altered_and_deleted),
        cmocka_unit_test(test_records_that_leave_the_log_are_counted_as_lost),
        cmocka_unit_test(test_compaction_leaves_no_gap_or_waiting_record_unfinished),
        cmocka_unit_test(test_an_ordered_record_that_nobody_acknowledges_becomes_one_dead_letter),
        cmocka_unit_test(test_without_a_lease_nothing_is_acquired_unless_the_coordinator_agrees),
        cmocka_unit_test(test_a_batch_is_continued_after_a_restart_and_at_the_limit_of_locks),
        cmocka_unit_test(test_the_gaps_of_a_compacted_batch_do_not_count_against_a_limit),
        cmocka_unit_test(test_a_redrive_does_not_bring_back_a_deleted_queue),
        cmocka_unit_test(test_a_redrive_returns_each_record_once_and_keeps_the_missing_ones),
        cmocka_unit_test(test_a_record_that_leaves_the_log_while_it_is_held_blocks_no_other),
        cmocka_unit_test(test_the_alarm_names_a_group_that_is_too_long_for_dead_letters),
        cmocka_unit_test(test_dead_letters_that_leave_the_log_are_not_kept_for_the_next_batch),
        cmocka_unit_test(test_each_take_has_its_own_isolation_level),
        cmocka_unit_test(test_a_new_queue_is_like_the_others_of_its_group_and_topic),
        cmocka_unit_test(test_a_record_that_ends_its_holders_takes_no_other_with_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
