/* Generated records, and the records that show conflicts. In JSON texts, ' stands for ". */
#include "schema/counterexample.h"
#include "schema/generator.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { RECORDS = 24, CONFLICTS = 4 };

static struct slice quoted(const char *text, struct bytes *out)
{
    for (; *text; text++)
        bytes_add_u8(out, (uint8_t)(*text == '\'' ? '"' : *text));
    return bytes_slice(out);
}

static struct schema *compiled(enum schema_format format, const char *text)
{
    struct schema *s = NULL;
    struct bytes source = {0};
    struct err err = {0};
    if (schema_compile(format, quoted(text, &source), NULL, 0,
                       &(struct schema_options){.check_formats = true}, &s, NULL, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    bytes_free(&source);
    return s;
}

/* Returns the records of a seed as JSON, each followed by a line feed. */
static struct bytes records_of(enum schema_format format, const char *text, uint64_t seed)
{
    struct schema *s = compiled(format, text);
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record record = {0};
    struct bytes all = {0};
    for (uint64_t i = 0; i < RECORDS; i++) {
        if (!schema_generate(s, seed, i, scratch, &record))
            fail_msg("no record %d for %s", (int)i, text);
        assert_int_equal(schema_validate(s, bytes_slice(&record.payload), scratch, NULL),
                         SCHEMA_VALID);
        assert_int_equal(schema_judge_example(s, bytes_slice(&record.json), scratch, NULL),
                         SCHEMA_VALID);
        bytes_printf(&all, "%s\n", bytes_cstr(&record.json));
    }
    generated_record_free(&record);
    schema_scratch_free(scratch);
    schema_unref(s);
    return all;
}

/* The records must contain `part`, and depend on nothing but the seed. */
static void check_records(enum schema_format format, const char *text, const char *part)
{
    struct bytes first = records_of(format, text, 1), again = records_of(format, text, 1);
    struct bytes expected = {0};
    quoted(part, &expected);
    assert_string_equal(bytes_cstr(&first), bytes_cstr(&again));
    if (!strstr(bytes_cstr(&first), bytes_cstr(&expected)))
        fail_msg("%s gives no %s:\n%s", text, part, bytes_cstr(&first));
    bytes_free(&first);
    bytes_free(&again);
    bytes_free(&expected);
}

static void test_json_records(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'type':'integer','minimum':3,'maximum':9}", "3\n9\n9\n3\n"},
        {"{'type':'number','exclusiveMinimum':0,'exclusiveMaximum':0.001}", "0.000"},
        {"{'allOf':[{'multipleOf':0.4},{'multipleOf':0.6}],'type':'number','minimum':1}", "1.2\n"},
        {"{'type':'integer','minimum':18446744073709551615}", "18446744073709551615\n"},
        {"{'enum':['a',[1, 2],{'b':null}]}", "'a'\n[1,2]\n{'b':null}\n"},
        {"{'type':'string','pattern':'^[A-Z]{3}-(\\\\d{2}|x+)$','maxLength':6}", "'AAA-00'\n"},
        {"{'type':'string','pattern':'^(?=.*[A-Z])(?=.*\\\\d).{8,}$'}", "'"},
        {"{'type':'string','allOf':[{'pattern':'^ab'},{'pattern':'yz$'}]}", "'abyz'\n"},
        {"{'type':'string','format':'uri','pattern':'^s3://'}", "'s3://"},
        {"{'type':'string','format':'date-time'}", "2024-02-29"},
        {"{'type':'array','items':{'enum':[1,2,3]},'minItems':3,'uniqueItems':true}", "[1,"},
        {"{'type':'array','contains':{'const':7},'minContains':2}", "[7,7]\n"},
        {"{'required':['a'],'properties':{'a':{'const':1},'b':{'const':2}}}",
         "{'a':1}\n{'a':1,'b':2}\n"},
        {"{'type':'object','minProperties':2,'propertyNames':{'pattern':'^k[0-9]$'}}", "{'k0':"},
        {"{'type':'object','patternProperties':{'^n_':{'const':1}},'additionalProperties':false}",
         "{'n_"},
        {"{'type':'object','required':['a'],'dependentRequired':{'a':['b']}}",
         "{'a':null,'b':null}\n"},
        {"{'type':'object','properties':{'a':{'const':1},'b':{'const':2}},"
         "'oneOf':[{'required':['a']},{'required':['b']}]}",
         "{'b':2}\n"},
        {"{'type':'object','required':['k'],'properties':{'k':{'enum':[1,2]}},"
         "'if':{'properties':{'k':{'const':2}}},'then':{'required':['z']}}",
         "{'z':null,'k':2}\n"},
        {"{'anyOf':[{'type':'object','required':['l','r'],'properties':{'l':{'$ref':'#'},"
         "'r':{'$ref':'#'}}},{'const':0}]}",
         "{'l':0,'r':0}\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        check_records(SCHEMA_JSON, cases[i][0], cases[i][1]);
        check_records(SCHEMA_MSGPACK, cases[i][0], cases[i][1]);
    }
}

#define TAGGED(tag, name, more)                                                                    \
    "{'type':'object','properties':{'kind':" tag ",'" name "':{'const':0}},"                       \
    "'required':['" name "'" more "]}"
#define TAGGED_A TAGGED("{'const':'a'}", "x", "")
#define TAGGED_B TAGGED("{'enum':['b','bb']}", "y", "")

static void test_optional_tags_are_present(void **state)
{
    (void)state;
    static const char *const unions[] = {
        "{'anyOf':[" TAGGED_A "," TAGGED_B "]}",
        "{'$defs':{'A':" TAGGED_A ",'B':" TAGGED_B "},"
        "'oneOf':[{'$ref':'#/$defs/A'},{'$ref':'#/$defs/B'}]}",
    };
    for (size_t i = 0; i < sizeof unions / sizeof *unions; i++) {
        struct bytes all = records_of(SCHEMA_JSON, unions[i], 1);
        int tags_n = 0;
        for (const char *at = bytes_cstr(&all); (at = strstr(at, "kind")) != NULL; at++)
            tags_n++;
        assert_int_equal(tags_n, RECORDS);
        bytes_free(&all);
    }
}

static void test_every_format_has_samples(void **state)
{
    (void)state;
    static const char *const names[] = {
        "date",         "time", "date-time", "duration",     "email",
        "hostname",     "ipv4", "ipv6",      "uri",          "uri-reference",
        "uri-template", "uuid", "regex",     "json-pointer", "relative-json-pointer"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct bytes text = {0};
        bytes_printf(&text, "{'type':'string','format':'%s'}", names[i]);
        check_records(SCHEMA_JSON, bytes_cstr(&text), "'");
        bytes_free(&text);
    }
}

#define RECORD(fields)    "{'type':'record','name':'R','fields':[" fields "]}"
#define FIELD(name, type) "{'name':'" name "','type':" type "}"
#define DECIMAL(digits)   "{'type':'bytes','logicalType':'decimal'," digits "}"
#define ENUM(symbols)     "{'type':'enum','name':'E','symbols':[" symbols "]}"

static void test_binary_records(void **state)
{
    (void)state;
    check_records(SCHEMA_AVRO, "'long'", "0\n9223372036854775807\n");
    check_records(SCHEMA_AVRO, RECORD(FIELD("next", "['R','null']")),
                  "{'next':null}\n{'next':{'R':");
    check_records(
        SCHEMA_AVRO,
        RECORD(FIELD("d", DECIMAL("'precision':40,'scale':2")) "," FIELD(
            "f",
            "{'type':'fixed','"
            "name':'F','size':3,'"
            "logicalType':'"
            "decimal','precision'"
            ":6}") "," FIELD("u",
                             "{'type':'string','logicalType':'uuid'}") "," FIELD("t",
                                                                                 "{'type':'int','"
                                                                                 "logicalType':'"
                                                                                 "time-"
                                                                                 "millis'}") "," FIELD("m",
                                                                                                       "{'type'"
                                                                                                       ":'map',"
                                                                                                       "'values"
                                                                                                       "':{'"
                                                                                                       "type':'"
                                                                                                       "array',"
                                                                                                       "'items'"
                                                                                                       ":'"
                                                                                                       "float'}"
                                                                                                       "}") "," FIELD("e",
                                                                                                                      ENUM(
                                                                                                                          "'A','B'"))),
        "'t':86399999,");
    check_records(SCHEMA_PROTOBUF,
                  "syntax='proto3'; import 'google/protobuf/timestamp.proto';"
                  "import 'google/protobuf/struct.proto'; import 'google/protobuf/any.proto';"
                  "message M { enum E { A=0; B=-1; } google.protobuf.Timestamp at=1; E e=2;"
                  "repeated sint32 n=3; map<string,M> m=4; oneof o { bytes b=5; fixed64 f=6; }"
                  "google.protobuf.Struct s=7; float x=8; uint64 u=9; google.protobuf.Any a=10; }",
                  "'at':'9999-12-31T23:59:59.999999999Z'");
    check_records(SCHEMA_PROTOBUF,
                  "syntax='proto2'; message M { required int32 a=1; optional group G=2 {"
                  "required bool b=3; } }",
                  "{'a':0}\n");
}

static void test_seeds_differ(void **state)
{
    (void)state;
    const char *text = "{'type':'string','format':'uuid'}";
    struct bytes a = records_of(SCHEMA_JSON, text, 1), b = records_of(SCHEMA_JSON, text, 2);
    assert_string_not_equal(bytes_cstr(&a), bytes_cstr(&b));
    bytes_free(&a);
    bytes_free(&b);
}

static void test_no_record(void **state)
{
    (void)state;
    static const struct {
        enum schema_format format;
        const char *text;
    } cases[] = {
        {SCHEMA_JSON, "false"},
        {SCHEMA_JSON, "{'type':'string','minLength':4000000000}"},
        {SCHEMA_JSON, "{'type':'array','minItems':4000000000}"},
        {SCHEMA_JSON, "{'type':'object','required':['a'],'properties':{'a':{'$ref':'#'}}}"},
        {SCHEMA_AVRO, RECORD(FIELD("a", "'R'"))},
        {SCHEMA_PROTOBUF, "syntax='proto2'; message M { required M a=1; required M b=2; }"},
    };
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record record = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema *s = compiled(cases[i].format, cases[i].text);
        assert_false(schema_generate(s, 1, 1, scratch, &record));
        schema_unref(s);
    }
    generated_record_free(&record);
    schema_scratch_free(scratch);
}

