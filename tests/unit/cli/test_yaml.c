/* What is written as YAML reads back as the same JSON, whatever the texts hold. */
#include "base/json.h"
#include "cli/internal.h"
#include "documents/yaml_read.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int keep(void *arg, struct slice json, const uint32_t *line, struct err *err)
{
    (void)line;
    (void)err;
    bytes_add_slice(arg, json);
    return 0;
}

static void round_trip(const char *json)
{
    struct json_doc first = {0}, second = {0};
    struct bytes yaml = {0}, back = {0};
    struct err err = {0};
    assert_int_equal(json_parse(&first, slice_str(json), NULL, &err), 0);
    yaml_write(&first, 0, &yaml);
    if (yaml_read("t", bytes_slice(&yaml), keep, &back, &err) != 0)
        fail_msg("%s\n%s", err.msg, bytes_cstr(&yaml));
    assert_int_equal(json_parse(&second, bytes_slice(&back), NULL, &err), 0);
    if (!json_equal(&first, 0, &second, 0))
        fail_msg("%s became\n%s\nand then %s", json, bytes_cstr(&yaml), bytes_cstr(&back));
    json_free(&first);
    json_free(&second);
    bytes_free(&yaml);
    bytes_free(&back);
}

static void test_round_trips(void **state)
{
    static const char *const texts[] = {"",
                                        " ",
                                        "a",
                                        "true",
                                        "No",
                                        "on",
                                        "null",
                                        "~",
                                        "1",
                                        "-1",
                                        "1.5",
                                        ".5",
                                        "1e3",
                                        "0x1",
                                        "010",
                                        "7d",
                                        "64KiB",
                                        "1_000",
                                        "2026-11-25",
                                        "12:30",
                                        "-",
                                        "- x",
                                        "a: b",
                                        "a:",
                                        ":",
                                        "#x",
                                        "x #y",
                                        "'",
                                        "\\\"",
                                        "\\\\",
                                        "\\n",
                                        "a\\nb",
                                        "a\\nb ",
                                        "a\\nb\\n",
                                        "a\\n\\nb\\n",
                                        "a\\nb\\n\\n",
                                        "\\na",
                                        " a\\nb",
                                        "a\\n  b",
                                        "\\t",
                                        "a\\tb\\nc",
                                        "\\u00e4",
                                        "\\u20ac",
                                        "\\ud83d\\ude00",
                                        "*a",
                                        "&a",
                                        "!t",
                                        "%a",
                                        "@a",
                                        "`",
                                        "|",
                                        ">",
                                        "{",
                                        "}",
                                        "[x",
                                        "]",
                                        ",",
                                        "a, b",
                                        "a,b",
                                        "?",
                                        "? x",
                                        "=",
                                        "<<",
                                        ".",
                                        "..",
                                        "---",
                                        "...",
                                        "a ",
                                        " a",
                                        "a#b",
                                        "a@b",
                                        "/x/y",
                                        "./x",
                                        "../x",
                                        "a(b)",
                                        "(b)",
                                        "a;b",
                                        "\\u0001",
                                        "\\u0085",
                                        "\\u2028",
                                        "\\ufeff",
                                        "\\ufffe\\uffff",
                                        "a\\u2028b\\nc",
                                        "shop.orders.*",
                                        "*"};
    char json[256];
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        static const char *const shapes[] = {"{\"k\":\"%s\"}",
                                             "{\"k\":[\"%s\",\"b\"]}",
                                             "{\"k\":[{\"a\":\"%s\",\"b\":1}]}",
                                             "{\"%s\":{\"x\":null}}",
                                             "[\"%s\"]",
                                             "{\"a\":{\"b\":[[\"%s\"],{}],\"c\":[]}}"};
        for (size_t k = 0; k < sizeof shapes / sizeof shapes[0]; k++) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
            (void)snprintf(json, sizeof json, shapes[k], texts[i]);
#pragma GCC diagnostic pop
            round_trip(json);
        }
    }
    round_trip("{\"a\":[1,-2,1.5e10,true,false,null,9007199254740993]}");
    round_trip("{\"a\":[[1,[2,[3]]],[{\"b\":[{\"c\":[{}]}]}]]}");
    round_trip("{\"a\":[{\"b\":\"x\\ny\\n\",\"c\":[{\"d\":\"p\\nq\"}]}]}");
}

static void refused(const char *yaml, const char *part)
{
    struct bytes back = {0};
    struct err err = {0};
    assert_int_not_equal(yaml_read("t", slice_str(yaml), keep, &back, &err), 0);
    if (strstr(err.msg, part) == NULL)
        fail_msg("%s, wanted %s", err.msg, part);
    bytes_free(&back);
}

