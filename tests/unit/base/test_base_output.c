/* The fast forms of writing and reading, each against a plain one. */
#include "base/base64.h"
#include "base/json.h"
#include "base/json_check.h"
#include "base/number_text.h"
#include "base/random.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

enum { ROUNDS = 20000, TEXT_MAX = 100 };

static void assert_same(struct slice a, struct slice b)
{
    if (!slice_eq(a, b))
        fail_msg("%.*s is not %.*s", SLICE_FMT(a), SLICE_FMT(b));
}

/* Mostly the first character of the alphabet, so that there are long plain runs. */
static struct slice random_text(uint64_t *seed, struct slice alphabet, uint8_t out[TEXT_MAX])
{
    size_t n = random_next(seed) % TEXT_MAX, rarity = 1 + random_next(seed) % 40;
    for (size_t i = 0; i < n; i++)
        out[i] = alphabet.p[random_next(seed) % rarity == 0 ? random_next(seed) % alphabet.n : 0];
    return slice_of(out, n);
}

/* ---- Numbers ---- */

static void check_double(double v)
{
    char wanted[40], got[NUMBER_TEXT_SIZE];
    double read;
    for (int digits = 15; digits <= 17; digits++)
        if (snprintf(wanted, sizeof wanted, "%.*g", digits, v) > 0 && strtod(wanted, NULL) == v)
            break;
    assert_same(slice_of(got, number_write_double(v, got)), slice_str(wanted));
    if (number_read_double(wanted, strlen(wanted), &read))
        assert_memory_equal(&read, &v, sizeof v);
    else
        assert_int_equal(fpclassify(v), FP_SUBNORMAL);
}

static void check_float(float v)
{
    char wanted[40], got[NUMBER_TEXT_SIZE];
    for (int digits = 6; digits <= 9; digits++)
        if (snprintf(wanted, sizeof wanted, "%.*g", digits, (double)v) > 0 &&
            (float)strtod(wanted, NULL) == v)
            break;
    assert_same(slice_of(got, number_write_float(v, got)), slice_str(wanted));
}

static void check_real(double v)
{
    if (isfinite(v))
        check_double(v);
    if (isfinite((float)v))
        check_float((float)v);
}

static void test_reals_are_written_as_by_printf(void **state)
{
    uint64_t seed = 1;
    (void)state;
    check_real(0.0);
    check_real(-0.0);
    for (int e = -1074; e < 1024; e++)
        check_real(ldexp(1, e));
    for (int e = -30; e < 30; e++) {
        double v = pow(10, e);
        const double near[] = {v, nextafter(v, 0), nextafter(v, INFINITY),
                               (double)nextafterf((float)v, 0)};
        for (size_t i = 0; i < sizeof near / sizeof *near; i++)
            check_real(-near[i]);
    }
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t bits = random_next(&seed);
        double v;
        memcpy(&v, &bits, sizeof v);
        check_real(v);
        check_real(ldexp((double)bits, (int)(random_next(&seed) % 80) - 85));
        check_real((double)(bits % 10000000) / 100);
    }
}

/* Up to four decimal places have a writer of their own, and five do not. */
static void test_amounts_are_written_with_their_own_digits(void **state)
{
    uint64_t seed = 7;
    char wanted[40], got[NUMBER_TEXT_SIZE];
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        int places = 1 + i % 5;
        uint64_t limit = (uint64_t)pow(10, (double)(random_next(&seed) % 15));
        uint64_t digits = random_next(&seed) % limit * 10 + 1 + random_next(&seed) % 9;
        double v = (i % 2 ? -1 : 1) * (double)digits / pow(10, places);
        check_double(v);
        check_double(nextafter(v, 0));
        assert_true(snprintf(wanted, sizeof wanted, "%.*f", places, v) > 0);
        if (fabs(v) >= 1e-3)
            assert_same(slice_of(got, number_write_shortest(v, got)), slice_str(wanted));
    }
    assert_same(slice_of(got, number_write_shortest(0.0001, got)), SLICE_LIT("1e-04"));
    assert_same(slice_of(got, number_write_shortest(100000, got)), SLICE_LIT("1e+05"));
    assert_same(slice_of(got, number_write_shortest_float(0.1F, got)), SLICE_LIT("0.1"));
}

