/* The record types that a schema lists: their names, comparisons and replacement. */
#include "schema/record_types.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* JSON is written with apostrophes. */
static struct schema *compiled_of(enum schema_format format, const char *source, struct bytes *text)
{
    const struct schema_options options = {.check_formats = true};
    struct schema *s = NULL;
    struct err err = {0};
    for (const char *p = source; *p != '\0'; p++)
        bytes_add_u8(text, *p == '\'' ? '"' : (uint8_t)*p);
    if (schema_compile(format, bytes_slice(text), NULL, 0, &options, &s, NULL, &err) != 0)
        fail_msg("%s: %s", source, err.msg);
    return s;
}

static void expect_types(enum schema_format format, const char *source, const char *expected)
{
    struct bytes text = {0}, names = {0};
    struct schema *s = compiled_of(format, source, &text);
    struct slice name;
    for (size_t i = 0; (name = schema_listed_type(s, i)).p != NULL; i++)
        bytes_printf(&names, "%s%.*s", i > 0 ? " " : "", SLICE_FMT(name));
    assert_string_equal(bytes_cstr(&names), expected);
    schema_unref(s);
    bytes_free(&text);
    bytes_free(&names);
}

#define MONEY(fields) "{'type':'record','name':'Money','fields':[" fields "]}"
#define CENTS         "{'name':'cents','type':'long'}"
#define UNIT          ",{'name':'unit','type':'string','default':''}"
#define RECORD(name, type)                                                                         \
    "{'type':'record','name':'" name "','namespace':'s','fields':[{'name':'m','type':" type "}]}"
#define PROTO "syntax = 'proto3'; package s; "

static void test_listed_types(void **state)
{
    (void)state;
    expect_types(SCHEMA_AVRO, "[" RECORD("A", "'int'") "," RECORD("B", "'int'") "]", "s.A s.B");
    expect_types(SCHEMA_AVRO, RECORD("A", "'int'"), "s.A");
    expect_types(SCHEMA_AVRO, "[" RECORD("A", "'int'") ",'null']", "");
    expect_types(SCHEMA_PROTOBUF, PROTO "message A { message In {} } message B {}", "s.A s.B");
    expect_types(SCHEMA_PROTOBUF,
                 PROTO "message L { oneof t { B b = 1; } } message A {} message B {}", "s.B");
    expect_types(SCHEMA_JSON,
                 "{'title':'All','anyOf':[{'title':'A'},{'$ref':'#/$defs/b'},{'$ref':'c.json'}],"
                 "'$defs':{'b':{'title':'B'},'c':{'$id':'c.json','title':'C'}}}",
                 "A B C");
    expect_types(SCHEMA_JSON, "{'title':'One','oneOf':[{'title':'A'},{}]}", "One");
    expect_types(SCHEMA_JSON, "{'required':['id'],'oneOf':[{'title':'A'}]}", "");
}

/* Also replaces the type in the list, which must then have it and keep its other types. */
static void expect_relation(enum schema_format format, const char *list, const char *writer,
                            const char *name, bool is_same, bool is_read)
{
    struct bytes list_text = {0}, writer_text = {0}, replaced = {0}, unused = {0};
    struct schema *l = compiled_of(format, list, &list_text);
    struct schema *w = compiled_of(format, writer, &writer_text);
    if (schema_type_relates(l, w, slice_str(name), TYPE_IS_SAME) != is_same ||
        schema_type_relates(l, w, slice_str(name), TYPE_IS_READ) != is_read)
        fail_msg("wrong relation of %s", writer);
    assert_true(
        schema_replace_types(l, bytes_slice(&list_text), bytes_slice(&writer_text), &replaced));
    struct schema *next = compiled_of(format, bytes_cstr(&replaced), &unused);
    if (!schema_type_relates(next, w, slice_str(name), TYPE_IS_SAME))
        fail_msg("%s lacks %s", bytes_cstr(&replaced), writer);
    for (size_t i = 0; schema_listed_type(l, i).p != NULL; i++)
        assert_true(schema_lists_type(next, schema_listed_type(l, i)));
    schema_unref(next);
    schema_unref(w);
    schema_unref(l);
    bytes_free(&list_text);
    bytes_free(&writer_text);
    bytes_free(&replaced);
    bytes_free(&unused);
}

static void test_avro_types_share_a_named_type(void **state)
{
    const char *list = "[" RECORD("A", MONEY(CENTS)) "," RECORD("B", "'Money'") "]";
    (void)state;
    expect_relation(SCHEMA_AVRO, list, RECORD("B", MONEY(CENTS)), "s.B", true, true);
    expect_relation(SCHEMA_AVRO, list, RECORD("B", MONEY(CENTS UNIT)), "s.B", false, true);
    expect_relation(SCHEMA_AVRO, list,
                    RECORD("A", "'string'"
                                "},{'name':'n','type':" MONEY(CENTS)),
                    "s.A", false, false);
}

