/* Which records of a large sample are faulty, which are clean, and which cannot be checked. Record
 * i is written i seconds after START_MS. No output may have "SECRET", which is in the records. */
#include "base/json_read.h"
#include "survey/survey.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define START_MS  INT64_C(1800000000000) /* 2027-01-15T08:00:00Z */
#define TEXT(...) slice_str(arena_printf(&w.arena, __VA_ARGS__))
#define FILL(...)                                                                                  \
    for (int i = 0; i < N; i++)                                                                    \
    w.record[i].value = (__VA_ARGS__)
#define EXPECT(result) assert_string_equal(run(), result)
#define EXPECT_IN(text)                                                                            \
    do {                                                                                           \
        if (!strstr(bytes_cstr(&w.outputs), text))                                                 \
            fail_msg("no %s in %.3000s", text, bytes_cstr(&w.outputs));                            \
    } while (0)
#define ID     "\"id\":\"SECRET\""
#define AMOUNT "\"amount\":1.5"
#define AT     "\"at\":\"2027-01-15T08:00:00Z\""
#define ORDER  "{" ID "," AMOUNT "," AT "}"

enum { N = 1000, PRICE_1 = 1, PRICE_2, AVRO, PROTO, CARD, SCHEMAS };

static const struct survey_schema registered[SCHEMAS] = {
    [PRICE_1] = {.format = SCHEMA_JSON, .version = 1},
    [PRICE_2] = {.format = SCHEMA_JSON, .version = 2},
    [AVRO] = {.format = SCHEMA_AVRO},
    [PROTO] = {.format = SCHEMA_PROTOBUF},
    [CARD] = {.format = SCHEMA_JSON, .is_encrypted = true},
};
static const char *const texts[SCHEMAS] = {
    [PRICE_1] = "{\"required\":[\"price\"],\"properties\":{\"price\":{\"minimum\":0}}}",
    [PRICE_2] = "{\"required\":[\"price\",\"unit\"],\"properties\":{\"price\":{\"minimum\":0}}}",
    [AVRO] = "{\"type\":\"record\",\"name\":\"A\",\"fields\":[{\"name\":\"day\",\"type\":"
             "\"string\"}]}",
    [PROTO] = "syntax = \"proto3\"; package shop; message A { int32 n = 1; } "
              "message Order { string id = 1; }",
    [CARD] = "{\"properties\":{\"card\":{\"maxLength\":4}}}",
};

static struct world {
    struct survey_record record[N];
    int32_t latest; /* of the topic's subject; 0: there is none */
    bool lacks_registry;
    uint64_t random;
    struct bytes outputs;
    struct arena arena;
} w;

static enum survey_lookup by_id(void *arg, int32_t id, const char *subject,
                                struct survey_schema *out)
{
    (void)arg, (void)subject;
    if (id < 1 || id >= SCHEMAS)
        return SURVEY_SCHEMA_UNKNOWN;
    *out = registered[id];
    out->id = id;
    out->text = slice_str(texts[id]);
    return SURVEY_SCHEMA_FOUND;
}

static enum survey_lookup latest(void *arg, const char *subject, struct survey_schema *out)
{
    return by_id(arg, w.latest, subject, out);
}

static enum survey_lookup by_version(void *arg, const char *subject, int32_t version,
                                     struct survey_schema *out)
{
    return by_id(arg, version, subject, out);
}

static int end(void **state)
{
    (void)state;
    bytes_free(&w.outputs);
    arena_free(&w.arena);
    return 0;
}

static int begin(void **state)
{
    end(state);
    w = (struct world){.random = 1};
    for (int i = 0; i < N; i++)
        w.record[i] = (struct survey_record){
            .partition = i % 3, .offset = i / 3, .timestamp_ms = START_MS + INT64_C(1000) * i};
    return 0;
}

static unsigned random_below(unsigned n)
{
    w.random = w.random * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(w.random >> 33) % n;
}

