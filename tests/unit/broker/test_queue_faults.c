/* Queues whose topic is deleted, or whose dead letters meet an obstacle. */
#include "queue_jobs.h"

#include "broker/health.h"
#include "broker/partitions/produce_steps.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/manage.h"
#include "broker/queues/queues.h"
#include "harness/first_alarm.h"
#include "policy/delivery/dead_letters.h"

#define KEEPS        ",\"queue\":{\"dead_letters\":\"keep\"}"
#define HOURLY       ",\"retry\":[\"1h\"]"
#define ORDERED      ",\"queue\":{\"ordering\":\"key\"}"
#define KEEP_DELETED "[{\"kind\":\"Policy\",\"name\":\"keep\",\"deletion\":{\"grace\":\"1d\"}}]"

static void request_about_jobs(struct shop *s, enum request_kind kind)
{
    struct slice accepted = SLICE_LIT("loses-records");
    struct request *r = request_new(kind);
    r->name = SLICE_LIT(JOBS);
    r->accept = (struct name_list){&accepted, 1};
    if (kind == REQUEST_DELETE)
        r->deletion.kind = DOCUMENT_TOPIC;
    struct result *got = world_request(s->w, r);
    assert_int_equal(got->code, 0);
    result_free(got);
    mem_free(got);
    world_run_ms(s->w, 100);
}

static void test_the_queues_of_a_deleted_topic_close_and_return_with_it(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"10s\"]");
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b");
    put_jobs(&s, 0, "ab");
    assert_string_equal(take(&a, 9), "0-1x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 1, 1, QUEUE_RELEASE), 0);
    world_apply(s.w, KEEP_DELETED);
    b.wait_ms = 20000;
    take_begin(&b, 9);
    request_about_jobs(&s, REQUEST_DELETE);
    assert_int_equal(world_broker(s.w)->queues.n, 0);
    assert_true(b.done);
    assert_int_equal(b.part.error, WIRE_E_UNKNOWN_TOPIC_ID);
    assert_false(metrics_have(&s, "group=\"mail\""));
    request_about_jobs(&s, REQUEST_UNDELETE);
    assert_string_equal(take(&b, 9), "1-1x2");
    world_free(s.w);
}

/* Produce rejects such a batch, so it is changed on the disk. Its checksum remains correct. */
static void make_undecodable(struct world *w, const struct plog_range *range)
{
    const struct broker *b = world_broker(w);
    uint8_t was[256], now[sizeof was];
    size_t n = (size_t)range->size_bytes;
    assert_in_range(n, WIRE_BATCH_HEADER_BYTES + 1, sizeof was);
    assert_int_equal(b->disk->read(b->disk, range->path, range->position, was, n), n);
    memcpy(now, was, n);
    now[WIRE_BATCH_HEADER_BYTES] = 0x7e; /* the first record's length */
    wire_batch_set_crc(now, n);
    for (size_t i = 0; i < n; i++)
        assert_true(sim_disk_poke(world_disk(w), range->path, range->position + i,
                                  (uint8_t)(was[i] ^ now[i])));
}

static void test_a_batch_that_cannot_be_decoded_blocks_no_dead_letter(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker a = worker_of(s.w, "a");
    struct client_fetched got[4];
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 1), "0-0x1");
    make_undecodable(s.w, &a.part.piece[0].range);
    put_jobs(&s, 0, "b");
    assert_string_equal(take(&a, 1), "1-1x1");
    assert_int_equal(answer(&a, 0, 1, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, 2);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 4), 2);
    assert_true(!got[0].value.p && slice_eq_str(header_of(got, "writ-retry-origin"), JOBS "/0/0"));
    assert_true(slice_starts(header_of(got, "writ-retry-reason"), SLICE_LIT("the record's batch")));
    assert_true(slice_eq_str(got[1].value, "b"));
    world_free(s.w);
}

