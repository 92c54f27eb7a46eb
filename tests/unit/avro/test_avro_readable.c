/* Encoding the human-readable form: exact, and the inverse of printing it. */
#include "avro/avro.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define LOGICAL(type, name) "{\"type\":\"" type "\",\"logicalType\":\"" name "\"}"
#define MONEY               "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":30,\"scale\":2}"
#define FIXED(size, more)   "{\"type\":\"fixed\",\"name\":\"F\",\"size\":" #size "," more "}"
#define FIXED_MONEY         FIXED(8, "\"logicalType\":\"decimal\",\"precision\":6,\"scale\":2")
#define NO_NUMBER           "!must be a number such as 1234.50"
#define NO_TIME             "!must be a time such as 2026-01-31T09:30:00Z"

static const struct {
    const char *schema, *json;
    const char *printed; /* or, after '!', the problem */
} cases[] = {
    {MONEY, "12.34", "12.34"},
    {MONEY, "\"-12.3\"", "-12.30"},
    {MONEY, "1.28", "1.28"},
    {MONEY, "-1.28", "-1.28"},
    {MONEY, "-0", "0.00"},
    {MONEY, "5e-2", "0.05"},
    {MONEY, "9999999999999999999999999999.99", "9999999999999999999999999999.99"},
    {MONEY, "\"\\u0004\\u00d2\"", "12.34"},
    {MONEY, "1e28", "!has more digits than its precision"},
    {MONEY, "1e99999999999999999999999", "!has too many digits"},
    {MONEY, "0.001", "!has more decimal places than its scale"},
    {MONEY, "\"0E-8\"", "0.00"},
    {MONEY, "\"1E\\u002B2\"", "100.00"},
    {MONEY, "\"+5.\"", "5.00"},
    {MONEY, "\"-.5\"", "-0.50"},
    {MONEY, "\"007.50\"", "7.50"},
    {MONEY, "\"12,50\"", NO_NUMBER "; a comma is ambiguous"},
    {MONEY, "\"\"", NO_NUMBER},
    {MONEY, "\" 1\"", NO_NUMBER},
    {MONEY, "\"12.50\\r\"", NO_NUMBER},
    {MONEY, "\"\\t12\"", NO_NUMBER},
    {MONEY, "\"\\u00a312.50\"", NO_NUMBER},
    {MONEY, "\"1\\u00a0250\"", NO_NUMBER},
    {MONEY, "\"12.50 EUR\\n\"", NO_NUMBER},
    {FIXED_MONEY, "\"1234.50\\n\"", NO_NUMBER},
    {MONEY, "\"\\t1\"", "23.53"},
    {MONEY, "\"\\u000112\"", "781.30"},
    {MONEY, "\"\\n1a2\"", "1710083.06"},
    {MONEY, "\"+-1\"", NO_NUMBER},
    {MONEY, "\".\"", NO_NUMBER},
    {MONEY, "\"1e\"", NO_NUMBER},
    {LOGICAL("bytes", "big-decimal"), "\"n/a\"", NO_NUMBER},
    {LOGICAL("bytes", "big-decimal"), "\"0E-3\"", "0.000"},
    {LOGICAL("bytes", "big-decimal"), "12e3", "12e3"},
    {LOGICAL("int", "date"), "\"20260131\"", "!must be a date such as 2026-01-31"},
    {LOGICAL("int", "date"), "\"2026\"", "!must be a date such as 2026-01-31"},
    {LOGICAL("int", "date"), "\"-20260131\"", "!must be a date such as 2026-01-31"},
    {LOGICAL("int", "date"), "20484", "\"2026-01-31\""},
    {LOGICAL("long", "timestamp-millis"), "\"20260131\"", NO_TIME},
    {LOGICAL("long", "timestamp-millis"), "\"20260131093000\"", NO_TIME},
    {LOGICAL("long", "timestamp-micros"), "\"202601310930\"", NO_TIME},
    {LOGICAL("long", "timestamp-nanos"), "\"20260131093000123\"", NO_TIME},
    {LOGICAL("long", "timestamp-millis"), "20260131", "\"1970-01-01T05:37:40.131Z\""},
    {LOGICAL("long", "timestamp-millis"), "\"0\"", "\"1970-01-01T00:00:00.000Z\""},
    {LOGICAL("long", "timestamp-millis"), "\"86400000\"", "\"1970-01-02T00:00:00.000Z\""},
    {LOGICAL("long", "timestamp-millis"), "\"2001010100000\"", "\"2033-05-29T20:08:20.000Z\""},
    {LOGICAL("long", "timestamp-micros"), "\"2001010100000000\"",
     "\"2033-05-29T20:08:20.000000Z\""},
    {LOGICAL("int", "time-millis"), "\"20260131\"", "\"05:37:40.131\""},
    {FIXED(16, "\"logicalType\":\"uuid\""), "\"0011223344556677\"", "!is not a UUID"},
    {FIXED(12, "\"logicalType\":\"duration\""), "\"P1Y2M3DT4H5M\"",
     "!must be a duration such as P1M2DT3.004S"},
    {FIXED_MONEY, "-0.01", "-0.01"},
    {"[\"null\"," MONEY "]", "1", "1.00"},
    {LOGICAL("bytes", "big-decimal"), "1.500", "1.500"},
    {"\"long\"", "\"-9223372036854775808\"", "-9223372036854775808"},
    {"\"long\"", "9007199254740993.0", "9007199254740993"},
    {"\"long\"", "\"9223372036854775808\"", "!must be a whole number of 64 bits"},
    {"\"int\"", "1.5", "!must be a whole number of 32 bits"},
    {"\"float\"", "1e300", "!is too large for a float"},
    {LOGICAL("int", "date"), "\"1969-12-31\"", "\"1969-12-31\""},
    {LOGICAL("int", "date"), "1", "\"1970-01-02\""},
    {LOGICAL("int", "date"), "\"2026-02-30\"", "!must be a date such as 2026-01-31"},
    {LOGICAL("int", "time-millis"), "\"09:30:00.5\"", "\"09:30:00.500\""},
    {LOGICAL("long", "timestamp-micros"), "\"1969-01-01T01:00:00.000001+01:00\"",
     "\"1969-01-01T00:00:00.000001Z\""},
    {LOGICAL("long", "timestamp-millis"), "\"2026-01-01T00:00:00.0001Z\"",
     "!is more precise than its type"},
    {LOGICAL("long", "timestamp-nanos"), "\"2300-01-01T00:00:00Z\"",
     "!is outside the range of its type"},
    {LOGICAL("long", "local-timestamp-millis"), "\"2026-01-01T09:30:00\"",
     "\"2026-01-01T09:30:00.000\""},
    {FIXED(16, "\"logicalType\":\"uuid\""), "\"00112233-4455-6677-8899-aabbccddeeff\"",
     "\"00112233-4455-6677-8899-aabbccddeeff\""},
    {FIXED(12, "\"logicalType\":\"duration\""), "\"P1M2DT3.004S\"", "\"P1M2DT3.004S\""},
    {"[\"double\",\"long\",\"string\"]", "9007199254740993", "{\"long\":9007199254740993}"},
    {"[\"long\",\"bytes\",\"string\"]", "\"12\"", "{\"string\":\"12\"}"},
    {"[\"float\",\"double\",\"int\"]", "0.1", "{\"double\":0.1}"},
    {"[\"long\",\"string\"]", "{\"long\":\"12\"}", "{\"long\":12}"},
    {"[\"string\",\"int\",\"long\"]", "1.0", "{\"int\":1}"},
    {"[\"string\",\"int\",\"long\"]", "1e18", "{\"long\":1000000000000000000}"},
    {"[\"long\",\"double\"]", "1.0", "{\"double\":1}"},
    {"[\"long\",\"string\"]", "1.5", "!matches no branch of the union"},
    {"[\"long\",\"string\"]", "true", "!matches no branch of the union"},
};

