/* Values: judged, printed and made from JSON; each fault has its place in value and schema. What
 * JSON and values mean is judged beside Google's package: tests/compat/protobuf_values.sh. */
#include "base/codec.h"
#include "protobuf/limits.h"
#include "protobuf/protobuf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ORDER                                                                                      \
    "syntax = \"proto2\"; package shop;\n"                                                         \
    "message Order { required int64 id = 1; optional string note = 2; repeated Line lines = 3;\n"  \
    "  map<string, Line> by_name = 4; repeated int32 sizes = 5; optional State state = 6;\n"       \
    "  optional group Gift = 7 { optional bool wrap = 1; } optional bytes raw = 8;\n"              \
    "  message Line { required string sku = 1; optional int32 n = 2; }\n"                          \
    "  enum State { NEW = 0; PAID = 1; } reserved 20; extensions 100 to 199; }\n"
#define PLAIN       "syntax = \"proto3\"; message Plain { string text = 1; int32 small_number = 2; }"
#define KEYED(type) "syntax = \"proto3\"; message K { map<" type ", string> m = 1; }"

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

static struct proto_message *compile(const char *text)
{
    struct proto_message *m = NULL;
    struct err err = {0};
    if (proto_compile(slice_str(text), NULL, 0, NULL, &m, NULL, &err) != 0)
        fail_msg("refused: %s", err.msg);
    return m;
}

/* JSON -> binary -> JSON again. `back` NULL: the same text. */
static void both_ways(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *json, *hex, *back;
    } cases[] = {
        {PLAIN, "{\"text\":\"foo\",\"smallNumber\":-1}", "0a03666f6f10ffffffffffffffffff01", NULL},
        {PLAIN, "{\"small_number\":5,\"text\":null}", "1005", "{\"smallNumber\":5}"},
        {PLAIN, "{\"text\":\"\",\"smallNumber\":0}", "", "{}"},
        {ORDER, "{\"id\":\"9007199254740993\",\"state\":\"PAID\",\"raw\":\"+/8=\"}",
         "088180808080808010"
         "3001"
         "4202fbff",
         NULL},
        {ORDER, "{\"id\":1,\"gift\":{\"wrap\":true},\"sizes\":[1,300]}",
         "0801"
         "2801"
         "28ac02"
         "3b08013c",
         "{\"id\":\"1\",\"sizes\":[1,300],\"gift\":{\"wrap\":true}}"},
        {ORDER, "{\"id\":\"1\",\"byName\":{\"a\":{\"sku\":\"x\"}}}",
         "0801"
         "22080a01611203"
         "0a0178",
         NULL},
    };
    struct proto_scratch *scratch = proto_scratch_new();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct proto_message *m = compile(cases[i].schema);
        struct bytes value = {0}, hex = {0}, text = {0};
        struct schema_problem p = {0};
        if (proto_encode(m, slice_str(cases[i].json), &value, &p) != SCHEMA_VALID)
            fail_msg("%s: %s %s", cases[i].json, p.path, p.message);
        hex_add(&hex, bytes_slice(&value));
        assert_string_equal(bytes_cstr(&hex), cases[i].hex);
        assert_true(proto_print(m, bytes_slice(&value), scratch, &text));
        assert_string_equal(bytes_cstr(&text), cases[i].back ? cases[i].back : cases[i].json);
        bytes_free(&value);
        bytes_free(&hex);
        bytes_free(&text);
        proto_free(m);
    }
    proto_scratch_free(scratch);
}