/* Rejects the first record for the group, and returns the number of records in `dead`. */
static size_t reject_into(struct shop *s, const char *group, const char *dead)
{
    struct worker w = worker_of(s->w, "w");
    struct client_fetched got[4];
    w.group = group;
    assert_string_equal(take(&w, 1), "0-0x1");
    assert_int_equal(answer(&w, 0, 0, QUEUE_REJECT), 0);
    world_run_ms(s->w, 2000);
    assert_int_equal(offsets(&w, QUEUE_OFFSETS_DESCRIBE, 0).start, 1);
    return client_read_all(s->w, s->conn, dead, 0, 0, got, 4);
}

static void test_groups_that_differ_only_in_dots_each_get_dead_letters(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    char text[800];
    put_jobs(&s, 0, "a");
    assert_int_equal(reject_into(&s, "a.b_c", JOBS ".dead.a.b_c"), 1);
    assert_int_equal(reject_into(&s, "a_b_c", JOBS ".dead.a--5Fb--5Fc"), 1);
    assert_int_equal(reject_into(&s, "a_b.c", JOBS ".dead.a--5Fb--2Ec"), 1);
    assert_int_equal(reject_into(&s, "a--5Fb--5Fc", JOBS ".dead.a--2D-5Fb--2D-5Fc"), 1);
    assert_false(first_alarm(queues_alarm, world_broker(s.w), text, sizeof text));
    assert_true(metrics_have(&s, "writ_retry_dead_records{topic=\"" JOBS "\",group=\"a_b.c\"} 1"));

    /* The topics follow the contract, and are deleted with it. */
    apply_jobs(&s, ",\"partitions\":7,\"retry\":[\"1m\"]");
    struct slice jobs = SLICE_LIT(JOBS), group = SLICE_LIT("a_b.c");
    assert_int_equal(view_dead_letters(world_broker(s.w)->view, jobs, group)->partitions_n, 7);
    world_apply(s.w, KEEP_DELETED);
    request_about_jobs(&s, REQUEST_DELETE);
    assert_null(view_dead_letters(world_broker(s.w)->view, jobs, group));
    request_about_jobs(&s, REQUEST_UNDELETE);
    assert_non_null(view_dead_letters(world_broker(s.w)->view, jobs, group));
    world_free(s.w);
}

static void test_a_fallback_name_is_parsed_strictly_and_is_not_for_clients(void **state)
{
    (void)state;
    static const char *const none[] = {
        "t.dead.a--2E_",       "t.dead.--41--2E", "t.retry-1.a--2E", "t.deaf.a--2E",
        "t.dead.x.dead.a--2E", ".dead.a--2E",     "t.dead.",         "a--2E"};
    struct shop s = open_jobs(1, ",\"retry\":[\"1m\"]");
    struct slice name = SLICE_LIT(JOBS ".dead.a--20--2E-");
    struct ladder_name l;
    char room[LADDER_NAME_SIZE];
    assert_true(derived_name_parse(name, &l) && slice_eq_str(l.topic, JOBS));
    assert_true(slice_eq_str(ladder_group(&l, room), "a .-"));
    assert_false(view_resolve(world_broker(s.w)->view, name).hands_back);
    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        assert_false(derived_name_parse(slice_str(none[i]), &l));
    world_free(s.w);
}

static void test_a_name_that_cannot_be_had_is_reported_before_a_record_is_given_up(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker b = worker_of(s.w, "b");
    char text[800], group[80] = {0}, dead[LADDER_NAME_SIZE];
    memset(group, '_', sizeof group - 1);
    (void)snprintf(dead, sizeof dead, JOBS ".dead.%s", group);
    put_jobs(&s, 0, "a");
    assert_int_equal(reject_into(&s, group, dead), 1);
    assert_false(first_alarm(queues_alarm, world_broker(s.w), text, sizeof text));
    group[0] = '.';
    b.group = group;
    assert_string_equal(take(&b, 1), "0-0x1");
    assert_true(first_alarm(queues_alarm, world_broker(s.w), text, sizeof text));
    assert_true(strstr(text, "the group .___") && strstr(text, "use a shorter name"));
    world_free(s.w);
}

