/* Conditions on stored records, in each format and framing and after changes of the schema. */
#include "../catalogue/help.h"

#include "base/codec.h"
#include "catalogue/internal.h"
#include "events/record_condition.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TOPIC(format, schema, in_value, more)                                                      \
    "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"partitions\":1,\"value\":{\"format\":"   \
    "\"" format "\",\"schema\":" schema in_value "}" more "}]"
#define OBJECT                                                                                     \
    "{\"type\":\"object\",\"properties\":{\"total\":{\"type\":\"integer\"}},\"required\":["        \
    "\"total\"]}"
#define RECORD(fields) "{\"type\":\"record\",\"name\":\"R\",\"fields\":[" fields "]}"
#define TOTAL          "{\"name\":\"total\",\"type\":\"long\"}"
#define FEE            "{\"name\":\"fee\",\"type\":\"long\",\"default\":5}"
#define PROTO          "\"syntax = \\\"proto3\\\"; message M { int64 total = 1; }\""
#define FRAMED         ",\"framing\":\"confluent\""
#define POSITIVE       "value.total > 0"

enum { NO = CONDITION_FALSE, YES = CONDITION_TRUE, FAILS = CONDITION_FAILED };

static void open_with(struct world *w, const char *topic)
{
    world_open(w);
    world_must(w, "[" TEAM("t") "]", true);
    world_must(w, topic, true);
}

/* The record is stored at this offset, with the current time. */
static int test_at(struct world *w, const char *expression, struct wire_record r, int64_t offset)
{
    const struct view *v = cat_view(w->b);
    const struct wire_batch b = {.base_offset = offset, .base_timestamp = w->now_ms};
    struct record_condition *c =
        record_condition_new(v, view_topic_live(v, SLICE_LIT("a")), slice_str(expression));
    enum condition_result result = record_condition_test(c, 0, &b, &r);
    assert_int_equal(record_condition_test(c, 0, &b, &r), result);
    record_condition_free(c);
    return (int)result;
}

#define EXPECT(result, expression, bytes)                                                          \
    assert_int_equal(test_at(&w, expression, (struct wire_record){.value = SLICE_LIT(bytes)}, 0),  \
                     result)

static void test_json_and_the_other_variables(void **state)
{
    struct wire_record r = {.key = SLICE_LIT("k"),
                            .value = SLICE_LIT("not JSON"),
                            .headers_count = 1,
                            .headers = SLICE_LIT("\2h\2v")};
    struct bytes deep = {0};
    struct world w;
    (void)state;
    open_with(&w, TOPIC("json", OBJECT, "", ",\"key\":{\"format\":\"string\"}"));
    EXPECT(YES, POSITIVE, " {\"total\": 1}");
    EXPECT(NO, POSITIVE, "{\"total\":0}");
    EXPECT(FAILS, POSITIVE, "{\"total\":1");
    EXPECT(FAILS, POSITIVE, "{}"); /* it was stored while the contract was not enforced */
    EXPECT(FAILS, POSITIVE, "[1]");
    EXPECT(FAILS, POSITIVE, "{\"total\":\"x\"}");
    EXPECT(YES, POSITIVE, "\0\0\0\0\1{\"total\":1}");
    EXPECT(FAILS, "value.total >", "{\"total\":1}");
    EXPECT(FAILS, "writer.principal == ''", "{\"total\":1}");
    EXPECT(FAILS, "true || now > time", "{\"total\":1}");
    assert_int_equal(test_at(&w, "key == 'k' && headers['h'] == 'v'", r, 0), YES);
    assert_int_equal(test_at(&w, "time.getFullYear() == 2025", r, 0), YES);
    assert_int_equal(test_at(&w, "value == null", (struct wire_record){0}, 0), YES);
    bytes_add_str(&deep, "{\"deep\":");
    for (int i = 0; i < 2000; i++)
        bytes_add_u8(&deep, i < 1000 ? '[' : ']');
    bytes_add_str(&deep, ",\"total\":1}");
    r.value = bytes_slice(&deep);
    assert_int_equal(test_at(&w, POSITIVE, r, 0), YES);
    bytes_free(&deep);
    world_close(&w);
}

