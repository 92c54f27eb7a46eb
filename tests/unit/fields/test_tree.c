/* The tree of fields that the API serves. Schemas are written with ' for ". */
#include "fields/tree.h"

#include "base/json_text.h"
#include "fields/fields.h"
#include "schema/bundle.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void print_entry(const struct body_schema_field *field, struct bytes *out)
{
    for (size_t i = 0; i < field->path.n; i++)
        bytes_printf(out, "%s%s", i > 0 ? "/" : "", field->path.item[i]);
    bytes_printf(out, "%s: %s", field->required ? "!" : "", field->type);
    BODY_EACH (rule, field->rules)
        bytes_printf(out, "; %s", *rule);
    if (field->description != NULL)
        bytes_printf(out, "; %s", field->description);
    bytes_add_u8(out, '\n');
}

/* `expected` is NULL if the tree must be truncated. Returns the number of entries. */
static size_t check_tree(const char *format, const char *schema, const char *expected)
{
    struct bytes text = {0}, lines = {0};
    struct arena a;
    arena_init(&a, 0);
    for (; *schema != '\0'; schema++)
        bytes_add_u8(&text, *schema == '\'' ? '"' : (uint8_t)*schema);
    struct body_schema_fields tree =
        fields_make_tree(format, bytes_slice(&text), SLICE_LIT("a.b.Order"), &a);
    assert_int_equal(tree.truncated, expected == NULL);
    BODY_EACH (field, tree.fields)
        print_entry(field, &lines);
    if (expected != NULL)
        assert_string_equal(bytes_cstr(&lines), expected);
    arena_free(&a);
    bytes_free(&text);
    bytes_free(&lines);
    return tree.fields.n;
}

static void test_json_references_and_containers(void **state)
{
    (void)state;
    check_tree("json",
               "{'allOf': [{'$ref': '#/$defs/base'}], 'required': ['lines', 'undeclared'], "
               "'properties': {'lines': {'type': 'array', 'items': {'properties': {'n': {'type':"
               " 'integer', 'maximum': 9223372036854775807}}}}, 'note': {'anyOf': [{'type': "
               "'string'}, {'type': 'null'}], 'description': 'Free text.'}, 'prices': {'type': "
               "'object', 'additionalProperties': {'$ref': 'https://example.com/money'}}}, "
               "'$defs': {'base': {'required': ['id'], 'properties': {'id': {'enum': ['a', "
               "1]}}}, 'money': {'$id': 'https://example.com/money', 'type': 'number'}}}",
               "lines!: array of object\n"
               "lines/*/n: integer; ≤ 9223372036854775807\n"
               "note: string | null; Free text.\n"
               "prices: map of number\n"
               "id!: enum; one of a, 1\n"
               "undeclared!: any\n");
    check_tree("json", "{'type': 'string', 'minLength': 1}", "!: string; length ≥ 1\n");
    check_tree("json", "true", "");
}

static void test_json_alternatives(void **state)
{
    (void)state;
    check_tree("json",
               "{'properties': {'status': {'anyOf': [{'$ref': '#/$defs/status'}, {'type': "
               "'null'}]}, 'size': {'oneOf': [{'type': 'integer', 'minimum': 1}, {'type': "
               "'string'}]}, 'tags': {'type': 'array', 'items': {'oneOf': [{'const': 1}, "
               "{'const': 2}]}}, 'pay': {'oneOf': [{'required': ['kind'], 'properties': {'kind':"
               " {'const': 'cash'}}}, {'required': ['kind', 'pan'], 'properties': {'kind': "
               "{'const': 'card'}, 'pan': {'type': 'string', 'minLength': 16}}}]}}, '$defs': "
               "{'status': {'type': 'string', 'enum': ['a', 'b']}}, 'anyOf': [{'required': "
               "['mail']}, {'required': ['phone']}]}",
               "status: string | null; one of a, b\n"
               "size: integer | string; either integer, ≥ 1; or string\n"
               "tags: array of enum; each: one of 1, 2\n"
               "pay: object\n"
               "pay/kind!: enum; one of cash, card\n"
               "pay/pan: string; if kind is card: required, length ≥ 16\n"
               "mail: any; in alternative 1: required\n"
               "phone: any; in alternative 2: required\n");
}

