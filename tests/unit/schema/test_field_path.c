/* Which pointers a schema lets match. */
#include "schema/field_path.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* The source's quotes are single. */
static struct schema *compile_source(enum schema_format format, const char *source,
                                     struct bytes *text)
{
    struct schema *s;
    for (const char *c = source; *c; c++)
        bytes_add_u8(text, *c == '\'' ? '"' : (uint8_t)*c);
    assert_int_equal(schema_compile(format, bytes_slice(text), NULL, 0, &(struct schema_options){0},
                                    &s, NULL, NULL),
                     0);
    return s;
}

/* Each pointer follows a plus if it may match, a minus if it cannot, and a question mark if it may
 * only as a pointer of subjects. */
static void check_paths(enum schema_format format, const char *source, const char *pointers)
{
    struct bytes text = {0};
    struct schema *s = compile_source(format, source, &text);
    for (const char *p = pointers; *p;) {
        size_t n = strcspn(p, " ");
        struct slice source_text = bytes_slice(&text), pointer = slice_of(p + 1, n - 1);
        if (schema_path_may_match(s, source_text, pointer, FIELD_PATH_AS_INDEX) != (*p == '+') ||
            schema_path_may_match(s, source_text, pointer, FIELD_PATH_AS_SUBJECTS) != (*p != '-'))
            fail_msg("%.*s", (int)n, p);
        p += n + (p[n] != 0);
    }
    schema_unref(s);
    bytes_free(&text);
}

/* Each condition follows a plus if it may match, and a minus if it cannot. */
static void check_filters(enum schema_format format, const char *source, const char *conditions)
{
    struct bytes text = {0};
    struct schema *s = compile_source(format, source, &text);
    for (const char *p = conditions; *p;) {
        const size_t n = strcspn(p, " "), equals = strcspn(p, "=");
        if (schema_filter_may_match(s, bytes_slice(&text), slice_of(p + 1, equals - 1),
                                    slice_of(p + equals + 1, n - equals - 1)) != (*p == '+'))
            fail_msg("%.*s", (int)n, p);
        p += n + (p[n] != 0);
    }
    schema_unref(s);
    bytes_free(&text);
}

static void test_filters(void **state)
{
    static const char *const sources[] = {
        "{'additionalProperties':false,'properties':{'id':{'type':'string'},"
        "'paid':{'type':'boolean'},'items':{'type':'array','items':{'$ref':'#'}}}}",
        "{'type':'record','name':'R','fields':[{'name':'id','type':'string'},"
        "{'name':'paid','type':'boolean'},{'name':'items','type':{'type':'array','items':'R'}}]}",
        "syntax = 'proto3'; message R { string id = 1 [json_name = 'key']; bool paid = 2; "
        "repeated R items = 3; }"};
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF};
    (void)state;
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        check_filters(
            formats[i], sources[i],
            "+/id=a +/id= +/items/0/id=a -/items/id=a -/items/*/id=a -/paid=a +/paid=true "
            "-/payed=true -/items=a +/items=[] -/items/1/paid=a +/items/1/paid=true");
}

static void test_values_of_filters(void **state)
{
    (void)state;
    check_filters(SCHEMA_JSON,
                  "{'properties':{'state':{'anyOf':[{'$ref':'#/$defs/S'},{'type':'null'}]},"
                  "'n':{'type':'integer'},'level':{'enum':[1,true]},'v':{'const':'a'},"
                  "'grows':{'type':'string','x-extensible-enum':['a']}},"
                  "'$defs':{'S':{'enum':['NEW','PAID']}}}",
                  "+/state=PAID -/state=paid -/state= +/state=null +/n=1e2 -/n=one +/level=1.0 "
                  "-/level=2 +/level=true -/level=false +/v=a -/v=b +/grows=b +/other=a");
    check_filters(
        SCHEMA_AVRO,
        "{'type':'record','name':'R','fields':[{'name':'n','type':'long'},"
        "{'name':'at','type':{'type':'long','logicalType':'timestamp-millis'}},"
        "{'name':'state','type':['null',{'type':'enum','name':'S','symbols':['PAID']}]}]}",
        "+/state=PAID +/state/S=PAID -/state=paid +/state=null +/n=7 -/n=one "
        "+/at=2027-01-01T00:00:00Z");
    check_filters(SCHEMA_PROTOBUF,
                  "syntax = 'proto3'; enum S { NEW = 0; PAID = 1; } "
                  "message R { S state = 1; int64 n = 2; double d = 3; }",
                  "+/state=NEW +/state=PAID -/state=paid +/state=9 +/n=7 -/n=one +/d=NaN");
}

static void test_paths(void **state)
{
    (void)state;
    check_paths(SCHEMA_JSON,
                "{'additionalProperties':false,'properties':{'id':{'type':['null','string']},"
                "'paid':{'type':'boolean'},'open':{'type':'object'},"
                "'items':{'anyOf':[{'type':'null'},{'type':'array','items':{'$ref':'#'}}]}}}",
                "+/id -/Id -/id/x -/paid -/open +/open/x -/items +/items/id +/items/*/id "
                "+/items/0/id -/items/x ?/open/* ?/* ?/items/*/* -/paid/* -");
    check_paths(SCHEMA_AVRO,
                "{'type':'record','name':'R','fields':[{'name':'id','type':['null','string']},"
                "{'name':'items','type':{'type':'array','items':'R'}},"
                "{'name':'tags','type':{'type':'map','values':'long'}}]}",
                "+/id -/Id -/id/x -/items +/items/id +/items/1/id -/items/x +/tags/a -/tags/a/b "
                "?/tags/* -/tags/*/x ?/* ?/*/a -/id/* +/items/*/id -");
    check_paths(
        SCHEMA_PROTOBUF,
        "syntax = 'proto3'; message R { string order_id = 1; repeated R items = 2; map<string, R> "
        "tags = 3; bool paid = 4; }",
        "+/order_id +/orderId -/id -/items +/items/order_id +/tags/7/order_id -/tags/a -/paid "
        "?/tags/*/order_id -/tags/*/id -/tags/* ?/* -/paid/* +/items/*/order_id -");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_paths), cmocka_unit_test(test_filters),
                                       cmocka_unit_test(test_values_of_filters)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
