/* CEL's functions: what the conformance cases do not cover, and the prices. */
#include "base/codec.h"
#include "cel/decimal.h"
#include "cel/times.h"
#include "order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

/* An empty quotation, which leaves a pattern to RE2 and its fixed price. */
#define BY_RE2 "\\Q\\E"
#define NINES  "99999999999999999999999999999999999999"

/* `wanted` is "true", or a part of the error. `key` is 80 bytes long. Returns the steps used. */
static int64_t evaluates_to(const char *source, const char *wanted)
{
    struct order o;
    order_init(&o, SLICE_LIT("id"));
    o.values[1] = cel_string(SLICE_LIT(NINES ",ab," NINES));
    struct arena a = {0};
    struct cel_run run = cel_run_for(0, &a, NULL);
    struct cel_problem problem;
    struct cel_value v;
    struct cel_program *p = cel_compile(&o.env, slice_str(source), &problem);
    const char *got = problem.message;
    if (p != NULL) {
        enum cel_status status = cel_eval(p, o.values, &run, &v);
        got = status == CEL_EVAL_LIMIT    ? "limit"
              : status == CEL_EVAL_ERROR  ? v.error.why
              : v.kind == CEL_BOOL && v.b ? "true"
                                          : "false";
    }
    if (strstr(got, wanted) == NULL)
        fail_msg("%s: got %s, expected %s", source, got, wanted);
    cel_program_free(p);
    arena_free(&a);
    return CEL_STEPS_BASE - run.steps;
}

static int64_t holds(const char *source)
{
    return evaluates_to(source, "true");
}

static void decimals_are_exact(void **state)
{
    (void)state;
    holds("decimal('0.1') + 0.2 == value.total && value.total != 0.30000000000000001");
    holds("value.total == double(0.3) && value.total < double('inf')");
    holds("value.total % 0.05 == 0 && -value.total % 0.25 == -0.05 && value.total % 1e99 == 0.3");
    holds("decimal('" NINES "') + 1 == 1e38 && decimal('1e38') - 1 == decimal('" NINES "')");
    holds(
        "decimal('1180591620717411303424') * decimal('931322574615478515625') == 1099511627776e30");
    holds("decimal('1e9999') > decimal('1e-9999') && decimal('0e-9999') == -decimal(0)");
    holds("value.huge > 18446744073709551615u && uint(value.huge - 1) == 18446744073709551615u");
    holds("int(decimal('-9223372036854775808.9')) == -9223372036854775808");
    holds("string(value.total) == '0.3' && string(decimal('-12e50')) == '-1.2e+51'");
    holds("string(decimal('" NINES "e38')).size() == 76 && double(decimal('1e-999')) == 0");
    evaluates_to("decimal('" NINES "') + 2", "38 digits");
    evaluates_to("decimal('3e38') + decimal('" NINES "')", "38 digits");
    evaluates_to("decimal('" NINES "9')", "38 digits");
    evaluates_to("decimal('1e9999') * 10", "exponent");
    evaluates_to("decimal('1e99999999999999999999')", "exponent");
    evaluates_to("double(decimal('1e309'))", "out of range");
    evaluates_to("int(value.huge)", "out of range");
    evaluates_to("value.total % 0", "division by zero");
}

static void bytes_give(const char *hex, int64_t scale, const char *wanted)
{
    uint8_t bytes[32];
    size_t n;
    char text[CEL_NUMBER_TEXT_SIZE];
    assert_true(hex_get(slice_str(hex), bytes, sizeof bytes, &n));
    struct cel_value v = cel_decimal_of_bytes(slice_of(bytes, n), scale);
    struct slice got =
        v.kind == CEL_ERROR ? SLICE_LIT("error") : cel_decimal_text(&v.decimal, text);
    if (!slice_eq_str(got, wanted))
        fail_msg("%s: got %.*s, expected %s", hex, SLICE_FMT(got), wanted);
}

