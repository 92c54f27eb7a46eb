/* Values: judged, printed and made from JSON; each fault has its place in value and schema. */
#include "avro/avro.h"
#include "avro/limits.h"
#include "base/codec.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#define ORDER                                                                                      \
    "{\"type\":\"record\",\"name\":\"shop.Order\",\"fields\":["                                    \
    "{\"name\":\"id\",\"type\":\"long\"},"                                                         \
    "{\"name\":\"note\",\"type\":[\"null\",\"string\"],\"default\":null},"                         \
    "{\"name\":\"lines\",\"type\":{\"type\":\"array\",\"items\":{\"type\":\"record\","             \
    "\"name\":\"Line\",\"fields\":[{\"name\":\"sku\",\"type\":\"string\"},"                        \
    "{\"name\":\"n\",\"type\":\"int\",\"default\":1}]}}},"                                         \
    "{\"name\":\"tags\",\"type\":{\"type\":\"map\",\"values\":\"boolean\"}}]}"

static unsigned allocations;
void *__real_mem_alloc(size_t n);
void *__wrap_mem_alloc(size_t n);
void *__real_mem_zalloc(size_t n, size_t size);
void *__wrap_mem_zalloc(size_t n, size_t size);
void *__real_mem_realloc(void *p, size_t n);
void *__wrap_mem_realloc(void *p, size_t n);
void *__wrap_mem_alloc(size_t n)
{
    allocations++;
    return __real_mem_alloc(n);
}
void *__wrap_mem_zalloc(size_t n, size_t size)
{
    allocations++;
    return __real_mem_zalloc(n, size);
}
void *__wrap_mem_realloc(void *p, size_t n)
{
    allocations++;
    return __real_mem_realloc(p, n);
}

static struct avro_schema *compile(struct slice text)
{
    struct avro_schema *s = NULL;
    struct err err = {0};
    if (avro_compile(text, NULL, 0, &s, NULL, &err) != 0)
        fail_msg("refused: %s", err.msg);
    return s;
}

/* JSON -> binary -> JSON again. `back` NULL: the same text. */
static void both_ways(void **state)
{
    static const struct {
        const char *schema, *json, *hex, *back;
    } cases[] = {
        {"\"null\"", "null", "", NULL},
        {"\"boolean\"", "true", "01", NULL},
        {"\"int\"", "-2147483648", "ffffffff0f", NULL},
        {"\"long\"", "9223372036854775807", "feffffffffffffffff01", NULL},
        {"\"long\"", "-64", "7f", NULL},
        {"\"float\"", "0.1", "cdcccc3d", NULL},
        {"\"double\"", "0.1", "9a9999999999b93f", NULL},
        {"\"double\"", "\"-Infinity\"", "000000000000f0ff", NULL},
        {"\"string\"", "\"foo\"", "06666f6f", NULL},
        {"\"bytes\"", "\"\\u00ff\\u0001a\"", "06ff0161", "\"\xc3\xbf\\u0001a\""},
        {"{\"type\":\"fixed\",\"name\":\"F\",\"size\":2}", "\"ab\"", "6162", NULL},
        {"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\",\"B\"]}", "\"B\"", "02", NULL},
        {"{\"type\":\"array\",\"items\":\"long\"}", "[3,27]", "04063600", NULL},
        {"{\"type\":\"map\",\"values\":\"int\"}", "{\"a\":1}", "0202610200", NULL},
        {"[\"null\",\"string\"]", "{\"string\":\"a\"}", "020261", NULL},
        {"[\"null\",\"string\"]", "\"a\"", "020261", "{\"string\":\"a\"}"},
        {"[\"null\",\"string\"]", "null", "00", NULL},
        {ORDER, "{\"id\":1,\"lines\":[{\"sku\":\"x\"}],\"tags\":{\"new\":true}}",
         "020002027802000206"
         "6e6577"
         "0100",
         "{\"id\":1,\"note\":null,\"lines\":[{\"sku\":\"x\",\"n\":1}],\"tags\":{\"new\":true}}"},
    };
    struct avro_scratch *scratch = avro_scratch_new();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes value = {0}, hex = {0}, text = {0};
        struct schema_problem p = {0};
        struct avro_schema *s = compile(slice_str(cases[i].schema));
        if (avro_encode(s, slice_str(cases[i].json), &value, &p) != SCHEMA_VALID)
            fail_msg("%s: %s: %s", cases[i].json, p.path, p.message);
        hex_add(&hex, bytes_slice(&value));
        assert_string_equal(bytes_cstr(&hex), cases[i].hex);
        assert_int_equal(avro_judge(s, bytes_slice(&value), scratch, &p), SCHEMA_VALID);
        assert_true(avro_print(s, bytes_slice(&value), scratch, &text));
        assert_string_equal(bytes_cstr(&text), cases[i].back ? cases[i].back : cases[i].json);
        bytes_free(&value);
        bytes_free(&hex);
        bytes_free(&text);
        avro_free(s);
    }
    avro_scratch_free(scratch);
}

#define UUID       "{\"type\":\"string\",\"logicalType\":\"uuid\"}"
#define UUID_VALUE "4838633762326136302d326335652d346636652d396139652d306138663561623263663130"

