/* Which changes of a schema break a reader of one field. Quotes are single. */
#include "schema/field_change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct subject {
    enum schema_format format;
    const char *text;
    struct schema_options options;
};

static struct schema *compile_edited(const struct subject *s, const char *from, const char *to)
{
    struct bytes text = {0};
    struct schema *made = NULL;
    struct schema_problem problem = {0};
    const char *at = strstr(s->text, from);
    if (!at)
        fail_msg("the schema has no %s", from);
    bytes_printf(&text, "%.*s%s%s", (int)(at - s->text), s->text, to, at + strlen(from));
    for (size_t i = 0; i < text.n; i++)
        text.p[i] = text.p[i] == '\'' ? '"' : text.p[i];
    if (schema_compile(s->format, bytes_slice(&text), NULL, 0, &s->options, &made, &problem, NULL))
        fail_msg("%s: %s", to, problem.message);
    bytes_free(&text);
    return made;
}

/* Replaces `from` by `to`. Each pointer follows a plus if it is kept, a minus if it is broken, and
 * a question mark if it does not exist. */
static void check_under(const struct subject *s, struct field_conditions conditions,
                        const char *from, const char *to, const char *pointers)
{
    struct schema *was = compile_edited(s, "", ""), *now = compile_edited(s, from, to);
    for (const char *p = pointers; *p;) {
        size_t n = strcspn(p, " ");
        struct field_change f = {.pointer = slice_of(p + 1, n - 1)};
        schema_compare_fields_under(was, now, conditions, &f, 1);
        if (f.exists != (*p != '?') || (f.why[0] != '\0') != (*p == '-') ||
            strcmp(f.why, FIELD_CHANGE_TOO_COMPLEX) == 0)
            fail_msg("%s => %s: %.*s: exists %d, %s %s", from, to, (int)n, p, f.exists, f.part,
                     f.why);
        assert_int_equal(f.is_removed, strcmp(f.why, FIELD_CHANGE_REMOVED) == 0);
        p += n + (p[n] != 0);
    }
    schema_unref(was);
    schema_unref(now);
}

static void check(const struct subject *s, const char *from, const char *to, const char *pointers)
{
    check_under(s, (struct field_conditions){0}, from, to, pointers);
}

static const char json_order[] =
    "{'type':'object','required':['total','lines'],'properties':{"
    "'total':{'type':'integer','minimum':0},'note':{'type':'string','maxLength':9},"
    "'state':{'enum':['new','paid']},'gift':{'anyOf':[{'type':'null'},{'$ref':'#/$defs/line'}]},"
    "'tags':{'type':'object','additionalProperties':{'type':'boolean'}},"
    "'codes':{'type':'object','patternProperties':{'^a':{'type':'number'}}},"
    "'parent':{'$ref':'#'},'lines':{'type':'array','minItems':1,'items':{'$ref':'#/$defs/line'}}},"
    "'$defs':{'line':{'additionalProperties':false,'type':'object','required':['sku'],"
    "'properties':{'sku':{'type':'string','pattern':'^s'},'count':{'type':'number'}}}}}";