static struct slice join(struct slice a, struct slice b)
{
    uint8_t *p = arena_alloc(&w.arena, a.n + b.n);
    memcpy(p, a.p, a.n);
    memcpy(p + a.n, b.p, b.n);
    return slice_of(p, a.n + b.n);
}

static struct slice framed(uint8_t id, struct slice payload)
{
    return join(slice_of((uint8_t[]){0, 0, 0, 0, id}, 5), payload);
}

static struct slice ciphertext(void)
{
    uint8_t *p = arena_alloc(&w.arena, 48);
    for (size_t i = 0; i < 48; i++)
        p[i] = (uint8_t)random_below(256);
    return slice_of(p, 48);
}

static bool take_file(void *arg, const char *name, struct slice text)
{
    (void)arg, (void)name;
    bytes_add_slice(&w.outputs, text);
    return true;
}

static int number_at(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t n = -1;
    assert_true(json_int64(doc, json_find(doc, object, name), &n));
    return (int)n;
}

/* The number of valid records, and then each finding and each reason as " code=count". */
static const char *run(void)
{
    struct survey_source source = {.cluster = "kafka", .sample_n = N};
    struct json_doc doc = {0};
    if (!w.lacks_registry)
        source.registry =
            (struct survey_registry){.by_id = by_id, .latest = latest, .by_version = by_version};
    struct survey *s = survey_new(&source);
    (void)survey_add(s, &(struct survey_topic){.name = "orders",
                                               .has_settings = true,
                                               .record = w.record,
                                               .records_n = N,
                                               .now_ms = START_MS + INT64_C(1000) * N});
    bytes_clear(&w.outputs);
    survey_write_json(s, &w.outputs);
    assert_int_equal(json_parse(&doc, bytes_slice(&w.outputs), NULL, NULL), 0);
    uint32_t topic = json_at(&doc, 0, SLICE_LIT("/topics/0"));
    assert_int_equal(number_at(&doc, topic, "valid") + number_at(&doc, topic, "invalid") +
                         number_at(&doc, topic, "unusual") + number_at(&doc, topic, "unchecked"),
                     N);
    const char *result = arena_printf(&w.arena, "%d", number_at(&doc, topic, "valid"));
    for (int k = 0; k < 2; k++)
        JSON_EACH (f, &doc, json_find(&doc, topic, k ? "unchecked_reasons" : "findings"))
            result =
                arena_printf(&w.arena, "%s %s=%d", result, json_get_cstr(&doc, f, "code", &w.arena),
                             number_at(&doc, f, "count"));
    survey_write_summary(s, &w.outputs);
    survey_write_page(s, &w.outputs);
    assert_true(survey_write_contracts(s, take_file, NULL));
    assert_null(strstr(bytes_cstr(&w.outputs), "SECRET"));
    json_free(&doc);
    survey_delete(s);
    return result;
}

static const struct {
    const char *value, *code, *detail;
} faults[] = {
    {"{" ID ",,}", "record.undecodable", "malformed JSON"},
    {"{'id': 'SECRET'}", "record.undecodable", "malformed JSON"},
    {"{" ID ",\"amo", "record.undecodable", "truncated JSON"},
    {"{\"i", "record.undecodable", "truncated JSON"},
    {"", "record.undecodable", "an empty value"},
    {"{" ID ",\"amount\":NaN," AT "}", "record.undecodable", "NaN or Infinity"},
    {"{\"id\":\"SECRET\xfc\"," AMOUNT "," AT "}", "record.undecodable", "not UTF-8"},
    {"{" ID "," ID "}", "unusual.format", "a repeated name"},
    {"error: SECRET", "unusual.format", "not a JSON object"},
    {"{" ID ",\"amount\":\"1.5\"," AT "}", "unusual.type", "/amount is a string instead of a n"},
    {"{" ID "," AT "}", "unusual.missing", "/amount is missing"},
    {"{" ID ",\"amount\":null," AT "}", "unusual.missing", "/amount is null"},
    {"{" ID "," AMOUNT ",\"at\":\"01/15/2027 08:00\"}", "unusual.date", "/at is MM/DD/YYYY or"},
    {"{" ID "," AMOUNT ",\"at\":\"2027-01-15 08:00:00\"}", "unusual.date", "without a time zone"},
    {"{" ID "," AMOUNT ",\"at\":\"Fri, 15 Jan 2027\"}", "unusual.date", "the month's name"},
};