/* `expected` has the example of each conflict, separated by spaces. ? precedes one with an
 * undeclared member, and - stands for none. A * at the end matches the rest. */
struct change {
    const char *writer, *reader, *expected;
};

static void check_change(enum schema_format format, bool by_position, const struct change *c)
{
    struct schema *writer = compiled(format, c->writer), *reader = compiled(format, c->reader);
    struct schema_conflict conflict[CONFLICTS];
    struct schema_conflicts found = {.item = conflict, .cap = CONFLICTS};
    struct counterexample example[CONFLICTS];
    struct bytes actual = {0}, expected = {0};
    int64_t steps = COUNTEREXAMPLE_STEPS;
    (by_position ? schema_takes : schema_reads)(reader, writer, &found);
    assert_true(found.n <= CONFLICTS);
    struct counterexample_query q = {reader, writer, conflict, found.n, by_position, by_position};
    schema_find_counterexamples(&q, &steps, example);
    for (size_t i = 0; i < found.n || i == 0; i++) {
        assert_int_not_equal(example[i].result, COUNTEREXAMPLE_WORK_LIMIT);
        bytes_printf(&actual, "%s%s%s", i ? " " : "",
                     example[i].result == COUNTEREXAMPLE_UNDECLARED ? "?" : "",
                     example[i].json.n ? bytes_cstr(&example[i].json) : "-");
        bytes_free(&example[i].json);
    }
    struct slice wanted = quoted(c->expected, &expected);
    bool is_prefix = wanted.p[wanted.n - 1] == '*';
    if (is_prefix ? !slice_starts(bytes_slice(&actual), slice_of(wanted.p, wanted.n - 1))
                  : !slice_eq(bytes_slice(&actual), wanted))
        fail_msg("%s to %s gives %s", c->writer, c->reader, bytes_cstr(&actual));
    bytes_free(&actual);
    bytes_free(&expected);
    schema_unref(writer);
    schema_unref(reader);
}