static void test_json(void **state)
{
    (void)state;
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_MSGPACK};
    for (size_t i = 0; i < 2; i++) {
        const struct subject s = {formats[i], json_order, {0}};
        check(&s, "'note'", "'remark'",
              "-/note +/total +/lines -/parent -/parent/parent/note -/* ?/remark ?/total/x "
              "+/lines/*/sku +/lines/sku +/lines/0/sku ?/lines/*/x +/tags/a +/tags/* +/codes/ab "
              "?/codes/b");
        check(&s, "'note'", "'more':{'type':'string'},'note'", "+/note +/total +/parent +/*");
        check(&s, "'count'", "'more':{},'count'", "+/lines +/gift");
        check(&s, "['total','lines']", "['lines']", "-/total +/lines/*/sku");
        check(&s, "['total','lines']", "['total']", "+/total -/lines/*/sku");
        check(&s, "['total','lines']", "['total','lines','note']", "+/note");
        check(&s, "'integer'", "'number'", "-/total +/note");
        check(&s, "'integer'", "['integer','null']", "-/total");
        check(&s, "'minimum':0", "'minimum':-1", "-/total");
        check(&s, "'minimum':0", "'minimum':1,'description':'x'", "+/total");
        check(&s, ",'maxLength':9", "", "-/note");
        check(&s, "'paid'", "'paid','lost'", "-/state");
        check(&s, ",'paid'", "", "+/state");
        check(&s, "{'enum':['new','paid']}", "{'type':'string'}", "-/state");
        check(&s, "{'enum':['new','paid']}", "{'oneOf':[{'const':'new'},{'const':'paid'}]}",
              "+/state");
        check(&s, "'^s'", "'^t'", "-/lines/*/sku -/lines -/gift/sku -/gift +/lines/*/count");
        check(&s, "'required':['sku'],", "", "-/lines/*/sku -/gift/sku +/lines/*/count");
        check(&s, "'minItems':1,", "", "-/lines +/lines/*/sku");
        check(&s, "'type':'array'", "'type':['array','null']", "-/lines/*/count");
        check(&s, ",'items':{'$ref':'#/$defs/line'}", "", "-/lines/*/sku -/lines");
        check(&s, "{'type':'null'},", "", "+/gift +/gift/sku");
        check(&s, ",{'$ref':'#/$defs/line'}]", "]", "-/gift/sku");
        check(&s, "{'type':'null'},", "{'type':'null'},{'type':'string'},", "-/gift -/gift/sku");
        check(&s, "'boolean'", "'string'", "-/tags -/tags/a -/tags/*");
        check(&s, "'^a':{'type':'number'}", "'^a':{}", "-/codes -/codes/ab -/codes/*");
        check(&s, "{'type':'integer','minimum':0}", "{'allOf':[{'type':'integer'},{'minimum':0}]}",
              "+/total");
    }
}

static void test_json_choices(void **state)
{
    (void)state;
    const struct subject types = {
        SCHEMA_JSON,
        "{'oneOf':[{'title':'A','type':'object','required':['id','sum'],'properties':{'id':{'type':"
        "'string'},"
        "'sum':{'type':'number'}}},{'title':'B','type':'object','required':['id','why'],'"
        "properties':{"
        "'id':{'type':'string'},'why':{},'sum':{'type':'number','minimum':1}}},"
        "{'title':'C','type':'object','required':['id'],'properties':{'id':{'type':'string'}}}]}",
        {0}};
    check(&types, ",'sum':{'type':'number','minimum':1}", "", "-/sum +/id");
    check(&types, "['id','sum']", "['id']", "-/sum +/id");
    check(&types, "'minimum':1", "'minimum':0", "-/sum");
    check(&types, "'why':{}", "'why':{},'x':{}", "+/sum +/id");
    check(&types, "{'title':'C'", "{'title':'D','type':'object'},{'title':'C'", "+/sum -/id");
    check(&types, "{'title':'C'",
          "{'type':'object','properties':{'sum':{'type':'string'}}},{'title':'C'", "-/sum");
    const struct subject conditions = {
        SCHEMA_JSON,
        "{'type':'object','properties':{'kind':{'type':'string'},'card':{'type':'string'}},"
        "'if':{'properties':{'kind':{'const':'card'}}},'then':{'required':['card']}}",
        {0}};
    check(&conditions, "'required':['card']", "", "-/card +/kind");
    check(&conditions, "'properties':{", "'properties':{'x':{},", "+/card +/kind");
    const struct subject twins = {SCHEMA_JSON,
                                  "{'anyOf':[{'title':'A','properties':{'a':{'type':'null'}}},"
                                  "{'title':'B','properties':{'a':{'type':'null'}}}]}",
                                  {0}};
    check(&twins, "'a'", "'b'", "-/a");
    const struct subject nested = {SCHEMA_JSON, "{'type':'array','items':{'$ref':'#'}}", {0}};
    check(&nested, "{", "{'maxItems':3,", "?/a +/*");
}

