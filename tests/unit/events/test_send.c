/* Parsing requests that send records, and their queue, against a broker that the test plays. */
#include "events/send/batcher.h"
#include "policy/partitioner.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NDJSON "application/x-ndjson"

static const struct view_partition partitions[3];
static const struct view_topic topic = {.partition = partitions, .partitions_n = 3};

struct sent {
    struct send_request request;
    struct send_input in;
    struct wire_record_header field;
};

static void prepare(struct sent *s, const char *type, const char *body, const char *idempotency_key)
{
    *s = (struct sent){.field = {SLICE_LIT("idempotency-key"), slice_str(idempotency_key)}};
    s->in = (struct send_input){.topic = &topic,
                                .media_type = slice_str(type),
                                .body = slice_str(body),
                                .field = &s->field,
                                .fields_n = idempotency_key != NULL};
    send_prepare(&s->request, &s->in);
}

static void enqueue(struct batcher *q, struct sent *s, const char *lines,
                    const char *idempotency_key)
{
    prepare(s, NDJSON, lines, idempotency_key);
    for (size_t i = 0; i < s->request.records_n; i++)
        batcher_add(q, &s->request.record[i]);
}

/* The values of the next batch, which are single digits. */
static void expect_batch(struct batcher *q, const char *values)
{
    struct bytes batch = {0}, found = {0};
    struct send_request *done = NULL;
    struct wire_batch header;
    struct wire_record_iter it;
    struct wire_record record;
    if (batcher_next(q, SIZE_MAX, &batch, &done)) {
        assert_int_equal(wire_batch_parse(bytes_slice(&batch), &header, NULL), 0);
        wire_record_iter_init(&it, header.records, &header, true);
        while (wire_record_next(&it, &record, NULL) == 1)
            bytes_add_slice(&found, record.value);
    }
    assert_string_equal(bytes_cstr(&found), values);
    bytes_free(&batch);
    bytes_free(&found);
}

static void respond(struct batcher *q, int16_t error, int64_t base_offset,
                    struct wire_produce_outcome *outcome)
{
    struct send_request *done = NULL;
    struct wire_produce_response_partition response = {.error_code = error,
                                                       .base_offset = base_offset,
                                                       .log_append_time_ms = -1,
                                                       .outcomes = outcome,
                                                       .outcomes_n = outcome != NULL};
    batcher_response(q, &response, error == WIRE_E_REQUEST_TIMED_OUT, &done);
}

static void expect_response(struct sent *s, int status, const char *part)
{
    struct send_response response;
    assert_int_equal(s->request.open_n, 0);
    send_respond(&s->request, &s->in, &response);
    assert_int_equal(response.status, status);
    if (!strstr(bytes_cstr(&response.body), part))
        fail_msg("%s lacks %s", bytes_cstr(&response.body), part);
    bytes_free(&response.body);
    send_request_free(&s->request);
}

static void requests_share_a_batch_and_keep_their_order_around_a_rejection(void **state)
{
    (void)state;
    struct batcher q = {0};
    struct sent a, b, c;
    enqueue(&q, &a, "1\r\n\n2\n3", NULL);
    enqueue(&q, &b, "4", NULL);
    expect_batch(&q, "1234");
    enqueue(&q, &c, "5", NULL);
    respond(&q, WIRE_E_INVALID_RECORD, -1,
            &(struct wire_produce_outcome){
                .index = 1, .code = SLICE_LIT("payload.invalid"), .path = SLICE_LIT("/x")});
    expect_batch(&q, "1345");
    respond(&q, 0, 7, NULL);
    expect_response(
        &a, 422,
        "[{\"partition\":0,\"offset\":7},{\"status\":422,\"code\":\"payload.invalid\",\"path\":\"/"
        "x\",\"detail\":\"\"},{\"partition\":0,\"offset\":8}],\"index\":1,\"stored\":2}");
    expect_response(&b, 200, "{\"records\":[{\"partition\":0,\"offset\":9}]}");
    expect_response(&c, 200, "\"offset\":10");
    batcher_free(&q);
}