static void decimals_from_bytes(void **state)
{
    (void)state;
    bytes_give("", 2, "0");
    bytes_give("ffff", 2, "-0.01");
    bytes_give("0080", -1, "1280");
    bytes_give("80", 0, "-128");
    bytes_give("ff00000000", 0, "-4294967296");
    bytes_give("4b3b4ca85a86c47a098a223fffffffff", 0, NINES);
    bytes_give("4b3b4ca85a86c47a098a224000000001", 0, "error");
    bytes_give("1d6329f1c35ca4bfabb9f5610000000000", 38, "100");
    bytes_give("1d6329f1c35ca4bfabb9f5610000000001", 38, "error");
    bytes_give("01", INT64_MIN, "error");
}

static void times_have_one_reading(void **state)
{
    static const char *const lenient[] = {"1970-01-02t00:00:00z", "1970-01-02 01:00:00+01",
                                          "1970-01-01T22:30:00-0130", "1970-01-01T23:59:60Z"};
    (void)state;
    for (size_t i = 0; i < sizeof lenient / sizeof *lenient; i++) {
        assert_int_equal(cel_timestamp_parse(slice_str(lenient[i]), true).time.seconds, 86400);
        assert_int_equal(cel_timestamp_parse(slice_str(lenient[i]), false).kind, CEL_ERROR);
    }
    assert_int_equal(cel_timestamp_of_units(-1, 1000).time.nanos, 999000000);
    assert_int_equal(cel_timestamp(INT64_MAX, INT64_MAX).kind, CEL_ERROR);
    holds("string(timestamp('1970-01-01T00:30:00.1234567899+01:00')) == "
          "'1969-12-31T23:30:00.123456789Z'");
    holds("string(duration('-9223372036854775808ns')) == '-9223372036.854775808s'");
    holds("duration('-1.5s').getSeconds() == -1 && value.at.getDayOfWeek('-01:00') == 3");
    evaluates_to("duration('9223372036854775808ns')", "out of range");
    evaluates_to("duration('1d')", "units");
    evaluates_to("false && value.at.getHours('Europe/Paris') > 8", "time zone");
}

static void strings_and_equality(void **state)
{
    (void)state;
    holds("'aé'.replace('', '-') == '-a-é-' && 'aéb'.split('', 2) == ['a', 'éb']");
    holds("'%s %s %.2f'.format([b'a\\xff\\xfeb', 1e-3, value.total]) == 'a\\ufffdb 0.001 0.30'");
    holds("'%.100f'.format([-1.7e308]).size() == 411");
    holds("value == any && !(double('nan') <= value.weight) && !(double('nan') > value.total)");
    evaluates_to("false && '%q'.format([key]) == ''", "clause");
    evaluates_to("key.replace('', key).replace('', key) == '' || key != ''", "limit");
}

static void long_constant_lists_are_bisected(void **state)
{
    struct bytes source = {0};
    (void)state;
    bytes_add_str(&source, "value.order_id in [");
    for (int i = 0; i < 248; i++)
        bytes_printf(&source, "'%c%d', ", 'z' - i % 26, i);
    bytes_add_str(&source, "'id']");
    assert_in_range(holds(bytes_cstr(&source)), 1, 11);
    bytes_free(&source);
    holds("[9, -1, 5, 3, 0, 7, 2, 8, -4, 1, 10].map(x, x in [9, -1, 5, 3, 0, 7, 2, 8, -4]) == "
          "[true, true, true, true, true, true, true, true, true, false, false]");
    holds("value.total * 10 in [1, 2, 3, 4, 5, 6, 7, 8, 9] && value.stock in [1, 2, 3, 4, 5, 6, 7, "
          "8, 9]");
    holds("!(value.weight * double('nan') in [1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0, 8.0, 9.0])");
    evaluates_to("value.note in ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i']", "no such field");
}