static void test_json_recursion(void **state)
{
    (void)state;
    check_tree("json",
               "{'properties': {'v': {'$ref': '#/$defs/v'}}, '$defs': {'v': {'anyOf': [{'type': "
               "'null'}, {'type': 'array', 'items': {'$ref': '#/$defs/v'}}]}}}",
               "v: null | array\n");
    check_tree("json", "{'anyOf': [{'$ref': '#'}, {'type': 'null'}]}", "!: null\n");
    check_tree("json", "{'properties': {'next': {'$ref': '#'}}}", "next: object; recursive\n");
}

static void test_avro(void **state)
{
    (void)state;
    check_tree("avro",
               "{'type': 'record', 'name': 'Order', 'namespace': 'a.b', 'fields': [{'name': "
               "'net', 'doc': 'Without tax.', 'type': {'type': 'record', 'name': 'Money', "
               "'fields': [{'name': 'sum', 'type': {'type': 'bytes', 'logicalType': 'decimal', "
               "'precision': 9, 'scale': 2}}]}}, {'name': 'taxes', 'type': {'type': 'array', "
               "'items': 'a.b.Money'}}, {'name': 'parent', 'type': ['null', 'Order'], 'default':"
               " null}, {'name': 'state', 'type': {'type': 'enum', 'name': 'State', 'symbols': "
               "['NEW', 'PAID']}}]}",
               "net!: Money; Without tax.\n"
               "net/sum!: decimal(9, 2)\n"
               "taxes!: array of Money\n"
               "taxes/*/sum!: decimal(9, 2)\n"
               "parent: null | Order; default null; recursive\n"
               "state!: State; one of NEW, PAID\n");
}

static void test_protobuf(void **state)
{
    (void)state;
    check_tree("protobuf",
               "syntax = 'proto3'; package a.b;\n"
               "import 'confluent/meta.proto';\n"
               "option java_package = 'x;{';\n"
               "message Line { int64 on_hand = 1; }\n"
               "message Order {\n"
               "  enum State { NEW = 0; PAID = 2; HELD = 1; }\n"
               "  reserved 9;\n"
               "  /* All of\n"
               "   * them. */\n"
               "  repeated Line lines = 4 [deprecated = true,\n"
               "    (confluent.field_meta) = { tags: [] }];\n"
               "  map<string, .a.b.Order> related = 2; // By role.\n"
               "  oneof how { State state = 3; }\n"
               "}\n",
               "lines: array of Line; field 4; deprecated; All of them.\n"
               "lines/*/on_hand: int64; field 1\n"
               "related: map of .a.b.Order; field 2; recursive; By role.\n"
               "state: State; field 3; one of NEW, PAID, HELD; oneof how\n");
    check_tree("protobuf",
               "edition = '2023'; import 'm.proto';\n"
               "message First { m.Money net = 1; /** Without tax. */ }\n"
               "package a;\n"
               "//// file m.proto\n"
               "syntax = 'proto2'; package m; message Money { required int64 sum = 1; }\n",
               "net: m.Money; field 1; Without tax.\n"
               "net/sum!: int64; field 1\n");
}

