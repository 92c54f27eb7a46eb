/* What a rejected batch costs: its valid records, the batches after it, and the reason. */
#include "governed.h"
#include "harness/inside.h"

#include "broker/partitions/partition.h"
#include "broker/sessions/conn.h"
#include "catalogue/history/partition_history.h"

#define STRICT "shop.strict"

enum { AGAIN = WIRE_E_NOT_LEADER_OR_FOLLOWER, BAD = WIRE_E_INVALID_RECORD };
enum { GAP = WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER, PID = 7, RECORDS_MAX = 1000, PAUSE_MS = 500 };

static void set_contract(struct shop *s, const char *mode)
{
    char document[400];
    (void)snprintf(document, sizeof document,
                   ",{\"kind\":\"Topic\",\"name\":\"" STRICT "\",\"team\":\"orders\",\"mode\":"
                   "\"%s\",\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"number\"}},"
                   "\"timestamp\":{\"past\":\"forever\"}}",
                   mode);
    shop_apply(s, document);
}

static struct shop open_strict(void)
{
    struct shop s = shop_open_seed(1);
    set_contract(&s, "enforce");
    return s;
}

/* One record for each character: a digit is valid, and `x` is not. The same arguments give the same
 * bytes. */
static struct bytes batch_of(int64_t id, int32_t sequence, const char *text)
{
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = id;
    builder.producer_epoch = id < 0 ? -1 : 0;
    builder.base_sequence = sequence;
    for (const char *at = text; *at; at++)
        wire_batch_builder_add(&builder, 1, SLICE_NULL,
                               *at == 'x' ? SLICE_LIT("true") : slice_of(at, 1), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&builder, &batch, NULL), 0);
    wire_batch_builder_free(&builder);
    return batch;
}

static struct client_outcome send_as(struct shop *s, int64_t id, int32_t sequence, const char *text)
{
    struct bytes batch = batch_of(id, sequence, text);
    struct client_outcome o = client_produce_batch(s->w, s->conn, STRICT, 0, bytes_slice(&batch));
    bytes_free(&batch);
    return o;
}

#define EXPECT(s, sequence, text, expected)                                                        \
    assert_int_equal(send_as(s, PID, sequence, text).error, expected)

/* Repeats the batch while it gets a retriable error. Returns the final error. */
static int16_t insist(struct shop *s, int32_t sequence, const char *text)
{
    for (int ms = 0; ms < 2 * BROKER_GAP_MS; ms += PAUSE_MS) {
        int16_t error = send_as(s, PID, sequence, text).error;
        if (error != AGAIN)
            return error;
        world_run_ms(s->w, PAUSE_MS);
    }
    return AGAIN;
}

static int64_t stored(struct shop *s)
{
    return client_list_offset(s->w, s->conn, STRICT, 0, -1);
}

static void restart(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void connect_as(struct shop *s, const char *name, const char *version)
{
    struct wire_api_versions_request request = wire_api_versions_request_default;
    request.client_software_name = slice_str(name);
    request.client_software_version = slice_str(version);
    s->conn = world_connect(s->w);
    assert_non_null(world_call(s->w, s->conn, WIRE_API_VERSIONS, 3, &request));
}

static const struct topic_row *row_of(struct shop *s)
{
    return topic_by_name(world_broker(s->w), SLICE_LIT(STRICT));
}

static void test_valid_records_of_a_rejected_batch_are_counted(void **state)
{
    static const struct {
        size_t first, invalid;
    } cases[] = {{500, 1}, {0, 150}, {0, RECORDS_MAX}};
    char text[RECORDS_MAX + 1] = {0};
    struct shop s = open_strict();
    uint64_t valid = 0;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        memset(text, '1', RECORDS_MAX);
        memset(text + cases[i].first, 'x', cases[i].invalid);
        assert_int_equal(send_as(&s, -1, -1, text).error, BAD);
        valid += RECORDS_MAX - cases[i].invalid;
        assert_int_equal(row_of(&s)->counters.neighbours, valid);
    }
    assert_int_equal(row_of(&s)->counters.verdict[VERDICT_PAYLOAD_INVALID],
                     1 + 2 * ADMIT_REFUSALS_MAX);
    set_contract(&s, "quarantine");
    assert_int_equal(send_as(&s, -1, -1, "1x1").error, 0);
    assert_int_equal(row_of(&s)->counters.neighbours, valid);
    world_free(s.w);
}