static void test_each_byte_of_a_text_must_be_utf8(void **state)
{
    uint8_t text[40];
    (void)state;
    for (size_t n = 2; n <= sizeof text; n++) {
        for (size_t i = 0; i < n; i++) {
            memset(text, 'a', sizeof text);
            text[i] = 0xc3;
            assert_false(utf8_valid(slice_of(text, n)));
            text[(i + 1) % n] = 0xa4;
            assert_int_equal(utf8_valid(slice_of(text, n)), i + 1 < n);
        }
    }
}

static void test_times_are_written_as_by_strftime(void **state)
{
    uint64_t seed = 2;
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        int64_t ms = (int64_t)(random_next(&seed) % 253402300800000);
        char wanted[64];
        struct tm t;
        size_t n = strftime(wanted, sizeof wanted, "%FT%T", gmtime_r(&(time_t){ms / 1000}, &t));
        (void)snprintf(wanted + n, sizeof wanted - n, ".%03dZ", (int)(ms % 1000));
        assert_string_equal(TIME_TEXT(ms), wanted);
    }
}

/* ---- JSON ---- */

static void test_each_byte_of_a_string_is_examined(void **state)
{
    struct bytes got = {0}, alone = {0}, wanted = {0};
    struct json_writer w;
    uint8_t text[40];
    (void)state;
    for (int c = 0; c < 256; c++) {
        bytes_clear(&alone);
        json_writer_init(&w, &alone);
        json_put_string(&w, slice_of(&(uint8_t){(uint8_t)c}, 1));
        assert_int_equal(alone.n == 3, c >= ' ' && c < 0x80 && c != '"' && c != '\\');
        for (size_t n = 1; n <= sizeof text; n++) {
            for (size_t at = 0; at < n; at++) {
                memset(text, ' ', n);
                text[at] = (uint8_t)c;
                bytes_clear(&got);
                bytes_clear(&wanted);
                json_writer_init(&w, &got);
                json_put_string(&w, slice_of(text, n));
                bytes_printf(&wanted, "\"%*s%.*s%*s\"", (int)at, "", (int)alone.n - 2, alone.p + 1,
                             (int)(n - at - 1), "");
                assert_same(bytes_slice(&got), bytes_slice(&wanted));
            }
        }
    }
    bytes_free(&got);
    bytes_free(&alone);
    bytes_free(&wanted);
}

static void test_squeezing_removes_only_space_outside_strings(void **state)
{
    struct bytes got = {0};
    uint8_t room[TEXT_MAX], wanted[TEXT_MAX];
    uint64_t seed = 3;
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct slice text = random_text(&seed, SLICE_LIT("a\"\"\"\\  \n\t\r\x01\xc3"), room);
        bool in_string = false, is_escaped = false;
        size_t n = 0;
        for (size_t i = 0; i < text.n; i++) {
            in_string ^= text.p[i] == '"' && !is_escaped;
            is_escaped = in_string && !is_escaped && text.p[i] == '\\';
            if (in_string || !strchr(" \n\r\t", text.p[i]))
                wanted[n++] = text.p[i];
        }
        bytes_clear(&got);
        json_squeeze(text, &got);
        assert_same(bytes_slice(&got), slice_of(wanted, n));
    }
    bytes_free(&got);
}

/* The copy has the exact size, so that a sanitizer notices a read beyond it. */
static enum json_form check_against_parser(struct json_doc *doc, struct slice text)
{
    const struct json_limits limits = {.max_depth = JSON_CHECK_DEPTH, .allow_duplicates = true};
    struct bytes squeezed = {0};
    uint8_t *copy = malloc(text.n + (text.n == 0));
    memcpy(copy, text.p, text.n);
    json_squeeze(text, &squeezed);
    enum json_form wanted = json_parse(doc, text, &limits, NULL) != 0 ? JSON_FORM_UNKNOWN
                            : squeezed.n < text.n                     ? JSON_FORM_SPACED
                                                                      : JSON_FORM_COMPACT;
    assert_int_equal(json_check(slice_of(copy, text.n)), wanted);
    free(copy);
    bytes_free(&squeezed);
    return wanted;
}

