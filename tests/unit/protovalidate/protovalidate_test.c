/* The rules that C implements, and how expressions are found. The real validate.proto is tried by
 * tests/compat/protovalidate_values.py. */
#include "protovalidate/addresses.h"
#include "protovalidate/protovalidate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT(list)        (sizeof(list) / sizeof *(list))
#define DEFINE(id, source) " [(predefined).cel = {id: '" id "' expression: \"" source "\"}];"
#define IS(rules)          " [(buf.validate.field) = {" rules "}];"
#define WHOLE(rules)       "option (buf.validate.message) = {" rules "};"
#define POSITIVE           "int32 {gt: 0}"

/* A small stand-in, with parts of earlier and imagined later versions. */
// clang-format off
static const char definitions[] =
    "\n//// file v.proto\n"
    "syntax = 'proto2'; package buf.validate; import 'google/protobuf/descriptor.proto';"
    "extend google.protobuf.MessageOptions { optional OfMessage message = 1159; }"
    "extend google.protobuf.OneofOptions { optional Choice oneof = 1159; }"
    "extend google.protobuf.FieldOptions { optional OfField field = 1159;"
    "  optional OfMessage predefined = 1160; }"
    "message Rule { optional string id = 1; optional string message = 2;"
    "  optional string expression = 3; }"
    "message Choice { repeated string fields = 1; optional bool required = 2; }"
    "message OfMessage { repeated Rule cel = 1; repeated Choice oneof = 2;"
    "  optional bool disabled = 3; optional bool novel = 4; }"
    "message OfField { repeated Rule cel = 1; repeated string cel_expression = 2;"
    "  optional bool required = 3; optional int32 ignore = 4; optional bool skipped = 5;"
    "  optional bool ignore_empty = 6; oneof type { Ints int32 = 7; Others enum = 8;"
    "  Others repeated = 9; Others map = 10; Others any = 11; } }"
    "message Others { optional bool defined_only = 1; optional OfField items = 2;"
    "  optional OfField keys = 3; optional OfField values = 4; repeated string in = 5;"
    "  optional bool unique = 6" DEFINE("unique", "this.unique()") "}"
    "extend Ints { optional int32 step = 100"
         DEFINE("step", "this %% rule == 0 ? '' : string(this)") "}"
    "message Ints { extensions 100 to 200; optional bool novel = 1;"
    "  repeated int32 in = 2" DEFINE("in", "this in dyn(rules)['in']")
    "  optional int32 const = 3" DEFINE("const", "rules.const == this")
    "  optional int32 gt = 4" DEFINE("gt", "%s ? '' : 'is too small'") "}";
// clang-format on

static struct schema *schema_with(const char *body, const char *type, const char *gt)
{
    struct bytes text = {0};
    struct schema *s = NULL;
    struct err err = {0};
    bytes_printf(&text,
                 "syntax = 'proto3'; import 'v.proto'; import 'google/protobuf/any.proto';"
                 "import 'google/protobuf/wrappers.proto'; message M { %s }"
                 "message Inner { int32 n = 1" IS(POSITIVE) "} message Twin { int32 n = 1; }"
                                                            "enum E { A = 0; B = 1; }",
                 body);
    bytes_printf(&text, definitions, gt);
    const struct schema_options options = {.type = slice_str(type), .unknown_fields = true};
    if (schema_compile(SCHEMA_PROTOBUF, bytes_slice(&text), NULL, 0, &options, &s, NULL, &err))
        fail_msg("%s: %s", body, err.msg);
    bytes_free(&text);
    return s;
}

static struct schema *schema_of(const char *body, const char *type)
{
    return schema_with(body, type, "this > getField(rules, 'gt')");
}

static void note_problem(void *context, bool unsupported, const char *place, const char *message)
{
    bytes_printf(context, "%s %s: %s", unsupported ? "unsupported" : "invalid", place, message);
}

