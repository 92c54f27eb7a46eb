/* Pairs of schemas: which are the same for a serializer, and which changes alter stored values.
 * In the texts, ' stands for ". */
#include "schema/numbers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NAMED(name, fields)  "{'type':'record','name':'" name "','fields':[" fields "]}"
#define RECORD(fields)       NAMED("s.R", fields)
#define FIELD(name, type)    "{'name':'" name "','type':" type "}"
#define WITH(name, type, is) "{'name':'" name "','type':" type "," is "}"
#define LOGICAL(type, name)  "{'type':'" type "','logicalType':'" name "'}"
#define CONNECT(name)        "{'type':'long','connect.name':'io.debezium.time." name "'}"
#define DECIMAL(p, s)        "{'type':'bytes','logicalType':'decimal','precision':" #p ",'scale':" #s "}"
#define ENUM(more)           "{'type':'enum','name':'s.E'," more "}"
#define INT(name)            FIELD(name, "'int'")
#define FLINK(fields)        NAMED("org.apache.flink.avro.generated.record", fields)
#define P3                   "syntax = 'proto3'; package s; import 'confluent/meta.proto'; "
#define KNOWN(file)          "syntax = 'proto3'; import 'google/protobuf/" file ".proto'; "
#define COUNT(list)          (sizeof(list) / sizeof *(list))

static void unquote(const char *text, struct bytes *out)
{
    for (; *text; text++)
        bytes_add_u8(out, *text == '\'' ? '"' : (uint8_t)*text);
}

