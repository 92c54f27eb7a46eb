/* Which schema version reads a record without a frame. */
#include "events/value.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define TWO_STRINGS(a, b)                                                                          \
    "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"" a                               \
    "\",\"type\":\"string\"},{\"name\":\"" b "\",\"type\":\"string\"}]}"

enum { FIRST_MS = 100000, SECOND_MS = 200000, NO_STARTS = -1 };

static const struct {
    struct schema_start start;
    struct record_place place;
    enum reading_outcome outcome;
    int32_t version;
} placed[] = {
    {{5, 5}, {PLACE_CREATED, 0, 4, SECOND_MS + 1}, READING_CERTAIN, 1},
    {{5, 5}, {PLACE_CREATED, 0, 5, FIRST_MS}, READING_CERTAIN, 2},
    {{5, 5}, {PLACE_CREATED, 1, 0, 0}, READING_CERTAIN, 2},
    {{5, 5}, {PLACE_CREATED, 0, 5, SECOND_MS - 1}, READING_UNDECIDED, 2},
    {{2, 5}, {PLACE_CREATED, 0, 3, SECOND_MS}, READING_LIKELY, 2},
    {{5, 5}, {PLACE_COPIED, 0, 4, SECOND_MS}, READING_CERTAIN, 1},
    {{5, 5}, {PLACE_COPIED, -1, -1, SECOND_MS}, READING_UNDECIDED, 2},
    {{5, 5}, {PLACE_COPIED, -1, -1, SECOND_MS - 1}, READING_CERTAIN, 1},
    {{5, 5}, {PLACE_ARRIVED, 0, -1, SECOND_MS}, READING_LIKELY, 2},
    {{5, 5}, {PLACE_ARRIVED, 0, -1, SECOND_MS + 2000}, READING_CERTAIN, 2},
    {{5, 5}, {PLACE_CREATED, 0, 5, SECOND_MS + 1999}, READING_LIKELY, 2},
    {{5, 5}, {PLACE_CREATED, 0, 5, SECOND_MS + 2000}, READING_CERTAIN, 2},
    {{NO_STARTS, 0}, {PLACE_CREATED, 0, 0, FIRST_MS}, READING_LIKELY, 1},
    {{NO_STARTS, 0}, {PLACE_CREATED, 0, 0, FIRST_MS - 1}, READING_UNDECIDED, 2},
    {{NO_STARTS, 0}, {PLACE_CREATED, 0, 0, INT64_MAX}, READING_CERTAIN, 2},
};

static struct schema *given_schema(void *arg, int32_t id)
{
    (void)id;
    return arg;
}

static struct schema *avro_of(const char *text)
{
    struct schema *s;
    assert_int_equal(schema_compile(SCHEMA_AVRO, slice_str(text), NULL, 0,
                                    &(struct schema_options){0}, &s, NULL, NULL),
                     0);
    return s;
}

static void test_places(void **state)
{
    (void)state;
    struct schema *first = avro_of(TWO_STRINGS("a", "b")), *second = avro_of(TWO_STRINGS("b", "a"));
    struct schema_start start;
    struct schema_period period[] = {{1, 1, 1, FIRST_MS, NULL, 0}, {2, 2, 2, SECOND_MS, &start, 1}};
    struct sign_record differs = {.value = SLICE_LIT("\2x\2y")},
                       same = {.value = SLICE_LIT("\2x\2x")};
    struct values v;
    struct slice text;
    values_init(&v, NULL, NULL);
    v.value.schema = second;
    v.versions[0] = (struct versions){
        .history = {period, 2}, .current = second, .find = given_schema, .arg = first};
    for (size_t i = 0; i < sizeof placed / sizeof *placed; i++) {
        start = placed[i].start;
        period[1].starts_n = start.from != NO_STARTS;
        v.place = placed[i].place;
        enum shown kind = values_show(&v, &v.value, &differs, &text);
        if (v.reading.outcome != placed[i].outcome || v.reading.version != placed[i].version)
            fail_msg("row %zu", i);
        assert_int_equal(kind, placed[i].outcome == READING_UNDECIDED ? SHOWN_BINARY : SHOWN_JSON);
        values_show(&v, &v.value, &same, &text);
        assert_int_equal(v.reading.outcome, READING_CERTAIN);
    }

    /* No other version stands in for one that is unavailable. */
    values_forget_versions(&v);
    v.versions[0] =
        (struct versions){.history = {period, 2}, .current = second, .find = given_schema};
    v.place = (struct record_place){PLACE_CREATED, 0, 0, FIRST_MS};
    assert_int_equal(values_show(&v, &v.value, &differs, &text), SHOWN_BINARY);
    assert_int_equal(v.reading.outcome, READING_FAILED);
    values_free(&v);
    schema_unref(first);
    schema_unref(second);
}

#define BRANCH(name) "{\"type\":\"record\",\"name\":\"" name "\",\"fields\":[]}"

static void test_moved_branches(void **state)
{
    (void)state;
    static const struct {
        int64_t offset;
        const char *payload, *json;
    } rows[] = {{4, "\2", "{\"B\":{}}"}, {4, "\4", "{\"Renamed\":{}}"}, {5, "\2", "{\"A\":{}}"}};
    struct schema *first = avro_of("[" BRANCH("A") "," BRANCH("B") "," BRANCH("C") "]");
    struct schema *second = avro_of("[" BRANCH("B") "," BRANCH("A") "," BRANCH("Renamed") "]");
    struct schema_start start = {5, 5};
    struct schema_period period[] = {{1, 1, 1, FIRST_MS, NULL, 0}, {2, 2, 2, SECOND_MS, &start, 1}};
    struct values v;
    struct slice text;
    values_init(&v, NULL, NULL);
    v.value.schema = second;
    v.versions[0] = (struct versions){
        .history = {period, 2}, .current = second, .find = given_schema, .arg = first};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct sign_record r = {.value = slice_str(rows[i].payload)};
        v.place = (struct record_place){PLACE_CREATED, 0, rows[i].offset, SECOND_MS - 1};
        assert_int_equal(values_show(&v, &v.value, &r, &text), SHOWN_JSON);
        assert_true(slice_eq_str(text, rows[i].json));
    }
    values_free(&v);
    schema_unref(first);
    schema_unref(second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_places),
                                       cmocka_unit_test(test_moved_branches)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