/* `expected` is the beginning of the problem, or of "RESULT ID PATH: MESSAGE|COMPUTED". */
static void expect(const struct schema *s, struct protovalidate_input in, const char *expected)
{
    static const char *const results[] = {"valid", "failed", "error", "limit"};
    struct bytes got = {0};
    struct protovalidate *v =
        protovalidate_compile(s, &(struct protovalidate_reporter){note_problem, &got});
    struct protovalidate_violation found = {.id = ""};
    struct arena scratch;
    arena_init(&scratch, 0);
    struct cel_run run = cel_run_for(in.payload.n, &scratch, NULL);
    if (v) {
        bytes_add_str(&got, results[protovalidate_check(v, &in, &run, &found)]);
        bytes_printf(&got, " %s %s: %s|%s", found.id, found.path, found.message, found.computed);
    }
    if (!slice_starts(bytes_slice(&got), slice_str(expected)))
        fail_msg("expected \"%s\", got \"%s\"", expected, bytes_cstr(&got));
    arena_free(&scratch);
    bytes_free(&got);
    protovalidate_free(v);
}

static const struct {
    const char *body, *json, *expected;
} cases[] = {
    {"int32 a = 1" IS(POSITIVE), "{'a':1}", "valid"},
    {"int32 a = 1" IS(POSITIVE), "{}", "failed gt /a: is too small|"},
    {"optional int32 a = 1" IS(POSITIVE), "{}", "valid"},
    {"optional int32 a = 1" IS(POSITIVE "ignore: 1"), "{'a':0}", "failed gt"},
    {"optional int32 a = 1" IS(POSITIVE "ignore: 2"), "{'a':0}", "valid"},
    {"optional int32 a = 1" IS(POSITIVE "ignore: 2"), "{'a':-1}", "failed gt"},
    {"int32 a = 1" IS(POSITIVE "ignore: 1"), "{}", "valid"},
    {"int32 a = 1" IS(POSITIVE "ignore_empty: true"), "{}", "valid"},
    {"int32 a = 1" IS("required: true ignore: 1"), "{}", "failed required /a"},
    {"int32 a = 1" IS("required: true ignore: 3"), "{}", "valid"},
    {"int32 a = 1" IS("int32 {in: [1, 2] const: 2}"), "{'a':1}", "failed const"},
    {"int32 a = 1" IS("int32 {in: [1, 2]}"), "{'a':3}", "failed in"},
    {"int32 a = 1" IS("int32 {[buf.validate.step]: 2}"), "{'a':3}",
     "failed step /a: is not satisfied|3"},
    {"google.protobuf.Int32Value a = 1" IS(POSITIVE), "{'a':0}", "failed gt /a"},
    {"google.protobuf.Any a = 1" IS("any {in: 'x/Twin'}"), "{'a':{'@type':'x/M'}}",
     "failed any.in"},
    {"E a = 1" IS("enum {defined_only: true}"), "{'a':7}", "failed enum.defined_only /a"},
    {"E a = 1" IS("cel_expression: 'this == E.B'"), "{}", "failed this == E.B /a"},
    {"string a = 1" IS("cel_expression: 'this.isHostname()'"), "{'a':'a.b'}", "valid"},
    {"string a = 1" IS("cel_expression: 'this.isHostname()'"), "{'a':'a..b'}", "failed"},
    {"string a = 1" IS("cel_expression: 'this.isIpPrefix(4, true)'"), "{'a':'10.0.0.0/8'}",
     "valid"},
    {"string a = 1" IS("cel_expression: 'this.isIpPrefix(4, true)'"), "{'a':'10.0.0.1/8'}",
     "failed"},
    {"string a = 1" IS("cel_expression: 'this.isHostAndPort(true)'"), "{'a':'a:1'}", "valid"},
    {"string a = 1" IS("cel_expression: 'this.isHostAndPort(true)'"), "{'a':'a'}", "failed"},
    {"double a = 1" IS("cel_expression: 'this.isNan()'"), "{'a':'NaN'}", "valid"},
    {"double a = 1" IS("cel_expression: 'this.isNan()'"), "{'a':1}", "failed"},
    {"double a = 1" IS("cel_expression: 'this.isInf(-1)'"), "{'a':'-Infinity'}", "valid"},
    {"double a = 1" IS("cel_expression: 'this.isInf(-1)'"), "{'a':'Infinity'}", "failed"},
    {"bytes a = 1" IS("cel_expression: 'this.contains(bytes(string(2)))'"), "{'a':'MTIz'}",
     "valid"},
    {"bytes a = 1" IS("cel_expression: 'this.contains(bytes(string(2)))'"), "{'a':'MTM='}",
     "failed"},
    {"bytes a = 1" IS("cel_expression: 'this.endsWith(bytes(string(23)))'"), "{'a':'MTIz'}",
     "valid"},
    {"bytes a = 1" IS("cel_expression: 'this.endsWith(bytes(string(23)))'"), "{'a':'Mw=='}",
     "failed"},
    {"optional bool a = 1" IS("cel_expression: 'false' ignore: 2"), "{'a':false}", "valid"},
    {"optional bool a = 1" IS("cel_expression: 'false' ignore: 2"), "{'a':true}", "failed"},
    {"optional string a = 1" IS("cel_expression: 'false' ignore: 2"), "{'a':''}", "valid"},
    {"optional string a = 1" IS("cel_expression: 'false' ignore: 2"), "{'a':'x'}", "failed"},
    {"map<bool, Inner> a = 1;", "{'a':{'true':{}}}", "failed gt /a/true/n"},
    {"map<uint32, Inner> a = 1;", "{'a':{'7':{}}}", "failed gt /a/7/n"},
    {"Inner a = 1;", "{}", "valid"},
    {"Inner a = 1" IS("skipped: true"), "{'a':{}}", "valid"},
    {"M m = 1; repeated Inner a = 2;", "{'m':{'a':[{'n':1},{}]}}", "failed gt /m/a/1/n"},
    {"map<string, Inner> a = 1;", "{'a':{'x/y':{}}}", "failed gt /a/x~1y/n"},
    {"map<int32, Inner> a = 1" IS("map {keys {" POSITIVE "} values {ignore: 3}}"),
     "{'a':{'1':{},'-1':{}}}", "failed gt /a/-1:"},
    {"repeated int32 a = 1" IS("repeated {items {ignore: 1 " POSITIVE "}}"), "{'a':[0,-1]}",
     "failed gt /a/1"},
    {"repeated double a = 1" IS("repeated {unique: true}"), "{'a':[1,'NaN',2,'NaN',3]}", "valid"},
    {"repeated string a = 1" IS("repeated {unique: true}"), "{'a':['a','b','c','d','a']}",
     "failed unique"},
    {"oneof o { option (buf.validate.oneof).required = true; int32 a = 1; }", "{}",
     "failed required /o"},
    {WHOLE("oneof {fields: ['a', 'b']}") "int32 a = 1" IS(POSITIVE) "int32 b = 2;", "{}", "valid"},
    {WHOLE("oneof {fields: ['a', 'b']}") "int32 a = 1; int32 b = 2;", "{'a':1,'b':1}",
     "failed message.oneof"},
    {WHOLE("disabled: true") "int32 a = 1" IS(POSITIVE), "{}", "valid"},
    {WHOLE("cel {id: 'x' expression: '1 / this.a > 0'}") "int32 a = 1;", "{}", "error x"},
    {WHOLE("cel {id: 'x' expression: 'this.b'}"), "{}", "invalid M: x: column"},
    {WHOLE("cel {id: 'x' expression: '1'}"), "{}", "invalid M: x: the result"},
    {WHOLE("cel {id: 'x' expression: 'this.isNovel()'}"), "{}", "unsupported M: x"},
    {WHOLE("oneof {fields: 'b'}"), "{}", "invalid M: a oneof rule"},
    {WHOLE("novel: true"), "{}", "unsupported M: the rule novel"},
    {"message Unused {" WHOLE("novel: true") "}", "{}", "valid"},
    {"int32 a = 1" IS("int32 {novel: true}"), "{}", "unsupported M.a: the rule novel"},
    {"int32 a = 1" IS("int32 {} ignore: 4"), "{}", "unsupported M.a"},
    {"int64 a = 1" IS(POSITIVE), "{}", "invalid M.a: has int32 rules"},
};