static struct schema *compile(const char *text)
{
    struct bytes real = {0};
    struct schema *s = NULL;
    struct err err = {0};
    unquote(text, &real);
    if (schema_compile(strchr(text, ';') ? SCHEMA_PROTOBUF : SCHEMA_AVRO, bytes_slice(&real), NULL,
                       0, NULL, &s, NULL, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    bytes_free(&real);
    return s;
}

static const struct {
    const char *writer, *known;
    enum schema_likeness likeness;
} alike[] = {
    /* As Java prints them. */
    {"{'type':'string','avro.java.string':'String'}", "'string'", SCHEMA_SAME},
    {"{'type':'map','values':'int','avro.java.string':'String'}", "{'type':'map','values':'int'}",
     SCHEMA_SAME},
    {"{'type':'record','name':'R','namespace':'s','aliases':['O'],'fields':[" FIELD(
         "a", "{'type':'fixed','name':'F','size':1}") "," FIELD("b", "'F'") "]}",
     "{'type':'record','name':'s.R','aliases':['s.O'],'fields':[" FIELD(
         "a", "{'type':'fixed','name':'F','namespace':'s','size':1}") "," FIELD("b", "'s.F'") "]}",
     SCHEMA_SAME},
    {RECORD(FIELD("a", "{'type':'array','items':'int'}")),
     RECORD(WITH("a", "{'type':'array','name':'x','doc':'d','items':{'type':'int','doc':'d'}}",
                 "'order':'ascending','aliases':[],'doc':null")),
     SCHEMA_SAME},
    {RECORD(WITH("a", "'double'", "'default':0.1")),
     RECORD(WITH("a", "'double'", "'default':0.10000000000000000001")), SCHEMA_SAME},
    /* Annotations. */
    {RECORD(INT("a")), RECORD(WITH("a", "'int'", "'doc':'d','default':1,'x':2")),
     SCHEMA_SAME_BYTES},
    {RECORD(WITH("a", "'int'", "'doc':'d'")), RECORD(INT("a")), SCHEMA_SAME_BYTES},
    {RECORD(INT("a") "," WITH("b", "'int'", "'default':2")),
     RECORD(INT("a") "," WITH("b", "'int'", "'default':1")), SCHEMA_ANNOTATED},
    {FLINK(WITH("a", "['null'," NAMED("record_a", INT("n")) "]", "'default':null")),
     RECORD(FIELD("a", "['null'," NAMED("Inner", INT("n")) "]")), SCHEMA_SAME_BYTES},
    {"'string'", LOGICAL("string", "uuid"), SCHEMA_SAME_BYTES},
    /* Other bytes, or another meaning. */
    {NAMED("s.Other", INT("a")), RECORD(INT("a")), SCHEMA_DIFFERENT},
    {RECORD(INT("b") "," INT("a")), RECORD(INT("a") "," INT("b")), SCHEMA_DIFFERENT},
    {"['int','null']", "['null','int']", SCHEMA_DIFFERENT},
    {ENUM("'symbols':['B','A']"), ENUM("'symbols':['A','B']"), SCHEMA_DIFFERENT},
    {DECIMAL(9, 4), DECIMAL(9, 2), SCHEMA_DIFFERENT},
    {DECIMAL(10, 2), DECIMAL(9, 2), SCHEMA_DIFFERENT},
    {DECIMAL(3, 4), DECIMAL(3, 5), SCHEMA_DIFFERENT},
    {LOGICAL("long", "timestamp-micros"), LOGICAL("long", "timestamp-millis"), SCHEMA_DIFFERENT},
    {CONNECT("MicroTimestamp"), CONNECT("Timestamp"), SCHEMA_DIFFERENT},
    /* Protobuf. */
    {P3 "message M { map<string, E> m = 3; optional int32 b = 2; oneof o { string a = 1; } }"
        "enum E { A = 0; C = 2; B = 1; }",
     P3 "enum E { A = 0; B = 1; C = 2; }"
        "message M { oneof o { string a = 1; } optional int32 b = 2; map<string, E> m = 3; }",
     SCHEMA_SAME},
    {P3 "message M { int32 a = 1 [(confluent.field_meta) = { tags: ['P'], doc: 'd' }]; }",
     P3 "message M { int32 a = 1 [(confluent.field_meta).doc = 'd',"
        "(confluent.field_meta).tags = 'P']; }",
     SCHEMA_SAME},
    {P3 "option go_package = 'x'; message M { int32 a = 1; }", P3 "message M { int32 a = 1; }",
     SCHEMA_SAME_BYTES},
    {P3 "message M { int32 a = 1; int32 b = 2 [(confluent.field_meta).tags = 'P']; }",
     P3 "message M { int32 a = 1 [(confluent.field_meta).tags = 'P']; int32 b = 2; }",
     SCHEMA_ANNOTATED},
    {P3 "message N {} message M {}", P3 "message M {} message N {}", SCHEMA_DIFFERENT},
    {P3 "message M { int32 b = 1; int32 a = 2; }", P3 "message M { int32 a = 1; int32 b = 2; }",
     SCHEMA_DIFFERENT},
};

static void likeness(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(alike); i++) {
        struct schema *writer = compile(alike[i].writer), *known = compile(alike[i].known);
        if (schema_likeness(writer, known) != alike[i].likeness)
            fail_msg("%s and %s: %d", alike[i].writer, alike[i].known,
                     schema_likeness(writer, known));
        schema_unref(writer);
        schema_unref(known);
    }
}

static void resolution_without_loss(void **state)
{
    static const struct {
        const char *writer, *reader;
        bool resolves;
    } pairs[] = {
        {FLINK(INT("b") "," INT("a")),
         RECORD(FIELD("a", "'long'") "," FIELD("b", "['null','int']")), true},
        {FLINK(INT("a")), RECORD(INT("a") "," WITH("b", "'int'", "'default':1")), true},
        {FLINK(FIELD("a", "['null'," NAMED("record_a", INT("n")) "]")),
         RECORD(FIELD("a", "[" NAMED("Inner", INT("n")) ",'null']")), true},
        {DECIMAL(5, 2), DECIMAL(9, 2), true},
        {FLINK(INT("a") "," INT("b")), RECORD(INT("a")), false},
        {FLINK(INT("a")), RECORD(INT("a") "," INT("b")), false},
        {"['null','int']", "'int'", false},
        {"'long'", "'double'", false},
        {"'bytes'", "'string'", false},
        {DECIMAL(9, 4), DECIMAL(9, 2), false},
        {ENUM("'symbols':['A','B']"), ENUM("'symbols':['A'],'default':'A'"), false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct schema *writer = compile(pairs[i].writer), *reader = compile(pairs[i].reader);
        if (schema_resolves(reader, writer) != pairs[i].resolves)
            fail_msg("%s to %s", pairs[i].writer, pairs[i].reader);
        schema_unref(writer);
        schema_unref(reader);
    }
}

#define ORDER "message Order { string id = 1; double total = 2; }"

/* The rule that the change breaks under a contract, and for a plain subject; "": none. */
static const struct {
    const char *older, *newer, *contract, *plain;
} changes[] = {
    {DECIMAL(9, 2), DECIMAL(9, 4), "logicalType", ""},
    {DECIMAL(9, 2), DECIMAL(5, 2), "logicalType", ""},
    {DECIMAL(9, 2), DECIMAL(12, 2), "", ""},
    /* Logical types that the specification says to ignore. */
    {DECIMAL(3, 4), DECIMAL(3, 5), "logicalType", ""},
    {DECIMAL('9', '2'), DECIMAL('9', '4'), "logicalType", ""},
    {DECIMAL(2, 4), DECIMAL(3, 4), "", ""},
    {LOGICAL("long", "epoch-seconds"), LOGICAL("long", "epoch-days"), "logicalType", ""},
    {"'long'", LOGICAL("long", "epoch-seconds"), "", ""},
    {DECIMAL(9, 2), "'string'", "logicalType", ""},
    {"['null'," LOGICAL("long", "timestamp-millis") "]",
     "['null'," LOGICAL("long", "timestamp-micros") ",'double']", "logicalType", ""},
    {LOGICAL("long", "timestamp-millis"), LOGICAL("long", "local-timestamp-millis"), "logicalType",
     ""},
    {LOGICAL("int", "date"), LOGICAL("long", "timestamp-millis"), "logicalType", ""},
    {"'long'", LOGICAL("long", "timestamp-millis"), "logicalType", ""},
    {CONNECT("Timestamp"), CONNECT("MicroTimestamp"), "logicalType", ""},
    {LOGICAL("string", "uuid"), "'string'", "", ""},
    {"[" NAMED("a.X", INT("n")) "," NAMED("b.X", INT("n")) "]",
     "[" NAMED("a.X", INT("n") "," INT("m")) "," NAMED("b.X", INT("n")) "]", "default", ""},
    {"[" NAMED("a.X", INT("n")) "," NAMED("b.X", INT("n")) "]", "[" NAMED("b.X", INT("n")) "]",
     "union", ""},
    {"['null'," NAMED("a.X", INT("n")) "]", "['null'," NAMED("b.X", INT("n")) "]", "", ""},
    {P3 "message M { string payer = 1; string payee = 2; }",
     P3 "message M { string payee = 1; string payer = 2; }", "number", ""},
    {P3 "message M { string a = 1; string b = 2; }",
     P3 "message M { string a = 1; string x = 2; string b = 3; }", "number", ""},
    {P3 "message M { int32 id = 1; }", P3 "message M { int32 old_id = 1; string id = 2; }", "", ""},
    {P3 "message M { E e = 1; } enum E { NONE = 0; PAID = 1; }",
     P3 "message M { E e = 1; } enum E { NONE = 0; OPEN = 1; PAID = 2; }", "number", ""},
    {P3 "message M { int32 a = 1; int32 b = 2; }", P3 "message M { int64 b = 1; }", "number", ""},
    {P3 "message M { A a = 1; A b = 2; } message A {}", P3 "message M { B b = 1; } message B {}",
     "number", "message"},
    {P3 "message M { int32 old_id = 1; int64 id = 2; }", P3 "message M { int32 id = 1; }", "", ""},
    {P3 "message M { PayState e = 1; } enum PayState { PAID = 0; OPEN = 1; }",
     P3 "message M { PayState e = 1; }"
        "enum PayState { PAY_STATE_UNSPECIFIED = 0; PAY_STATE_PAID = 1; PAY_STATE_OPEN = 2; }",
     "number", ""},
    {P3 "message M { E e = 1; } enum E { E_A = 0; E_B = 1; }",
     P3 "message M { F e = 1; } enum F { F_B = 0; F_A = 1; }", "number", ""},
    {P3 "message M { E e = 1; } enum E { A = 0; B = 1; }",
     P3 "message M { E e = 1; } enum E { E_A = 0; E_B = 1; E_C = 2; }", "", ""},
    {P3 "message Node { double v = 1; Edge e = 2; } message Edge { Node to = 1; }",
     P3 "message Tree { string v = 1; Link e = 2; } message Link { Tree to = 1; }", "type",
     "message"},
    {P3 "message Node { double v = 1; Node n = 2; } message Tag {}",
     P3 "message Tree { string v = 1; Tree n = 2; } message Tag {}", "type", "message"},
    {P3 "message Node { double v = 1; Node n = 2; } message Tag {}",
     P3 "message Tree { double v = 1; Tree n = 2; } message Tag {}", "", "message"},
    {P3 "message Node { Node n = 1; } message Tag {}", P3 "message Tag {}", "message", "message"},
    {P3 ORDER, P3 "message Price { int64 cents = 1; } " ORDER, "", ""},
    {P3 ORDER,
     P3 "message Trace { string id = 1; } message Order { string id = 1; string total = 2; }",
     "type", "type"},
    {P3 ORDER, P3 "message Sale { string id = 1; double total = 2; }", "", "message"},
    {P3 ORDER, P3 "message Sale { string id = 1; string total = 2; }", "type", "message"},
    {P3 "message M { oneof o { int32 a = 1; int32 b = 2; } }",
     P3 "message M { oneof o { int32 a = 1; } }", "", "oneof"},
    {P3 "message M { A a = 1; } message A {} message B {}",
     P3 "message M { B a = 1; } message A {} message B {}", "", "type"},
    {P3 "message M { message N {} }", P3 "message M {}", "", "message"},
    {P3 "message M { map<string, int32> m = 1; }", P3 "message M {}", "", ""},
    {P3 "message M { repeated MEntry m = 1; message MEntry { option map_entry = true;"
        "string key = 1; int32 value = 2; } }",
     P3 "message M { map<string, int32> m = 1; }", "", ""},
    {P3 "message M { oneof o { int32 a = 1; } int32 b = 2; }",
     P3 "message M { oneof o { int32 a = 1; int32 b = 2; } }", "oneof", "oneof"},
    {P3 "message M {}", "syntax = 'proto3'; package t; message M {}", "", "package"},
    {"message M { required int32 a = 1; }", "message M { optional int32 b = 2; }", "", "required"},
    {KNOWN("timestamp") "message M { google.protobuf.Timestamp t = 1; }",
     KNOWN("duration") "message M { google.protobuf.Duration t = 1; }", "type", "type"},
    /* Renamed and renumbered at once. */
    {P3 "message M { string payer = 1; string payee = 2; }",
     P3 "message M { string payee_id = 1; string payer_id = 2; }", "number", ""},
    {P3 "message M { string note = 1; string payer = 2; }", P3 "message M { string payer_id = 1; }",
     "number", ""},
    {P3 "message M { string payer_id = 1; }", P3 "message M { string PayerID = 2; }", "number", ""},
    {P3 "message M { string payer = 1; string payee = 2; }",
     P3 "message M { string payer_id = 1; string payee_id = 2; }", "", ""},
    {P3 "message M { string address = 1; }", P3 "message M { string billing_address = 2; }", "",
     ""},
    /* Defaults. */
    {"message M { optional int32 a = 1 [default = 5]; }",
     "message M { optional int32 a = 1 [default = 6]; }", "default", ""},
    {"message M { optional string a = 1 [default = 'EUR']; }",
     "message M { optional string a = 1; }", "default", ""},
    {"message M { optional E e = 1; } enum E { A = 1; B = 2; }",
     "message M { optional E e = 1; } enum E { B = 2; A = 1; }", "default", ""},
    {P3 "message M { bool a = 1; }",
     "package s; message M { optional bool a = 1 [default = true]; }", "default", ""},
    {"message M { optional E e = 1; } enum E { A = 1; B = 2; }",
     "message M { optional E e = 1 [default = A]; } enum E { B = 2; A = 1; }", "", ""},
    {"message M { optional int32 a = 1 [default = 0x10]; optional double b = 2; optional bool c = "
     "3; }",
     "message M { optional int64 a = 1 [default = 16]; optional double b = 2 [default = 0.0]; "
     "optional bool c = 3 [default = false]; }",
     "", ""},
    {"message M { required int32 a = 1 [default = 5]; }", "message M { required int32 a = 1; }", "",
     ""},
    /* Aliases. */
    {RECORD(INT("a") "," INT("b")),
     RECORD(WITH("a", "'int'", "'aliases':['b']") "," WITH("b", "'int'", "'aliases':['a']")),
     "aliases", ""},
    {RECORD(INT("a")),
     RECORD(WITH("b", "'int'", "'aliases':['a']") "," WITH("a", "'int'", "'default':0")), "aliases",
     ""},
    {RECORD(INT("a")), RECORD(WITH("b", "'int'", "'aliases':['a','b']")), "", ""},
    {RECORD(WITH("b", "'int'", "'aliases':['a']") "," INT("a")),
     RECORD(WITH("b", "'long'", "'aliases':['a']") "," INT("a")), "", ""},
    {CONNECT("MicroTimestamp"), LOGICAL("long", "timestamp-millis"), "logicalType", ""},
};

static void changes_that_alter_values(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(changes); i++) {
        struct schema *older = compile(changes[i].older), *newer = compile(changes[i].newer);
        for (int plain = 0; plain < 2; plain++) {
            struct schema_conflict first = {0};
            struct schema_conflicts found = {.item = &first, .cap = 1};
            const char *rule = plain ? changes[i].plain : changes[i].contract;
            bool reads = (plain ? schema_registry_reads : schema_reads)(newer, older, &found);
            if (reads != !*rule || strcmp(first.rule, rule) != 0)
                fail_msg("%s to %s (%d): %s", changes[i].older, changes[i].newer, plain,
                         first.rule);
        }
        schema_unref(older);
        schema_unref(newer);
    }
}

static void harmless_changes_pass_in_both_directions(void **state)
{
    static const char *const pairs[][2] = {
        {"'string'", LOGICAL("string", "uuid")},
        {CONNECT("Timestamp"), LOGICAL("long", "timestamp-millis")},
        {CONNECT("Timestamp"),
         "{'type':'long','connect.name':'org.apache.kafka.connect.data.Timestamp'}"},
        {P3 "message M { string id = 1; }",
         P3 "message M { string legacy_id = 1; string id = 2; }"},
        {P3 "message M { E e = 1; } enum E { NONE = 0; PAID = 1; }",
         P3 "message M { E e = 1; } enum E { NONE = 0; PAID_OLD = 1; PAID = 2; }"},
        {P3 "message M { A a = 1; } message A { int32 x = 1; }",
         P3 "message M { OldA a = 1; A b = 2; } message OldA { int32 x = 1; } message A { string y "
            "= 1; }"},
        {P3 "message Order { int32 n = 1; } message All { repeated Order o = 1; }",
         P3 "message Sale { int32 n = 1; } message All { repeated Sale o = 1; }"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct schema *a = compile(pairs[i][0]), *b = compile(pairs[i][1]);
        bool takes = schema_format_of(a) == SCHEMA_AVRO || schema_takes(b, a, NULL);
        if (!schema_reads(a, b, NULL) || !schema_reads(b, a, NULL) || !takes)
            fail_msg("%s and %s", pairs[i][0], pairs[i][1]);
        schema_unref(a);
        schema_unref(b);
    }
}

static void doubtful_numbers(void **state)
{
    static const struct {
        const char *older, *newer;
        bool kept;
    } pairs[] = {
        {P3 "message M { string from = 1; }", P3 "message M { string sender = 2; }", false},
        {P3 "message M { int64 net = 1; }", P3 "message M { int64 fee = 1; int64 total = 2; }",
         false},
        {P3 "message M { I i = 1; } message I { reserved 1; }",
         P3 "message M { I i = 1; } message I { bool b = 1; }", false},
        {P3 "message M { string from = 1; }", P3 "message M { string sender = 1; }", true},
        {P3 "message M { string from = 1; }", P3 "message M { reserved 1; string note = 2; }",
         true},
        {P3 "message M { string a = 1; }", P3 "message M { int32 a = 1; string b = 2; }", true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct schema *older = compile(pairs[i].older), *newer = compile(pairs[i].newer);
        if (schema_keeps_numbers(newer, older, NULL) != pairs[i].kept)
            fail_msg("%s to %s", pairs[i].older, pairs[i].newer);
        schema_unref(older);
        schema_unref(newer);
    }
}

static void a_recursive_first_message_may_be_renamed(void **state)
{
    struct schema *older = compile(P3 "message Node { Node n = 1; } message Tag {}");
    struct schema *newer = compile(P3 "message Tree { Tree n = 1; } message Tag {}");
    (void)state;
    assert_true(schema_takes(newer, older, NULL));
    schema_unref(older);
    schema_unref(newer);
}

static void bytes_without_a_length(void **state)
{
    struct schema *s = compile("'bytes'");
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes text = {0};
    struct slice raw = SLICE_LIT("raw"), encoded = SLICE_LIT("\x06raw");
    (void)state;
    assert_int_equal(schema_validate_indexed(s, SLICE_NULL, &raw, &raw, scratch, NULL),
                     SCHEMA_VALID);
    assert_int_equal(schema_validate_indexed(s, SLICE_NULL, NULL, &raw, scratch, NULL),
                     SCHEMA_MALFORMED);
    assert_true(schema_print_indexed(s, &raw, &raw, scratch, &text));
    assert_true(schema_print_indexed(s, &encoded, &encoded, scratch, &text));
    assert_string_equal(bytes_cstr(&text), "\"raw\"\"raw\"");
    bytes_clear(&text);
    assert_true(schema_print_readable(s, &raw, &raw, scratch, &text));
    assert_string_equal(bytes_cstr(&text), "\"raw\"");
    bytes_free(&text);
    schema_scratch_free(scratch);
    schema_unref(s);
}

/* A record with `n` fields and an enum with `n` symbols, after `added` further ones of each. */
static struct schema *wide_record(int added, int n)
{
    struct bytes text = {0};
    bytes_add_str(&text, "{'type':'record','name':'R','fields':[");
    for (int i = -added; i < n; i++)
        bytes_printf(&text, "{'name':'f%d','type':'int','default':0},", i + n);
    bytes_add_str(&text, "{'name':'e','type':{'type':'enum','name':'E','symbols':['first'");
    for (int i = -added; i < n; i++)
        bytes_printf(&text, ",'s%d'", i + n);
    bytes_add_str(&text, "]}}]}");
    struct schema *s = compile(bytes_cstr(&text));
    bytes_free(&text);
    return s;
}

static void a_wide_record_may_gain_a_field_in_front(void **state)
{
    struct schema *older = wide_record(0, 5000), *newer = wide_record(1, 5000);
    struct schema_conflict first = {0};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    (void)state;
    assert_true(schema_reads(newer, older, NULL));
    assert_false(schema_reads(older, newer, &found));
    assert_false(found.unknown);
    assert_int_equal(found.n, 1);
    assert_string_equal(first.message, "lacks the symbol s4999, and has no default");
    schema_unref(older);
    schema_unref(newer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(likeness),
        cmocka_unit_test(resolution_without_loss),
        cmocka_unit_test(changes_that_alter_values),
        cmocka_unit_test(harmless_changes_pass_in_both_directions),
        cmocka_unit_test(doubtful_numbers),
        cmocka_unit_test(a_recursive_first_message_may_be_renamed),
        cmocka_unit_test(bytes_without_a_length),
        cmocka_unit_test(a_wide_record_may_gain_a_field_in_front),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
