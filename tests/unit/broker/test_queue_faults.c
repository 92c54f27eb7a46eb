/* Queues whose topic is deleted, or whose dead letters meet an obstacle. */
#include "queue_jobs.h"

#include "broker/health.h"
#include "broker/queues/queues.h"

#define KEEPS ",\"queue\":{\"dead_letters\":\"keep\"}"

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
    world_apply(s.w, "[{\"kind\":\"Policy\",\"name\":\"keep\",\"deletion\":{\"grace\":\"1d\"}}]");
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

static void test_colliding_names_are_reported_before_a_record_is_given_up(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, KEEPS);
    struct worker a = worker_of(s.w, "a"), b = worker_of(s.w, "b");
    char text[BROKER_HEALTH_ALARM_BYTES];
    a.group = "a.b";
    b.group = "a-b";
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    assert_string_equal(take(&b, 1), "0-0x1");
    assert_false(queues_alarm(world_broker(s.w), text, sizeof text));
    b.group = "a_b";
    assert_string_equal(take(&b, 1), "0-0x1");
    assert_true(queues_alarm(world_broker(s.w), text, sizeof text));
    assert_true(strstr(text, "the group a_b ") && strstr(text, "differs only in '.' and '_'"));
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_queues_of_a_deleted_topic_close_and_return_with_it),
        cmocka_unit_test(test_a_batch_that_cannot_be_decoded_blocks_no_dead_letter),
        cmocka_unit_test(test_colliding_names_are_reported_before_a_record_is_given_up),
        cmocka_unit_test(test_the_lag_includes_records_that_are_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