static void test_a_repeated_batch_may_skip_rejected_numbers(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "x", BAD); /* the partition does not know the producer yet */
    EXPECT(&s, 1, "1", AGAIN);
    EXPECT(&s, 1, "1", 0);
    for (int32_t i = 2; i < 62; i += 2)
        EXPECT(&s, i, "1x", BAD);
    EXPECT(&s, 62, "2", AGAIN);
    EXPECT(&s, 62, "2", 0);
    /* Five batches in flight. */
    EXPECT(&s, 63, "x", BAD);
    EXPECT(&s, 64, "3", AGAIN);
    EXPECT(&s, 65, "x", BAD);
    EXPECT(&s, 66, "4", AGAIN);
    EXPECT(&s, 67, "5", AGAIN);
    EXPECT(&s, 66, "4", AGAIN); /* it must not overtake */
    EXPECT(&s, 64, "3", 0);
    EXPECT(&s, 66, "4", 0);
    EXPECT(&s, 67, "5", 0);
    restart(&s); /* the log has gaps now */
    assert_int_equal(send_as(&s, PID, 64, "3").base_offset, 2);
    EXPECT(&s, 68, "6", 0);
    assert_int_equal(stored(&s), 6);
    world_free(s.w);
}

static void test_a_client_that_reuses_the_numbers_skips_nothing(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "1", 0);
    EXPECT(&s, 1, "x", BAD);
    EXPECT(&s, 2, "2", AGAIN);
    EXPECT(&s, 2, "3", AGAIN); /* another batch with this number is no repetition */
    /* The first batch with a reused number must be sent again, and is not overtaken. */
    world_set_space(s.w, 0, 1 << 20);
    EXPECT(&s, 1, "2", WIRE_E_NOT_ENOUGH_REPLICAS);
    world_set_space(s.w, 1U << 30, 1 << 20);
    EXPECT(&s, 2, "3", WIRE_E_NOT_ENOUGH_REPLICAS);
    EXPECT(&s, 2, "3", WIRE_E_NOT_ENOUGH_REPLICAS);
    EXPECT(&s, 1, "2", 0);
    EXPECT(&s, 2, "3", 0);
    assert_int_equal(stored(&s), 3);
    world_free(s.w);
}

/* The responses are lost, so the client does not know of the rejection, and sends both again. */
static void test_a_rejected_batch_is_sent_again(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "1", 0);
    for (int ms = 0; ms < 2 * BROKER_GAP_UNKNOWN_MS; ms += PAUSE_MS) {
        s.conn = world_connect(s.w);
        EXPECT(&s, 1, "x", BAD);
        EXPECT(&s, 2, "2", AGAIN);
        world_run_ms(s.w, PAUSE_MS);
    }
    set_contract(&s, "shadow");
    s.conn = world_connect(s.w);
    EXPECT(&s, 2, "2", AGAIN); /* on another connection it proves nothing */
    EXPECT(&s, 1, "x", 0);
    EXPECT(&s, 2, "2", 0);
    assert_int_equal(stored(&s), 3);
    world_free(s.w);
}

static void test_a_skipped_batch_is_never_acknowledged(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "x", BAD);
    assert_int_equal(insist(&s, 1, "1"), 0);
    set_contract(&s, "shadow");
    EXPECT(&s, 0, "x", GAP);
    assert_int_equal(stored(&s), 1);
    world_free(s.w);
}

static void test_a_rejection_that_this_leader_has_not_seen(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "1", 0);
    EXPECT(&s, 2, "2", GAP); /* this leader has seen all batches, and rejected none */
    EXPECT(&s, 1, "x", BAD);
    restart(&s);
    int64_t began_ms = world_now_ms(s.w);
    assert_int_equal(insist(&s, 2, "2"), 0);
    assert_true(world_now_ms(s.w) - began_ms >= BROKER_GAP_UNKNOWN_MS);
    for (int32_t i = 3; i < 3 + TXN_BATCHES; i++)
        EXPECT(&s, i, "3", 0);
    assert_int_equal(insist(&s, 20, "4"), GAP);
    world_free(s.w);
}

static void test_a_gap_that_may_be_a_loss_is_reported(void **state)
{
    struct shop s = open_strict();
    (void)state;
    EXPECT(&s, 0, "1", 0);
    restart(&s);
    /* A single node has no unclean election, so the view is changed in place. */
    const struct partition *p = row_of(&s)->partition[0];
    struct history_change change = {p->leader_epoch + 1, HISTORY_BY_ELECTION, 1, 0};
    struct partition_history history = {.change = &change, .n = 1};
    struct view_topic *topic = (struct view_topic *)(uintptr_t)p->topic->view;
    topic->history = &history;
    assert_int_equal(insist(&s, 2, "2"), GAP);
    change = (struct history_change){0, HISTORY_BY_RESTORE, 1, 0};
    assert_int_equal(insist(&s, 2, "2"), GAP);
    change.offset = 0; /* the producer has written since */
    assert_int_equal(insist(&s, 2, "2"), 0);
    topic->history = NULL;
    world_free(s.w);
}