static void test_faults_in_few_records_and_in_the_newest(void **state)
{
    (void)state;
    for (size_t k = 0; k < sizeof faults / sizeof *faults; k++) {
        struct slice bad = slice_str(faults[k].value);
        FILL(i % 50 == 7 ? bad : SLICE_LIT(ORDER));
        EXPECT(arena_printf(&w.arena, "980 %s=20", faults[k].code));
        EXPECT_IN(faults[k].detail);
        EXPECT_IN("\"began_by\":null");
        /* The newest quarter of a large topic is most of its sample. */
        for (int first = 375; first < N; first += 300) {
            FILL(i >= first ? bad : SLICE_LIT(ORDER));
            EXPECT(arena_printf(&w.arena, "%d %s=%d", first, faults[k].code, N - first));
        }
        EXPECT_IN("It began between 2027-01-15 08:16:14 and 2027-01-15 08:16:15 UTC.");
        /* One of three instances has the faulty release. */
        FILL(i >= 700 && i % 3 == 0 ? bad : SLICE_LIT(ORDER));
        EXPECT(arena_printf(&w.arena, "900 %s=100", faults[k].code));
        EXPECT_IN("\"began_by\":\"2027-01-15T08:11:42");
    }
}

static void test_malformed_values_need_no_majority(void **state)
{
    (void)state;
    for (size_t k = 0; strcmp(faults[k].code, "record.undecodable") == 0; k++) {
        for (int percent = 15; percent < 100; percent += 25) {
            FILL(i % 100 < percent ? slice_str(faults[k].value) : SLICE_LIT(ORDER));
            EXPECT(
                arena_printf(&w.arena, "%d record.undecodable=%d", N - 10 * percent, 10 * percent));
        }
    }
    FILL(SLICE_LIT("{\"amount\": NaN}"));
    EXPECT("0 record.undecodable=1000");
}

static void test_faults_among_optional_fields_and_types(void **state)
{
    (void)state;
    FILL(TEXT("{" ID "%s%s,\"unit\":\"%s\",\"note\":%s}", i % 50 ? "," AMOUNT : "",
              random_below(3) ? "" : ",\"coupon\":1", i % 2 ? "EUR" : "USD",
              random_below(2) ? "null" : "1"));
    EXPECT("980 unusual.missing=20");
    FILL(TEXT("{" ID ",\"type\":%s}", i % 2     ? "\"SECRET\",\"why\":1"
                                      : i < 750 ? "\"SECRET2\"," AMOUNT
                                                : "\"SECRET2\""));
    EXPECT("875 unusual.missing=125 note.message-types=2");
    FILL(i < 750 ? SLICE_LIT("{\"n\":1,\"user_id\":1,\"shop_id\":2}")
                 : SLICE_LIT("{\"n\":1,\"userId\":1,\"shopId\":2}"));
    EXPECT("750 unusual.missing=250");
    FILL(TEXT("{" ID ",\"at\":1800000%03d%s}", i, i < 750 ? "000" : ""));
    EXPECT("750 unusual.date=250");
    EXPECT_IN("/at is seconds since 1970 instead of milliseconds");
    FILL(TEXT("{\"ID\":\"SECRET\"%s}", i < 375 ? ",\"NET-SUM\":1" : ""));
    EXPECT("375 unusual.missing=625");
    FILL(TEXT("{" ID ",\"release\":\"%s}", i < 750 ? "1.0\"," AMOUNT : "1.1\""));
    EXPECT("750 unusual.missing=250");
    FILL(TEXT("{" ID ",\"release\":%s}", i < 750 ? "1," AMOUNT : "2"));
    EXPECT("750 unusual.missing=250");
    FILL(TEXT("{" ID "%s%s,\"note\":%s}", i % 50 ? "," AMOUNT : "",
              i % 40 == 1 ? ",\"coupon\":1" : "", i % 15 == 1 ? "1" : "null"));
    EXPECT("980 unusual.missing=20");
    FILL(TEXT("{" ID ",\"type\":%s}", i % 50 == 1 ? "\"b\",\"why\":1,\"who\":1,\"how\":1"
                                      : i % 50    ? "\"a\"," AMOUNT
                                                  : "\"a\""));
    EXPECT("980 unusual.missing=20 note.message-types=2");
}

