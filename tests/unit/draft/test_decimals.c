/* The patterns for the limits of a decimal accept exactly the numbers that arithmetic accepts. */
#include "base/decimal.h"
#include "schema/decimal_pattern.h"
#include "schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { EXPONENT_MIN = -12, EXPONENT_MAX = 11, TEXT_BYTES = 40 };

/* As Python and Java write coefficient * 10^exponent. */
static void write_number(int coefficient, int exponent, bool is_negative, char out[TEXT_BYTES])
{
    char digits[12];
    const char *sign = is_negative ? "-" : "";
    int n = snprintf(digits, sizeof digits, "%d", coefficient), whole_n = n + exponent;
    if (exponent > 0 || whole_n < -5)
        (void)snprintf(out, TEXT_BYTES, "%s%c%s%sE%+d", sign, digits[0], n > 1 ? "." : "",
                       digits + 1, whole_n - 1);
    else if (whole_n > 0)
        (void)snprintf(out, TEXT_BYTES, "%s%.*s%s%s", sign, whole_n, digits, exponent ? "." : "",
                       digits + whole_n);
    else
        (void)snprintf(out, TEXT_BYTES, "%s0.%.*s%s", sign, -whole_n, "00000", digits);
}

static int64_t places_of(const struct decimal *d)
{
    return d->n > 0 && d->n > d->exponent ? d->n - d->exponent : 0;
}

static int64_t whole_digits_of(const struct decimal *d)
{
    return d->n > 0 && d->exponent > 0 ? d->exponent : 0;
}

/* Computes (d * 10^places) modulo `unit`. The product must be an integer. */
static unsigned remainder_of(const struct decimal *d, int64_t places, unsigned unit)
{
    unsigned rest = 0;
    for (uint32_t i = 0; d->n > 0 && i < d->exponent + places; i++)
        rest = (rest * 10 + (i < d->n ? decimal_digit(d, i) : 0)) % unit;
    return rest;
}

static bool is_multiple(const struct decimal *d, const struct decimal *step)
{
    int64_t places = places_of(step);
    return places_of(d) <= places && remainder_of(d, places, remainder_of(step, places, 100)) == 0;
}

static bool satisfies_limit(const struct decimal *d, const struct slice limit[DECIMAL_LIMITS],
                            enum decimal_limit which)
{
    struct decimal bound = decimal_of(limit[which]);
    int order = decimal_cmp(d, &bound);
    int64_t count = slice_to_int(limit[which], 100);
    int64_t places = slice_to_int(limit[DECIMAL_PLACES], 100);
    switch (which) {
    case DECIMAL_GE:
        return order >= 0;
    case DECIMAL_GT:
        return order > 0;
    case DECIMAL_LE:
        return order <= 0;
    case DECIMAL_LT:
        return order < 0;
    case DECIMAL_MULTIPLE_OF:
        return is_multiple(d, &bound);
    case DECIMAL_MAX_DIGITS:
        return whole_digits_of(d) + places_of(d) <= count &&
               (whole_digits_of(d) == 0 || whole_digits_of(d) + places <= count);
    default:
        return places_of(d) <= count;
    }
}

static bool satisfies_limits(const char *number, const struct slice limit[DECIMAL_LIMITS])
{
    struct decimal d = decimal_of(slice_str(number));
    for (enum decimal_limit i = 0; i < DECIMAL_LIMITS; i++)
        if (limit[i].n > 0 && !satisfies_limit(&d, limit, i))
            return false;
    return true;
}

/* Appends the schema, and returns the limits that it lacks. */
static unsigned write_schema(const struct slice limit[DECIMAL_LIMITS], struct bytes *out)
{
    struct arena a = {0};
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    unsigned unchecked = decimal_pattern_write(limit, &w, &a);
    json_end_object(&w);
    arena_free(&a);
    return unchecked;
}

static void assert_exact(const struct slice limit[DECIMAL_LIMITS])
{
    static const int coefficients[] = {0,  1,   2,   5,   9,   10,  14,  15,  16,  25,   75,
                                       99, 100, 124, 125, 126, 150, 909, 910, 999, 1001, 12500};
    struct bytes text = {0};
    struct schema *schema = NULL;
    struct schema_problem problem;
    struct schema_scratch *scratch = schema_scratch_new();
    char number[TEXT_BYTES], quoted[TEXT_BYTES + 2];
    assert_int_equal(write_schema(limit, &text), 0);
    assert_int_equal(schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0,
                                    &(struct schema_options){0}, &schema, &problem, NULL),
                     0);
    for (size_t i = 0; i < 2 * (sizeof coefficients / sizeof *coefficients); i++) {
        for (int exponent = EXPONENT_MIN; exponent <= EXPONENT_MAX; exponent++) {
            write_number(coefficients[i / 2], exponent, i % 2, number);
            (void)snprintf(quoted, sizeof quoted, "\"%s\"", number);
            bool is_valid =
                schema_validate(schema, slice_str(quoted), scratch, &problem) == SCHEMA_VALID;
            if (is_valid != satisfies_limits(number, limit))
                fail_msg("%s is %s by %s", number, is_valid ? "accepted" : "rejected",
                         bytes_cstr(&text));
        }
    }
    assert_int_equal(schema_validate(schema, SLICE_LIT("\"NaN\""), scratch, &problem),
                     SCHEMA_INVALID);
    schema_scratch_free(scratch);
    schema_unref(schema);
    bytes_free(&text);
}

