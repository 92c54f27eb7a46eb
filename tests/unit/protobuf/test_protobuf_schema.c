/* Schema texts: what is refused, and where; what means the same; what would take too long. */
#include "base/codec.h"
#include "base/mem.h"
#include "protobuf/limits.h"
#include "protobuf/protobuf.h"
#include "protobuf/text.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define MONEY "syntax = \"proto3\"; package common; message Money { string currency = 1; }"
#define ORDER "syntax = \"proto3\"; package shop; import \"common/money.proto\"; "

static const struct schema_reference refs[] = {
    {{(const uint8_t *)"common/money.proto", 18}, {(const uint8_t *)MONEY, sizeof MONEY - 1}},
    {{(const uint8_t *)"circle.proto", 12}, {(const uint8_t *)"import \"circle.proto\";", 22}},
    {{(const uint8_t *)"bad.proto", 9}, {(const uint8_t *)"message A {\n  oops a }", 22}},
};

static void refusals_are_named(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *says; /* NULL: it is taken */
    } cases[] = {
        {"message M {}", NULL},
        {"\xef\xbb\xbfsyntax = \"proto3\";\r\nmessage M { int32 a = 1; }\r\n", NULL},
        {ORDER "message Order { common.Money price = 1; }", NULL},
        {"import \"own.proto\"; message M { optional Own own = 1; }\n"
         "//// file own.proto\r\nmessage Own {}\n",
         NULL},
        {"import \"own.proto\"; message M { optional Own own = 1; }\n"
         "//// file own.proto\nmessage Own { oops }\n",
         "schema at own.proto line 1, column 15: Expected \"required\", \"optional\", or "
         "\"repeated\"."},
        {"import \"google/protobuf/timestamp.proto\"; message M { optional "
         "google.protobuf.Timestamp at = 1; }",
         NULL},
        {"", "schema at its root: has no message"},
        {"enum E { A = 0; }", "schema at its root: has no message"},
        {"message M {\n  int32 a = 1;\n}",
         "schema at line 2, column 3: Expected \"required\", \"optional\", or \"repeated\"."},
        {"syntax = \"proto3\"; message M { int32 a = 1; int32 b = 1; }",
         "schema at line 1, column 55: M.b: Field number 1 has already been used in \"M\" by field "
         "\"a\"."},
        {"syntax = \"proto3\"; message M { Other a = 1; }",
         "schema at line 1, column 32: M.a: \"Other\" is not defined."},
        {"import \"else.proto\"; message M {}",
         "schema at line 1, column 1: imports \"else.proto\", which is not among the references"},
        {"import \"circle.proto\"; message M {}",
         "schema at circle.proto: imports itself, by way of circle.proto"},
        {"import \"bad.proto\"; message M {}",
         "schema at bad.proto line 2, column 3: Expected \"required\", \"optional\", or "
         "\"repeated\"."},
        {"edition = \"2019\"; message M {}",
         "schema at line 1, column 1: the edition must be \"2023\" or \"2024\""},
        {"{\"type\":\"string\"}",
         "schema at line 1, column 1: Expected top-level statement (e.g. \"message\")."},
        {"TWVzc2FnZQ==", "schema at its root: is base64, but not that of a FileDescriptorProto"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct proto_message *m = NULL;
        struct err err = {0};
        int rc = proto_compile(slice_str(cases[i].text), refs, 3, NULL, &m, NULL, &err);
        assert_string_equal(err.msg, cases[i].says ? cases[i].says : "");
        assert_int_equal(rc, cases[i].says ? ERR_INVALID : 0);
        proto_free(m);
    }
}

static struct slice in_form(const char *text, enum proto_text_form form, struct bytes *out)
{
    const struct proto_text t = {.text = slice_str(text), .refs = refs, .refs_n = 3};
    struct proto_text_error e;
    bytes_clear(out);
    if (!proto_text_read(&t, form, out, &e))
        fail_msg("%s: %s", text, e.message);
    return slice_str(bytes_cstr(out));
}

/* However it is written: with comments, other options first, names in full, or as serializers
 * register it. */
static void what_means_the_same_has_one_form(void **state)
{
    (void)state;
    static const char *const same[] = {
        ORDER "option go_package = \"x\"; option java_package = \"y\";\n"
              "message Order { common.Money price_now = 1; Line l = 2; message Line {} }",
        "// an order\nsyntax = \"proto3\";\npackage shop;\nimport \"common/money.proto\";\n"
        "option java_package = \"y\"; option go_package = \"x\";\n"
        "message Order { .common.Money price_now = 1 [json_name = \"priceNow\"];\n"
        "  .shop.Order.Line l = 2; message Line {} }",
    };
    struct bytes first = {0}, other = {0}, packed = {0};
    struct slice form = in_form(same[0], PROTO_TEXT_NORMAL, &first);
    assert_true(slice_eq(form, in_form(same[1], PROTO_TEXT_NORMAL, &other)));
    (void)in_form(same[0], PROTO_TEXT_BASE64, &packed);
    assert_true(slice_eq(form, in_form(bytes_cstr(&packed), PROTO_TEXT_NORMAL, &other)));
    assert_true(slice_eq(form, in_form(bytes_cstr(&first), PROTO_TEXT_NORMAL, &other)));
    (void)in_form(bytes_cstr(&packed), PROTO_TEXT_PROTO, &other);
    assert_non_null(strstr(bytes_cstr(&other), ".common.Money price_now = 1;"));
    (void)in_form(ORDER "message Order { common.Money price = 1; }", PROTO_TEXT_NORMAL, &other);
    assert_false(slice_eq(form, bytes_slice(&other)));
    bytes_free(&first);
    bytes_free(&other);
    bytes_free(&packed);
}