static void test_json_assertions(void **state)
{
    (void)state;
    const struct subject s = {
        SCHEMA_JSON,
        "{'type':'object','dependentRequired':{'k':['a']},'not':{'required':['n'],'properties':{'n'"
        ":{'const':0}}},"
        "'properties':{'k':{},'a':{},'n':{'type':'integer'},"
        "'l':{'type':'array','contains':{'type':'string'},'unevaluatedItems':{'type':'null'}},"
        "'m':{'type':'object','propertyNames':{'maxLength':3},'dependentRequired':{'x':['y']},"
        "'not':{'required':['z']}}}}",
        {0}};
    check(&s, "'dependentRequired':{'k':['a']},", "", "-/a +/k +/l +/m +/n");
    check(&s, "['a']", "['a','l']", "+/a +/l");
    check(&s, "'const':0", "'const':1", "-/n +/a");
    check(&s, "'contains':{'type':'string'},", "", "-/l +/m");
    check(&s, "'type':'string'", "'type':['string','number']", "-/l");
    check(&s, "'type':'array'", "'type':'array','maxItems':3", "+/l");
    check(&s, ",'unevaluatedItems':{'type':'null'}", "", "-/l");
    check(&s, "'propertyNames':{'maxLength':3},", "", "-/m +/l");
    check(&s, "'maxLength':3", "'maxLength':4", "-/m");
    check(&s, "'maxLength':3", "'maxLength':2", "+/m");
    check(&s, "['y']", "[]", "-/m");
    check(&s, "['z']", "['w']", "-/m");
}

static void test_avro_conditions(void **state)
{
    (void)state;
    const struct field_conditions unframed = {.is_unframed = true};
    const struct subject s = {
        SCHEMA_AVRO,
        "{'type':'record','name':'O','fields':[{'name':'a','type':'int'},{'name':'b','type':'int'},"
        "{'name':'e','type':{'type':'enum','name':'E','symbols':['A','B']}},"
        "{'name':'l','type':{'type':'array','items':{'type':'record','name':'L','fields':[{'name':'"
        "x','type':'long'}]}}},"
        "{'name':'u','type':['null','string'],'default':null},{'name':'z','type':'int'}]}",
        {0}};
    check_under(&s, unframed, "'a','type':'int'},{'name':'b'", "'b','type':'int'},{'name':'a'",
                "-/a -/b +/e +/l +/z");
    check_under(&s, unframed, "{'name':'a'", "{'name':'n','type':'string'},{'name':'a'", "-/a -/z");
    check_under(&s, unframed, "{'name':'z'", "{'name':'n','type':'int'},{'name':'z'",
                "+/a +/u -/z");
    check_under(&s, unframed, "'z','type':'int'}", "'z','type':'int'},{'name':'n','type':'bytes'}",
                "+/a +/z +/*");
    check_under(&s, unframed, ",{'name':'z','type':'int'}", "", "-/a");
    check_under(&s, unframed, "'b'", "'c'", "+/a -/b +/z");
    check_under(&s, unframed, "'long'}", "'long'},{'name':'y','type':'int'}", "-/l/*/x -/z");
    check_under(&s, unframed, "'long'", "'int'", "+/z");
    check_under(&s, unframed, "'A','B'", "'B','A'", "-/e +/z");
    check_under(&s, unframed, "['null','string'],'default':null", "['string','null']", "-/u -/z");
    check_under(&s, (struct field_conditions){.omits_defaults = true}, "", "", "-/u +/a");
    check_under(&s, (struct field_conditions){.omitted_defaults = true, .omits_defaults = true},
                "'type':'int'", "'type':'int','default':0", "+/u -/a");
}