static void test_binary_formats(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, TOPIC("msgpack", OBJECT, "", ""));
    EXPECT(YES, POSITIVE, "\x81\xa5total\1");
    EXPECT(NO, POSITIVE, "\x81\xa5total\xff");
    EXPECT(FAILS, POSITIVE, "\x81\xa5tot");
    world_close(&w);
    open_with(&w, TOPIC("protobuf", PROTO, FRAMED, ""));
    EXPECT(YES, POSITIVE, "\0\0\0\0\1\0\x08\1");
    EXPECT(NO, POSITIVE, "\0\0\0\0\1\0");
    EXPECT(YES, POSITIVE, "\x08\1"); /* from before the framing */
    EXPECT(FAILS, POSITIVE, "\0\0\0\0\1\0\x08");
    EXPECT(FAILS, POSITIVE, "\0\0\0\0\7\0\x08\1");
    world_close(&w);
    open_with(&w, "[" BYTES_TOPIC("a", "") "]");
    EXPECT(YES, "size(value) == 2", "\xff\xfe");
    world_close(&w);
}

static void test_a_frame_names_an_older_version(void **state)
{
    struct bytes header = {0};
    struct world w;
    (void)state;
    open_with(&w, TOPIC("avro", RECORD(TOTAL), FRAMED, ""));
    world_must(&w, TOPIC("avro", RECORD(FEE "," TOTAL), FRAMED, ""), true);
    EXPECT(YES, "value.total == 1 && value.fee == 5", "\0\0\0\0\1\2");
    EXPECT(YES, "value.total == 2 && value.fee == 1", "\0\0\0\0\2\2\4");
    EXPECT(FAILS, POSITIVE, "\0\0\0\0\2\2");
    bytes_add_str(&header, "\x22" FRAME_VALUE_HEADER "\x22\1");
    bytes_add(&header, view_schema_by_id(cat_view(w.b), SLICE_LIT(""), 1)->guid, 16);
    const struct wire_record r = {
        .value = SLICE_LIT("\2"), .headers_count = 1, .headers = bytes_slice(&header)};
    assert_int_equal(test_at(&w, "value.total == 1", r, 0), YES);
    bytes_free(&header);
    world_close(&w);
}

static void test_the_offset_tells_the_version_of_a_bare_value(void **state)
{
    const struct wire_record r = {.value = SLICE_LIT("\0\2")};
    struct world w;
    (void)state;
    open_with(&w, TOPIC("avro", RECORD(TOTAL "," FEE), "", ""));
    EXPECT(NO, POSITIVE, "\0\2");
    struct report_partition end = {.topic = SLICE_LIT("a"), .log_end_offset = 10, .leads = true};
    catalogue_set_report(w.a, &(struct report){.partition = &end, .partitions_n = 1});
    world_must_accepting(&w, TOPIC("avro", RECORD(FEE "," TOTAL), "", ""), "breaks-schema");
    w.now_ms += 86400000;
    assert_int_equal(test_at(&w, POSITIVE, r, 3), NO);
    assert_int_equal(test_at(&w, POSITIVE, r, 1000), YES);
    world_close(&w);
}

static void test_a_key_with_a_schema_and_a_window(void **state)
{
    const struct wire_record r = {.key = SLICE_LIT("\6\0\0\0\0\0\0\0\1"), .value = SLICE_LIT("\2")};
    struct world w;
    (void)state;
    open_with(&w, TOPIC("avro", RECORD(TOTAL), "",
                        ",\"key\":{\"format\":\"avro\",\"window\":\"time\",\"schema\":" RECORD(
                            TOTAL) "}"));
    assert_int_equal(test_at(&w, "key.total == 3 && value.total == 1", r, 0), YES);
    EXPECT(FAILS, "key.total == 3", "\2");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_and_the_other_variables),
        cmocka_unit_test(test_binary_formats),
        cmocka_unit_test(test_a_frame_names_an_older_version),
        cmocka_unit_test(test_the_offset_tells_the_version_of_a_bare_value),
        cmocka_unit_test(test_a_key_with_a_schema_and_a_window),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