static void test_clean_json(void **state)
{
    (void)state;
    for (unsigned percent = 6; percent < 100; percent += 4) {
        FILL(TEXT("{" ID "%s,\"note\":%s}", random_below(100) < percent ? "" : "," AMOUNT,
                  random_below(100) < percent ? "null" : "1"));
        EXPECT("1000");
    }
    for (int first = 5; first < N; first += 110) { /* a field was added, during a rollout */
        FILL(TEXT("{" ID ",\"n\":1%s}", i > first + (int)random_below(20) ? "," AT : ""));
        EXPECT("1000");
    }
    FILL(i / 100 % 2 ? SLICE_LIT("{" ID "," AT "}") : SLICE_LIT(ORDER)); /* two batch jobs */
    EXPECT("1000");
    FILL(i % 10 ? SLICE_LIT(ORDER) : SLICE_NULL);
    EXPECT("1000");
    FILL(TEXT("{" ID ",\"at\":\"2027-01-15T08:00:00%s%s\"}", i % 60 ? ".25" : "",
              i < 750 ? "Z" : "+02:00"));
    EXPECT("1000");
    FILL(TEXT("{" ID ",\"size\":%u%06u}", 1 + random_below(2400000), random_below(1000000)));
    EXPECT("1000");
    FILL(i % 50 ? SLICE_LIT("{\"op\":\"u\",\"after\":" ORDER "}")
                : SLICE_LIT("{\"op\":\"d\",\"after\":null}"));
    EXPECT("1000 note.message-types=2");
    FILL(TEXT("{" ID ",\"state\":%s}", i < 900 ? "\"sent\"," AT : "\"open\",\"at\":null"));
    EXPECT("1000");
    FILL(i < 750 || i % 2 ? SLICE_LIT(ORDER) : SLICE_LIT("{" ID ",\"why\":1,\"who\":2}"));
    EXPECT("1000");
    FILL(TEXT("{" ID ",\"parent\":%s%s}", i % 100 ? "1" : "null", i % 90 ? "" : ",\"gift\":true"));
    EXPECT("1000 note.absent-field=10");
    FILL(TEXT("{" ID ",\"parent\":%s%s%s,\"note\":%s}", i % 50 ? "1" : "null",
              i % 90 ? "" : ",\"gift\":true", i % 70 ? "" : ",\"rush\":true",
              i % 15 ? "null" : "1"));
    EXPECT("1000 note.absent-field=20");
    FILL(TEXT("{\"schema\":{},\"payload\":{\"op\":%s}}",
              i == 500 ? "\"d\",\"after\":null" : "\"u\",\"after\":" ORDER));
    EXPECT("1000 note.message-types=2");
    FILL(TEXT("{" ID ",\"status\":%s}", i % 50 ? "200,\"size\":1" : "304,\"size\":null"));
    EXPECT("1000");
    FILL(TEXT("{" ID ",\"name\":%s}", i % 50 ? "\"paid.v1\"," AMOUNT : "\"void.v1\""));
    EXPECT("1000");
}

