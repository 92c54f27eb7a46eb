/* What the document and the state of a webhook mean for its queues. */
#include "queue_jobs.h"

#include "broker/lag.h"
#include "wire/queue_take.h"

#define OTHER   "shop.other"
#define DELAYED ",\"retry\":[\"1m\"]"
#define ORDERED ",\"queue\":{\"ordering\":\"key\"}"

static void apply_hook(struct shop *s, const char *topic, const char *fields)
{
    world_apply(s->w, arena_printf(world_arena(s->w),
                                   "[{\"kind\":\"Policy\",\"name\":\"hooks\",\"prefix\":\"shop.\","
                                   "\"webhooks\":{\"networks\":[\"127.0.0.1\"]}},"
                                   "{\"kind\":\"Topic\",\"name\":\"" OTHER "\",\"team\":\"orders\","
                                   "\"value\":{\"format\":\"bytes\"}},"
                                   "{\"kind\":\"Webhook\",\"name\":\"h\",\"team\":\"orders\","
                                   "\"url\":\"http://127.0.0.1/\",\"topic\":\"%s\"%s}]",
                                   topic, fields));
}

static void change_hook(struct shop *s, struct request_webhook change)
{
    struct request *r = request_new(REQUEST_WEBHOOK);
    r->name = SLICE_LIT("h");
    r->webhook = change;
    struct result *got = world_request(s->w, r);
    assert_int_equal(got->code, 0);
    result_free(got);
    mem_free(got);
}

/* Creates the webhook, whose worker then holds the only record. */
static void hold_first(struct shop *s, struct worker *k, const char *fields)
{
    *k = worker_of(s->w, "a");
    k->group = "webhook.h";
    apply_hook(s, JOBS, fields);
    put_jobs(s, 0, "a");
    assert_string_equal(take(k, 1), "0-0x1");
}

static void restart_broker(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
}

static void test_a_resume_ends_delays_once(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker k;
    hold_first(&s, &k, ",\"retry\":[\"1h\",\"1h\",\"1h\"]");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_SET_HEADERS});
    world_run_ms(s.w, 5000);
    assert_string_equal(take(&k, 1), "");
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_PAUSE});
    restart_broker(&s);
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_RESUME});
    assert_string_equal(take(&k, 1), "0-0x2");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    restart_broker(&s);
    assert_string_equal(take(&k, 1), "");
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_RESUME});
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_ROTATE});
    world_run_ms(s.w, 5000);
    assert_string_equal(take(&k, 1), "0-0x3");
    world_free(s.w);
}

static void test_losing_its_retry_drops_no_record(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, "");
    struct worker k;
    hold_first(&s, &k, ",\"retry\":[\"1s\",\"1s\",\"1s\",\"1s\",\"1s\"]");
    k.wait_ms = 5000;
    for (int attempt = 1; attempt < QUEUE_ATTEMPTS; attempt++) {
        assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
        take(&k, 1);
    }
    apply_hook(&s, JOBS, "");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    assert_string_equal(take(&k, 1), "");
    assert_int_equal(client_list_offset(s.w, s.conn, JOBS ".dead.webhook.h", 0, -1), 1);
    world_free(s.w);
}

static void test_a_paused_webhook_keeps_what_it_has_begun(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retention\":{\"time\":\"1h\"}");
    struct worker k;
    hold_first(&s, &k, "");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RETURN), 0);
    change_hook(&s, (struct request_webhook){.action = WEBHOOK_PAUSE});
    world_crash(s.w);
    world_set_time(s.w, 3 * 3600000);
    world_start(s.w, NULL);
    world_run_ms(s.w, 10000);
    s.conn = world_connect(s.w);
    assert_int_equal(client_list_offset(s.w, s.conn, JOBS, 0, -2), 1);
    assert_int_equal(client_list_offset(s.w, s.conn, JOBS ".dead.webhook.h", 0, -1), 1);
    world_free(s.w);
}

static void test_a_former_topic_reports_no_loss(void **state)
{
    (void)state;
    for (int moves = 0; moves < 2; moves++) {
        struct shop s = open_jobs(1, ",\"retention\":{\"time\":\"1m\"}" DROPS);
        struct worker k;
        hold_first(&s, &k, "");
        apply_hook(&s, moves ? OTHER : JOBS, "");
        world_run_ms(s.w, 900000);
        assert_int_equal(metrics_have(&s, "\nwrit_queue_lost_records_total 0\n"), moves);
        assert_int_equal(
            broker_group_has_webhook(world_broker(s.w), slice_str(k.group), SLICE_LIT(JOBS)),
            !moves);
        world_free(s.w);
    }
}

