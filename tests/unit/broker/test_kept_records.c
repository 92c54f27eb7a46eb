/* Quarantined records, waiting retries and dead letters: how long they stay, and their room. */
#include "queue_redrive.h"

#include "alarm/table.h"
#include "broker/health.h"
#include "catalogue/request.h"

#define QUARANTINE JOBS ".quarantine"
#define STRICT     ",\"mode\":\"quarantine\",\"key\":{\"required\":true},\"retry\":[\"1s\"]"
#define OTHER_TEAM                                                                                 \
    ",{\"kind\":\"Team\",\"name\":\"other\"},{\"kind\":\"Topic\",\"name\":\"shop.other\","         \
    "\"team\":\"other\",\"value\":{\"format\":\"bytes\"}" STRICT "}"

enum { DAY_MS = 86400000, KIB = 1 << 10, SETTLE_MS = 7000 };

static void create(struct shop *s, const char *topic)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = slice_str(topic);
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_metadata_response *r = world_call(s->w, s->conn, WIRE_METADATA, 12, &req);
    assert_int_equal(r->topics[0].error_code, 0);
}

/* A record of a KiB. Without a key, it is invalid. */
static struct client_outcome send_record(struct shop *s, const char *topic, const char *key)
{
    static const uint8_t value[KIB];
    struct client_producer none = CLIENT_PRODUCER_NONE;
    const struct wire_record_header reason = {SLICE_LIT("writ-retry-reason"), SLICE_LIT("down")};
    struct client_record r = {key, slice_of(value, sizeof value), &reason, .headers_n = 1};
    return client_produce(s->w, s->conn, topic, 0, &none, &r, 1);
}

static void commit(struct shop *s, const char *group, const char *topic, int64_t offset)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    find.key = req.group_id = slice_str(group);
    world_call(s->w, s->conn, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(s->w, 100);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(topic);
    t.partitions = &p;
    t.partitions_n = 1;
    p.committed_offset = offset;
    const struct wire_offset_commit_response *r =
        world_call(s->w, s->conn, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
}

static int64_t log_start(struct shop *s, const char *topic)
{
    return client_list_offset(s->w, s->conn, topic, 0, -2);
}

static void go_to_day(struct shop *s, int64_t day)
{
    world_set_time(s->w, day * DAY_MS);
    world_run_ms(s->w, SETTLE_MS);
}

/* Which of two alarms are raised: 1 for the first, plus 2 for the second. */
static unsigned raised(struct shop *s, enum alarm_cause first, enum alarm_cause second)
{
    static struct broker_health health;
    struct alarms all = {0};
    unsigned bits = 0;
    health.next_ms = 0;
    broker_health(world_broker(s->w), &health, &all);
    for (size_t i = 0; i < all.n; i++)
        bits |= (unsigned)(all.item[i].cause == first) | (unsigned)(all.item[i].cause == second)
                                                             << 1;
    alarms_free(&all);
    return bits;
}

/* Three records in each of the quarantine, the retry topic and the dead-letter topic. */
static struct shop open_with_records(const char *fields)
{
    struct shop s = open_jobs(1, fields);
    create(&s, RETRIES);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(send_record(&s, JOBS, NULL).error, 0);
        assert_int_equal(send_record(&s, RETRIES, "k").error, 0);
        assert_int_equal(send_record(&s, DEAD, "k").error, 0);
    }
    return s;
}

static void assert_starts(struct shop *s, int64_t quarantine, int64_t retries, int64_t dead)
{
    assert_int_equal(log_start(s, QUARANTINE), quarantine);
    assert_int_equal(log_start(s, RETRIES), retries);
    assert_int_equal(log_start(s, DEAD), dead);
}

static void test_records_stay_until_their_group_has_committed(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    commit(&s, "mail", RETRIES, 1);
    go_to_day(&s, 6);
    assert_starts(&s, 0, 0, 0); /* a processed retry has the usual retention */
    commit(&s, "print", DEAD, 3);
    commit(&s, "mail.dead.mail", DEAD, 3);
    commit(&s, "mail", DEAD, 4); /* beyond the end */
    go_to_day(&s, 400);
    assert_int_equal(log_start(&s, JOBS), 3);
    assert_starts(&s, 0, 1, 0);
    assert_int_equal(raised(&s, ALARM_QUARANTINE_AT_RISK, ALARM_DEAD_LETTERS_AT_RISK), 0);
    commit(&s, "mail", DEAD, 2);
    commit(&s, "mail.retry-1.mail", RETRIES, 3); /* as Spring does */
    world_run_ms(s.w, SETTLE_MS);
    assert_starts(&s, 0, 3, 2);
    world_free(s.w);
}