/* Checks a chain of definitions. In `link`, @ refers to the next one and ~ is a long text. */
static size_t check_chain(int length, const char *link)
{
    struct bytes schema = {0};
    bytes_add_str(&schema, "{'properties': {'p': {'$ref': '#/$defs/0'}}, '$defs': {");
    for (int i = 0; i < length; i++) {
        bytes_printf(&schema, "'%d': ", i);
        for (const char *c = link; *c != '\0'; c++) {
            if (*c == '@')
                bytes_printf(&schema, "{'$ref': '#/$defs/%d'}", i + 1);
            else
                bytes_printf(&schema, "%*c", *c == '~' ? 50000 : 1, *c);
        }
        bytes_add_u8(&schema, ',');
    }
    bytes_printf(&schema, "'%d': {'minimum': 1}}}", length);
    size_t n = check_tree("json", bytes_cstr(&schema), NULL);
    bytes_free(&schema);
    return n;
}

static void test_limits(void **state)
{
    (void)state;
    assert_int_equal(check_chain(60, "{'properties': {'a': @, 'b': @, 'c': @, 'd': @}}"),
                     TREE_FIELDS_MAX);
    assert_int_equal(check_chain(60, "{'properties': {'a': @}}"), TREE_DEPTH_MAX + 1);
    assert_in_range(check_chain(8, "{'description': '~', 'properties': {'a': @, 'b': @}}"), 1, 300);
    check_chain(5000, "@");
    check_chain(5000, "{'items': @}");
    check_chain(60, "{'anyOf': [@, {'items': @}]}");
    check_tree("json", "{", NULL);
}

/* Appends `prefix` once and `item` n times. In `item`, ^ stands for its number, from 1. */
static void add_repeated(struct bytes *out, const char *prefix, const char *item, int n)
{
    bytes_add_str(out, prefix);
    for (int i = 1; i <= n; i++)
        for (const char *c = item; *c != '\0'; c++) {
            if (*c == '^')
                bytes_printf(out, "%d", i);
            else
                bytes_add_u8(out, (uint8_t)*c);
        }
}

/* Completes and frees the schema. Returns the number of entries. */
static size_t check_truncated(const char *format, struct bytes *schema, const char *end)
{
    bytes_add_str(schema, end);
    size_t n = check_tree(format, bytes_cstr(schema), NULL);
    bytes_free(schema);
    return n;
}

static void test_avro_names_have_a_limit(void **state)
{
    (void)state;
    struct bytes s = {0};
    assert_false(avro_spell_out_within(SLICE_LIT("\"R\""), 1, &s));
    assert_int_equal(s.n, 0);
    add_repeated(&s, "{'type': 'record', 'name': 'R', 'namespace': '", "n", 1000);
    add_repeated(&s, "', 'fields': [", "{'name': 'f^', 'type': ['null', 'R']},", 20000);
    assert_int_equal(check_truncated("avro", &s, "{'name': 'z', 'type': 'int'}]}"), 0);
}

static void test_long_names_are_counted(void **state)
{
    (void)state;
    struct bytes s = {0};
    add_repeated(&s, "{'properties': {'", "n", 1 << 20);
    add_repeated(&s, "': {}}, 'required': [", "'r^',", 900);
    assert_int_equal(check_truncated("json", &s, "'z']}"), 0);
}

static void test_white_space_is_counted(void **state)
{
    (void)state;
    struct bytes s = {0};
    add_repeated(&s,
                 "{'type': 'record', 'name': 'R', 'fields': [{'name': 'a', 'type': {'type': "
                 "'record', 'name': 'S', 'fields': [{'name': 'b', 'type': {'type': 'array', "
                 "'items': 'int'}, 'default': [",
                 " ", 1 << 20);
    add_repeated(&s, "]}]}}", ", {'name': 'f^', 'type': 'S'}", 100);
    assert_in_range(check_truncated("avro", &s, "]}"), 1, 100);
}

static void test_pointers_into_a_long_array(void **state)
{
    (void)state;
    struct bytes s = {0};
    add_repeated(&s, "{'properties': {", "'p^': {'$ref': '#/list/100000'},", 600);
    add_repeated(&s, "'z': {}}, 'list': [", "0,", 100000);
    bytes_add_str(&s, "{}]}");
    struct bytes expected = {0};
    add_repeated(&expected, "", "p^: any\n", 600);
    bytes_add_str(&expected, "z: any\n");
    check_tree("json", bytes_cstr(&s), bytes_cstr(&expected));
    bytes_free(&expected);
    bytes_free(&s);
    check_tree("json", "{'$ref': '#/a~1b/1', 'a/b': [{}, {'required': ['x']}]}", "x!: any\n");
}

