/* The formats and patterns of JSON Schema, each with strings that it accepts and rejects. */
#include "masks.h"

#include "base/json_write.h"
#include "json/internal.h"

struct string_case {
    const char *argument, *valid, *invalid; /* the strings are separated by spaces */
};

static struct schema *compile_keyword(const char *keyword, const char *argument)
{
    struct bytes text = {0};
    struct json_writer w;
    struct schema *s = NULL;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, keyword, argument);
    json_end_object(&w);
    (void)schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0,
                         &(struct schema_options){.check_formats = true}, &s, NULL, NULL);
    bytes_free(&text);
    return s;
}

static void expect_strings(const char *keyword, const struct string_case *c)
{
    struct schema *s = compile_keyword(keyword, c->argument);
    struct schema_scratch *scratch = schema_scratch_new();
    struct slice item[CASE_ITEMS_MAX];
    assert_non_null(s);
    for (int valid = 0; valid < 2; valid++) {
        for (size_t i = split_items(valid ? c->valid : c->invalid, item); i-- > 0;) {
            struct bytes json = {0};
            struct json_writer w;
            json_writer_init(&w, &json);
            json_put_string(&w, item[i]);
            if ((schema_validate(s, bytes_slice(&json), scratch, NULL) == SCHEMA_VALID) != valid)
                fail_msg("%s %s %s", c->argument, valid ? "rejects" : "accepts", bytes_cstr(&json));
            bytes_free(&json);
        }
    }
    schema_scratch_free(scratch);
    schema_unref(s);
}

static void test_string_formats(void **state)
{
    static const struct string_case cases[] = {
        {"time", "10:00:00+0130 10:00:00-01 23:59:60Z 00:29:60+00:30 15:59:60-08:00",
         "10:00:00 10:00:00x01 10:00:00+1:0 10:00:00+01:000 10:00:00.Z 10:00:60Z 1x:00:00Z"},
        {"duration", "P1W P1Y2M3DT4H5M6S PT1S", "P 1D PT P1S P1M1Y P1DX1H P1DT P1Y1W"},
        {"uuid", "URN:uuid:00000000-0000-4000-8000-00000000000a",
         "urn:uuix:00000000-0000-4000-8000-00000000000a 00000000-0000-4000-8000-00000000000g"},
        {"hostname", "a.example a-1.example a.example.", "a..b -a.b a-.b a_b.c ."},
        {"ipv4", "0.0.0.0 192.0.2.255", "1.2.3 1.2.3.4.5 1.2.3.256 1.2.3.04 1.2.x.4"},
        {"ipv6", ":: ::1 1:2:3:4:5:6:7:8 ::ffff:192.0.2.1", ":1 1::2::3 12345:: 1:2 ::1.2.3 1::2:"},
        {"email", "a.b+c@x.example",
         "a @x.example a..b@x.example .a@x.example a@-x.example a(@x.y"},
        {"uri", "x://u:p@[::1]:80/%41?q#f x://[v1.a:b] urn:a",
         "/a x://[::1 x://[v1] x://[v1.%] x://[g] x://a/%4 x://a#b#c 1x:a"},
        {"uri-reference", "/a ../b?c #f //host", "\\a /%zz"},
        {"uri-template", "a%41{b} {+a,b*}{c:12} {%41}", "{ } {} {a:0} {a:} {a;b} {a,} %4 a<"},
        {"regex", "a+ (?<n>a)\\k<n>", "( a\\ \\Z"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_strings("format", &cases[i]);
}

static void test_pattern_escapes(void **state)
{
    static const struct string_case cases[] = {
        {"^\\u{1F600}\\ud83d\\ude01$", "😀😁", "😁😀"},
        {"^\\p{Script=Greek}\\p{Uppercase_Letter}$", "αA", "aA αa"},
        {"^\\v\\cJ\\0?$", "\v\n", "\n\n \v"},
        {"a\\Bb", "ab", "a-b"},
        {"^(a)(b)(c)(d)(e)(f)(g)(h)(i)(j)\\10$", "abcdefghijj", "abcdefghija0"},
    };
    static const char *const malformed[] = {"\\u{}", "\\u{110000}", "\\u12", "\\xg0",
                                            "\\c1",  "\\k",         "[\\1]", "[\\B]",
                                            "\\01",  "a\\",         "(*a)",  "\\p"};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_strings("pattern", &cases[i]);
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        if (compile_keyword("pattern", malformed[i]) != NULL)
            fail_msg("%s compiles", malformed[i]);
}

/* It takes over when backtracking exceeds its budget, and rewrites open counts. */
static void test_linear_matcher(void **state)
{
    static const struct {
        const char *pattern, *subject;
        enum regex_result result;
    } cases[] = {
        {"^(a|bc)+$", "abca", REGEX_YES},
        {"^(a|bc)+$", "", REGEX_NO},
        {"^[ab]{3,}c", "ababc", REGEX_YES},
        {"^[ab]{3,}c", "abc", REGEX_NO},
        {"(((x{2,})+y)+z)+", "-xxyz", REGEX_YES},
        {"^a,}$", "a,}", REGEX_YES},
        {"(a)\\1", "aa", REGEX_LIMIT},
        {"(?<n>a)\\k<n>", "aa", REGEX_LIMIT},
        {"(?=a)", "a", REGEX_LIMIT},
    };
    pcre2_match_data *data = pcre2_match_data_create(1, NULL);
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (regex_linear(slice_str(cases[i].pattern), slice_str(cases[i].subject), REGEX_STATES_MAX,
                         data, NULL) != cases[i].result)
            fail_msg("%s on %s", cases[i].pattern, cases[i].subject);
    pcre2_match_data_free(data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_string_formats),
                                       cmocka_unit_test(test_pattern_escapes),
                                       cmocka_unit_test(test_linear_matcher)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
