/* The bodies, headers and signatures of webhook requests. */
#include "../../lib/expected_failure.h"
#include "base/codec.h"
#include "webhook/message.h"
#include "webhook/signature.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct webhook_message message;
static struct view_topic topic = {
    .name = {(const uint8_t *)"t", 1}, .origin = {{7}}, .partitions_n = 1};

static struct schema *no_schema(void *arg, const struct frame_name *name)
{
    (void)arg;
    (void)name;
    return NULL;
}

static const char *body_of(enum webhook_format format, struct slice value,
                           const struct wire_record_header *headers, size_t headers_n)
{
    struct wire_fetch_response_partition got = wire_fetch_response_partition_default;
    struct webhook w = {.name = SLICE_LIT("w"), .topic = SLICE_LIT("t"), .format = format};
    struct item_decoder decoder = {.topic = w.topic, .origin = w.topic};
    struct chunk_scratch scratch = {0};
    struct wire_batch_builder b;
    struct bytes batch = {0};
    wire_batch_builder_init(&b, WIRE_CODEC_NONE);
    wire_batch_builder_add(&b, 0, SLICE_LIT("k"), value, headers, headers_n);
    assert_int_equal(wire_batch_builder_finish(&b, &batch, NULL), 0);
    got.records = bytes_slice(&batch);
    struct chunk *c = chunk_new(&got, (struct position){0, -1}, 1 << 20, &scratch);
    values_init(&decoder.values, no_schema, NULL);
    webhook_message_free(&message);
    webhook_message_of(&w, &topic, (struct item_ref){&decoder, c, c->record}, &message);
    item_decoder_free(&decoder);
    chunk_free(c);
    chunk_scratch_free(&scratch);
    wire_batch_builder_free(&b);
    bytes_free(&batch);
    return bytes_cstr(&message.body);
}

static void test_every_value_is_json(void **state)
{
    (void)state;
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_LIT("{\"a\": 1.10}"), NULL, 0),
                        "{\"a\":1.10}");
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_LIT("a\"b"), NULL, 0), "\"a\\\"b\"");
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_LIT(""), NULL, 0), "\"\"");
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_NULL, NULL, 0), "null");
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_LIT("\xfe"), NULL, 0), "\"/g==\"");
    assert_non_null(strstr(bytes_cstr(&message.fields), "writ-value-encoding: base64\r\n"));
    assert_null(strchr(message.id, '.'));
}

static bool has_id(const char *id, struct slice value, const struct wire_record_header *header)
{
    (void)body_of(WEBHOOK_VALUE, value, header, header != NULL);
    return strcmp(message.id, id) == 0;
}

static void test_a_reused_offset_gets_a_new_id(void **state)
{
    (void)state;
    static const char released[] =
        "msg_c39fb8bb30f1ab637d1abdf700e8eab4"; /* by the formula of 0.3.0 */
    struct history_change change = {.leader_epoch = 4, .offset = 1};
    char id[sizeof message.id];
    assert_true(has_id(released, SLICE_LIT("a"), NULL));
    topic.history = &(struct partition_history){.change = &change, .n = 1};
    assert_true(has_id(released, SLICE_LIT("a"), NULL));
    change.offset = 0;
    expect_failure("webhook-id-of-survivor", has_id(released, SLICE_LIT("a"), NULL));
    assert_false(has_id(released, SLICE_LIT(""), NULL));
    memcpy(id, message.id, sizeof id);
    assert_false(has_id(id, SLICE_LIT("b"), NULL));
    assert_false(has_id(id, SLICE_NULL, NULL));
    assert_false(
        has_id(id, SLICE_LIT(""), &(struct wire_record_header){SLICE_LIT("h"), SLICE_NULL}));
    change = (struct history_change){.cause = HISTORY_BY_RESTORE};
    assert_true(has_id(id, SLICE_LIT(""), NULL));
    topic.history = NULL;
}

static void test_headers_of_a_record(void **state)
{
    (void)state;
    const struct wire_record_header h[] = {{SLICE_LIT("x-jws-signature"), SLICE_LIT("a..b")},
                                           {SLICE_LIT("traceparent"), SLICE_LIT("0\r\nHost: a")}};
    assert_string_equal(body_of(WEBHOOK_VALUE, SLICE_LIT("{ }\n"), h, 2), "{ }\n");
    assert_string_equal(bytes_cstr(&message.fields),
                        "x-jws-signature: a..b\r\nwrit-partition: 0\r\nwrit-offset: 0\r\n"
                        "writ-key-base64: aw==\r\n");
}

static void test_cloudevent_keeps_its_attributes(void **state)
{
    (void)state;
    const struct wire_record_header h[] = {
        {SLICE_LIT("ce_id"), SLICE_LIT("e1")},
        {SLICE_LIT("ce_id"), SLICE_LIT("e2")},
        {SLICE_LIT("ce_data"), SLICE_LIT("x")},
        {SLICE_LIT("ce_A"), SLICE_LIT("x")},
        {SLICE_LIT("ce_type"), SLICE_NULL},
        {SLICE_LIT("ce_time"), SLICE_LIT("2026-01-01T00:00:00Z")}};
    assert_string_equal(body_of(WEBHOOK_CLOUDEVENT, SLICE_LIT("\xfe"), h, 6),
                        "{\"specversion\":\"1.0\",\"id\":\"e1\",\"time\":\"2026-01-01T00:00:00Z\","
                        "\"source\":\"/v1/topics/t\",\"type\":\"t\",\"partitionkey\":\"k\","
                        "\"data_base64\":\"/g==\"}");
}