static void test_avro(void **state)
{
    (void)state;
    const struct subject s = {
        SCHEMA_AVRO,
        "{'type':'record','name':'Order','fields':[{'name':'total','type':'int'},"
        "{'name':'note','type':['null','string']},{'name':'next','type':['null','Order']},"
        "{'name':'id','type':{'type':'string','logicalType':'uuid'}},"
        "{'name':'state','type':{'type':'enum','name':'S','symbols':['A','B'],'default':'A'}},"
        "{'name':'tags','type':{'type':'map','values':'boolean'}},"
        "{'name':'lines','type':{'type':'array','items':{'type':'record','name':'Line','fields':["
        "{'name':'sku','type':'bytes'},{'name':'count','type':'long'}]}}}]}",
        {0}};
    check(&s, "'name':'total'", "'name':'sum','aliases':['total']",
          "-/total -/next -/next/total -/next/Order/total +/note +/lines ?/sum ?/total/x");
    check(&s, "{'name':'note'", "{'name':'x','type':'int'},{'name':'note'", "+/note +/next +/*");
    check(&s, "'int'", "'long'", "-/total");
    check(&s, "'int'", "['null','int']", "-/total");
    check(&s, "['null','string']", "'string'", "+/note");
    check(&s, "['null','string']", "['string','null']", "+/note");
    check(&s, ",'logicalType':'uuid'", "", "-/id");
    check(&s, "'B'", "'B','C'", "-/state");
    check(&s, ",'B'", "", "+/state");
    check(&s, "'boolean'", "'int'", "-/tags -/tags/a -/tags/*");
    check(&s, "'bytes'", "'string'", "-/lines/*/sku -/lines/sku -/lines +/lines/*/count");
    check(&s, "'Line'", "'Item'", "-/lines/*/sku +/total");
    const struct subject types = {
        SCHEMA_AVRO,
        "[{'type':'record','name':'A','fields':[{'name':'id','type':'int'},{'name':'sum','type':'"
        "int'}]},"
        "{'type':'record','name':'B','fields':[{'name':'id','type':'long'}]}]",
        {0}};
    check(&types, "'long'", "'string'", "-/id +/sum +/A/id -/B/id");
    check(&types, "[", "[{'type':'record','name':'C','fields':[]},", "-/id +/sum");
    check(&types, "'A'", "'Z'", "-/sum");
}

static void test_protobuf(void **state)
{
    (void)state;
    const struct subject s = {
        SCHEMA_PROTOBUF,
        "syntax = 'proto3'; message Order { int32 net_total = 1; string note = 2; S state = 3; "
        "repeated Line lines = 4; map<string, bool> tags = 5; Order next = 6; "
        "message Line { bytes sku = 1; int64 count = 2; } } enum S { A = 0; B = 1; }",
        {0}};
    check(&s, "net_total", "sum",
          "-/net_total -/netTotal -/next -/next/netTotal +/note +/lines ?/sum");
    check(&s, "net_total = 1", "net_total = 9", "-/net_total +/note");
    check(&s, "net_total = 1", "net_total = 1 [json_name = 'n']", "-/net_total");
    check(&s, "net_total = 1", "net_total = 1 [deprecated = true]; int32 x = 9",
          "+/net_total +/next");
    check(&s, "string note = 2;", "", "-/note +/state");
    check(&s, "int32", "int64", "-/net_total");
    check(&s, "int32", "optional int32", "-/net_total");
    check(&s, "int32", "repeated int32", "-/net_total");
    check(&s, "Order next = 6;", "oneof o { Order next = 6; bool last = 7; }",
          "-/next/note +/note");
    check(&s, "B = 1;", "B = 1; C = 2;", "-/state +/note");
    check(&s, "B = 1;", "", "+/state");
    check(&s, "bool>", "string>", "-/tags -/tags/a -/tags/*");
    const struct subject keyed = {SCHEMA_PROTOBUF,
                                  "syntax = 'proto3'; message O { message V { int32 x = 1; } "
                                  "map<string, V> a = 1; bool b = 2; }",
                                  {0}};
    check(&keyed, "<string", "<int32", "-/a/*/x -/a/k/x -/a +/b");
    check(&s, "bytes sku", "string sku", "-/lines/*/sku -/lines +/lines/*/count ?/lines/*/x");
    const struct subject types = {
        SCHEMA_PROTOBUF,
        "syntax = 'proto3'; message A { int32 id = 1; } message B { int64 id = 1; bool sum = 2; }",
        {.lists_types = true}};
    check(&types, "bool sum", "bool paid", "-/sum +/id");
    check(&types, "message B", "message C {} message B", "+/sum -/id");
    check(&types, "sum = 2; }", "sum = 2; Part p = 3; } message Part {}", "+/sum +/id");
    check(&types, "message B", "message Z", "-/sum");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_json),
                                       cmocka_unit_test(test_json_choices),
                                       cmocka_unit_test(test_json_assertions),
                                       cmocka_unit_test(test_avro_conditions),
                                       cmocka_unit_test(test_avro),
                                       cmocka_unit_test(test_protobuf)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
