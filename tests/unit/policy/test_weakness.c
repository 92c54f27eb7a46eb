#include "policy/weakness.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define WEAK_DRAFT_7 "'$schema':'http://json-schema.org/draft-07/schema#',"

/* The codes of a schema's weaknesses, each followed by a space. The text has ' for ". */
static const char *weak_codes(const struct contract *c, const char *text, struct weakness *first)
{
    static char codes[200];
    char json[600];
    struct weakness list[WEAKNESSES_MAX];
    struct schema_options options = contract_schema_options(c, false);
    struct schema *schema = NULL;
    struct err err = {0};
    size_t n = 0;
    for (; text[n] != '\0'; n++)
        json[n] = (char)(text[n] == '\'' ? '"' : text[n]);
    if (schema_compile(c->value.format, slice_of(json, n), NULL, 0, &options, &schema, NULL, &err))
        fail_msg("%s: %s", text, err.msg);
    n = contract_weaknesses(c, schema, NULL, list);
    codes[0] = '\0';
    for (size_t i = 0, at = 0; i < n; i++)
        at += (size_t)snprintf(codes + at, sizeof codes - at, "%s ", plan_code_name(list[i].code));
    if (first != NULL && n > 0)
        *first = list[0];
    schema_unref(schema);
    return codes;
}

static void test_json_weaknesses(void **state)
{
    static const char *const cases[][2] = {
        {"true", "weak.any-value "},
        {"{'title':'x','additionalProperties':true,'properties':{'a':{}}}", "weak.any-value "},
        {"{'$defs':{'Order':{'type':'object'}}}", "weak.any-value "},
        {"{'anyOf':[{'type':'string'},{'$ref':'#/$defs/a'}],'$defs':{'a':{}}}", "weak.any-value "},
        {"{'schema':{'type':'object'}}", "weak.any-value schema.warning "},
        {"{'required':['a']}", "weak.untyped "},
        {"{'items':{'type':'string'}}", "weak.untyped "},
        {"{'type':'string','format':'uuid'}", "weak.formats "},
        {"{'type':'string','minimum':1}", "weak.ignored "},
        {"{'type':'object','then':{'required':['a']}}", "weak.ignored "},
        {"{'type':'object','total':{'type':'number'}}", "weak.ignored "},
        {"{" WEAK_DRAFT_7 "'$ref':'#/definitions/a','maxLength':3,"
         "'definitions':{'a':{'type':'string'}}}",
         "weak.ignored "},
        {"{'type':'object','requried':['a']}", "schema.warning "},
        {"false", ""},
        {"{'type':'object'}", ""},
        {"{'type':'integer','format':'int64','minimum':1}", ""},
        {"{'$ref':'#/$defs/a','maxLength':3,'$defs':{'a':{'type':'string'}}}", ""},
        {"{'oneOf':[{},{'type':'string'}]}", ""},
        {"{'type':'object','properties':{'format':{'$ref':'#/a'}},'a':{'type':'string'}}", ""},
        {"{'type':'object','$defs':{'unused':{'type':'string','format':'uuid'}}}", ""},
    };
    const struct contract c = {.value.format = SCHEMA_JSON};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (strcmp(weak_codes(&c, cases[i][0], NULL), cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], weak_codes(&c, cases[i][0], NULL));
}

static void test_formats_name_their_first_place(void **state)
{
    static const char text[] = "{'type':'object','properties':{'id':{'format':'uuid'},"
                               "'at':{'format':'date-time'},'to':{'format':'iri'}}}";
    struct contract c = {.value.format = SCHEMA_MSGPACK};
    struct weakness first = {0};
    (void)state;
    assert_string_equal(weak_codes(&c, text, &first), "weak.formats ");
    assert_string_equal(first.detail, "value.schema at /properties/id/format: formats are not "
                                      "asserted, so any string passes as \"uuid\" (and 1 more)");
    c.value.check_formats = true;
    assert_string_equal(weak_codes(&c, text, NULL), "weak.format-unchecked ");
}

static void test_unchecked_options(void **state)
{
    static const char text[] =
        "syntax='proto3'; import 'buf/validate/validate.proto';"
        "message A { string a = 1 [(buf.validate.field).required = true]; }"
        "\n//// file buf/validate/validate.proto\n"
        "syntax='proto2'; package buf.validate; import 'google/protobuf/descriptor.proto';"
        "message FieldRules { optional bool required = 25; }"
        "extend google.protobuf.FieldOptions { optional FieldRules field = 1159; }";
    struct contract c = {.value.format = SCHEMA_PROTOBUF};
    (void)state;
    assert_string_equal(weak_codes(&c, text, NULL), "weak.options ");
    assert_string_equal(weak_codes(&c, "syntax='proto3'; message A { string a = 1; }", NULL), "");
    c.value.protovalidate = RULE_ENFORCE;
    assert_string_equal(weak_codes(&c, text, NULL), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_weaknesses),
        cmocka_unit_test(test_formats_name_their_first_place),
        cmocka_unit_test(test_unchecked_options),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