#define OBJECT(members, more) "{'type':'object','properties':{" members "}" more "}"
#define STRING(more)          "{'type':'string'," more "}"
#define CLOSED                ",'additionalProperties':false"
#define EVENT(tag, type)      OBJECT("'t':{'const':" tag "},'v':{'type':" type "}", ",'required':['t']")
#define LIST(item)            "{'type':'array','items':" item "}"
#define DEEP(item)            LIST(LIST(LIST(LIST(LIST(LIST(LIST(LIST(item))))))))
#define TREE(type)            OBJECT("'kids':{'type':'array','items':{'$ref':'#'}},'v':{'type':" type "}", "")

static void test_json_counterexamples(void **state)
{
    (void)state;
    static const struct change changes[] = {
        {"{'type':'number'}", "{'type':'integer'}", "0.5"},
        {"{'type':'integer','maximum':100}", "{'type':'integer','maximum':99}", "100"},
        {"{'type':'number','minimum':0}", "{'type':'number','exclusiveMinimum':0}", "0"},
        {"{'type':'integer','multipleOf':2}", "{'type':'integer','multipleOf':4}", "2"},
        {"{'type':'number'}", "{'type':'number','maximum':1.7e308}", "1e309"},
        {"{'enum':['a','b','c']}", "{'enum':['a']}", "'b' 'c'"},
        {"{'type':'string'}", "{'enum':['','a']}", "'0'"},
        {"{'type':'string'}", STRING("'maxLength':3"), "'aaaa'"},
        {STRING("'format':'uri-reference'"), STRING("'format':'uri'"), "'/a'"},
        {STRING("'pattern':'^(a|b|c|d|e)$'"), STRING("'pattern':'^(a|b|d|e)$'"), "'c'"},
        {STRING("'pattern':'^[a-z]{2,9}$'"), STRING("'pattern':'^[a-z]{2,8}$'"), "'*"},
        {STRING("'pattern':'^v\\\\d'"), STRING("'pattern':'^v\\\\d$'"), "'v*"},
        {STRING("'pattern':'^[a-z]+$'"), STRING("'pattern':'^[a-z0-9]+$'"), "-"},
        {"{'type':'array'}", "{'type':'array','uniqueItems':true}", "[null,null]"},
        {"{'type':'array'}", "{'type':'array','maxItems':1}", "[null,null]"},
        {"{'type':'array'}", "{'type':'array','contains':{'const':1}}", "[]"},
        {OBJECT("'a':{'const':1}", ""), OBJECT("'a':{'const':1}", ",'required':['a']"), "{}"},
        {OBJECT("'a':{'const':1},'b':{'const':2}", CLOSED), OBJECT("", CLOSED), "{'a':1} {'b':2}"},
        {OBJECT("'a':{},'b':{}", ""), OBJECT("'a':{},'b':{}", ",'dependentRequired':{'a':['b']}"),
         "{'a':null}"},
        {OBJECT("'a':{},'b':{}", ""), OBJECT("'a':{},'b':{}", ",'not':{'required':['a','b']}"),
         "{'a':null,'b':null}"},
        {"{'type':'object','additionalProperties':{'type':'number'}}",
         "{'type':'object','additionalProperties':{'type':'integer'}}", "{'x':0.5}"},
        {"{'type':'object','additionalProperties':{'const':1}}",
         "{'type':'object','patternProperties':{'^.*$':{'const':1}}" CLOSED "}", "{'x\\ny':1}"},
        {DEEP("{'additionalProperties':{'const':1},'maxProperties':9}"),
         DEEP("{'additionalProperties':{'const':1},'maxProperties':8}"), "[[[[[[[[{'x':1,*"},
        {OBJECT("", ""), OBJECT("", CLOSED), "?{'x':null}"},
        {OBJECT("", ""), OBJECT("'a':{'type':'string'}", ""), "?{'a':null}"},
        {"{'oneOf':[" EVENT("1", "'number'") "," EVENT("2", "'number'") "]}",
         "{'oneOf':[" EVENT("1", "'integer'") "," EVENT("2", "'integer'") "]}",
         "{'t':1,'v':0.5} {'t':2,'v':0.5}"},
        {"{'oneOf':[" EVENT("1", "'null'") "," EVENT("2", "'null'") "]}",
         "{'oneOf':[" EVENT("1", "'null'") "]}", "{'t':2}"},
        {"{'anyOf':[" TAGGED_B "," TAGGED_A "]}", "{'anyOf':[" TAGGED_B "]}",
         "{'x':0,'kind':'a'} {'x':0,'kind':'a'}"},
        {"{'anyOf':[" TAGGED_B "," TAGGED_A "]}",
         "{'anyOf':[" TAGGED_B "," TAGGED("{'const':'a'}", "x", ",'kind'") "]}", "{'x':0}"},
        {"{'type':'integer'}", "{'oneOf':[{'type':'integer'},{'const':5}]}", "5"},
        {EVENT("1", "'number'"),
         "{'allOf':[" EVENT(
             "1",
             "'number'") "],'if':{'required':['v']},'then':{'properties':{'v':{'minimum':0}}}}",
         "{'v':-1,'t':1}"},
        {TREE("'number'"), TREE("'integer'"), "{'v':0.5}"},
    };
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        check_change(SCHEMA_JSON, false, &changes[i]);
        if (!strstr(changes[i].expected, "e309"))
            check_change(SCHEMA_MSGPACK, false, &changes[i]);
    }
}