static void test_a_stored_cloudevent_is_unchanged(void **state)
{
    static const char event[] =
        "{\"specversion\":\"1.0\",\"id\":\"e\",\"source\":\"s\",\"type\":\"x\",\"data\":1.0}";
    static const char *const cases[][3] = {
        {"text/plain; charset=utf-8", "[1, 2]", "\"data\":\"[1, 2]\""},
        {"application/octet-stream", "12", "\"data_base64\":\"MTI=\""},
        {"application/vnd.a+json", "12", "\"data\":12"}};
    struct wire_record_header h[] = {
        {SLICE_LIT("content-type"), SLICE_LIT("application/cloudevents+json; charset=UTF-8")},
        {SLICE_LIT("ce_id"), SLICE_LIT("e")},
        {SLICE_LIT("traceparent"), SLICE_LIT("00-1")},
        {SLICE_LIT("tracestate"), SLICE_LIT("a=1, b=2")}};
    (void)state;
    assert_string_equal(body_of(WEBHOOK_CLOUDEVENT, slice_str(event), h, 1), event);
    for (size_t i = 0; i < 3; i++) {
        h[0].value = slice_str(cases[i][0]);
        const char *body = body_of(WEBHOOK_CLOUDEVENT, slice_str(cases[i][1]), h, 4);
        assert_true(strstr(body, cases[i][0]) && strstr(body, cases[i][2]));
        assert_non_null(strstr(bytes_cstr(&message.fields), "tracestate: a=1, b=2\r\n"));
    }
}

static size_t count_signatures(struct webhook_signature *signature)
{
    size_t n = 0;
    for (const char *p = bytes_cstr(&signature->fields); (p = strstr(p, " v1")) != NULL; p++)
        n++;
    return n;
}

/* Returns the time of the signature that is sent at time_ms. */
static int64_t refresh(const struct view_webhook *keys, int64_t time_ms,
                       struct webhook_signature *signature)
{
    struct webhook_signer signer;
    webhook_signer_init(&signer, keys);
    struct webhook_scratch scratch = {0};
    if (!webhook_signature_is_current(signature, &signer, time_ms))
        webhook_sign(&signer, &(struct webhook_message){.id = "msg_1"}, time_ms, &scratch,
                     signature);
    webhook_scratch_free(&scratch);
    return signature->time_ms;
}

static void test_a_signature_is_current_when_it_is_sent(void **state)
{
    (void)state;
    struct view_webhook keys = {
        .rev = 1, .keys.secret_n = 32, .old_keys.secret_n = 24, .old_until_ms = 5500};
    struct webhook_signature signature = {0};
    assert_int_equal(refresh(&keys, 5000, &signature), 5000);
    assert_int_equal(refresh(&keys, 5499, &signature), 5000);
    assert_int_equal(count_signatures(&signature), 4);
    assert_int_equal(refresh(&keys, 5500, &signature), 5500); /* the old keys have expired */
    assert_int_equal(count_signatures(&signature), 2);
    keys.rev++;
    assert_int_equal(refresh(&keys, 6000, &signature), 6000);
    assert_int_equal(refresh(&keys, 6000 + WEBHOOK_SIGNATURE_AGE_MAX_MS, &signature), 6000);
    assert_int_equal(refresh(&keys, 9000, &signature), 9000);
    assert_non_null(strstr(bytes_cstr(&signature.fields), "webhook-timestamp: 9\r\n"));
    assert_int_equal(refresh(&keys, 8000, &signature), 8000); /* the clock was set back */
    bytes_free(&signature.fields);
}

/* Another library signs long bodies. */
static void test_a_body_of_any_length_has_the_same_signature(void **state)
{
    struct webhook_scratch scratch = {0};
    struct webhook_signature signature = {0};
    struct webhook_message m = {.id = "msg_1"};
    struct webhook_signer signer;
    (void)state;
    webhook_signer_init(&signer, &(struct view_webhook){.keys = {.secret_n = 24, .seed = {1, 2}}});
    for (size_t n = 1; n <= 1 << 20; n *= 32) {
        struct bytes wanted = {0};
        uint8_t raw[crypto_sign_BYTES];
        while (m.body.n < n)
            bytes_add_u8(&m.body, (uint8_t)m.body.n);
        webhook_sign(&signer, &m, 1000, &scratch, &signature);
        crypto_sign_detached(raw, NULL, scratch.text.p, scratch.text.n, signer.set[0].private_key);
        bytes_add_str(&wanted, " v1a,");
        base64_add(&wanted, slice_of(raw, sizeof raw));
        assert_non_null(strstr(bytes_cstr(&signature.fields), bytes_cstr(&wanted)));
        bytes_free(&wanted);
    }
    webhook_message_free(&m);
    bytes_free(&signature.fields);
    webhook_scratch_free(&scratch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_value_is_json),
        cmocka_unit_test(test_a_reused_offset_gets_a_new_id),
        cmocka_unit_test(test_headers_of_a_record),
        cmocka_unit_test(test_cloudevent_keeps_its_attributes),
        cmocka_unit_test(test_a_stored_cloudevent_is_unchanged),
        cmocka_unit_test(test_a_body_of_any_length_has_the_same_signature),
        cmocka_unit_test(test_a_signature_is_current_when_it_is_sent),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    webhook_message_free(&message);
    return failed;
}