static void test_equal_hashes_are_counted(void **state)
{
    (void)state;
    struct bytes s = {0};
    struct fields f = {0};
    add_repeated(&s, "{\"", "\\n", 500);
    bytes_add_str(&s, "\": 1}");
    assert_int_equal(json_parse(&f.doc, bytes_slice(&s), NULL, NULL), 0);
    f.doc.node[1].count = json_name_hash(SLICE_LIT("type"));
    assert_int_equal(fields_member(&f, 0, "type"), JSON_NONE);
    assert_in_range(f.work, 1000, 1010);
    json_free(&f.doc);
    bytes_free(&s);
}

static void test_an_entry_must_fit(void **state)
{
    (void)state;
    struct bytes s = {0};
    add_repeated(&s, "{'properties': {'", "n", 3 << 20);
    assert_int_equal(check_truncated("json", &s, "': {}}}"), 0);
}

static void test_protobuf_names_are_counted(void **state)
{
    (void)state;
    struct bytes s = {0}, field = {0};
    add_repeated(&s, "syntax = 'proto3'; message ", "M", 30000);
    add_repeated(&s, "{", "int32 f^ = ^;", 900);
    assert_int_equal(check_truncated("protobuf", &s, "}"), 0);

    add_repeated(&field, "int32 ", "f", 2000);
    bytes_add_str(&field, "^ = ^;");
    add_repeated(&s, "syntax = 'proto3'; message M {", bytes_cstr(&field), 900);
    assert_in_range(check_truncated("protobuf", &s, "}"), 1, 899);
    bytes_free(&field);
}

static void test_the_table_copies_no_anchors(void **state)
{
    enum { ANCHORS = 300, FIELDS = 30 };
    static struct fields_table table;
    struct bytes s = {0};
    (void)state;
    bytes_add_str(&s, "{\"properties\":{");
    for (int i = 0; i < FIELDS; i++)
        bytes_printf(&s, "%s\"p%d\":{\"$ref\":\"#a%d\"}", i ? "," : "", i, ANCHORS - 1);
    bytes_add_str(&s, "},\"$defs\":{");
    for (int i = 0; i < ANCHORS; i++)
        bytes_printf(&s, "%s\"d%d\":{\"$anchor\":\"a%d\",\"type\":\"string\"}", i ? "," : "", i, i);
    bytes_add_str(&s, "}}");
    assert_true(fields_make_table("json", bytes_slice(&s), SLICE_NULL, &table));
    assert_int_equal(table.n, 1 + FIELDS); /* with the root */
    assert_string_equal(table.row[FIELDS].type, "string");
    assert_in_range(table.arena.used_bytes, 1, 10 * s.n);
    arena_free(&table.arena);
    bytes_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_json_references_and_containers),
                                       cmocka_unit_test(test_json_alternatives),
                                       cmocka_unit_test(test_json_recursion),
                                       cmocka_unit_test(test_avro),
                                       cmocka_unit_test(test_protobuf),
                                       cmocka_unit_test(test_limits),
                                       cmocka_unit_test(test_avro_names_have_a_limit),
                                       cmocka_unit_test(test_long_names_are_counted),
                                       cmocka_unit_test(test_white_space_is_counted),
                                       cmocka_unit_test(test_pointers_into_a_long_array),
                                       cmocka_unit_test(test_equal_hashes_are_counted),
                                       cmocka_unit_test(test_an_entry_must_fit),
                                       cmocka_unit_test(test_the_table_copies_no_anchors),
                                       cmocka_unit_test(test_protobuf_names_are_counted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