static void test_the_lag_includes_records_that_are_held(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abcde");
    assert_string_equal(take(&a, 3), "0-2x1");
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).lag, 5);
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 1), "3-3x1");
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).lag, 4);
    world_free(s.w);
}

static void test_ordering_applies_to_the_rest_of_a_batch_that_was_begun(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "aaaab");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_string_equal(take(&a, 2), "0-0x2 1-1x1");
    assert_string_equal(a.values, "a,a,");
    assert_int_equal(answer(&a, 0, 1, QUEUE_ACCEPT), 0);
    assert_int_equal(queue_stats(LIST_FIRST(&world_broker(s.w)->queues.led)->core).unfinished, 0);
    apply_jobs(&s, ",\"queue\":{\"ordering\":\"key\"}");
    assert_string_equal(take(&a, 9), "2-2x1 4-4x1");
    world_free(s.w);
}

static void restart(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void test_ordering_applies_to_records_that_are_unfinished(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, HOURLY);
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abbbb");
    assert_string_equal(take(&a, 9), "0-4x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    apply_jobs(&s, HOURLY ORDERED);
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&a, 9), "7-7x1");

    /* Of the held records of one key, a later one ends first, and another comes back. */
    assert_int_equal(answer(&a, 2, 2, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 4, 4, QUEUE_RETURN), 0);
    assert_string_equal(take(&a, 9), "");
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "");
    assert_int_equal(answer(&a, 3, 3, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "4-4x1");
    assert_int_equal(answer(&a, 4, 4, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&a, 9), "6-6x1");

    /* The same holds for a queue that is closed when the contract changes. */
    apply_jobs(&s, HOURLY);
    assert_string_equal(take(&a, 9), "5-5x1");
    assert_int_equal(answer(&a, 5, 7, QUEUE_ACCEPT), 0);
    restart(&s);
    apply_jobs(&s, HOURLY ORDERED);
    put_jobs(&s, 0, "ab");
    assert_string_equal(take(&a, 9), "9-9x1");
    world_free(s.w);
}

static void test_no_record_waits_for_its_key_once_ordering_has_ended(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, HOURLY ORDERED);
    struct worker a = worker_of(s.w, "a");
    put_jobs(&s, 0, "aaa");
    assert_string_equal(take(&a, 9), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    apply_jobs(&s, HOURLY);
    assert_string_equal(take(&a, 9), "1-2x1");
    assert_int_equal(answer(&a, 1, 2, QUEUE_RETURN), 0);
    a.settings.ordered = true;
    assert_string_equal(take(&a, 9), "");
    a.settings.ordered = false;
    assert_string_equal(take(&a, 9), "");
    world_run_ms(s.w, QUEUE_ORDERED_MS);
    assert_string_equal(take(&a, 9), "1-2x1");
    world_free(s.w);
}

static void test_a_queue_without_workers_is_reported_after_a_restart(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, HOURLY ",\"retention\":{\"time\":\"1h\"}");
    struct worker a = worker_of(s.w, "a"), done = worker_of(s.w, "a");
    char text[800];
    done.group = "done";
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_RELEASE), 0);
    assert_string_equal(take(&done, 1), "0-0x1");
    assert_int_equal(answer(&done, 0, 0, QUEUE_ACCEPT), 0);
    world_set_time(s.w, INT64_C(50) * 60000);
    restart(&s);
    world_run_ms(s.w, 11000);
    assert_true(metrics_have(&s, "waiting_records{topic=\"" JOBS "\",group=\"mail\"} 1\n"));
    assert_true(metrics_have(&s, "served_partitions{topic=\"" JOBS "\",group=\"mail\"} 0\n"));
    assert_true(metrics_have(&s, "writ_queues 2\n")); /* retention waits for both */
    assert_true(first_alarm(queues_alarm, world_broker(s.w), text, sizeof text));
    assert_non_null(strstr(text, "retention will soon remove"));
    world_free(s.w);
}

