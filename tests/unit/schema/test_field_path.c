/* Which pointers a schema lets match. */
#include "schema/field_path.h"

#include "base/field_match.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Each pointer follows a plus if it may match, a minus if it cannot, and a question mark if it may
 * only with the options `wide`. Quotes are single. */
static void check_with(enum schema_format format, const char *source, const char *pointers,
                       unsigned narrow, unsigned wide)
{
    struct bytes text = {0};
    struct schema *s;
    for (const char *c = source; *c; c++)
        bytes_add_u8(&text, *c == '\'' ? '"' : (uint8_t)*c);
    assert_int_equal(schema_compile(format, bytes_slice(&text), NULL, 0,
                                    &(struct schema_options){0}, &s, NULL, NULL),
                     0);
    for (const char *p = pointers; *p;) {
        size_t n = strcspn(p, " ");
        struct slice source_text = bytes_slice(&text), pointer = slice_of(p + 1, n - 1);
        if (schema_path_may_match(s, source_text, pointer, narrow) != (*p == '+') ||
            schema_path_may_match(s, source_text, pointer, wide) != (*p != '-'))
            fail_msg("%.*s", (int)n, p);
        p += n + (p[n] != 0);
    }
    schema_unref(s);
    bytes_free(&text);
}

static void check_paths(enum schema_format format, const char *source, const char *pointers)
{
    check_with(format, source, pointers, FIELD_PATH_AS_INDEX, FIELD_PATH_AS_SUBJECTS);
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
        check_with(
            formats[i], sources[i],
            "+/id +/items/0/id -/items/id -/items/*/id ?/paid -/payed ?/items ?/items/1/paid",
            FIELD_PATH_AS_FILTER, FIELD_PATH_AS_FILTER | FIELD_MATCH_ANY_VALUE);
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
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_paths),
                                       cmocka_unit_test(test_filters)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