static void test_protobuf_messages_are_compared_alone(void **state)
{
    const char *list = PROTO "message A { string a = 1; /* } */ } // message B {\n"
                             "message B { M m = 1; } message M { int64 cents = 1; }";
    (void)state;
    expect_relation(SCHEMA_PROTOBUF, list,
                    PROTO "message M { int64 cents = 1; } message B { M m = 1; }", "s.B", true,
                    true);
    expect_relation(SCHEMA_PROTOBUF, list,
                    PROTO "message B { M m = 1; } message M { string cents = 1; }", "s.B", false,
                    false);
    expect_relation(SCHEMA_PROTOBUF, list,
                    PROTO "import 'google/protobuf/timestamp.proto'; enum E { X = 0; } "
                          "message A { string a = 1; E e = 2; google.protobuf.Timestamp t = 3; }",
                    "s.A", false, true);
}

#define DRAFT_7 "'$schema':'http://json-schema.org/draft-07/schema#',"
#define INVOLVED                                                                                   \
    "'title':'B','type':'object','properties':{'a':{'type':'string','pattern':'^x+$'},"            \
    "'n':{'oneOf':[{'type':'null'},{'type':'number','multipleOf':0.5}]},'l':{'type':'array',"      \
    "'uniqueItems':true,'contains':{'const':1}}},'not':{'required':['z']},"                        \
    "'if':{'required':['a']},'then':{'required':['n']},'patternProperties':{'^x-':{'type':'"       \
    "string'}}"

static void test_json_branches(void **state)
{
    const char *list =
        "{'oneOf':[{'title':'A','type':'object','properties':{'e':{'$ref':'#/$defs/e'}}},"
        "{'$ref':'b.json'}],'$defs':{'e':{'type':'string','format':'email'},"
        "'b':{'$id':'b.json'," INVOLVED "}}}";
    (void)state;
    expect_relation(SCHEMA_JSON, list, "{" INVOLVED "}", "B", true, true);
    const char *const anchored[] = {
        "{'oneOf':[{'$ref':'#b'}],'$defs':{'b':{'$anchor':'b'," INVOLVED "}}}",
        "{" DRAFT_7 "'oneOf':[{'$ref':'#b'}],'definitions':{'b':{'$id':'#b'," INVOLVED "}}}"};
    for (size_t i = 0; i < sizeof anchored / sizeof *anchored; i++) {
        expect_relation(SCHEMA_JSON, anchored[i], "{" INVOLVED "}", "B", true, true);
        expect_relation(SCHEMA_JSON, anchored[i], "{" DRAFT_7 INVOLVED "}", "B", true, true);
    }
    expect_relation(SCHEMA_JSON, "{" DRAFT_7 "'oneOf':[{" DRAFT_7 INVOLVED "}]}",
                    "{" DRAFT_7 INVOLVED "}", "B", true, true);
    expect_relation(
        SCHEMA_JSON, list,
        "{'$schema':'http://json-schema.org/draft-07/schema#','title':'A','type':'object',"
        "'properties':{'e':{'$ref':'#/definitions/"
        "x'}},'definitions':{'x':{'type':'string','format':'email'}}}",
        "A", true, true);
    expect_relation(SCHEMA_JSON, list,
                    "{'title':'A','type':'object','properties':{'e':{'type':'string'}}}", "A",
                    false, false);
}

/* The definitions are referred to by pointer and by $id in turn. */
static void test_many_json_definitions(void **state)
{
    enum { N = 100 };
    struct bytes source = {0}, titles = {0};
    (void)state;
    bytes_add_str(&source, "{'$id':'https://x.example/list','oneOf':[");
    for (unsigned i = 0; i < N; i++) {
        bytes_printf(&source, "%s{'$ref':'%sd%u'}", i > 0 ? "," : "", i % 2 ? "#/$defs/" : "new/",
                     i);
        bytes_printf(&titles, "%sT%u", i > 0 ? " " : "", i);
    }
    bytes_add_str(&source, "],'$defs':{'old':{'$id':'https://x.example/old/d0','title':'Old'}");
    for (unsigned i = 0; i < N; i++)
        bytes_printf(&source, ",'d%u':{'$id':'https://x.example/new/d%u','title':'T%u'}", i, i, i);
    bytes_add_str(&source, "}}");
    expect_types(SCHEMA_JSON, bytes_cstr(&source), bytes_cstr(&titles));
    bytes_free(&source);
    bytes_free(&titles);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_listed_types),
        cmocka_unit_test(test_avro_types_share_a_named_type),
        cmocka_unit_test(test_protobuf_messages_are_compared_alone),
        cmocka_unit_test(test_json_branches),
        cmocka_unit_test(test_many_json_definitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