static void test_avro_counterexamples(void **state)
{
    (void)state;
    static const struct change resolved[] = {
        {RECORD(FIELD("a", "'int'")), RECORD(FIELD("a", "'int'") "," FIELD("b", "'int'")),
         "{'a':0}"},
        {RECORD(FIELD("a", "['null','string']")), RECORD(FIELD("a", "'string'")), "{'a':null}"},
        {RECORD(FIELD("a", "['null','int','string']")), RECORD(FIELD("a", "['null','int']")),
         "{'a':{'string':''}}"},
        {RECORD(FIELD("a", "['null',{'type':'map','values':" ENUM("'A','B','C'") "}]")),
         RECORD(FIELD("a", "['null',{'type':'map','values':" ENUM("'A'") "}]")),
         "{'a':{'map':{'a':'B'}}} {'a':{'map':{'a':'C'}}}"},
        {DECIMAL("'precision':2"), DECIMAL("'precision':1"), "'c'"},
        {"'int'", "'long'", "-"},
    };
    static const struct change positional[] = {
        {ENUM("'A','B','C'"), ENUM("'A','C','B'"), "'B'"},
        {RECORD(FIELD("a", "'int'")),
         RECORD(FIELD("a", "'int'") ",{'name':'b','type':'int','default':0}"), "{'a':0}"},
        {"['null','int','string']", "['null','int']", "{'string':''}"},
    };
    for (size_t i = 0; i < sizeof resolved / sizeof *resolved; i++)
        check_change(SCHEMA_AVRO, false, &resolved[i]);
    for (size_t i = 0; i < sizeof positional / sizeof *positional; i++)
        check_change(SCHEMA_AVRO, true, &positional[i]);
}

