/* Tags that are spelled or placed differently than the marks and the values suggest. */
#include "masks.h"

#define TAGGED(tag) "{'type':'string','confluent:tags':['" tag "']}"

static void test_tags_in_another_case(void **state)
{
    (void)state;
    struct mask_case cases[] = {
        {.format = SCHEMA_JSON,
         {"{'properties':{'a':" TAGGED("pii") ",'b':" TAGGED("P\\u0069I") ",'c':" TAGGED(
             "PI") "}}"}},
        {.format = SCHEMA_PROTOBUF,
         {"syntax = 'proto3'; import 'confluent/meta.proto'; message R {"
          " string a = 1 [(confluent.field_meta).tags = 'pii'];"
          " string b = 2 [(confluent.field_meta).tags = 'Pii']; string c = 3; }"}}};
    for (struct mask_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        c->tags = "PII";
        case_open(c);
        expect_masked(c, 0, "{'a':'SECRET','b':'SECRET','c':'k'}", "{'c':'k'}");
        case_close(c);
    }
}

static void test_lists_where_no_type_is_stated(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'a':{'properties':{'e':" TAGGED("PII") "}}}}"},
                          .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':[{'e':'SECRET','k':1},[{'e':'SECRET'}],2],'b':[{'e':3}]}",
                  "{'a':[{'k':1},[{}],2],'b':[{'e':3}]}");
    expect_masked(&c, 0, "[{'a':{'e':'SECRET'},'e':1}]", "[{'a':{},'e':1}]");
    case_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tags_in_another_case),
        cmocka_unit_test(test_lists_where_no_type_is_stated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