static void test_a_dead_letter_has_each_of_its_headers_once(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header earlier[] = {{SLICE_LIT("writ-retry-origin"), SLICE_LIT("x/1/2")},
                                           {SLICE_LIT("id"), SLICE_LIT("7")},
                                           {SLICE_LIT("writ-retry-refused"), SLICE_LIT("no")},
                                           {SLICE_LIT("__dlq.errors.topic"), SLICE_LIT("x")}};
    struct client_record record = {"k", SLICE_LIT("v"), earlier, .headers_n = 4};
    struct client_fetched got[2];
    assert_int_equal(client_produce(s.w, s.conn, JOBS, 0, &none, &record, 1).error, 0);
    assert_int_equal(reject_into(&s, "mail", DEAD), 1);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 2), 1);
    assert_int_equal(got->record.headers_count, 11);
    assert_true(slice_eq_str(header_of(got, "id"), "7"));
    assert_true(slice_eq_str(header_of(got, "writ-retry-origin"), JOBS "/0/0"));
    world_free(s.w);
}

static void intercept_letters(struct broker *b, peer_handler *handler)
{
    static peer_handler *handlers[PEER_CALL_KINDS];
    memcpy(handlers, b->peers.handlers, sizeof handlers);
    handlers[PEER_CALL_QUARANTINE] = handler;
    b->peers.handlers = handlers;
}

static struct bytes first_letters;
static int32_t first_letters_id;

static void keep_first_letters(struct broker *b, struct peer_incoming *in)
{
    if (first_letters.n == 0) {
        bytes_add_slice(&first_letters, in->payload);
        first_letters_id = in->correlation_id;
    }
    quarantine_serve(b, in);
}

static void repeat_first_letters(struct broker *b, struct broker_timer *timer)
{
    struct peer_request request = {PEER_CALL_QUARANTINE, b->config.node_id, .timeout_ms = 1000,
                                   .payload = bytes_slice(&first_letters)};
    (void)timer;
    peer_receive_local(b, &request, first_letters_id);
}

/* The topic remembers the sequence numbers of only five batches. */
static void test_a_late_call_stores_no_dead_letter_twice(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker a = worker_of(s.w, "a");
    struct broker *b = world_broker(s.w);
    struct broker_timer late = {.fire = repeat_first_letters};
    struct client_fetched got[8];
    intercept_letters(b, keep_first_letters);
    put_jobs(&s, 0, "abcdef");
    assert_string_equal(take(&a, 9), "0-5x1");
    for (int offset = 0; offset < 6; offset++) {
        assert_int_equal(answer(&a, offset, offset, QUEUE_REJECT), 0);
        world_run_ms(s.w, 1000);
    }
    broker_timer_set(b, &late, 0);
    world_run_ms(s.w, 1000);
    assert_false(broker_timer_is_set(&late));
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 0, got, 8), 6);
    bytes_free(&first_letters);
    world_free(s.w);
}

static void serve_without_response(struct broker *b, struct peer_incoming *in)
{
    in->correlation_id = 0;
    quarantine_serve(b, in);
}

static void test_a_batch_of_letters_is_recognized_without_its_deleted_records(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker a = worker_of(s.w, "a");
    struct client_fetched got[4];
    struct err err = {0};
    intercept_letters(world_broker(s.w), serve_without_response);
    put_jobs(&s, 0, "ab");
    assert_string_equal(take(&a, 9), "0-1x1");
    assert_int_equal(answer(&a, 0, 1, QUEUE_REJECT), 0);
    world_run_ms(s.w, 1000);
    struct broker *b = world_broker(s.w);
    struct plog *log = topic_by_name(b, SLICE_LIT(JOBS))->partition[0]->log;
    assert_int_equal(plog_delete_before(b->store, log, 1, &err), 0);
    world_run_ms(s.w, 2000);
    world_crash(s.w);
    world_start(s.w, NULL);
    assert_string_equal(take(&a, 9), "");
    world_run_ms(s.w, 1000);
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, 2);
    assert_int_equal(client_read_all(s.w, world_connect(s.w), DEAD, 0, 0, got, 4), 2);
    world_free(s.w);
}