static void values_are_exact_or_rejected(void **state)
{
    (void)state;
    struct avro_scratch *scratch = avro_scratch_new();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct avro_schema *s;
        struct schema_problem problem = {0};
        struct bytes value = {0}, text = {0};
        assert_int_equal(avro_compile(slice_str(cases[i].schema), NULL, 0, &s, NULL, NULL), 0);
        struct conversion c = {
            .json = slice_str(cases[i].json), .out = &value, .problem = &problem};
        if (avro_from_json(s, &c) == SCHEMA_VALID)
            assert_true(avro_print_readable(s, bytes_slice(&value), scratch, &text));
        else
            bytes_printf(&text, "!%s", problem.message);
        assert_string_equal(bytes_cstr(&text), cases[i].printed);
        bytes_free(&value);
        bytes_free(&text);
        avro_free(s);
    }
    avro_scratch_free(scratch);
}

#define MILLS      "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":3}"
#define MILLIS     LOGICAL("long", "timestamp-millis")
#define MICROS     LOGICAL("long", "timestamp-micros")
#define OR_NULL(t) "[\"null\"," t "]"
#define LIST(t)    "{\"type\":\"array\",\"items\":" t "}"
#define PAIR(a, t, b, u)                                                                           \
    "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"" a "\",\"type\":" t              \
    "},{\"name\":\"" b "\",\"type\":" u "}]}"