static void a_failure_half_way_says_what_is_stored(void **state)
{
    (void)state;
    struct batcher q = {0};
    struct sent a;
    enqueue(&q, &a, "1\n2\n3\n4\n5\n6\n7\n8", NULL);
    expect_batch(&q, "12345678");
    respond(&q, WIRE_E_MESSAGE_TOO_LARGE, -1, NULL);
    expect_batch(&q, "123");
    respond(&q, 0, 0, NULL);
    expect_batch(&q, "456");
    respond(&q, WIRE_E_REQUEST_TIMED_OUT, -1, NULL);
    expect_batch(&q, "");
    for (size_t i = 0; i < 8; i++)
        assert_int_equal(a.request.record[i].state, i < 3   ? SEND_STORED
                                                    : i < 6 ? SEND_IN_DOUBT
                                                            : SEND_FAILED);
    expect_response(&a, 503, "\"index\":3,\"stored\":3");
    batcher_free(&q);
}

static void a_late_response_does_not_touch_abandoned_records(void **state)
{
    (void)state;
    struct batcher q = {0};
    struct send_request *done = NULL;
    struct sent a, b;
    enqueue(&q, &a, "1", NULL);
    expect_batch(&q, "1");
    batcher_fail(&q, &(struct send_problem){.status = 503}, true, &done);
    assert_ptr_equal(done, &a.request);
    expect_response(&a, 503, "\"in_doubt\":true");
    enqueue(&q, &b, "2", NULL);
    respond(&q, 0, 0, NULL);
    assert_int_equal(b.request.open_n, 1);
    expect_batch(&q, "2");
    respond(&q, 0, INT64_MAX, NULL);
    expect_response(&b, 200, "\"offset\":9223372036854775807}");
    batcher_free(&q);
}

static void a_duplicate_within_a_batch_waits_for_its_first_copy(void **state)
{
    (void)state;
    struct batcher q = {0};
    struct sent a;
    enqueue(&q, &a, "1\n2\n3", NULL);
    expect_batch(&q, "123");
    respond(&q, WIRE_E_INVALID_RECORD, -1,
            &(struct wire_produce_outcome){.index = 2, .kind = WIRE_OUTCOME_LATER});
    expect_batch(&q, "12");
    respond(&q, 0, 0, NULL);
    expect_batch(&q, "3");
    respond(&q, WIRE_E_INVALID_RECORD, -1,
            &(struct wire_produce_outcome){.kind = WIRE_OUTCOME_DUPLICATE});
    expect_response(&a, 200, "{\"partition\":0,\"offset\":0,\"duplicate\":true}]");
    batcher_free(&q);
}

static void requests_with_one_idempotency_key_never_share_a_batch(void **state)
{
    (void)state;
    struct batcher q = {0};
    struct sent a, b, c;
    enqueue(&q, &a, "1", "k");
    enqueue(&q, &b, "2", "other");
    enqueue(&q, &c, "3\n4", "k");
    assert_int_equal(a.request.record[0].partition, c.request.record[1].partition);
    expect_batch(&q, "12");
    respond(&q, 0, 0, NULL);
    expect_batch(&q, "34");
    respond(&q, WIRE_E_INVALID_RECORD, -1,
            &(struct wire_produce_outcome){.kind = WIRE_OUTCOME_KEY_REUSED});
    expect_batch(&q, "");
    expect_response(&a, 200, "\"offset\":0");
    expect_response(&b, 200, "\"offset\":1");
    expect_response(&c, 422, "\"stored\":0");
    batcher_free(&q);
}