static void test_expired_locks_give_up_only_a_record_that_was_alone(void **state)
{
    (void)state;
    for (int32_t limit = 0; limit <= 2; limit += 2) {
        struct shop s = open_jobs(1, ",\"retry\":[\"1s\"]");
        struct worker a = worker_of(s.w, "a");
        a.settings.lock_ms = 1000;
        a.settings.attempts = limit;
        a.wait_ms = 3000;
        put_jobs(&s, 0, "ab");
        assert_string_equal(take(&a, 9), "0-1x1");
        assert_string_equal(take(&a, 9), limit ? "0-1x2" : "0-0x2");
        assert_string_equal(take(&a, 9), limit ? "" : "1-1x2"); /* fetched ahead */
        assert_string_equal(take(&a, 9), limit ? "" : "1-1x3");
        assert_string_equal(take(&a, 9), "");
        put_jobs(&s, 0, "cd");
        assert_string_equal(take(&a, 9), "2-3x1");
        assert_int_equal(answer(&a, 2, 3, QUEUE_RELEASE), 0);
        assert_string_equal(take(&a, 9), "2-3x2");
        assert_string_equal(take(&a, 9), limit ? "" : "2-2x3");
        world_free(s.w);
    }
}

static void test_a_large_compressed_batch_is_decoded_once(void **state)
{
    (void)state;
    enum { RECORDS = 10, VALUE_BYTES = 100000 };
    static uint8_t value[VALUE_BYTES];
    struct shop s = open_jobs(1, "");
    struct worker a = worker_of(s.w, "a");
    struct client_producer producer = CLIENT_PRODUCER_NONE;
    struct client_record record[RECORDS];
    for (int i = 0; i < RECORDS; i++)
        record[i] = (struct client_record){.value = slice_of(value, sizeof value)};
    producer.codec = WIRE_CODEC_ZSTD;
    assert_int_equal(client_produce(s.w, s.conn, JOBS, 0, &producer, record, RECORDS).error, 0);
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_in_range(a.part.size_bytes, VALUE_BYTES, VALUE_BYTES + 100);
    world_run_ms(s.w, 5000);
    assert_true(world_broker(s.w)->queues.decoded_bytes > RECORDS * sizeof value);
    world_run_ms(s.w, 120000);
    assert_int_equal(world_broker(s.w)->queues.decoded_bytes, 0);
    world_free(s.w);
}

struct listing {
    struct worker worker;
    struct queue_manage manage;
};

static void listing_done(struct broker *b, struct queue_manage *m)
{
    (void)b;
    OWNER_OF(m, struct listing, manage)->worker.done = true;
}

static void fire_listing(struct broker *b, struct broker_timer *timer)
{
    queue_manage(b, &OWNER_OF(timer, struct listing, worker.timer)->manage);
}

/* Returns the response's count. */
static int64_t manage(struct listing *l, int64_t offset, bool retry)
{
    struct wire_queue_manage_request request = {
        .group_id = SLICE_LIT("mail"), .offset = offset, .max_records = 9, .retry = retry};
    l->manage = (struct queue_manage){.request = &request,
                                      .topic = worker_topic(&l->worker),
                                      .arena = world_arena(l->worker.w),
                                      .done = listing_done};
    worker_start(&l->worker, fire_listing);
    worker_wait(&l->worker);
    l->manage.request = NULL;
    return l->manage.response.count;
}