static void test_cloud_events(void **state)
{
    const struct survey_header types[] = {{SLICE_LIT("ce_type"), SLICE_LIT("SECRET.placed.v1")},
                                          {SLICE_LIT("ce_type"), SLICE_LIT("SECRET.refunded.v1")}};
    (void)state;
    FILL(i % 25 ? SLICE_LIT(ORDER) : SLICE_LIT("{" ID ",\"amount\":{\"cents\":1}," AT "}"));
    EXPECT("960 unusual.type=40");
    for (int i = 0; i < N; i++) {
        w.record[i].header = &types[i % 25 == 0];
        w.record[i].headers_n = 1;
    }
    EXPECT("1000 note.message-types=2");
    w.record[501].value = SLICE_LIT("{" ID ",\"amount\":\"1\"," AT "}");
    EXPECT("999 unusual.type=1 note.message-types=2");
}

static void test_values_without_a_format_are_not_checked(void **state)
{
    static const char *const lines[] = {"1,SECRET,2",          "[main] SECRET",
                                        "{\"SECRET\",\"b\"}",  "{'a': 'SECRET'}",
                                        ORDER "\n" ORDER "\n", "{\"a\":1,\"a\":2}"};
    (void)state;
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        FILL(i % 40 ? slice_str(lines[k]) : SLICE_LIT(""));
        EXPECT("0 text=1000");
    }
    EXPECT_IN("None of the sampled records could be checked.");
    assert_null(strstr(bytes_cstr(&w.outputs), "No faults"));
    FILL(i < 750 ? SLICE_LIT("1,M\xc3\xbcller") : SLICE_LIT("1,M\xfcller"));
    EXPECT("0 unusual.format=250 text=750");
    FILL(ciphertext());
    EXPECT("0 binary=1000");
    FILL(i == 2 ? SLICE_LIT("1,SECRET") : SLICE_LIT(ORDER));
    EXPECT("999 unusual.format=1");
    FILL(i < 300 ? SLICE_LIT("1,SECRET") : SLICE_LIT(ORDER));
    EXPECT("700 former-format=300");
    EXPECT_IN("No faults were found in the 700 records that could be checked, but 30% of the");
    w.latest = AVRO;
    FILL(i < 300 ? SLICE_LIT(ORDER) : framed(AVRO, SLICE_LIT("\014SECRET")));
    EXPECT("700 former-format=300");
}

static void test_a_subject_without_ids(void **state)
{
    (void)state;
    w.latest = PRICE_2;
    FILL(TEXT("{\"price\":1%s}", i < 500 ? "" : ",\"unit\":\"SECRET\""));
    EXPECT("1000");
    FILL(TEXT("{\"price\":%d,\"unit\":\"SECRET\"}", i % 4 ? 1 : -1));
    EXPECT("750 record.invalid=250");
    EXPECT_IN("minimum: 0"); /* in the draft */
    w.latest = PRICE_1;
    FILL(SLICE_LIT("{\"price\":-1}"));
    EXPECT("0 record.invalid=1000");
    FILL(SLICE_LIT("{\"schema\":null,\"payload\":{\"price\":1}}"));
    EXPECT("0 other-schema=1000");
    FILL(ciphertext());
    EXPECT("0 other-schema=1000");
    w.latest = AVRO;
    FILL(i % 50 ? SLICE_LIT("\014SECRET") : SLICE_LIT("\014SEC"));
    EXPECT("980 record.undecodable=20");
    EXPECT_IN("format: avro");
}

static void test_other_registries(void **state)
{
    const struct slice glue = SLICE_LIT("\003\000aaaabbbbccccdddd");
    const struct slice apicurio = SLICE_LIT("\000\000\000\000\000\000\000\000\007");
    const struct survey_header header = {SLICE_LIT("apicurio.value.globalId"), apicurio};
    (void)state;
    FILL(join(glue, i % 50 ? SLICE_LIT(ORDER) : SLICE_LIT("{" ID)));
    EXPECT("0 record.undecodable=20 glue=980");
    EXPECT_IN("format: bytes");
    FILL(i % 50 ? join(apicurio, SLICE_LIT("\014SECRET")) : SLICE_LIT(""));
    EXPECT("0 record.undecodable=20 apicurio=980");
    w.latest = PROTO;
    FILL(framed(PROTO, SLICE_LIT("\007\n\005Order\n\006SECRET")));
    EXPECT("1000");
    EXPECT_IN("format: bytes");
    w.record[1].value.n--;
    w.record[2].value = framed(PROTO, SLICE_LIT("\007\n\005Inner\n\006SECRET"));
    EXPECT("998 record.undecodable=1 apicurio=1");
    w.latest = 0;
    for (int i = 0; i < N; i++) {
        w.record[i].value = SLICE_LIT("\014SECRET");
        w.record[i].header = &header;
        w.record[i].headers_n = 1;
    }
    EXPECT("0 apicurio=1000");
}