static void faults_in_values(void **state)
{
    static const struct {
        const char *schema, *hex;
        enum schema_verdict verdict;
        const char *path, *rule, *message;
    } cases[] = {
        {"\"int\"", "", SCHEMA_MALFORMED, "", "int",
         "the value ends before its int (byte 0; in the schema /)"},
        {"\"int\"", "ffffffff1f", SCHEMA_MALFORMED, "", "int",
         "is not a valid int, or the value ends within it (byte 0; in the schema /)"},
        {"\"int\"", "0000", SCHEMA_MALFORMED, "", "malformed",
         "1 bytes follow the value (byte 1; in the schema /)"},
        {"\"boolean\"", "02", SCHEMA_MALFORMED, "", "boolean",
         "is not a valid boolean, or the value ends within it (byte 0; in the schema /)"},
        {"\"string\"", "02ff", SCHEMA_MALFORMED, "", "string",
         "is not UTF-8 text (byte 2; in the schema /)"},
        {"[\"null\"]", "02", SCHEMA_MALFORMED, "", "union",
         "branch 1 is out of range (there are 1) (byte 1; in the schema /)"},
        {ORDER, "0200020278", SCHEMA_MALFORMED, "/lines/0/n", "int",
         "the value ends before its int (byte 5; in the schema "
         "/fields/2/type/items/fields/1/type)"},
        {ORDER, "020000020161", SCHEMA_MALFORMED, "/tags", "map",
         "is not a valid map, or the value ends within it (byte 5; in the schema /fields/3/type)"},
        {ORDER,
         "020000020261"
         "07",
         SCHEMA_MALFORMED, "/tags/a", "boolean",
         "is not a valid boolean, or the value ends within it (byte 6; in the schema "
         "/fields/3/type/values)"},
        {ORDER,
         "0000000007020002027802000206"
         "6e6577"
         "0100",
         SCHEMA_MALFORMED, "", "malformed",
         "begins with a schema registry id; the contract expects only the value"},
        /* read as it stands, it would be a text that is not a UUID */
        {UUID, "0000000001" UUID_VALUE, SCHEMA_MALFORMED, "", "malformed",
         "begins with a schema registry id; the contract expects only the value"},
        {UUID, "c3010102030405060708" UUID_VALUE, SCHEMA_MALFORMED, "", "malformed",
         "begins with a schema's fingerprint (single-object encoding); the contract expects only "
         "the value"},
        {ORDER, "4f626a0104", SCHEMA_MALFORMED, "", "malformed",
         "is an Avro container file with an embedded schema; the contract expects only the value"},
        {ORDER, "7b226964223a317d", SCHEMA_MALFORMED, "", "malformed",
         "is JSON text, not Avro's binary encoding"},
        /* a block that says its size must have it: readers that skip it rely on that */
        {"{\"type\":\"array\",\"items\":\"int\"}", "0104020200", SCHEMA_MALFORMED, "", "block",
         "a block's size differs from its declared size (byte 3; in the schema /)"},
        {"{\"type\":\"string\",\"logicalType\":\"uuid\"}", "0261", SCHEMA_INVALID, "",
         "logicalType", "is not a UUID (byte 2; in the schema /)"},
        {"{\"type\":\"int\",\"logicalType\":\"time-millis\"}", "01", SCHEMA_INVALID, "",
         "logicalType", "is not a time of day (byte 1; in the schema /)"},
        {"{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":2}", "0264", SCHEMA_INVALID,
         "", "logicalType", "has more digits than its precision (byte 2; in the schema /)"},
    };
    struct avro_scratch *scratch = avro_scratch_new();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint8_t value[64];
        size_t n;
        struct schema_problem p = {0};
        struct avro_schema *s = compile(slice_str(cases[i].schema));
        assert_true(hex_get(slice_str(cases[i].hex), value, sizeof value, &n));
        assert_int_equal(avro_judge(s, slice_of(value, n), scratch, &p), cases[i].verdict);
        assert_string_equal(p.path, cases[i].path);
        assert_string_equal(p.rule, cases[i].rule);
        assert_string_equal(p.message, cases[i].message);
        assert_int_equal(avro_judge(s, slice_of(value, n), scratch, NULL), cases[i].verdict);
        avro_free(s);
    }
    avro_scratch_free(scratch);
}