static void applies_options(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct schema *s = schema_of(cases[i].body, "M");
        struct bytes json = {0}, value = {0};
        struct schema_problem problem;
        for (const char *p = cases[i].json; *p; p++)
            bytes_add_u8(&json, *p == '\'' ? '"' : (uint8_t)*p);
        assert_int_equal(schema_encode(s, bytes_slice(&json), &value, &problem), SCHEMA_VALID);
        expect(s, (struct protovalidate_input){.payload = bytes_slice(&value)}, cases[i].expected);
        bytes_free(&json);
        bytes_free(&value);
        schema_unref(s);
    }
}

static void expect_bytes(const char *body, struct slice value, const char *expected)
{
    struct schema *s = schema_of(body, "M");
    expect(s, (struct protovalidate_input){.payload = value}, expected);
    schema_unref(s);
}

static void sees_what_a_consumer_sees(void **state)
{
    (void)state;
    expect_bytes("int32 a = 1" IS(POSITIVE), SLICE_LIT("\x08\x01\x08\x00"), "failed gt");
    expect_bytes("int32 a = 1" IS("required: true"), SLICE_LIT("\x08\x00"), "failed required");
    expect_bytes("repeated google.protobuf.FloatValue a = 1" IS(
                     "repeated {items {ignore: 1 cel_expression: 'false'}}"),
                 SLICE_LIT("\x0a\0\x0a\x05\x0d\0\0\0\x80"), "failed false /a/1");
    expect_bytes("Inner a = 1;", SLICE_LIT("\x0a\x02\x08\x01\x0a\x00"), "valid");
    expect_bytes("map<int32, Inner> a = 1;", SLICE_LIT("\x0a\x02\x08\x01"), "failed gt /a/1/n");
}