static void test_encrypted_values(void **state)
{
    (void)state;
    for (w.latest = PRICE_1; w.latest < SCHEMAS; w.latest++) {
        FILL(framed((uint8_t)w.latest, ciphertext()));
        EXPECT("0 encrypted=1000");
        EXPECT_IN("format: bytes");
    }
    w.latest = CARD;
    FILL(framed(CARD, i % 2 ? SLICE_LIT("{}") : SLICE_LIT("{\"card\":\"SECRET==\"}")));
    EXPECT("500 encrypted=500");
    w.latest = AVRO;
    FILL(framed(AVRO, i % 50 ? SLICE_LIT("\014SECRET") : ciphertext()));
    EXPECT("980 record.undecodable=20");
}

static void test_faults_of_values_with_ids(void **state)
{
    (void)state;
    FILL(framed(AVRO, i < 375 ? SLICE_LIT("\0242027-01-15") : SLICE_LIT("\02415.01.2027")));
    EXPECT("375 unusual.date=625");
    EXPECT_IN("/day is DD.MM.YYYY instead of YYYY-MM-DD");
    FILL(i < 375 ? framed(AVRO, SLICE_LIT("\014SECRET")) : SLICE_LIT(""));
    EXPECT("375 record.undecodable=625");
    EXPECT_IN("It began");
    w.lacks_registry = true;
    EXPECT("0 unusual.format=625 no-registry=375");
    FILL(framed(PRICE_1, i < 375 ? SLICE_LIT(ORDER) : SLICE_LIT("{" ID "," AT "}")));
    EXPECT("0 unusual.missing=625 no-registry=375");
}

static void test_the_frequent_key_of_a_map(void **state)
{
    (void)state;
    FILL(TEXT("{" ID ",\"by\":{%s}}", i % 30 ? "\"aSECRET\":1,\"bSECRET\":2" : "\"cSECRET\":1"));
    EXPECT("1000");
    FILL(TEXT("{" ID ",\"by\":{%s}}", i % 2 ? "\"aSECRET\":1" : ""));
    EXPECT("1000");
    FILL(i % 3 ? SLICE_LIT("{" ID "}")
               : TEXT("{" ID ",\"by\":{\"aSECRET\":1%s}}", i % 2 ? ",\"bSECRET\":2" : ""));
    EXPECT("1000");
    FILL(i % 30 ? SLICE_LIT("{\"aSECRET\":1}") : SLICE_LIT("{\"bSECRET\":1}"));
    EXPECT("1000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_faults_in_few_records_and_in_the_newest, begin),
        cmocka_unit_test_setup(test_malformed_values_need_no_majority, begin),
        cmocka_unit_test_setup(test_faults_among_optional_fields_and_types, begin),
        cmocka_unit_test_setup(test_clean_json, begin),
        cmocka_unit_test_setup(test_cloud_events, begin),
        cmocka_unit_test_setup(test_values_without_a_format_are_not_checked, begin),
        cmocka_unit_test_setup(test_a_subject_without_ids, begin),
        cmocka_unit_test_setup(test_other_registries, begin),
        cmocka_unit_test_setup(test_encrypted_values, begin),
        cmocka_unit_test_setup(test_faults_of_values_with_ids, begin),
        cmocka_unit_test_setup(test_the_frequent_key_of_a_map, begin),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