static void faults_in_json(void **state)
{
    static const struct {
        const char *schema, *json, *path, *message;
    } cases[] = {
        {"\"int\"", "2147483648", "", "must be a whole number of 32 bits"},
        {"\"string\"", "1", "", "must be a string"},
        {"\"bytes\"", "\"\\u0100\"", "",
         "may contain only characters up to \\u00ff, one for each byte"},
        {"[\"null\",\"int\",\"string\"]", "1", "", "must name its branch: {\"string\": ...}"},
        {ORDER, "{\"id\":1,\"lines\":[],\"tags\":{},\"total\":2}", "/total",
         "is not a field of shop.Order"},
        {ORDER, "{\"lines\":[],\"tags\":{}}", "", "needs the field id"},
        {ORDER, "{\"id\":1,\"lines\":[{\"sku\":\"\",\"n\":\"\"}],\"tags\":{}}", "/lines/0/n",
         "must be a whole number of 32 bits"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes out = {0};
        struct schema_problem p = {0};
        struct avro_schema *s = compile(slice_str(cases[i].schema));
        assert_int_equal(avro_encode(s, slice_str(cases[i].json), &out, &p), SCHEMA_INVALID);
        assert_string_equal(p.path, cases[i].path);
        assert_string_equal(p.message, cases[i].message);
        bytes_free(&out);
        avro_free(s);
    }
}

/* The limits of precisions, on both sides of zero. */
static void decimals(void **state)
{
    static const struct {
        const char *hex;
        bool valid;
    } cases[] = {
        {"00", true},           {"020a", true},         {"0403e7", true},
        {"0403e8", false},      {"04fc19", true},       {"04fc18", false},
        {"0a0000000001", true}, {"0affffffffff", true}, {"0a0100000000", false},
    };
    struct avro_scratch *scratch = avro_scratch_new();
    struct avro_schema *s = compile(
        SLICE_LIT("{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":3,\"scale\":1}"));
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint8_t value[64];
        size_t n;
        assert_true(hex_get(slice_str(cases[i].hex), value, sizeof value, &n));
        if ((avro_judge(s, slice_of(value, n), scratch, NULL) == SCHEMA_VALID) != cases[i].valid)
            fail_msg("%s", cases[i].hex);
    }
    avro_free(s);
    avro_scratch_free(scratch);
}

static double cpu_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Counts, nesting and endless types cost no more than the value's length allows. */
static void bombs(void **state)
{
    static const struct {
        const char *schema, *hex, *rule;
    } cases[] = {
        {"{\"type\":\"array\",\"items\":\"null\"}", "feffffffffffffffff01", "limit"},
        {"{\"type\":\"array\",\"items\":\"null\"}", "ffffffffffffffffff0100", "limit"},
        {"{\"type\":\"array\",\"items\":\"int\"}", "feffffffffffffffff01", "int"},
        {"\"bytes\"", "feffffffffffffffff01", "bytes"},
        {"{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"a\",\"type\":\"R\"}]}", "",
         "limit"},
    };
    struct avro_scratch *scratch = avro_scratch_new();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint8_t value[64];
        size_t n;
        struct schema_problem p = {0};
        struct avro_schema *s = compile(slice_str(cases[i].schema));
        assert_true(hex_get(slice_str(cases[i].hex), value, sizeof value, &n));
        double start = cpu_s();
        assert_int_not_equal(avro_judge(s, slice_of(value, n), scratch, &p), SCHEMA_VALID);
        assert_speed(cpu_s() - start < 1);
        assert_string_equal(p.rule, cases[i].rule);
        avro_free(s);
    }
    avro_scratch_free(scratch);
}

static void depth(void **state)
{
    struct avro_scratch *scratch = avro_scratch_new();
    struct avro_schema *s = compile(SLICE_LIT("{\"type\":\"record\",\"name\":\"R\",\"fields\":[{"
                                              "\"name\":\"a\",\"type\":[\"null\",\"R\"]}]}"));
    uint8_t value[AVRO_VALUE_DEPTH_MAX + 1];
    struct schema_problem p = {0};
    (void)state;
    memset(value, 2, sizeof value);
    value[AVRO_VALUE_DEPTH_MAX - 1] = 0;
    assert_int_equal(avro_judge(s, slice_of(value, AVRO_VALUE_DEPTH_MAX), scratch, &p),
                     SCHEMA_VALID);
    value[AVRO_VALUE_DEPTH_MAX - 1] = 2;
    value[AVRO_VALUE_DEPTH_MAX] = 0;
    assert_int_equal(avro_judge(s, slice_of(value, sizeof value), scratch, &p), SCHEMA_INVALID);
    assert_string_equal(p.rule, "limit");
    avro_free(s);
    avro_scratch_free(scratch);
}

static void judging_does_not_allocate(void **state)
{
    struct avro_scratch *scratch = avro_scratch_new();
    struct avro_schema *s = compile(SLICE_LIT(ORDER));
    struct bytes value = {0};
    (void)state;
    assert_int_equal(avro_encode(s,
                                 SLICE_LIT("{\"id\":1,\"note\":\"x\",\"lines\":[{\"sku\":\"a\"},{"
                                           "\"sku\":\"b\"}],\"tags\":{\"c\":true}}"),
                                 &value, NULL),
                     SCHEMA_VALID);
    unsigned before = allocations;
    for (int i = 0; i < 10; i++)
        assert_int_equal(avro_judge(s, bytes_slice(&value), scratch, NULL), SCHEMA_VALID);
    assert_int_equal(allocations, before);
    bytes_free(&value);
    avro_free(s);
    avro_scratch_free(scratch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ways),
        cmocka_unit_test(faults_in_values),
        cmocka_unit_test(faults_in_json),
        cmocka_unit_test(decimals),
        cmocka_unit_test(bombs),
        cmocka_unit_test(depth),
        cmocka_unit_test(judging_does_not_allocate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