/* Each record has a list of the next one. x has the type `odd` in one record, else `usual`. */
static struct bytes ring_of_records(int n, int odd_at, const char *odd, const char *usual)
{
    struct bytes text = {0};
    for (int i = 0; i < n; i++)
        bytes_printf(&text,
                     "{'type':'record','name':'R%d','fields':[{'name':'x','type':'%s'},"
                     "{'name':'next','type':{'type':'array','items':",
                     i, i == odd_at ? odd : usual);
    bytes_add_str(&text, "'R0'");
    for (int i = 0; i < n; i++)
        bytes_add_str(&text, "}}]}");
    return text;
}

/* The long first meets the int after 64 records, which is deeper than a generated value. */
static void test_conflict_beyond_the_depth_limit(void **state)
{
    (void)state;
    struct bytes older = ring_of_records(8, 0, "long", "int");
    struct bytes newer = ring_of_records(9, 1, "int", "long");
    check_change(SCHEMA_AVRO, true, &(struct change){bytes_cstr(&older), bytes_cstr(&newer), "-"});
    bytes_free(&older);
    bytes_free(&newer);
}

static void test_work_limit(void **state)
{
    (void)state;
    struct schema *writer = compiled(SCHEMA_JSON, TREE("'number'"));
    struct schema *reader = compiled(SCHEMA_JSON, TREE("'integer'"));
    struct counterexample example = {0};
    int64_t allowed = 0;
    for (; example.result != COUNTEREXAMPLE_FOUND; allowed += 29) {
        int64_t steps = allowed;
        schema_find_counterexamples(
            &(struct counterexample_query){.reader = reader, .writer = writer}, &steps, &example);
        assert_true(example.result == COUNTEREXAMPLE_FOUND ||
                    example.result == COUNTEREXAMPLE_WORK_LIMIT);
        assert_true(allowed < GENERATION_STEPS);
        bytes_free(&example.json);
    }
    assert_true(allowed > 29);
    schema_unref(writer);
    schema_unref(reader);
}