static void test_a_planned_delay_is_not_overdue(void **state)
{
    (void)state;
    const char *on_time =
        "writ_queue_overdue_seconds{topic=\"" JOBS "\",group=\"webhook.h\",partition=\"0\"} 0\n";
    struct shop s = open_jobs(1, "");
    struct worker k;
    hold_first(&s, &k, ",\"retry\":[\"20m\"]");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    assert_true(metrics_have(&s, "served_partitions{topic=\"" JOBS "\",group=\"webhook.h\"} 1\n"));
    world_run_ms(s.w, 900000);
    assert_true(metrics_have(&s, on_time));
    world_run_ms(s.w, 400000);
    assert_false(metrics_have(&s, on_time));
    world_free(s.w);
}

static int16_t take_from(struct shop *s, const struct caller *caller, int64_t start_ms)
{
    int32_t partition = 0;
    struct wire_queue_take_request req = wire_queue_take_request_default;
    req.group_id = SLICE_LIT("webhook.h");
    req.holder_id = SLICE_LIT("a");
    req.partitions = &partition;
    req.partitions_n = 1;
    req.start = start_ms;
    memcpy(req.topic_id, topic_by_name(world_broker(s->w), SLICE_LIT(JOBS))->id.bytes,
           sizeof req.topic_id);
    uint64_t c =
        world_connect_as(s->w, (struct broker_visitor){.caller = caller, .by_gateway = true});
    const struct wire_queue_take_response *r = world_call(s->w, c, WIRE_QUEUE_TAKE, 0, &req);
    return r->error_code;
}

static void test_a_leader_waits_for_the_document(void **state)
{
    (void)state;
    const struct caller gateway = {.via = CALLER_SOCKET, .principal = TAKE_WEBHOOK_PRINCIPAL};
    const struct caller person = {.via = CALLER_SOCKET, .principal = "admin"};
    struct shop s = open_jobs(1, "");
    assert_int_equal(take_from(&s, &gateway, 0), WIRE_E_OFFSET_NOT_AVAILABLE);
    assert_int_equal(take_from(&s, &person, 0), 0);
    apply_hook(&s, OTHER, "");
    assert_int_equal(take_from(&s, &gateway, 0), WIRE_E_OFFSET_NOT_AVAILABLE);
    apply_hook(&s, JOBS, "");
    int64_t updated_ms =
        view_document_by_name(world_broker(s.w)->view, DOCUMENT_WEBHOOK, SLICE_LIT("h"))
            ->updated_ms;
    assert_int_equal(take_from(&s, &gateway, updated_ms + 1), WIRE_E_OFFSET_NOT_AVAILABLE);
    assert_int_equal(take_from(&s, &gateway, updated_ms), 0);
    world_free(s.w);
}

/* Sends a dead letter back, as writ redrive does. Its place in the dead letters is its offset. */
static struct wire_queue_redrive_response
redrive(struct shop *s, struct wire_queue_redrive_request req, int64_t offset)
{
    struct caller caller = {.principal = "anonymous"};
    struct wire_batch batch;
    const struct wire_fetch_response *got =
        client_fetch(s->w, s->conn, JOBS ".dead.webhook.h", 0,
                     &(struct client_fetch){.offset = offset, .leader_epoch = -1});
    assert_int_equal(wire_batch_parse(got->responses[0].partitions[0].records, &batch, NULL), 0);
    wire_batch_set_producer((uint8_t *)batch.bytes.p, batch.bytes.n, INT64_MAX, 0, (int32_t)offset);
    req.group_id = SLICE_LIT("webhook.h");
    req.topic = SLICE_LIT(JOBS);
    req.records = arena_copy(world_arena(s->w), batch.bytes);
    uint64_t conn = world_connect_as(s->w, (struct broker_visitor){.caller = &caller});
    return *(const struct wire_queue_redrive_response *)world_call(s->w, conn, WIRE_QUEUE_REDRIVE,
                                                                   0, &req);
}

static void reject(struct worker *k, int64_t offset, struct shop *s)
{
    assert_int_equal(answer(k, offset, offset, QUEUE_REJECT), 0);
    world_run_ms(s->w, 2000);
}