static void invalid_records_fail_alone(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"[7]", "must be a JSON object"},
        {"{}", "must have \\\"value\\\""},
        {"{\"value\":1,\"kye\":1}", "\\\"kye\\\" is not a member"},
        {"{\"value\":1,\"key\":1,\"key\":2}", "the same member twice"},
        {"{\"value_base64\":\"*\"}", "in base64"},
        {"{\"value\":1,\"tombstone\":true}", "\\\"tombstone\\\" must be"},
        {"{\"value\":1,\"headers\":{\"a\":1}}", "a string or null"},
        {"{\"value\":1,\"headers\":[3]}", "\\\"headers\\\" must be"},
        {"{\"value\":1,\"partition\":3}", "partition.unknown"},
        {"{\"value\":1,\"partition\":-1}", "\\\"partition\\\" must be"},
        {"{\"value\":1,\"time\":\"noon\"}", "\\\"time\\\" must be"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct sent s;
        prepare(&s, SEND_ENVELOPE_TYPE, cases[i][0], NULL);
        expect_response(&s, 422, cases[i][1]);
    }
}

static void a_member_has_one_value(void **state)
{
    (void)state;
    static const char v2[] = "application/vnd.kafka.json.v2+json", v3[] = "application/json";
    static const struct {
        enum send_dialect dialect;
        const char *type, *before, *after;
    } forms[] = {
        {SEND_NATIVE, SEND_ENVELOPE_TYPE,
         "{\"value\":1,\"headers\":[{\"name\":\"a\",\"value\":\"YQ==\",\"value\":", "}]}"},
        {SEND_PROXY_V2, v2, "{\"records\":[{\"value\":\"YQ==\"}],\"records\":[{\"value\":", "}]}"},
        {SEND_PROXY_V2, v2,
         "{\"records\":[{\"headers\":[{\"key\":\"a\",\"value\":\"YQ==\",\"value\":", "}]}]}"},
        {SEND_PROXY_V3, v3, "{\"value\":{\"type\":\"STRING\",\"data\":\"YQ==\",\"data\":", "}}"},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        for (size_t is_equal = 0; is_equal < 2; is_equal++) {
            struct bytes body = {0};
            struct send_request r = {0};
            bytes_printf(&body, "%s\"%s\"%s", forms[i].before,
                         is_equal ? "YQ==" : "Yg==", forms[i].after);
            send_prepare(&r, &(struct send_input){.dialect = forms[i].dialect,
                                                  .topic = &topic,
                                                  .media_type = slice_str(forms[i].type),
                                                  .body = bytes_slice(&body)});
            assert_int_equal(r.open_n, is_equal);
            send_request_free(&r);
            bytes_free(&body);
        }
    }
}

static void a_broken_string_spares_its_neighbours(void **state)
{
    (void)state;
    static const char *const broken[] = {"caf\xe9", "cut \\ud83d", "a\tb", "\\x", "\xf0\x9f"};
    static const struct {
        enum send_dialect dialect;
        const char *type, *before, *after;
    } forms[] = {
        {SEND_NATIVE, "application/json", "[1,{\"m\":\"", "\"},\"\\\"?\"]"},
        {SEND_NATIVE, SEND_ENVELOPE_TYPE, "[{\"value\":1},{\"value\":[\"", "\"]},{\"value\":3}]"},
        {SEND_NATIVE, SEND_ENVELOPE_TYPE, "[{\"value\":1},{\"value\":2,\"headers\":{\"h\":\"",
         "\"}},{\"value\":3}]"},
        {SEND_PROXY_V2, "application/vnd.kafka.json.v2+json",
         "{\"records\":[{\"value\":1},{\"key\":\"", "\",\"value\":2},{\"value\":3}]}"},
    };
    const struct wire_record_header split = {SLICE_LIT("split"), SLICE_LIT("true")};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        for (size_t k = 0; k < sizeof broken / sizeof *broken; k++) {
            struct bytes body = {0};
            struct send_request r = {0};
            bytes_printf(&body, "%s%s%s", forms[i].before, broken[k], forms[i].after);
            send_prepare(&r, &(struct send_input){.dialect = forms[i].dialect,
                                                  .topic = &topic,
                                                  .media_type = slice_str(forms[i].type),
                                                  .body = bytes_slice(&body),
                                                  .query = &split,
                                                  .query_n = 1});
            assert_int_equal(r.records_n, 3);
            assert_int_equal(r.open_n, 2);
            assert_int_equal(r.record[1].state, SEND_FAILED);
            send_request_free(&r);
            bytes_free(&body);
        }
    }
    struct sent s;
    prepare(&s, SEND_ENVELOPE_TYPE, "{\"idempotency_fingerprint\":\"\xe9\",\"records\":[]}", NULL);
    expect_response(&s, 400, "outside its records");
}