static const struct wire_queue_manage_record *list_one(struct listing *l, int64_t from)
{
    manage(l, from, false);
    assert_int_equal(l->manage.response.records_n, 1);
    return l->manage.response.records;
}

static void test_a_list_has_the_reason_of_the_last_attempt(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct listing l = {.worker = worker_of(s.w, "a")};
    put_jobs(&s, 0, "a");
    take(&l.worker, 9);
    assert_int_equal(answer(&l.worker, 0, 0, QUEUE_RELEASE), 0);
    assert_true(slice_eq_str(list_one(&l, -1)->reason, "released: no such address"));
    take(&l.worker, 9);
    assert_true(slice_eq_str(list_one(&l, -1)->reason, "released: no such address"));
    world_run_ms(s.w, QUEUE_LOCK_MS + 1);
    assert_true(slice_eq_str(list_one(&l, -1)->reason, "lock expired"));
    world_free(s.w);
}

static void test_a_retry_counts_the_blocked_records_that_had_a_delay(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, HOURLY);
    struct listing l = {.worker = worker_of(s.w, "a")};
    put_jobs(&s, 0, "aaa");
    assert_string_equal(take(&l.worker, 9), "0-2x1");
    assert_int_equal(answer(&l.worker, 0, 2, QUEUE_RELEASE), 0);
    apply_jobs(&s, HOURLY ORDERED);
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&l.worker, 9), "");
    assert_int_equal(manage(&l, 2, true), 1);
    assert_int_equal(manage(&l, 2, true), 0);
    assert_int_equal(manage(&l, -1, true), 2);
    assert_string_equal(take(&l.worker, 9), "0-0x2");
    world_free(s.w);
}

static void test_batches_of_letters_are_numbered_consecutively(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker a = worker_of(s.w, "a");
    struct wire_batch batch[2];
    put_jobs(&s, 0, "ab");
    take(&a, 9);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(answer(&a, i, i, QUEUE_REJECT), 0);
        world_run_ms(s.w, 2000);
        const struct wire_fetch_response *r = client_fetch(
            s.w, s.conn, DEAD, 0, &(struct client_fetch){.offset = i, .leader_epoch = -1});
        assert_int_equal(wire_batch_parse(r->responses->partitions->records, &batch[i], NULL), 0);
    }
    assert_int_equal(batch[1].base_sequence, batch[0].base_sequence + 1);
    world_free(s.w);
}

static void test_a_last_attempt_excludes_other_partitions(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"partitions\":2,\"retry\":[\"1s\"]");
    struct worker a = worker_of(s.w, "a");
    a.is_member = true;
    a.settings.lock_ms = 20000;
    struct worker same = a;
    same.partition = 1;
    put_jobs(&s, 0, "a");
    put_jobs(&s, 1, "xy");
    assert_string_equal(take(&a, 9), "0-0x1");
    world_run_ms(s.w, 20001);
    assert_string_equal(take(&same, 1), "0-0x1");
    assert_string_equal(take(&a, 9), "");
    assert_int_equal(answer(&same, 0, 0, QUEUE_ACCEPT), 0);
    world_run_ms(s.w, 200);
    assert_string_equal(take(&same, 1), "");
    assert_string_equal(take(&a, 9), "0-0x2");
    world_run_ms(s.w, 15000);
    assert_string_equal(take(&same, 1), "");
    world_run_ms(s.w, 7000);
    assert_string_equal(take(&same, 1), "1-1x1");
    assert_int_equal(offsets(&a, QUEUE_OFFSETS_DESCRIBE, 0).start, 1);
    world_free(s.w);
}

