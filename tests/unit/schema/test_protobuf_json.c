/* Protobuf values that users write as JSON: the bytes of each, and the reason for each rejection.
 */
#include "masks.h"

#include "schema/converter.h"

static const char message[] =
    "syntax = 'proto3'; import 'google/protobuf/any.proto'; import "
    "'google/protobuf/duration.proto';"
    "import 'google/protobuf/field_mask.proto'; import 'google/protobuf/timestamp.proto';"
    "message M { google.protobuf.Duration d = 1; google.protobuf.Timestamp t = 2;"
    " google.protobuf.FieldMask f = 3; google.protobuf.Any any = 4; int32 i = 5; uint64 u = 6;"
    " float r = 7; bytes b = 8; bool yes = 9; E e = 10; repeated int32 list = 11;"
    " repeated string texts = 12; map<int32, bool> m = 13; string two_words = 14;"
    " oneof o { int32 x = 15; int32 y = 16; } } enum E { A = 0; B = 1; }";

#define ANY(members) "{'any':{'@type':'x/google.protobuf.Duration'" members "}}"

static enum schema_verdict convert(struct mask_case *c, const char *json, struct bytes *hex,
                                   struct schema_problem *problem)
{
    struct converter v = {.format = SCHEMA_PROTOBUF, .current = {.schema = c->schema[0]}};
    enum schema_verdict verdict = converter_json(&v, requoted(c, json), DIALECT_NATIVE, problem);
    bytes_clear(&c->out);
    if (verdict == SCHEMA_VALID) {
        hex_add(hex, v.data);
        assert_true(schema_print(c->schema[0], v.data, c->scratch, &c->out));
    }
    converter_free(&v);
    return verdict;
}

static void test_accepted_json(void **state)
{
    static const struct {
        const char *json, *hex, *printed; /* NULL: it is printed as it was written */
    } cases[] = {
        {"{'d':'1.5s'}", "0a0808011080cab5ee01", "{'d':'1.500s'}"},
        {"{'d':'0.000001s'}", "0a0310e807", NULL},
        {"{'d':'-0.000000001s'}", "0a0b10ffffffffffffffffff01", NULL},
        {"{'d':'315576000000s'}", "0a070880bcaece9709", NULL},
        {"{'t':'1970-01-01T01:30:01+01:30'}", "12020801", "{'t':'1970-01-01T00:00:01Z'}"},
        {"{'t':'1969-12-31T23:00:01-01:00'}", "12020801", "{'t':'1970-01-01T00:00:01Z'}"},
        {"{'f':'aB,c.d'}", "1a0a0a03615f620a03632e64", NULL},
        {"{'i':-2147483648}", "2880808080f8ffffffff01", NULL},
        {"{'r':'-Infinity'}", "3d000080ff", NULL},
        {"{'b':'-_8'}", "4202fbff", "{'b':'+/8='}"},
        {"{'m':{'2':true,'1':true}}", "6a04080210016a0408011001", NULL},
    };
    struct mask_case c = {.format = SCHEMA_PROTOBUF, {message}};
    (void)state;
    case_open(&c);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema_problem problem = {0};
        struct bytes hex = {0};
        if (convert(&c, cases[i].json, &hex, &problem) != SCHEMA_VALID)
            fail_msg("%s: %s", cases[i].json, problem.message);
        assert_string_equal(bytes_cstr(&hex), cases[i].hex);
        struct slice printed = requoted(&c, cases[i].printed ? cases[i].printed : cases[i].json);
        assert_string_equal(bytes_cstr(&c.out), (const char *)printed.p);
        bytes_free(&hex);
    }
    case_close(&c);
}

static void test_rejected_json(void **state)
{
    static const struct {
        const char *json, *path, *rule;
    } cases[] = {
        {"{'d':'1'}", "/d", "Duration"},
        {"{'d':'1.s'}", "/d", "Duration"},
        {"{'d':'315576000001s'}", "/d", "Duration"},
        {"{'t':'2026-02-30T00:00:00Z'}", "/t", "Timestamp"},
        {"{'t':'2026-01-01T00:00:00+24:00'}", "/t", "Timestamp"},
        {"{'t':'0001-01-01T00:00:00+00:01'}", "/t", "Timestamp"},
        {"{'t':'2026-1-01T00:00:00Z'}", "/t", "Timestamp"},
        {"{'f':'a_b'}", "/f", "FieldMask"},
        {"{'any':{'@type':1}}", "/any", "Any"},
        {"{'any':{'@type':'x/Unknown'}}", "/any/@type", "Any"},
        {ANY(""), "/any", "Any"},
        {ANY(",'value':'1s','seconds':2"), "/any", "Any"},
        {ANY(",'value':'1'"), "/any/value", "Duration"},
        {"{'i':2147483648}", "/i", "int32"},
        {"{'u':-1}", "/u", "uint64"},
        {"{'r':1e39}", "/r", "float"},
        {"{'r':true}", "/r", "float"},
        {"{'b':'*'}", "/b", "bytes"},
        {"{'yes':'true'}", "/yes", "bool"},
        {"{'e':'C'}", "/e", "enum"},
        {"{'e':1.5}", "/e", "enum"},
        {"{'list':1}", "/list", "repeated"},
        {"{'list':[1,null]}", "/list/1", "repeated"},
        {"{'list':['x']}", "/list/0", "int32"},
        {"{'texts':[1]}", "/texts/0", "string"},
        {"{'m':[]}", "/m", "map"},
        {"{'m':{'x':true}}", "/m/x", "int32"},
        {"{'m':{'1':null}}", "/m/1", "map"},
        {"{'m':{'1':2}}", "/m/1", "bool"},
        {"{'m':{'1':true,'01':false}}", "/m/01", "map"},
        {"{'two_words':'a','twoWords':'b'}", "/twoWords", "duplicate"},
        {"{'x':1,'y':2}", "", "oneof"},
    };
    struct mask_case c = {.format = SCHEMA_PROTOBUF, {message}};
    (void)state;
    case_open(&c);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema_problem p = {0};
        struct bytes hex = {0};
        if (convert(&c, cases[i].json, &hex, &p) == SCHEMA_VALID ||
            strcmp(p.path, cases[i].path) != 0 || strcmp(p.rule, cases[i].rule) != 0)
            fail_msg("%s: '%s' %s %s", cases[i].json, p.path, p.rule, p.message);
    }
    case_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_accepted_json),
                                       cmocka_unit_test(test_rejected_json)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