static void test_no_redrive_goes_to_a_former_topic(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1s\"]");
    struct worker k;
    hold_first(&s, &k, "");
    reject(&k, 0, &s);
    apply_hook(&s, OTHER, "");
    for (int dry_run = 0; dry_run < 2; dry_run++)
        assert_int_equal(
            redrive(&s, (struct wire_queue_redrive_request){.dry_run = dry_run}, 0).error_code,
            WIRE_E_POLICY_VIOLATION);
    apply_hook(&s, JOBS, "");
    assert_int_equal(redrive(&s, (struct wire_queue_redrive_request){0}, 0).error_code, 0);
    assert_string_equal(take(&k, 1), "0-0x1");
    world_free(s.w);
}

static void test_a_redrive_that_is_overtaken_returns_nothing(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, ",\"retry\":[\"1s\"]");
    struct worker k;
    struct wire_queue_redrive_request slow = {.is_conditional = true}, fast = slow;
    hold_first(&s, &k, "");
    reject(&k, 0, &s);
    put_jobs(&s, 0, "b");
    assert_string_equal(take(&k, 1), "1-1x1");
    reject(&k, 1, &s);
    fast.last_batch = redrive(&s, fast, 0).last_batch;
    assert_true(redrive(&s, slow, 0).is_repeat);
    assert_false(redrive(&s, fast, 1).is_overtaken);
    assert_string_equal(take(&k, 9), "0-1x1");
    assert_int_equal(answer(&k, 0, 1, QUEUE_ACCEPT), 0);
    assert_true(redrive(&s, slow, 0).is_overtaken);
    assert_string_equal(take(&k, 9), "");
    world_free(s.w);
}

static void test_a_redriven_record_waits_for_the_attempted_one_of_its_key(void **state)
{
    (void)state;
    enum { ORDERS_BEFORE, ORDERS_AFTER, RESTARTS, CASES };
    for (int when = 0; when < CASES; when++) {
        struct shop s = open_jobs(1, when == RESTARTS ? DELAYED ORDERED : DELAYED);
        struct worker k;
        hold_first(&s, &k, "");
        reject(&k, 0, &s);
        put_jobs(&s, 0, "a");
        assert_string_equal(take(&k, 9), "1-1x1");
        assert_int_equal(answer(&k, 1, 1, QUEUE_RELEASE), 0);
        if (when == ORDERS_BEFORE)
            apply_jobs(&s, DELAYED ORDERED);
        assert_int_equal(redrive(&s, (struct wire_queue_redrive_request){0}, 0).error_code, 0);
        put_jobs(&s, 0, "a");
        if (when == ORDERS_AFTER)
            apply_jobs(&s, DELAYED ORDERED);
        if (when == RESTARTS)
            restart_broker(&s);
        assert_string_equal(take(&k, 9), "");
        world_run_ms(s.w, 61000);
        assert_string_equal(take(&k, 9), "1-1x2");
        assert_int_equal(answer(&k, 1, 1, QUEUE_ACCEPT), 0);
        assert_string_equal(take(&k, 9), "0-0x1");
        assert_int_equal(answer(&k, 0, 0, QUEUE_ACCEPT), 0);
        assert_string_equal(take(&k, 9), "2-2x1");
        world_free(s.w);
    }
}

static void test_a_redriven_record_does_not_overtake_one_whose_key_is_not_read_yet(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, DELAYED);
    struct worker k;
    hold_first(&s, &k, "");
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&k, 9), "1-1x1");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RETURN), 0);
    reject(&k, 1, &s);
    apply_jobs(&s, DELAYED ORDERED);
    assert_int_equal(redrive(&s, (struct wire_queue_redrive_request){0}, 0).error_code, 0);
    assert_string_equal(take(&k, 9), "0-0x1");
    assert_int_equal(answer(&k, 0, 0, QUEUE_ACCEPT), 0);
    assert_string_equal(take(&k, 9), "1-1x1");
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_resume_ends_delays_once),
        cmocka_unit_test(test_losing_its_retry_drops_no_record),
        cmocka_unit_test(test_a_paused_webhook_keeps_what_it_has_begun),
        cmocka_unit_test(test_a_former_topic_reports_no_loss),
        cmocka_unit_test(test_no_redrive_goes_to_a_former_topic),
        cmocka_unit_test(test_a_redrive_that_is_overtaken_returns_nothing),
        cmocka_unit_test(test_a_planned_delay_is_not_overdue),
        cmocka_unit_test(test_a_leader_waits_for_the_document),
        cmocka_unit_test(test_a_redriven_record_waits_for_the_attempted_one_of_its_key),
        cmocka_unit_test(test_a_redriven_record_does_not_overtake_one_whose_key_is_not_read_yet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