static void test_java_gets_the_reason_in_a_retriable_error_first(void **state)
{
    const struct world_rejection *entry;
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "3.9.0");
    EXPECT(&s, 0, "x", BAD);                                /* its own error has the reason */
    assert_int_equal(send_as(&s, -1, -1, "1x").error, BAD); /* it may have no retries */
    struct client_outcome o = send_as(&s, PID, 0, "1x1");
    assert_int_equal(o.error, WIRE_E_CORRUPT_MESSAGE);
    assert_non_null(strstr(o.message, "payload.invalid"));
    o = send_as(&s, PID, 0, "1x1");
    assert_int_equal(o.error, BAD);
    assert_int_equal(o.record_errors_n, 1);
    assert_int_equal(world_rejections(s.w, &entry), 3);
    assert_int_equal(row_of(&s)->counters.neighbours, 3);
    EXPECT(&s, 0, "2x", BAD); /* the reason is in the log already */
    world_sleep_ms(s.w, 61000);
    EXPECT(&s, 0, "2x", WIRE_E_CORRUPT_MESSAGE);
    world_free(s.w);
}

static void test_kafka_python_is_made_to_take_a_new_id(void **state)
{
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "kafka-python", "3.0.12");
    assert_int_equal(send_as(&s, -1, -1, "x").error, BAD);
    struct client_outcome o = send_as(&s, PID, 0, "1x");
    assert_int_equal(o.error, GAP);
    assert_int_equal(o.record_errors_n, 2);
    assert_int_equal(o.record_error_index[0], 1);
    assert_int_equal(o.record_error_index[1], 1);
    EXPECT(&s, 2, "2", 0); /* it was in flight, and would not be sent again */
    connect_as(&s, "kafka-python", "3.1.0");
    EXPECT(&s, 3, "x", BAD);
    EXPECT(&s, 4, "2", AGAIN);
    world_free(s.w);
}

enum { SPLIT = WIRE_E_MESSAGE_TOO_LARGE };

static void test_java_splits_until_the_invalid_record_is_alone(void **state)
{
    const struct world_rejection *entry;
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "4.2.0");
    struct client_outcome o = send_as(&s, PID, 0, "12x3");
    assert_int_equal(o.error, SPLIT);
    assert_non_null(strstr(o.message, "payload.invalid"));
    assert_int_equal(o.record_errors_n, 0);
    assert_true(wire_error_is_retriable(send_as(&s, PID, 4, "4").error)); /* it was in flight */
    EXPECT(&s, 0, "12x3", SPLIT);
    EXPECT(&s, 0, "12", 0);
    EXPECT(&s, 2, "x3", SPLIT);
    assert_int_equal(world_rejections(s.w, &entry), 0);
    EXPECT(&s, 2, "x", BAD);
    EXPECT(&s, 2, "3", 0);
    EXPECT(&s, 3, "4", 0);
    assert_int_equal(stored(&s), 4);
    assert_int_equal(world_rejections(s.w, &entry), 1);
    assert_int_equal(row_of(&s)->counters.records_in, 4);
    assert_int_equal(row_of(&s)->counters.verdict[VERDICT_PAYLOAD_INVALID], 1);
    assert_int_equal(row_of(&s)->counters.neighbours, 0);
    assert_int_equal(world_broker(s.w)->metrics.produce_error[SPLIT], 0);
    world_free(s.w);
}

static void test_only_known_versions_must_split(void **state)
{
    static const struct {
        const char *name, *version;
        bool splits;
    } cases[] = {
        {"apache-kafka-java", "4.2.0", true},      {"apache-kafka-java", "4.10.11", true},
        {"apache-kafka-java", "4.1.2", false},     {"apache-kafka-java", "3.9.2", false},
        {"apache-kafka-java", "7.9.0-ccs", false}, {"apache-kafka-java", "5.5.0", false},
        {"apache-kafka-java", "unknown", false},   {"apache-kafka-java", "4.2.0-SNAPSHOT", false},
        {"apache-kafka-java", "4.2", false},       {"apache-kafka-java", "44.2.0", false},
        {"kafka-python", "3.0.12", false},         {"librdkafka", "4.2.0", false},
    };
    struct shop s = open_strict();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        connect_as(&s, cases[i].name, cases[i].version);
        assert_int_equal(send_as(&s, PID + (int64_t)i, 0, "1x").error == SPLIT, cases[i].splits);
    }
    world_free(s.w);
}