static void a_copied_page_can_be_partitioned_by_key(void **state)
{
    (void)state;
    const struct wire_record_header query[] = {{SLICE_LIT("partition_by_key"), SLICE_LIT("true")},
                                               {SLICE_LIT("partition"), SLICE_LIT("0")}};
    const int32_t expected[] = {7, key_partition(key_layout_of(NULL, 3), SLICE_LIT("k"))};
    for (size_t n = 0; n <= 2; n++) {
        struct send_request r = {0};
        send_prepare(
            &r, &(struct send_input){
                    .topic = &topic,
                    .media_type = SLICE_LIT(SEND_ENVELOPE_TYPE),
                    .body = SLICE_LIT(
                        "{\"items\":[{\"offset\":0,\"partition\":7,\"key\":\"k\",\"value\":1}]}"),
                    .query = query,
                    .query_n = n});
        if (n < 2)
            assert_int_equal(r.record[0].partition, expected[n]);
        assert_int_equal(r.problem.status, n < 2 ? 0 : 400);
        send_request_free(&r);
    }
}

static void a_latin1_attribute_is_told_the_remedy(void **state)
{
    (void)state;
    struct sent s = {.field = {SLICE_LIT("ce-subject"), SLICE_LIT("Z\xfcrich")}};
    s.in = (struct send_input){.topic = &topic, .field = &s.field, .fields_n = 1};
    send_prepare(&s.request, &s.in);
    expect_response(&s, 422, "percent-encode");
}

static void a_proxy_timestamp_counts_seconds(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t ms; /* -1 if it is rejected */
    } cases[] = {
        {"1612552482", 1612552482000},
        {"1612552482.123000000", 1612552482123},
        {"1.612552482123E9", 1612552482123},
        {"1612552482.9999", 1612552482999},
        {"1.001", 1001},
        {"0", 0},
        {"999999999", 999999999},
        {"1612552482123", 1612552482123},
        {"\"2021-02-05T19:14:42Z\"", 1612552482000},
        {"-0.5", -1},
        {"1e400", -1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes body = {0};
        struct send_request r = {0};
        bytes_printf(&body, "{\"timestamp\":%s}", cases[i].text);
        send_prepare(&r, &(struct send_input){.dialect = SEND_PROXY_V3,
                                              .topic = &topic,
                                              .media_type = SLICE_LIT("application/json"),
                                              .body = bytes_slice(&body)});
        assert_int_equal(r.record[0].state == SEND_FAILED ? -1 : r.record[0].time_ms, cases[i].ms);
        send_request_free(&r);
        bytes_free(&body);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_share_a_batch_and_keep_their_order_around_a_rejection),
        cmocka_unit_test(a_failure_half_way_says_what_is_stored),
        cmocka_unit_test(a_duplicate_within_a_batch_waits_for_its_first_copy),
        cmocka_unit_test(requests_with_one_idempotency_key_never_share_a_batch),
        cmocka_unit_test(a_late_response_does_not_touch_abandoned_records),
        cmocka_unit_test(invalid_records_fail_alone),
        cmocka_unit_test(a_member_has_one_value),
        cmocka_unit_test(a_latin1_attribute_is_told_the_remedy),
        cmocka_unit_test(a_copied_page_can_be_partitioned_by_key),
        cmocka_unit_test(a_broken_string_spares_its_neighbours),
        cmocka_unit_test(a_proxy_timestamp_counts_seconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