static void whole_lists(void **state)
{
    (void)state;
    holds("value.tags.unique() && !(value.tags + value.tags + ['c']).unique() && [].unique()");
    holds("![1, 2, 3, 4, 3].map(x, value.total * x).unique() && ![value.count, 3u].unique()");
    holds("[1, 2, 3, 4, 5].map(x, value.at + duration(string(x) + 'ns')).unique()");
#define BESIDE_OTHERS(pair) "[null, true, 'a', b'a', [1], {1: 1}, any, 0.5, " pair "].unique()"
    holds(BESIDE_OTHERS("9007199254740993, 9007199254740992, [1, 2], [2, 1], {1: null}, {}"));
    holds("!" BESIDE_OTHERS("9007199254740993, double('9007199254740992')"));
    holds("!" BESIDE_OTHERS("[9007199254740993u], [decimal('9007199254740993.0')]"));
    holds("!" BESIDE_OTHERS("{1: 0, 'b': value.total}, {'b': 0.3, 1u: -0.0}"));
    holds("!" BESIDE_OTHERS("value") " && " BESIDE_OTHERS("[double('NaN')], [double('NaN')]"));
    holds("[1, 2, 7].map(x, value.total * x).sum() == 3 && [value.count, 4].sum() == 7");
    holds("[value.count, value.huge].sum() - 4 == 18446744073709551615u");
    holds("value.parts.map(p, p.weight).sum() + value.weight == 1.5");
    holds("value.parts.map(p, p.total).sum() == 0 && [any.weight, any.weight].sum() == 3");
    holds("value.tags.map(t, t == 'a' ? value.total : 0.0).sum() == 0.3");
    holds("value.tags.map(t, t == 'a' ? 0.1 : 0.2).sum() == value.total");
    holds("value.tags.map(t, t == 'a' ? 0 : value.weight).sum() == 1.5");
    holds("[0.1, 0.2, value.total, 1].sum() == 1.6 && [0.1, 0.2].sum() + value.total == 0.6");
    holds("[0.25, 0.25].sum() + value.weight == 2 && [1e300, 1.0].sum() == 1e300");
    evaluates_to("[value.total, 1e300].sum()", "38 digits");
    evaluates_to("[value.count, 9223372036854775807].sum()", "overflow");
    evaluates_to("[any.count, any.tags].sum()", "needs numbers");
    evaluates_to("value.tags.sum()", "there is no list(string).sum()");
}