static void test_bounds(void **state)
{
    struct bytes deep = {0};
    (void)state;
    refused("a: &a [x,x,x,x,x,x,x,x,x,x]\n"
            "b: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\n"
            "c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]\n"
            "d: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c,*c]\n"
            "e: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d,*d]\n"
            "f: &f [*e,*e,*e,*e,*e,*e,*e,*e,*e,*e]\n",
            "too many values");
    refused("&a [*a]", "deep");
    for (int i = 0; i < 100; i++)
        bytes_add_str(&deep, "[");
    for (int i = 0; i < 100; i++)
        bytes_add_str(&deep, "]");
    refused(bytes_cstr(&deep), "deep");
    bytes_free(&deep);
    refused("a: 1\nb: 010\n", "t:2: 010 begins with 0");
    refused("a: 1\na: 2\n", "t:2: a appears twice");
    refused("x:\n  <<: {a: 1}\n", "merge");
    refused("a: !ruby/object x\n", "tags");
    refused("rules:\n- expression: ! has(value.a)\n", "t:2: an expression that begins with !");
    refused("a: '!'\n---\n{a: &r {expression: ! (a)}, rules: [*r]}\n",
            "t:3: an expression that begins with !");
    refused("expression: !has(a) || b\n", "begins with !, | or > needs quotes");
    refused("expression: !has(a) && b\n", "begins with *, & or ! needs quotes");
    refused("kind: Team\nkind: Topic\n", "t:2: kind appears twice; separate documents with");
    refused("[1]: 2\n", "a key must be a string");
    refused("a: [", "t:");
}

static void reads(const char *yaml, const char *json)
{
    struct bytes back = {0};
    struct err err = {0};
    if (yaml_read("t", slice_str(yaml), keep, &back, &err) != 0)
        fail_msg("%s\n%s", err.msg, yaml);
    assert_string_equal(bytes_cstr(&back), json);
    bytes_free(&back);
}

/* NO may be Norway: where a schema or an example holds values of records, the words that YAML 1.1
 * takes for true and false are refused; everywhere else they are what they were. */
static void test_words_in_data(void **state)
{
    static const char *const words[] = {"yes", "Yes", "YES", "no",  "No",  "NO",
                                        "on",  "On",  "ON",  "off", "Off", "OFF"};
    static const char *const data[] = {"enum: [DE, %s, SE]",
                                       "const: %s",
                                       "default: %s",
                                       "examples: [{country: %s}]",
                                       "enum:\n- %s",
                                       "example: {a: [{b: %s}]}",
                                       "required: [id, %s]",
                                       "properties: {enum: {enum: [%s]}}",
                                       "dependencies: {a: [%s]}",
                                       "{type: string, const: %s}",
                                       "{type: [string, 'null'], default: %s}"};
    static const char *const fields[] = {"mode: %s",
                                         "key: {required: %s}",
                                         "default: true\na: %s",
                                         "{type: boolean, default: %s}",
                                         "{type: [boolean, 'null'], enum: [%s]}",
                                         "properties: {default: {deprecated: %s}}"};
    char yaml[200];
    (void)state;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        char hint[64];
        (void)snprintf(hint, sizeof hint, "put it in quotes (\"%s\")", words[i]);
        for (size_t k = 0; k < sizeof data / sizeof data[0]; k++) {
            (void)snprintf(yaml, sizeof yaml, data[k], words[i]);
            refused(yaml, hint);
        }
        for (size_t k = 0; k < sizeof fields / sizeof fields[0]; k++) {
            struct bytes back = {0};
            struct err err = {0};
            (void)snprintf(yaml, sizeof yaml, fields[k], words[i]);
            assert_int_equal(yaml_read("t", slice_str(yaml), keep, &back, &err), 0);
            assert_non_null(
                strstr(bytes_cstr(&back), i < 3 || (i > 5 && i < 9) ? "true" : "false"));
            bytes_free(&back);
        }
    }
#pragma GCC diagnostic pop
    refused("a:\n  enum:\n  - DE\n  - NO\n", "t:4: NO without quotes is false");
    refused("x-a: &a [DE, NO]\nenum: *a\n", "t:1: NO without quotes");
    reads(
        "enum: [true, False, null, ~, 1.10, 1e3, y, n, 2026-11-25, 12:30:45, 1_000, 'no', \"on\"]",
        "{\"enum\":[true,false,null,null,1.10,1e3,\"y\",\"n\",\"2026-11-25\",\"12:30:45\",\"1_"
        "000\","
        "\"no\",\"on\"]}");
    reads("properties: {no: {}, on: {}, ~: {}, 1.10: {}, 010: {}, true: {}}",
          "{\"properties\":{\"no\":{},\"on\":{},\"~\":{},\"1.10\":{},\"010\":{},\"true\":{}}}");
}

/* Comparing each key with all earlier ones would exceed the test's timeout. */
static void test_wide_map(void **state)
{
    struct bytes text = {0};
    (void)state;
    for (int i = 0; i < 190000; i++)
        bytes_printf(&text, "k%06d: 1\n", i);
    bytes_add_str(&text, "k000007: 1\n");
    refused(bytes_cstr(&text), "t:190001: k000007 appears twice");
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trips),
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_wide_map),
        cmocka_unit_test(test_words_in_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
