/* The bodies, headers and signatures of webhook requests. */
#include "base/codec.h"
#include "webhook/message.h"
#include "webhook/signature.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct webhook_message message;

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
    webhook_message_of(&w, &(struct view_topic){.name = w.topic},
                       (struct item_ref){&decoder, c, c->record}, &message);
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

static size_t signatures_at(const struct webhook_signer *signer, int64_t time_ms)
{
    struct bytes text = {0}, fields = {0};
    size_t n = 0;
    assert_true(slice_eq_str(
        webhook_sign(signer, "msg_1", time_ms, SLICE_LIT("{}"), &text, &fields), "{}"));
    assert_string_equal(bytes_cstr(&text), "msg_1.5.{}");
    for (const char *p = bytes_cstr(&fields); (p = strstr(p, " v1")) != NULL; p++)
        n++;
    bytes_free(&text);
    bytes_free(&fields);
    return n;
}

static void test_old_keys_expire(void **state)
{
    (void)state;
    struct webhook_signer signer;
    webhook_signer_init(
        &signer,
        &(struct view_webhook){.keys.secret_n = 32, .old_keys.secret_n = 24, .old_until_ms = 5500});
    assert_int_equal(signatures_at(&signer, 5499), 4);
    assert_int_equal(signatures_at(&signer, 5500), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_value_is_json),
        cmocka_unit_test(test_headers_of_a_record),
        cmocka_unit_test(test_cloudevent_keeps_its_attributes),
        cmocka_unit_test(test_old_keys_expire),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    webhook_message_free(&message);
    return failed;
}