/* Every union doubles the cases of a search that cannot succeed. */
static void test_failed_searches_leave_work(void **state)
{
    (void)state;
    struct bytes text[2] = {{0}, {0}};
    for (int k = 0; k < 2; k++) {
        bytes_add_str(&text[k], "{'properties':{'a':{'type':'object','allOf':[");
        for (int i = 0; i < 30; i++)
            bytes_printf(&text[k], "{'anyOf':[{'required':['x%d']},{'required':['y%d']}]},", i, i);
        bytes_printf(&text[k], "{'minProperties':%d}]},'b':{'const':%d}}}", k, k);
    }
    struct schema *writer = compiled(SCHEMA_JSON, bytes_cstr(&text[0]));
    struct schema *reader = compiled(SCHEMA_JSON, bytes_cstr(&text[1]));
    const struct schema_conflict conflict[] = {
        {.rule = "minProperties", .path = "/properties/a/allOf/30/minProperties"},
        {.rule = "const", .path = "/properties/b/const"}};
    struct counterexample example[2];
    int64_t steps = GENERATION_STEPS / 10;
    schema_find_counterexamples(
        &(struct counterexample_query){reader, writer, conflict, 2, false, false}, &steps, example);
    assert_int_equal(example[0].result, COUNTEREXAMPLE_WORK_LIMIT);
    assert_string_equal(bytes_cstr(&example[1].json), "{\"b\":0}");
    for (int k = 0; k < 2; k++) {
        bytes_free(&text[k]);
        bytes_free(&example[k].json);
    }
    schema_unref(writer);
    schema_unref(reader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_records),
        cmocka_unit_test(test_optional_tags_are_present),
        cmocka_unit_test(test_every_format_has_samples),
        cmocka_unit_test(test_binary_records),
        cmocka_unit_test(test_seeds_differ),
        cmocka_unit_test(test_no_record),
        cmocka_unit_test(test_json_counterexamples),
        cmocka_unit_test(test_avro_counterexamples),
        cmocka_unit_test(test_conflict_beyond_the_depth_limit),
        cmocka_unit_test(test_work_limit),
        cmocka_unit_test(test_failed_searches_leave_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