static void stays_within_the_budget(void **state)
{
    struct bytes value = {0};
    (void)state;
    for (uint32_t i = 0; i < 20000; i++) {
        bytes_add_u8(&value, 0x0d);
        bytes_add_be32(&value, i);
    }
    expect_bytes("repeated fixed32 a = 1" IS("repeated {unique: true}"), bytes_slice(&value),
                 "valid");
    expect_bytes("repeated fixed32 a = 1" IS("cel {id: 'x' expression: 'this.all(i, i in this)'}"),
                 slice_of(value.p, 5000), "limit x /a");
    bytes_free(&value);
}

static void accepts_many_items_with_unset_fields(void **state)
{
    struct bytes body = {0}, value = {0};
    (void)state;
    bytes_add_str(&body, "repeated M items = 1;");
    for (int i = 2; i <= 30; i++)
        bytes_printf(&body, "int32 a%d = %d" IS("int32 {in: [1, 0]}"), i, i);
    for (int i = 0; i < 2000; i++)
        bytes_add_str(&value, "\x0a\x02\x10\x01");
    expect_bytes(bytes_cstr(&body), bytes_slice(&value), "valid");
    bytes_add_str(&value, "\x0a\x02\x18\x02");
    expect_bytes(bytes_cstr(&body), bytes_slice(&value), "failed in /items/2000/a3");
    bytes_free(&body);
    bytes_free(&value);
}

static void limits_the_patterns_of_a_schema(void **state)
{
    struct bytes body = {0};
    (void)state;
    for (int i = 1; i <= 600; i++)
        bytes_printf(&body, "string a%d = %d" IS("cel_expression: 'this.matches(\"%d\")'"), i, i,
                     i);
    expect_bytes(bytes_cstr(&body), SLICE_LIT(""), "unsupported M.a5");
    bytes_free(&body);
}

static void finds_the_message_of_an_older_schema(void **state)
{
    struct schema *s = schema_of("", NULL), *older = schema_of("} message Gone {", NULL);
    (void)state;
    expect(s, (struct protovalidate_input){0}, "valid");
    expect(s, (struct protovalidate_input){.index = SLICE_LIT("\2\2")}, "failed gt /n");
    expect(s, (struct protovalidate_input){.writer = older, .index = SLICE_LIT("\2\2")}, "valid");
    expect(s, (struct protovalidate_input){.writer = older, .index = SLICE_LIT("\2\4")},
           "failed gt /n");
    schema_unref(older);
    schema_unref(s);
}