static struct proto_message *compile(const char *text)
{
    struct proto_message *m = NULL;
    struct err err = {0};
    if (proto_compile(slice_str(text), NULL, 0, NULL, &m, NULL, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    return m;
}

/* Both directions, with both places and a remedy. Verdicts over random versions are judged by
 * tests/compat/protobuf_values.sh. */
static void versions_are_compared(void **state)
{
    (void)state;
    static const struct {
        const char *newer, *older;
        bool reads, takes;
        const char *says; /* of reads, if not, else of takes */
    } cases[] = {
        {"message M { optional int64 a = 1; }", "message M { optional int32 a = 1; }", true, true,
         ""},
        {"message M { optional int32 a = 1; }", "message M { optional int64 a = 1; }", true, false,
         "type /M/a int32 a = 1 | /M/a int64 a = 1: is int32, which cannot hold all values of "
         "int64"},
        {"message M { optional bytes a = 1; }", "message M { optional string a = 1; }", true, true,
         ""},
        {"message M { optional string a = 1; }", "message M { optional int32 b = 1; }", false,
         false, "type /M/a string a = 1 | /M/b int32 b = 1: is string, but is written as int32"},
        {"message M { optional N a = 1; message N { required int32 b = 1; } }",
         "message M { optional N a = 1; message N {} }", false, false,
         "required /M/N/b required int32 b = 1 | /M/N : is required, but is not written"},
        {"message M { }", "message M { optional int32 a = 1; }", true, false,
         "unknown /M  | /M/a int32 a = 1: the field a was removed, but may still be written"},
        {"message M { optional int32 a = 2; }", "message M { optional int32 a = 1; }", false, false,
         "number /M/a int32 a = 2 | /M/a int32 a = 1: has the number 2, but is written with 1"},
        {"message M { oneof o { int32 a = 1; int32 b = 2; } }",
         "message M { optional int32 a = 1; optional int32 b = 2; }", false, false,
         "oneof /M/b int32 b = 2 | /M/b int32 b = 2: is in the oneof o, but may be written "
         "together with a"},
        {"message M { optional E e = 1; enum E { A = 0; } }",
         "message M { optional E e = 1; enum E { A = 0; B = 1; } }", false, false,
         "enum /M/e E e = 1 | /M/e E e = 1: lacks B = 1, which the writer allows"},
        {"syntax = \"proto3\"; message M { E e = 1; enum E { A = 0; } }",
         "syntax = \"proto3\"; message M { E e = 1; enum E { A = 0; B = 1; } }", true, true, ""},
        {"message M { optional int32 a = 1; }", "message M { repeated int32 a = 1; }", false, false,
         "repeated /M/a int32 a = 1 | /M/a repeated int32 a = 1: is a single value, but is written "
         "as "
         "repeated"},
        {"message M { }", "message M { } message N { }", false, false,
         "message   | /N : the message N does not exist"},
        {"message M { }", "message M { optional N n = 100; } message N { }", true, false,
         "unknown /M  | /M/n N n = 100: the field n was removed, but may still be written"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct proto_message *newer = compile(cases[i].newer), *older = compile(cases[i].older);
        struct schema_conflict c = {0};
        struct schema_conflicts found = {.item = &c, .cap = 1};
        char says[600] = "";
        assert_int_equal(proto_reads(newer, older, NULL), cases[i].reads);
        assert_int_equal(proto_takes(newer, older, NULL), cases[i].takes);
        if (!(cases[i].reads ? proto_takes : proto_reads)(newer, older, &found))
            (void)snprintf(says, sizeof says, "%s %s %s | %s %s: %s", c.rule, c.path, c.text,
                           c.other_path, c.other_text, c.message);
        assert_string_equal(says, cases[i].says);
        assert_int_equal(found.n, cases[i].says[0] != '\0');
        assert_int_equal(c.remedy[0] != '\0', found.n > 0);
        proto_free(newer);
        proto_free(older);
    }
}

static void reserving_rejects_accepted_fields(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        /* newer, older, the conflict */
        {"message M {}", "message M { optional int32 a = 1; }", NULL},
        {"message M { reserved 1; }", "message M { optional int32 a = 1; }", "1 is reserved"},
        {"message M { repeated N n = 1; } message N { reserved 2; }",
         "message M { repeated N n = 1; } message N { optional bool b = 2; }", "2 is reserved"},
        {"message M { reserved 1 to 3; }", "message M { reserved 1, 2; }", "3 is now reserved"},
        {"message M { reserved 1 to max; }", "message M { reserved 5 to max, 1 to 4; }", NULL},
    };
    const struct schema_options options = {.unknown_fields = true};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct proto_message *m[2];
        struct schema_conflict c = {0};
        struct schema_conflicts found = {.item = &c, .cap = 1};
        struct err err = {0};
        for (size_t k = 0; k < 2; k++)
            assert_int_equal(
                proto_compile(slice_str(cases[i][k]), NULL, 0, &options, &m[k], NULL, &err), 0);
        assert_true(proto_reads(m[0], m[1], NULL));
        assert_int_equal(proto_takes(m[0], m[1], &found), cases[i][2] == NULL);
        assert_true(cases[i][2] == NULL || (found.n == 1 && strstr(c.message, cases[i][2])));
        proto_free(m[0]);
        proto_free(m[1]);
    }
}

/* What repeats `part` to a size, in a frame. */
static void bomb(const char *before, const char *part, const char *after, size_t n)
{
    struct bytes text = {0};
    struct proto_message *m = NULL;
    bytes_add_str(&text, before);
    for (size_t i = 0; i < n; i++)
        bytes_printf(&text, part, (int)i + 1, (int)i + 1);
    bytes_add_str(&text, after);
    clock_t from = clock();
    struct err err = {0};
    (void)proto_compile(bytes_slice(&text), NULL, 0, NULL, &m, NULL, &err);
    double seconds = (double)(clock() - from) / CLOCKS_PER_SEC;
    if (seconds > 10 && speed_is_checked()) /* mostly 0.05 */
        fail_msg("%.20s... takes %.1f s", part, seconds);
    proto_free(m);
    bytes_free(&text);
}

static void bombs_end_soon(void **state)
{
    (void)state;
    bomb("", "message M%d { /* %d */", "", 100000);
    bomb("message M {", "optional int32 f%d = %d;", "}", 100000);
    bomb("message M {", "optional int32 f%d = %d;", "}", 15000);
    bomb("enum E {", "A%d = %d;", "}", 100000);
    bomb("message M { reserved 0", ", %d%d", "; }", 9000);
    bomb("message M { optional int32 a = 1 [default = ", "{ a%d: <b%d: ", "", 100000);
    bomb("import \"google/protobuf/descriptor.proto\"; extend google.protobuf.FileOptions {"
         "repeated int32 o = 50000; }",
         "option (o) = %d; /* %d */", "message M {}", 100000);
    bomb("message ", "M%d%d", "{}", 100000);
    bomb("message M {} import \"", "%d\";\n//// file %d\nimport \"", "0\";", 19000);
}

/* Number, length, bytes; lengths of up to 21 bits. */
static void put(struct bytes *out, uint32_t number, struct slice s)
{
    uint8_t text[10];
    bytes_add(out, text, varint_put(text, (uint64_t)number << 3 | 2));
    bytes_add(out, text, varint_put(text, s.n));
    bytes_add_slice(out, s);
}

/* In a descriptor options may stand as text, whose brackets nobody has counted. */
static void options_of_descriptors_are_bounded(void **state)
{
    (void)state;
    struct bytes file = {0}, value = {0}, name = {0}, option = {0}, options = {0}, text = {0};
    struct proto_message *m = NULL;
    struct err err = {0};
    put(&file, 3, SLICE_LIT("google/protobuf/descriptor.proto"));
    put(&file, 4, SLICE_LIT("\x0a\x01O\x12\x0d\x0a\x01o\x18\x01\x20\x01\x28\x0b\x32\x02.O"));
    put(&file, 7,
        SLICE_LIT("\x0a\x01x\x12\x1c.google.protobuf.FileOptions\x18\xd0\x86\x03\x20"
                  "\x01\x28\x0b\x32\x02.O"));
    for (int i = 0; i < 500000; i++)
        bytes_add_str(&value, "o{");
    put(&name, 2, SLICE_LIT("\x0a\x01x\x10\x01"));
    bytes_add_slice(&option, bytes_slice(&name));
    put(&option, 8, bytes_slice(&value));
    put(&options, 999, bytes_slice(&option));
    put(&file, 8, bytes_slice(&options));
    base64_add(&text, bytes_slice(&file));
    assert_int_equal(proto_compile(bytes_slice(&text), NULL, 0, NULL, &m, NULL, &err), ERR_LIMIT);
    bytes_free(&file);
    bytes_free(&value);
    bytes_free(&name);
    bytes_free(&option);
    bytes_free(&options);
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_are_named),
        cmocka_unit_test(what_means_the_same_has_one_form),
        cmocka_unit_test(versions_are_compared),
        cmocka_unit_test(reserving_rejects_accepted_fields),
        cmocka_unit_test(bombs_end_soon),
        cmocka_unit_test(options_of_descriptors_are_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