static void test_bounds(void **state)
{
    static const char *const bounds[] = {"0",      "1",     "-1",     "0.01",  "100",
                                         "-12.5",  "9",     "0.99",   "909.5", "1.5E-7",
                                         "-1E-10", "1E+10", "1.25e11"};
    (void)state;
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++) {
        for (enum decimal_limit which = DECIMAL_GE; which <= DECIMAL_LT; which++) {
            struct slice limit[DECIMAL_LIMITS] = {0};
            limit[which] = slice_str(bounds[i]);
            assert_exact(limit);
        }
    }
}

static void test_steps(void **state)
{
    static const char *const steps[] = {"1", "0.5", "0.2", "0.25", "0.05", "0.01", "0.004", "1E-8"};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        assert_exact((struct slice[DECIMAL_LIMITS]){[DECIMAL_MULTIPLE_OF] = slice_str(steps[i])});
}

static void test_digits_and_places(void **state)
{
    static const char *const counts[] = {"", "1", "2", "3", "8", "12"};
    enum { COUNTS = sizeof counts / sizeof *counts };
    (void)state;
    for (size_t digits = 0; digits < COUNTS; digits++)
        for (size_t places = 0; places <= COUNTS; places++)
            assert_exact((struct slice[DECIMAL_LIMITS]){
                [DECIMAL_MAX_DIGITS] = slice_str(counts[digits]),
                [DECIMAL_PLACES] = slice_str(places < COUNTS ? counts[places] : "0")});
}

static void test_all_limits_together(void **state)
{
    (void)state;
    assert_exact((struct slice[DECIMAL_LIMITS]){SLICE_LIT("-15"), SLICE_LIT("-12.5"),
                                                SLICE_LIT("999"), SLICE_LIT("125"),
                                                SLICE_LIT("0.05"), SLICE_LIT("4"), SLICE_LIT("5")});
}

static struct schema *compile_limits(const char *const text[DECIMAL_LIMITS])
{
    struct slice limit[DECIMAL_LIMITS];
    struct bytes patterns = {0}, whole = {0};
    struct schema *schema = NULL;
    for (size_t i = 0; i < DECIMAL_LIMITS; i++)
        limit[i] = slice_str(text[i]);
    assert_int_equal(write_schema(limit, &patterns), 0);
    bytes_printf(&whole, "{\"type\":\"string\",%s", bytes_cstr(&patterns) + 1);
    assert_int_equal(
        schema_compile(SCHEMA_JSON, bytes_slice(&whole), NULL, 0, NULL, &schema, NULL, NULL), 0);
    bytes_free(&patterns);
    bytes_free(&whole);
    return schema;
}

#define DIGITS(digits, places)                                                                     \
    {                                                                                              \
        [DECIMAL_MAX_DIGITS] = (digits), [DECIMAL_PLACES] = (places)                               \
    }

static void test_a_wider_decimal_reads_a_narrower_one(void **state)
{
    static const struct {
        const char *narrow[DECIMAL_LIMITS], *wide[DECIMAL_LIMITS];
    } cases[] = {{DIGITS("10", "2"), DIGITS("12", "2")},
                 {DIGITS("10", "2"), DIGITS("12", "4")},
                 {DIGITS("10", NULL), DIGITS("28", NULL)},
                 {DIGITS("28", NULL), DIGITS("38", NULL)},
                 {DIGITS("10", "2"), DIGITS(NULL, "2")},
                 {DIGITS("28", "8"), DIGITS("38", "18")},
                 {DIGITS("36", "18"), DIGITS("40", "20")},
                 {{[DECIMAL_GT] = "0"}, {[DECIMAL_GE] = "0"}},
                 {{[DECIMAL_GE] = "5"}, {[DECIMAL_GE] = "-5"}},
                 {{[DECIMAL_LE] = "-5"}, {[DECIMAL_LT] = "999.99"}},
                 {{[DECIMAL_LE] = "99.5"}, {[DECIMAL_LE] = "99.51"}},
                 {{[DECIMAL_MULTIPLE_OF] = "0.05"}, {[DECIMAL_MULTIPLE_OF] = "0.01"}}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema *narrow = compile_limits(cases[i].narrow);
        struct schema *wide = compile_limits(cases[i].wide);
        if (!schema_reads(wide, narrow, NULL) || schema_reads(narrow, wide, NULL))
            fail_msg("case %zu", i);
        schema_unref(narrow);
        schema_unref(wide);
    }
}

static void test_limits_without_a_pattern_are_reported(void **state)
{
    static const struct {
        enum decimal_limit which;
        const char *text;
    } cases[] = {{DECIMAL_GE, "1e61"},          {DECIMAL_LT, "1e-99999999999999999999"},
                 {DECIMAL_MULTIPLE_OF, "0.3"},  {DECIMAL_MULTIPLE_OF, "0"},
                 {DECIMAL_MULTIPLE_OF, "10"},   {DECIMAL_MULTIPLE_OF, "0.125"},
                 {DECIMAL_MULTIPLE_OF, "5E-8"}, {DECIMAL_MAX_DIGITS, "0"},
                 {DECIMAL_MAX_DIGITS, "61"},    {DECIMAL_PLACES, "-1"}};
    struct bytes without = {0};
    (void)state;
    (void)write_schema((struct slice[DECIMAL_LIMITS]){0}, &without);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct slice limit[DECIMAL_LIMITS] = {0};
        struct bytes text = {0};
        limit[cases[i].which] = slice_str(cases[i].text);
        assert_int_equal(write_schema(limit, &text), 1U << cases[i].which);
        assert_string_equal(bytes_cstr(&text), bytes_cstr(&without));
        bytes_free(&text);
    }
    bytes_free(&without);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_steps),
        cmocka_unit_test(test_a_wider_decimal_reads_a_narrower_one),
        cmocka_unit_test(test_digits_and_places),
        cmocka_unit_test(test_all_limits_together),
        cmocka_unit_test(test_limits_without_a_pattern_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