static void test_a_split_must_be_able_to_save_a_record(void **state)
{
    char text[ADMIT_REFUSALS_MAX + 3] = {0};
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "4.3.1");
    assert_int_equal(send_as(&s, -1, -1, "1x").error, BAD); /* the pieces could be overtaken */
    EXPECT(&s, 0, "xx", BAD);
    memset(text, 'x', sizeof text - 1);
    assert_int_not_equal(send_as(&s, PID, 0, text).error, SPLIT);
    text[sizeof text - 2] = '1'; /* beyond the records that a response lists */
    EXPECT(&s, 0, text, SPLIT);
    world_free(s.w);
}

static void test_a_batch_that_returns_unsplit_is_rejected(void **state)
{
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "4.3.1");
    EXPECT(&s, 0, "1x", SPLIT);
    EXPECT(&s, 0, "1x", SPLIT);
    EXPECT(&s, 0, "1x", WIRE_E_CORRUPT_MESSAGE);
    struct client_outcome o = send_as(&s, PID, 0, "1x");
    assert_int_equal(o.error, BAD);
    assert_int_equal(o.record_errors_n, 1);
    assert_int_equal(row_of(&s)->counters.neighbours, 1);
    EXPECT(&s, 0, "12x", SPLIT);
    world_free(s.w);
}

static void test_records_that_are_sent_again_count_once_as_usage(void **state)
{
    char text[RECORDS_MAX + 1] = {0};
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "4.3.1");
    const struct conn *c = idmap_get(&world_broker(s.w)->sessions.conns, s.conn);
    memset(text, '1', RECORDS_MAX);
    text[0] = 'x';
    int64_t before = c->holder->used[USAGE_BYTES_IN];
    EXPECT(&s, 0, text, SPLIT);
    int64_t once = c->holder->used[USAGE_BYTES_IN] - before;
    assert_int_not_equal(send_as(&s, PID, RECORDS_MAX, text + 1).error, 0); /* it was in flight */
    EXPECT(&s, 0, text, SPLIT);
    EXPECT(&s, 0, "x", BAD);
    EXPECT(&s, 0, text + 1, 0);
    EXPECT(&s, RECORDS_MAX - 1, text + 1, 0);
    assert_true(once > RECORDS_MAX);
    assert_in_range(c->holder->used[USAGE_BYTES_IN] - before, 2 * once, 2 * once + once / 10);
    world_free(s.w);
}

static void test_librdkafka_gets_a_single_error_twice(void **state)
{
    struct shop s = open_strict();
    (void)state;
    assert_int_equal(send_as(&s, -1, -1, "1x1").record_errors_n, 1);
    connect_as(&s, "confluent-kafka-python", "2.15.1-rdkafka-2.15.1");
    struct client_outcome o = send_as(&s, -1, -1, "1x1");
    assert_int_equal(o.error, BAD);
    assert_int_equal(o.record_errors_n, 2);
    assert_int_equal(o.record_error_index[0], 1);
    assert_int_equal(o.record_error_index[1], 1);
    assert_int_equal(row_of(&s)->counters.verdict[VERDICT_PAYLOAD_INVALID], 2);
    assert_int_equal(send_as(&s, -1, -1, "x1x1x").record_errors_n, 3);
    assert_int_equal(send_as(&s, -1, -1, "x").record_errors_n, 1); /* it keeps the error's code */
    world_free(s.w);
}

static void test_splitting_has_no_time_limit(void **state)
{
    struct shop s = open_strict();
    (void)state;
    connect_as(&s, "apache-kafka-java", "4.3.1");
    for (int32_t i = 0; i < 30; i++) {
        EXPECT(&s, i, "1x", SPLIT);
        world_run_ms(s.w, 5000);
        EXPECT(&s, i, "1", 0);
        EXPECT(&s, i + 1, "x", BAD);
    }
    world_free(s.w);
}

/* ---- producers that would lose the valid records ---- */

static void assert_values(struct shop *s, const char *topic, const char *expected)
{
    struct client_fetched got[32];
    char values[33] = {0};
    size_t n = client_read_gaps(s->w, s->conn, topic, 0, 0, got, 32);
    for (size_t i = 0; i < n; i++)
        values[i] = (char)got[i].value.p[0];
    assert_string_equal(values, expected);
}