static void test_listing_records_does_not_lower_the_delivery_limit(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct listing l = {.worker = worker_of(s.w, "a")};
    struct wire_incremental_alter_configs_request_config limit = {
        .name = SLICE_LIT("share.delivery.count.limit"), .value = SLICE_LIT("10")};
    struct wire_incremental_alter_configs_request_resource group = {
        .resource_type = 32, .resource_name = SLICE_LIT("mail"), .configs = &limit, .configs_n = 1};
    world_call(
        s.w, s.conn, WIRE_INCREMENTAL_ALTER_CONFIGS, 1,
        &(struct wire_incremental_alter_configs_request){.resources = &group, .resources_n = 1});
    l.worker.settings.attempts = 10;
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&l.worker, 9), "0-0x1");
    assert_int_equal(answer(&l.worker, 0, 0, QUEUE_RELEASE), 0);
    world_crash(s.w);
    world_start(s.w, NULL);
    assert_int_equal(list_one(&l, -1)->attempts, 1);
    const struct led_queue *q = LIST_FIRST(&world_broker(s.w)->queues.led);
    assert_int_equal(q->policy.attempts, 10);
    assert_string_equal(take(&l.worker, 9), "0-0x2");
    assert_int_equal(q->policy.attempts, 10);
    world_free(s.w);
}

static void test_a_list_follows_a_change_of_ordering_without_a_take(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, HOURLY);
    struct listing l = {.worker = worker_of(s.w, "a")};
    put_jobs(&s, 0, "aa");
    take(&l.worker, 9);
    assert_int_equal(answer(&l.worker, 0, 1, QUEUE_RETURN), 0);
    apply_jobs(&s, HOURLY ORDERED);
    assert_true(slice_eq_str(list_one(&l, 1)->state, "blocked"));
    apply_jobs(&s, HOURLY);
    assert_true(slice_eq_str(list_one(&l, 1)->state, "ready"));

    /* After a restart, it is unknown whether the group's takes still ask for ordering. */
    l.worker.settings.ordered = true;
    assert_string_equal(take(&l.worker, 9), "0-0x1");
    assert_int_equal(answer(&l.worker, 0, 0, QUEUE_RELEASE), 0);
    restart(&s);
    assert_true(slice_eq_str(list_one(&l, 1)->state, "blocked"));
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_expired_locks_give_up_only_a_record_that_was_alone),
        cmocka_unit_test(test_a_large_compressed_batch_is_decoded_once),
        cmocka_unit_test(test_a_list_has_the_reason_of_the_last_attempt),
        cmocka_unit_test(test_a_retry_counts_the_blocked_records_that_had_a_delay),
        cmocka_unit_test(test_batches_of_letters_are_numbered_consecutively),
        cmocka_unit_test(test_a_last_attempt_excludes_other_partitions),
        cmocka_unit_test(test_listing_records_does_not_lower_the_delivery_limit),
        cmocka_unit_test(test_the_queues_of_a_deleted_topic_close_and_return_with_it),
        cmocka_unit_test(test_a_batch_that_cannot_be_decoded_blocks_no_dead_letter),
        cmocka_unit_test(test_groups_that_differ_only_in_dots_each_get_dead_letters),
        cmocka_unit_test(test_a_fallback_name_is_parsed_strictly_and_is_not_for_clients),
        cmocka_unit_test(test_a_name_that_cannot_be_had_is_reported_before_a_record_is_given_up),
        cmocka_unit_test(test_the_lag_includes_records_that_are_held),
        cmocka_unit_test(test_ordering_applies_to_the_rest_of_a_batch_that_was_begun),
        cmocka_unit_test(test_ordering_applies_to_records_that_are_unfinished),
        cmocka_unit_test(test_no_record_waits_for_its_key_once_ordering_has_ended),
        cmocka_unit_test(test_a_queue_without_workers_is_reported_after_a_restart),
        cmocka_unit_test(test_a_dead_letter_has_each_of_its_headers_once),
        cmocka_unit_test(test_a_late_call_stores_no_dead_letter_twice),
        cmocka_unit_test(test_a_batch_of_letters_is_recognized_without_its_deleted_records),
        cmocka_unit_test(test_a_list_follows_a_change_of_ordering_without_a_take),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