static void delete_offset(struct shop *s, const char *group, const char *topic)
{
    struct wire_offset_delete_request_partition p = {0};
    struct wire_offset_delete_request_topic t = {
        .name = slice_str(topic), .partitions = &p, .partitions_n = 1};
    struct wire_offset_delete_request req = {
        .group_id = slice_str(group), .topics = &t, .topics_n = 1};
    const struct wire_offset_delete_response *r =
        world_call(s->w, s->conn, WIRE_OFFSET_DELETE, 0, &req);
    assert_true(r->error_code == 0 && r->topics[0].partitions[0].error_code == 0);
}

static void test_deleted_offsets_do_not_count(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    commit(&s, "mail", DEAD, 3);
    world_run_ms(s.w, SETTLE_MS);
    delete_offset(&s, "mail", DEAD);
    world_run_ms(s.w, COMMITTED_VALID_MS);
    go_to_day(&s, 30);
    assert_starts(&s, 0, 0, 0);
    world_free(s.w);
}

static void test_a_queue_can_process_its_dead_letters(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    struct worker a = worker_of(s.w, "a");
    a.topic = DEAD;
    assert_string_equal(take(&a, 9), "0-2x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&a, 2, 2, QUEUE_ACCEPT), 0);
    go_to_day(&s, 30);
    assert_starts(&s, 0, 0, 1);
    world_free(s.w);
}

static void check_limit_of_days(struct shop *s, int64_t days)
{
    go_to_day(s, days * 7 / 10);
    assert_int_equal(raised(s, ALARM_QUARANTINE_AT_RISK, ALARM_DEAD_LETTERS_AT_RISK), 0);
    go_to_day(s, days * 9 / 10);
    assert_int_equal(raised(s, ALARM_QUARANTINE_AT_RISK, ALARM_DEAD_LETTERS_AT_RISK), 3);
    assert_true(metrics_have(s, "writ_retry_at_risk_partitions{topic=\"" DEAD "\"} 1\n"));
    assert_starts(s, 0, 0, 0);
    go_to_day(s, days + 1);
    assert_starts(s, 3, 3, 3);
    assert_int_equal(raised(s, ALARM_QUARANTINE_AT_RISK, ALARM_DEAD_LETTERS_AT_RISK), 0);
    world_free(s->w);
}

#define POLICY(max)                                                                                \
    "{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"shop.\",\"retention\":{\"max\":\"" max "\"}" \
    "}"

static int set_quarantine_retention(struct shop *s, const char *ms)
{
    struct view_config setting = {SLICE_LIT("retention.ms"), slice_str(ms)};
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT(QUARANTINE);
    r->topic.config = &setting;
    r->topic.config_n = 1;
    struct result *result = world_request(s->w, r);
    int code = result->code;
    result_free(result);
    mem_free(result);
    return code;
}

static void test_a_policy_limits_them_after_an_alarm(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    world_apply(s.w, "[" POLICY("30d") "]");
    assert_int_equal(set_quarantine_retention(&s, "-1"), ERR_DENIED);
    assert_int_equal(set_quarantine_retention(&s, "2592000001"), ERR_DENIED);
    assert_int_equal(set_quarantine_retention(&s, "1000"), 0); /* without effect */
    check_limit_of_days(&s, 30);
}

static void assert_shown_retention(struct shop *s, const char *ms)
{
    struct slice key = SLICE_LIT("retention.ms");
    struct wire_describe_configs_request_resource resource = {2, SLICE_LIT(QUARANTINE), &key, 1};
    struct wire_describe_configs_request req = {.resources = &resource, .resources_n = 1};
    const struct wire_describe_configs_response *r =
        world_call(s->w, world_connect(s->w), WIRE_DESCRIBE_CONFIGS, 4, &req);
    assert_int_equal(r->results[0].configs_n, 1);
    assert_true(slice_eq_str(r->results[0].configs[0].value, ms));
}

static void test_a_quarantine_shows_its_setting_or_a_lower_limit(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    assert_shown_retention(&s, "604800000");
    world_free(s.w);
    s = open_with_records(
        STRICT ",\"retention\":{\"time\":\"2d\"},"
               "\"personal\":{\"mode\":\"label\",\"subject\":\"key\"},\"index\":[\"key\"]");
    assert_shown_retention(&s, "172800000");
    world_free(s.w);
}

static void test_personal_data_limits_them_after_an_alarm(void **state)
{
    (void)state;
    struct shop s = open_with_records(
        STRICT ",\"retention\":{\"time\":\"20d\"},"
               "\"personal\":{\"mode\":\"label\",\"subject\":\"key\"},\"index\":[\"key\"]");
    check_limit_of_days(&s, 20);
}

static void test_a_limit_below_their_age_needs_a_guard(void **state)
{
    (void)state;
    struct shop s = open_with_records(STRICT);
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    struct request *r = request_new(REQUEST_APPLY);
    assert_int_equal(json_parse(&doc, SLICE_LIT(POLICY("5s")), NULL, NULL), 0);
    r->apply.documents = mem_zalloc(r->apply.documents_n = 1, sizeof *r->apply.documents);
    r->apply.documents->document = document_parse(&doc, 0, &errors);
    world_run_ms(s.w, 6000);
    struct result *result = world_request(s.w, r);
    assert_int_not_equal(result->code, 0);
    assert_non_null(
        strstr(bytes_cstr(&result->body), "records of " QUARANTINE " that are older than 5s"));
    result_free(result);
    mem_free(result);
    json_free(&doc);
    world_free(s.w);
}

/* ---- dead letters whose records have expired ---- */

static void crash(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

/* The records a, b and c are dead letters, and have left the topic. */
static struct shop open_with_expired_letters(struct worker *a, const char *fields)
{
    struct shop s = open_jobs(1, fields);
    *a = worker_of(s.w, "a");
    put_jobs(&s, 0, "abcd");
    assert_string_equal(take(a, 9), "0-3x1");
    assert_int_equal(answer(a, 3, 3, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(a, 0, 2, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    go_to_day(&s, 30);
    assert_int_equal(log_start(&s, JOBS), 4);
    return s;
}

static void test_a_late_redrive_delivers_copies(void **state)
{
    (void)state;
    struct worker a;
    struct shop s = open_with_expired_letters(&a, "");
    struct client_fetched got[2];
    assert_int_equal(redrive(&s, 0)->missing, 0);
    assert_true(redrive(&s, 0)->is_repeat);
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_string_equal(a.values, "a,");
    assert_int_equal(answer(&a, 0, 0, QUEUE_ACCEPT), 0);
    crash(&s);
    go_to_day(&s, 60); /* the copies are kept too */
    assert_string_equal(take(&a, 9), "1-2x1");
    assert_string_equal(a.values, "b,c,");
    assert_int_equal(answer(&a, 1, 1, QUEUE_ACCEPT), 0);
    assert_int_equal(log_start(&s, RETRIES), 0);

    /* A copy can become a dead letter again, and return again. */
    assert_int_equal(answer(&a, 2, 2, QUEUE_REJECT), 0);
    world_run_ms(s.w, 2000);
    assert_int_equal(log_start(&s, RETRIES), 3);
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 3, got, 2), 1);
    assert_true(slice_eq_str(got->value, "c") && slice_eq_str(header_of(got, "id"), "c"));
    assert_int_equal(redrive(&s, 3)->missing, 0);
    assert_string_equal(take(&a, 9), "2-2x1");
    assert_true(metrics_have(&s, "\nwrit_queue_lost_records_total 0\n"));
    assert_int_equal(client_list_offset(s.w, s.conn, JOBS, 0, -1), 4);
    world_free(s.w);
}

static void test_a_copy_that_an_earlier_version_accepts_returns(void **state)
{
    (void)state;
    struct worker a;
    struct shop s = open_with_expired_letters(&a, "");
    apply_jobs(&s, ",\"headers\":{\"required\":[\"new\"]}");
    assert_int_equal(redrive(&s, 0)->missing, 0);
    a.wait_ms = 5000;
    assert_string_equal(take(&a, 9), "0-2x1");
    world_free(s.w);
}

static void test_a_copy_that_the_contract_rejects_stays_a_dead_letter(void **state)
{
    (void)state;
    struct worker a;
    struct shop s = open_with_expired_letters(&a, ",\"mode\":\"shadow\"");
    struct client_fetched got[4];
    apply_jobs(&s, ",\"headers\":{\"required\":[\"new\"]}");
    assert_int_equal(redrive(&s, 0)->missing, 0);
    assert_string_equal(take(&a, 9), "");
    assert_int_equal(client_read_all(s.w, s.conn, DEAD, 0, 3, got, 4), 3);
    assert_true(metrics_have(&s, "\nwrit_queue_lost_records_total 0\n"));
    world_free(s.w);
}

static void test_a_queue_goes_on_when_its_copies_are_deleted(void **state)
{
    (void)state;
    struct worker a;
    struct shop s = open_with_expired_letters(&a, "");
    assert_int_equal(redrive(&s, 0)->missing, 0);
    world_apply(s.w, "[" POLICY("30d") "]");
    go_to_day(&s, 70);
    assert_int_equal(log_start(&s, RETRIES), 3);
    crash(&s);
    put_jobs(&s, 0, "e");
    a.wait_ms = 5000;
    assert_string_equal(take(&a, 9), "4-4x1");
    assert_true(metrics_have(&s, "\nwrit_queue_lost_records_total 3\n"));
    world_free(s.w);
}

/* ---- their room ---- */

static void set_disk(struct shop *s, uint64_t total_bytes)
{
    world_set_space(s->w, total_bytes / 2, 0);
    world_run_ms(s->w, SETTLE_MS);
}

static unsigned room_alarms(struct shop *s)
{
    world_run_ms(s->w, SETTLE_MS);
    return raised(s, ALARM_KEPT_ROOM_NEARLY_FULL, ALARM_KEPT_ROOM_FULL);
}

/* The team has room for about 100 KiB. */
static void check_room(struct shop *s, const char *more_room)
{
    struct worker a = worker_of(s->w, "a");
    struct client_fetched got[2];
    struct client_outcome refused;
    int n = 0;
    shop_apply(s, OTHER_TEAM);
    create(s, RETRIES);
    put_jobs(s, 0, "ab");
    assert_int_equal(room_alarms(s), 0);
    for (; n < 65; n++)
        assert_int_equal(send_record(s, JOBS, NULL).error, 0);
    assert_int_equal(room_alarms(s), 1);
    while ((refused = send_record(s, JOBS, NULL)).error == 0)
        assert_in_range(++n, 65, 80);
    assert_int_equal(refused.error, WIRE_E_INVALID_RECORD);
    assert_non_null(strstr(refused.message, "key.required"));
    assert_non_null(strstr(refused.message, "not quarantined"));
    assert_int_equal(room_alarms(s), 2);
    assert_int_equal(send_record(s, JOBS, "valid").error, 0);
    assert_int_equal(send_record(s, "shop.other", NULL).error, 0);
    assert_int_equal(send_record(s, DEAD, "k").error, WIRE_E_NOT_ENOUGH_REPLICAS);

    /* The queue works until it has a dead letter, and then waits. */
    assert_string_equal(take(&a, 1), "0-0x1");
    assert_int_equal(answer(&a, 0, 0, QUEUE_REJECT), 0);
    world_run_ms(s->w, 100);
    assert_string_equal(take(&a, 1), "");
    assert_int_equal(raised(s, ALARM_QUEUE_LETTERS_LACK_ROOM, ALARM_QUEUE_LOST), 1);
    assert_int_equal(client_list_offset(s->w, s->conn, DEAD, 0, -1), 0);

    world_apply(s->w, more_room);
    assert_int_equal(room_alarms(s), 0);
    assert_int_equal(client_read_all(s->w, s->conn, DEAD, 0, 0, got, 2), 1);
    assert_string_equal(take(&a, 1), "1-1x1");
    assert_int_equal(send_record(s, JOBS, NULL).error, 0);
    world_free(s->w);
}

#define QUOTA(size)                                                                                \
    "[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"team:orders\",\"storage\":\"" size "\"}]"

static void test_a_team_may_fill_a_tenth_of_a_disk(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, STRICT);
    set_disk(&s, 1000 * KIB);
    check_room(&s, QUOTA("1MiB"));
}

static void test_they_count_in_a_quota(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, STRICT);
    world_apply(s.w, QUOTA("116KiB"));
    check_room(&s, QUOTA("1MiB"));
}

static void test_processed_retries_need_no_room(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, STRICT);
    set_disk(&s, 1000 * KIB);
    create(&s, RETRIES);
    for (int round = 1; round <= 3; round++) {
        for (int i = 0; i < 50; i++)
            assert_int_equal(send_record(&s, RETRIES, "k").error, 0);
        commit(&s, "mail", RETRIES, 50 * round);
        world_run_ms(s.w, SETTLE_MS);
        assert_int_equal(room_alarms(&s), 0);
    }
    world_crash(s.w);
    world_start(s.w, NULL);
    set_disk(&s, 1000 * KIB);
    s.conn = world_connect(s.w);
    assert_int_equal(send_record(&s, RETRIES, "k").error, 0);
    assert_int_equal(room_alarms(&s), 0);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_records_stay_until_their_group_has_committed),
        cmocka_unit_test(test_deleted_offsets_do_not_count),
        cmocka_unit_test(test_a_queue_can_process_its_dead_letters),
        cmocka_unit_test(test_a_quarantine_shows_its_setting_or_a_lower_limit),
        cmocka_unit_test(test_a_policy_limits_them_after_an_alarm),
        cmocka_unit_test(test_personal_data_limits_them_after_an_alarm),
        cmocka_unit_test(test_a_limit_below_their_age_needs_a_guard),
        cmocka_unit_test(test_a_late_redrive_delivers_copies),
        cmocka_unit_test(test_a_copy_that_an_earlier_version_accepts_returns),
        cmocka_unit_test(test_a_copy_that_the_contract_rejects_stays_a_dead_letter),
        cmocka_unit_test(test_a_queue_goes_on_when_its_copies_are_deleted),
        cmocka_unit_test(test_a_team_may_fill_a_tenth_of_a_disk),
        cmocka_unit_test(test_they_count_in_a_quota),
        cmocka_unit_test(test_processed_retries_need_no_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