static void separators_that_end_no_repetition(void **state)
{
    static const struct {
        const char *pattern;
        bool floats;
    } cases[] = {
        {"^[a@]*@[a@]{26}c", true},      {"^[?-B]*@[A@]{26}c", true},
        {"^[^x]*@[a@]{26}c", true},      {"^(a|@)*@[a@]{26}c", true},
        {"^[ab]*-?a[ab]{26}c", true},    {"^[ab]*(a|-)[ab]{26}c", true},
        {"^\\w*_\\w{26}c", true},        {"^[^@]*@[a@]{26}c", false},
        {"^[a-z.-]+@[a-z]{26}c", false}, {"^([a-z]+\\.)+[a-z]{26}c", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char source[64];
        (void)snprintf(source, sizeof source, "!key.matches(r'%s" BY_RE2 "')", cases[i].pattern);
        if ((holds(source) > 300) != cases[i].floats)
            fail_msg("%s", source);
    }
}

static void patterns_are_bounded(void **state)
{
    (void)state;
    holds("!'a\\n'.matches('^a$') && 'é'.matches('^.$') && !key.matches('^(9+)+$')");
    holds("'{'.matches(r'^[](\\x{1000}{]{1,1000}$') && 'é'.matches(r'^[\\pL\\pN]{1,256}$')");
    evaluates_to("key.matches(key)", "constant");
    evaluates_to("key.matches('(?=a)')", "lookahead");
    holds("'ab'.matches('^(?<x>a)(?P<y>b)$') && '(?<a'.matches(r'^\\Q(?<\\E(?<x>a)$')");
    holds("!'P'.matches('[(?<]') && '<'.matches(r'^\\(?<$') && '(?<'.matches(r'\\Q(?<')");
    evaluates_to("key.matches('(?<=a)b>')", "lookbehind");
    evaluates_to("key.matches('(?<!a)b')", "lookbehind");
    evaluates_to("key.matches(r'\\pL{257}')", "too large");
    evaluates_to("key.matches('(a[)]cdefghijk){1000}')", "too large");
    evaluates_to("key.matches('(abcdefghijk)(?i){1000}')", "too large");
    evaluates_to("key.matches(r'\\p{Greek}{200}') || key.matches(r'\\p{Greek}{200}')", "together");
    evaluates_to("key.matches(r'(abcde){1000}" BY_RE2 "')", "limit");
    holds("!key.matches('(abcde){1000}')");
}

/* A higher price would reject records that a node of an earlier release accepts. */
static void patterns_can_be_deferred(void **state)
{
    const struct cel_variable s = {"s", CEL_T(STRING), NULL};
    const struct cel_env env = {.variables = &s, .n_variables = 1, .defers_patterns = true};
    struct cel_problem problem;
    struct arena a = {0};
    struct cel_run run = cel_run_for(0, &a, NULL);
    struct cel_value in = cel_string(SLICE_LIT("a")), out;
    (void)state;
    struct cel_program *p =
        cel_compile(&env, SLICE_LIT("s.matches('(') || s.matches('a')"), &problem);
    assert_non_null(p);
    assert_int_equal(cel_eval(p, &in, &run, &out), CEL_EVAL_OK);
    assert_true(out.b);
    cel_program_free(p);
    arena_free(&a);
}

static void prices_are_fixed(void **state)
{
    static const struct {
        const char *source;
        int64_t steps;
    } prices[] = {
        {"value.total * 2 + 1 > 0", 13},
        {"value.total < value.weight", 14},
        {"value == any", 28},
        {"size(key + key) == 160", 45},
        {"size(value.tags + value.tags) == 4", 27},
        {"key.contains('ab') && key.lastIndexOf('ab') == 39", 26},
        {"key.split(',').join(',') == key", 87},
        {"key.replace('ab', '').upperAscii().reverse().trim() != ''", 60},
        {"int(key.substring(70)) > 0", 27},
        {"key.matches('^[0-9]{38},')", 122},
        {"key.matches('[0-9]{38},')", 33},
        {"key.matches(r'[0-9]{38}," BY_RE2 "')", 879},
        {"key.matches('^.*[0-9]{37},')", 53},
        {"key.matches(r'^.*[0-9]{37}," BY_RE2 "')", 862},
        {"key.matches('^[0-9]+.{0,253}$')", 101},
        {"key.matches(r'^[0-9]+.{0,253}$" BY_RE2 "')", 1942},
        {"key.matches('^[0-9]+,.{37}')", 122},
        {"'%s %.1f'.format([headers, value.weight]) != ''", 124},
        {"timestamp(string(value.at)).getHours() == 0", 68},
    };
    (void)state;
    for (size_t i = 0; i < sizeof prices / sizeof *prices; i++)
        assert_int_equal(holds(prices[i].source), prices[i].steps);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decimals_are_exact),
        cmocka_unit_test(decimals_from_bytes),
        cmocka_unit_test(times_have_one_reading),
        cmocka_unit_test(strings_and_equality),
        cmocka_unit_test(long_constant_lists_are_bisected),
        cmocka_unit_test(whole_lists),
        cmocka_unit_test(separators_that_end_no_repetition),
        cmocka_unit_test(patterns_are_bounded),
        cmocka_unit_test(prices_are_fixed),
        cmocka_unit_test(patterns_can_be_deferred),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