static void faults_are_named(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *hex;
        enum schema_verdict verdict;
        const char *says; /* path: message */
    } cases[] = {
        {ORDER, "", SCHEMA_INVALID, ": lacks the field id (byte 0; in the schema /Order)"},
        {ORDER,
         "0801"
         "1a030a0178"
         "1a021005",
         SCHEMA_INVALID, "/lines/1: lacks the field sku (byte 11; in the schema /Order/Line)"},
        {ORDER,
         "0801"
         "22070a02652f12011a",
         SCHEMA_MALFORMED,
         "/by_name/e~1: is not a valid field, or the value ends within it (byte 10; in the schema "
         "/Order/Line)"},
        {ORDER,
         "0801"
         "3007",
         SCHEMA_INVALID,
         "/state: 7 is not a value of shop.Order.State (byte 2; in the schema /Order/state)"},
        {ORDER, "0a0131", SCHEMA_INVALID,
         "/id: is written as a string, bytes or a message, but is an int64 (byte 0; in the schema "
         "/Order/id)"},
        {ORDER,
         "0801"
         "2a0301ac",
         SCHEMA_MALFORMED,
         ": is not a valid field, or the value ends within it (byte 2; in the schema /Order)"},
        {ORDER,
         "0801"
         "2a0201ac",
         SCHEMA_MALFORMED,
         "/sizes/0: ends within one of its numbers (byte 2; in the schema /Order/sizes)"},
        {ORDER,
         "0801"
         "2805"
         "28ffffffff7f",
         SCHEMA_INVALID,
         "/sizes/1: is not a valid int32: readers would truncate it (byte 4; in the schema "
         "/Order/sizes)"},
        {ORDER,
         "0801"
         "3b0801",
         SCHEMA_MALFORMED, "/gift: ends within a group (byte 5; in the schema /Order/Gift)"},
        {ORDER,
         "0801"
         "3b080144",
         SCHEMA_MALFORMED,
         "/gift: has the end of a group that did not begin (byte 5; in the schema /Order/Gift)"},
        {ORDER,
         "0801"
         "4801",
         SCHEMA_INVALID,
         ": has the field 9, which is not in the schema (byte 2; in the schema /Order)"},
        {ORDER,
         "0801"
         "a00101",
         SCHEMA_INVALID,
         ": has the field 20, which is reserved: it was removed from the schema (byte 2; in the "
         "schema /Order)"},
        {KEYED("sfixed32"), "0a090dfeffffff1202c328", SCHEMA_INVALID,
         "/m/-2: is not UTF-8 text (byte 7; in the schema /K/MEntry/value)"},
        {KEYED("uint64"), "0a0f08ffffffffffffffffff011202c328", SCHEMA_INVALID,
         "/m/18446744073709551615: is not UTF-8 text (byte 13; in the schema /K/MEntry/value)"},
        {KEYED("fixed64"), "0a0d09ffffffffffffffff1202c328", SCHEMA_INVALID,
         "/m/18446744073709551615: is not UTF-8 text (byte 11; in the schema /K/MEntry/value)"},
        {PLAIN, "0a02c328", SCHEMA_INVALID,
         "/text: is not UTF-8 text (byte 0; in the schema /Plain/text)"},
        {PLAIN, "7b2274657874223a2278227d", SCHEMA_MALFORMED,
         ": is JSON text, not Protobuf's binary encoding"},
        {PLAIN, "0000000007000a0178", SCHEMA_MALFORMED,
         ": begins with a schema registry id; the contract expects only the value"},
    };
    struct proto_scratch *scratch = proto_scratch_new();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct proto_message *m = compile(cases[i].schema);
        uint8_t value[64];
        size_t n, found;
        char says[600];
        struct schema_problem p[4];
        assert_true(hex_get(slice_str(cases[i].hex), value, sizeof value, &n));
        assert_int_equal(proto_judge(m, slice_of(value, n), scratch, p, 4, &found),
                         cases[i].verdict);
        if (found != 1)
            fail_msg("%s: %s and %s: %s", cases[i].hex, p->message, p[1].path, p[1].message);
        (void)snprintf(says, sizeof says, "%s: %s", p->path, p->message);
        assert_string_equal(says, cases[i].says);
        assert_int_equal(proto_judge(m, slice_of(value, n), scratch, NULL, 0, NULL),
                         cases[i].verdict);
        proto_free(m);
    }
    proto_scratch_free(scratch);
}

/* Behind what breaks the schema, judging goes on. */
static void all_faults_are_found(void **state)
{
    (void)state;
    struct proto_message *m = compile(ORDER);
    struct proto_scratch *scratch = proto_scratch_new();
    struct schema_problem p[3];
    size_t found;
    const struct slice value = SLICE_LIT("\x30\x07\x48\x01\x1a\x00");
    assert_int_equal(proto_judge(m, value, scratch, p, 3, &found), SCHEMA_INVALID);
    assert_int_equal(found, 3);
    assert_string_equal(p[0].path, "/state");
    assert_string_equal(p[1].rule, "unknown");
    assert_string_equal(p[2].path, "/lines/0");
    proto_scratch_free(scratch);
    proto_free(m);
}