static const struct {
    const char *stored, *sent, *json;
    const char *differs_at; /* NULL: they agree */
} senders[] = {
    {MONEY, MILLS, "\"\\u0003\\u00e8\"", ""},
    {MONEY, MILLS, "1.5", NULL},
    {MONEY, FIXED_MONEY, "\"12345678\"", NULL},
    {MONEY, "\"bytes\"", "\"12\"", NULL},
    {MONEY, "\"string\"", "\"12.50\"", ""},
    {MICROS, MILLIS, "-5", ""},
    {MICROS, MILLIS, "\"2026-01-31T09:30:00Z\"", NULL},
    {MICROS, "\"long\"", "5", NULL},
    {MILLIS, LOGICAL("long", "local-timestamp-millis"), "5", NULL},
    {MILLIS, LOGICAL("int", "time-millis"), "5", ""},
    {"[" MILLIS "," LOGICAL("int", "date") "]", "[" MILLIS "," LOGICAL("int", "date") "]", "5",
     NULL},
    {OR_NULL(MICROS), OR_NULL(MILLIS), "null", NULL},
    {OR_NULL(MICROS), OR_NULL(MILLIS), "{\"long\":5}", "/long"},
    {LIST(OR_NULL(MICROS)), LIST(MILLIS), "[5]", "/0"},
    {"[\"string\"," MONEY "]", "[\"string\"," MONEY "]", "\"12\"", NULL},
    {PAIR("a", MILLIS, "b", MICROS), PAIR("b", MICROS, "a", MILLIS), "{\"b\":1,\"a\":2}", NULL},
    {PAIR("a", MILLIS, "b", MICROS), PAIR("b", MILLIS, "a", MILLIS), "{\"a\":1,\"b\":2}", "/b"},
};

static void a_senders_schema_may_not_change_a_meaning(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
        struct avro_schema *stored, *sent;
        struct schema_problem problem = {0};
        const char *at = senders[i].differs_at;
        assert_int_equal(avro_compile(slice_str(senders[i].stored), NULL, 0, &stored, NULL, NULL),
                         0);
        assert_int_equal(avro_compile(slice_str(senders[i].sent), NULL, 0, &sent, NULL, NULL), 0);
        if (avro_json_agrees(stored, sent, slice_str(senders[i].json), &problem) != !at)
            fail_msg("row %zu", i);
        assert_string_equal(problem.path, at ? at : "");
        avro_free(stored);
        avro_free(sent);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_are_exact_or_rejected),
                                       cmocka_unit_test(a_senders_schema_may_not_change_a_meaning)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