static void reads_the_time(void **state)
{
    struct schema *s = schema_of(WHOLE("cel {id: 'x' expression: 'int(now) == 7'}"), "M");
    (void)state;
    expect(s, (struct protovalidate_input){.now_ms = 7000}, "valid");
    expect(s, (struct protovalidate_input){.now_ms = 8000}, "failed x");
    expect(s, (struct protovalidate_input){.now_ms = 8000, .skip_now = true}, "valid");
    schema_unref(s);
    s = schema_of("M m = 1; int32 a = 2" IS("cel {id: 'x' expression: 'this >= int(now)'}"), "M");
    expect(s, (struct protovalidate_input){.now_ms = 8000}, "failed x");
    schema_unref(s);
}

static void compares_rules(void **state)
{
    enum { CHANGED = PROTOVALIDATE_ADDED | PROTOVALIDATE_REMOVED };
    static const struct {
        const char *older, *newer;
        unsigned changes;
    } pairs[] = {
        {"int32 a = 1" IS(POSITIVE "required: true"),
         "Twin t = 2; int32 b = 1 [(buf.validate.field).int32.gt = 0, deprecated = true,"
         "(buf.validate.field).required = true];",
         0},
        {"int32 a = 1;", "int32 a = 1" IS(POSITIVE), PROTOVALIDATE_ADDED},
        {"int32 a = 1" IS(POSITIVE), "", PROTOVALIDATE_REMOVED},
        {"int32 a = 1" IS(POSITIVE), "int32 a = 1" IS("int32 {gt: 1}"), CHANGED},
        {"int32 a = 1" IS(POSITIVE), "optional int32 a = 1" IS(POSITIVE), CHANGED},
        {"map<int32, Inner> a = 1;", "map<int32, Twin> a = 1;", PROTOVALIDATE_REMOVED},
        {"", WHOLE("disabled: true"), PROTOVALIDATE_ADDED},
        {"Inner a = 1;", NULL, CHANGED}, /* the definition of the rule changes */
    };
    (void)state;
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct schema *older = schema_of(pairs[i].older, "M");
        struct schema *newer = pairs[i].newer ? schema_of(pairs[i].newer, "M")
                                              : schema_with(pairs[i].older, "M", "true");
        assert_int_equal(protovalidate_compare(newer, older, SLICE_NULL), pairs[i].changes);
        schema_unref(older);
        schema_unref(newer);
    }
}

static void recognizes_addresses(void **state)
{
    /* Email, hostname, IP, prefix, strict prefix (network), host with port, URI, reference. */
    static const char *const rows[][2] = {
        {"", "r"},
        {"a..b@c", "er"},
        {"a@b.", "r"},
        {"a-b.c.", "hr"},
        {"a.1", "r"},
        {"1.2.3.4", "ir"},
        {"1.2.3.04", "r"},
        {"::1%en", "i"},
        {"1.128.0.0/9", "pnr"},
        {"1.128.0.0/8", "pr"},
        {"::/129", ""},
        {"[::1]:0", "w"},
        {"a:65535", "wur"},
        {"a:65536", "ur"},
        {"a://u@[::1%25e]:1/?#", "ur"},
        {"a://%c3%a4", "ur"},
        {"a://%c3", ""},
        {"a:#b#", ""},
        {"/%2", ""},
    };
    (void)state;
    assert_false(pv_is_ip(SLICE_LIT("::1%\0"), 6));
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct slice s = slice_str(rows[i][0]);
        const bool is[] = {pv_is_email(s),
                           pv_is_hostname(s),
                           pv_is_ip(s, 0),
                           pv_is_ip_prefix(s, 0, false),
                           pv_is_ip_prefix(s, 0, true),
                           pv_is_host_and_port(s, true),
                           pv_is_uri(s, false),
                           pv_is_uri(s, true)};
        for (size_t k = 0; k < COUNT(is); k++)
            if (is[k] != (strchr(rows[i][1], "ehipnwur"[k]) != NULL))
                fail_msg("%s: function %zu", rows[i][0], k);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(applies_options),
        cmocka_unit_test(sees_what_a_consumer_sees),
        cmocka_unit_test(stays_within_the_budget),
        cmocka_unit_test(accepts_many_items_with_unset_fields),
        cmocka_unit_test(finds_the_message_of_an_older_schema),
        cmocka_unit_test(limits_the_patterns_of_a_schema),
        cmocka_unit_test(reads_the_time),
        cmocka_unit_test(compares_rules),
        cmocka_unit_test(recognizes_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