static void test_checking_agrees_with_parsing(void **state)
{
    static const char *const samples[] = {
        "{\"a\":[1,-0.5e+3,{},[],{\"b\":null}],\"a\":true,\"c d\":[[false],\"\"]}",
        " [ { \"a\" : 10 ,\n\"b\" : [ ] } , { } ]\t",
        "[\"\\\"\\u00e9\\ud83d\\ude00\",{\"\xc3\xa9\":\"a string of more than 16 bytes\"}]",
        "\"a\"", "12"};
    struct json_doc doc = {0};
    uint8_t text[2 * (JSON_CHECK_DEPTH + 1)];
    (void)state;
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        struct slice s = slice_str(samples[i]);
        assert_int_not_equal(check_against_parser(&doc, s), JSON_FORM_UNKNOWN);
        for (size_t at = 0; at <= s.n; at++) {
            (void)check_against_parser(&doc, slice_of(s.p, at));
            for (unsigned edit = 0; edit < 2 * 256; edit++) { /* inserts a byte, or replaces one */
                struct slice rest = slice_from(s, at + (edit >= 256 && at < s.n));
                memcpy(text, s.p, at);
                text[at] = (uint8_t)edit;
                memcpy(text + at + 1, rest.p, rest.n);
                (void)check_against_parser(&doc, slice_of(text, at + 1 + rest.n));
            }
        }
    }
    for (uint32_t code = 0; code < 1 << 18; code++) { /* all sequences of six tokens */
        static const char *const tokens[] = {"{", "}", "[", "]", ",", "\"a\":", "1", " "};
        struct bytes b = {0};
        for (unsigned shift = 0; shift < 18; shift += 3)
            bytes_add_str(&b, tokens[code >> shift & 7]);
        (void)check_against_parser(&doc, bytes_slice(&b));
        bytes_free(&b);
    }
    for (size_t depth = JSON_CHECK_DEPTH; depth <= JSON_CHECK_DEPTH + 1; depth++) {
        memset(text, '[', depth);
        memset(text + depth, ']', depth);
        assert_int_equal(check_against_parser(&doc, slice_of(text, 2 * depth)),
                         depth == JSON_CHECK_DEPTH ? JSON_FORM_COMPACT : JSON_FORM_UNKNOWN);
    }
    json_free(&doc);
}

/* ---- Base64 ---- */

static void check_decoding(struct slice text)
{
    static uint8_t fast[16 << 10], slow[sizeof fast];
    struct bytes a = {0}, b = {0};
    size_t fast_n = 0, slow_n = 0;
    assert_int_equal(base64_get(text, &a), base64_get_secret(text, &b));
    assert_same(bytes_slice(&a), bytes_slice(&b));
    for (size_t cap = text.n * 3 / 4 - (text.n > 1); cap <= text.n * 3 / 4; cap++) {
        assert_int_equal(base64url_get_public(text, fast, cap, &fast_n),
                         base64url_get(text, slow, cap, &slow_n));
        assert_same(slice_of(fast, fast_n), slice_of(slow, slow_n));
    }
    bytes_free(&a);
    bytes_free(&b);
}

static void test_both_libraries_agree_on_base64(void **state)
{
    static uint8_t data[7000];
    struct bytes a = {0}, b = {0};
    uint8_t room[TEXT_MAX];
    uint64_t seed = 4;
    (void)state;
    for (int i = 0; i < 5 * ROUNDS; i++) {
        struct slice text = random_text(&seed, SLICE_LIT("AQg/+-_== \n\r\t\0\x80\xff"), room);
        text.n = i % 2 ? text.n : text.n % 9;
        check_decoding(text);
    }
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)random_next(&seed);
    for (size_t n = 0; n < sizeof data; n += n % 3072 < 4 || n % 3072 > 3067 ? 1 : 383) {
        for (int is_url = 0; is_url < 2; is_url++) {
            bytes_clear(&a);
            bytes_clear(&b);
            (is_url ? base64url_add_public : base64_add)(&a, slice_of(data, n));
            (is_url ? base64url_add : base64_add_secret)(&b, slice_of(data, n));
            assert_same(bytes_slice(&a), bytes_slice(&b));
            check_decoding(bytes_slice(&a));
        }
    }
    bytes_free(&a);
    bytes_free(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reals_are_written_as_by_printf),
        cmocka_unit_test(test_amounts_are_written_with_their_own_digits),
        cmocka_unit_test(test_each_byte_of_a_text_must_be_utf8),
        cmocka_unit_test(test_times_are_written_as_by_strftime),
        cmocka_unit_test(test_each_byte_of_a_string_is_examined),
        cmocka_unit_test(test_squeezing_removes_only_space_outside_strings),
        cmocka_unit_test(test_checking_agrees_with_parsing),
        cmocka_unit_test(test_both_libraries_agree_on_base64)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