static void send_without_acks(struct shop *s, const char *text)
{
    struct bytes batch = batch_of(-1, -1, text);
    client_send_batch(s->w, s->conn, STRICT, 0, bytes_slice(&batch), 0, 7);
    bytes_free(&batch);
}

static void test_acks_0_stores_the_valid_records(void **state)
{
    enum { MANY = 3 * ADMIT_REFUSALS_MAX };
    char many[MANY + 2] = {0};
    const struct world_rejection *entry;
    struct shop s = open_strict();
    (void)state;
    memset(many, 'x', MANY);
    many[MANY] = '6';
    send_without_acks(&s, "12");
    send_without_acks(&s, "x3x4x");
    send_without_acks(&s, "xx");
    send_without_acks(&s, "5");
    send_without_acks(&s, many);
    world_run_ms(s.w, 500);
    assert_false(world_closed(s.w, s.conn));
    assert_values(&s, STRICT, "123456");
    assert_int_equal(stored(&s), 2 + 5 + 1 + MANY + 1); /* "xx" has left nothing */
    assert_int_equal(world_rejections(s.w, &entry), 5 + MANY);
    assert_int_equal(row_of(&s)->counters.verdict[VERDICT_PAYLOAD_INVALID], 5 + MANY);
    assert_int_equal(row_of(&s)->counters.verdict[VERDICT_ACCEPTED], 6);
    assert_int_equal(row_of(&s)->counters.neighbours, 0);
    set_contract(&s, "quarantine");
    send_without_acks(&s, "7x8");
    world_run_ms(s.w, 500);
    assert_values(&s, STRICT, "12345678");
    assert_values(&s, STRICT ".quarantine", "t");
    world_free(s.w);
}

static void connect_as_source_task(struct shop *s, const char *version)
{
    connect_as(s, "apache-kafka-java", version);
    world_conn_find(s->w, s->conn)->client_id = "connector-producer-rows-0";
}

static void test_connect_loses_no_valid_record_if_it_cannot_split(void **state)
{
    const struct world_rejection *entry;
    struct shop s = open_strict();
    (void)state;
    connect_as_source_task(&s, "4.3.1"); /* by default without idempotence */
    struct client_outcome o = send_as(&s, -1, -1, "1x2");
    assert_int_equal(o.error, BAD);
    assert_non_null(strstr(o.message, "stored, but reported as failed"));
    assert_non_null(strstr(o.record_error[1], "payload.invalid"));
    assert_int_equal(send_as(&s, -1, -1, "xx").error, BAD);
    assert_int_equal(stored(&s), 3);

    EXPECT(&s, 0, "3x", SPLIT); /* too small to be split */
    EXPECT(&s, 0, "3x", SPLIT);
    EXPECT(&s, 0, "3x", BAD);

    connect_as_source_task(&s, "3.9.2");
    for (int attempt = 0; attempt < 2; attempt++) /* the first response is lost */
        assert_int_equal(send_as(&s, PID + 1, 0, "4567x8").error, BAD);
    assert_values(&s, STRICT, "12345678");
    assert_int_equal(world_rejections(s.w, &entry), 5);
    assert_int_equal(row_of(&s)->counters.neighbours, 0);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_valid_records_of_a_rejected_batch_are_counted),
        cmocka_unit_test(test_a_repeated_batch_may_skip_rejected_numbers),
        cmocka_unit_test(test_a_client_that_reuses_the_numbers_skips_nothing),
        cmocka_unit_test(test_a_rejected_batch_is_sent_again),
        cmocka_unit_test(test_a_skipped_batch_is_never_acknowledged),
        cmocka_unit_test(test_a_rejection_that_this_leader_has_not_seen),
        cmocka_unit_test(test_a_gap_that_may_be_a_loss_is_reported),
        cmocka_unit_test(test_java_gets_the_reason_in_a_retriable_error_first),
        cmocka_unit_test(test_kafka_python_is_made_to_take_a_new_id),
        cmocka_unit_test(test_java_splits_until_the_invalid_record_is_alone),
        cmocka_unit_test(test_only_known_versions_must_split),
        cmocka_unit_test(test_a_split_must_be_able_to_save_a_record),
        cmocka_unit_test(test_a_batch_that_returns_unsplit_is_rejected),
        cmocka_unit_test(test_records_that_are_sent_again_count_once_as_usage),
        cmocka_unit_test(test_librdkafka_gets_a_single_error_twice),
        cmocka_unit_test(test_splitting_has_no_time_limit),
        cmocka_unit_test(test_acks_0_stores_the_valid_records),
        cmocka_unit_test(test_connect_loses_no_valid_record_if_it_cannot_split),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