static void nesting_is_bounded(void **state)
{
    (void)state;
    struct proto_message *m = compile("message M { optional M m = 1; }");
    struct proto_scratch *scratch = proto_scratch_new();
    uint8_t value[512];
    struct schema_problem p;
    for (int depth = PROTO_VALUE_DEPTH_MAX; depth <= PROTO_VALUE_DEPTH_MAX + 1; depth++) {
        size_t n = sizeof value;
        for (int i = 0; i < depth; i++) {
            size_t size = sizeof value - n;
            if (size >= 0x80)
                value[--n] = (uint8_t)(size >> 7);
            value[--n] = (uint8_t)((size & 0x7f) | (size >= 0x80 ? 0x80 : 0));
            value[--n] = 0x0a;
        }
        enum schema_verdict v =
            proto_judge(m, slice_of(value + n, sizeof value - n), scratch, &p, 1, NULL);
        assert_int_equal(v, depth > PROTO_VALUE_DEPTH_MAX ? SCHEMA_INVALID : SCHEMA_VALID);
    }
    assert_string_equal(p.rule, "limit");
    proto_scratch_free(scratch);
    proto_free(m);
}

static void judging_allocates_nothing(void **state)
{
    (void)state;
    struct proto_message *m = compile(ORDER);
    struct proto_scratch *scratch = proto_scratch_new();
    const struct slice value = SLICE_LIT("\x08\x01\x1a\x03\x0a\x01x\x1a\x05\x0a\x01y\x10\x05");
    assert_int_equal(proto_judge(m, value, scratch, NULL, 0, NULL), SCHEMA_VALID);
    allocations = 0;
    for (int i = 0; i < 10; i++)
        assert_int_equal(proto_judge(m, value, scratch, NULL, 0, NULL), SCHEMA_VALID);
    assert_int_equal(allocations, 0);
    proto_scratch_free(scratch);
    proto_free(m);
}

/* What serializers write behind the schema's id: how many indexes, then these. */
static void a_value_says_its_message(void **state)
{
    (void)state;
    static const struct {
        struct slice index;
        const char *first; /* of the message's JSON; NULL: there is none */
    } cases[] = {
        {SLICE_LIT("\0"), "a"},     {SLICE_LIT("\2\0"), "a"},      {SLICE_LIT("\2\2"), "b"},
        {SLICE_LIT("\4\2\0"), "c"}, {SLICE_LIT("\2\4"), NULL},     {SLICE_LIT("\4\2"), NULL},
        {SLICE_LIT("\1"), NULL},    {SLICE_LIT("\4\2\2\0"), NULL}, {SLICE_LIT(""), NULL},
    };
    struct proto_message *m = compile("message A { optional int32 a = 1; }\n"
                                      "message B { optional int32 b = 1;\n"
                                      "            message C { optional int32 c = 1; } }");
    struct proto_scratch *scratch = proto_scratch_new();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes payload = {0}, text = {0};
        char json[16];
        bytes_add_slice(&payload, cases[i].index);
        bytes_add_str(&payload, "\x08\x05");
        struct slice rest = bytes_slice(&payload);
        struct schema_problem p = {0};
        const struct proto_message *found = proto_indexed(m, &rest, &p);
        assert_int_equal(found != NULL, cases[i].first != NULL);
        if (found) {
            struct bytes again = {0};
            proto_put_index(found, &again);
            struct slice index = bytes_slice(&again);
            assert_ptr_equal(proto_indexed(m, &index, NULL), found);
            assert_int_equal(index.n, 0);
            bytes_free(&again);
            assert_true(proto_print(found, rest, scratch, &text));
            (void)snprintf(json, sizeof json, "{\"%s\":5}", cases[i].first);
            assert_string_equal(bytes_cstr(&text), json);
        } else {
            assert_string_equal(p.rule, "message");
        }
        bytes_free(&payload);
        bytes_free(&text);
    }
    proto_scratch_free(scratch);
    proto_free(m);
}

/* A schema may call its types as Protobuf's own. */
static void own_names_are_nothing_special(void **state)
{
    (void)state;
    struct proto_message *m = NULL;
    struct bytes value = {0};
    struct err err = {0};
    const char *text =
        "syntax = \"proto3\"; package google.protobuf; message Struct { Struct a = 1; }";
    if (proto_compile(slice_str(text), NULL, 0, NULL, &m, NULL, &err) == 0)
        assert_int_equal(proto_encode(m, SLICE_LIT("{}"), &value, NULL), SCHEMA_VALID);
    proto_free(m);
    bytes_free(&value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ways),
        cmocka_unit_test(faults_are_named),
        cmocka_unit_test(all_faults_are_found),
        cmocka_unit_test(nesting_is_bounded),
        cmocka_unit_test(judging_allocates_nothing),
        cmocka_unit_test(a_value_says_its_message),
        cmocka_unit_test(own_names_are_nothing_special),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
