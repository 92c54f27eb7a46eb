/* Which records an auditor finds when searching for a topic, a change or a person. */
#include "audit/effects.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

typedef bool search_fn(const struct json_doc *doc, struct slice name, struct arena *a);

/* In `detail`, a single quote stands for a double one. */
static bool finds(search_fn *search, const char *name, const char *detail)
{
    struct bytes line = {0};
    struct json_doc doc = {0};
    struct arena a = {0};
    bytes_printf(&line, "{'detail':{%s}}", detail);
    for (size_t i = 0; i < line.n; i++)
        line.p[i] = line.p[i] == '\'' ? '"' : line.p[i];
    assert_int_equal(json_parse(&doc, bytes_slice(&line), NULL, NULL), 0);
    bool is_found = search(&doc, slice_str(name), &a);
    arena_free(&a);
    json_free(&doc);
    bytes_free(&line);
    return is_found;
}

static void test_topics(void **state)
{
    static const struct {
        bool is_found;
        const char *detail;
    } cases[] = {
        {true, "'documents':[{'new':{'topics':['a','shop.orders']}}]"},
        {true, "'documents':[{'new':{'topics':['a']}},{'old':{'topics':['shop.*']}}]"},
        {true, "'documents':[{'old':null,'new':{'topic':'shop.orders'}}]"},
        {true, "'documents':[{'new':{'role':'viewer','topics':[]}}]"},
        {true, "'topics_of_approval':['shop.orders']"},
        {true, "'impact':[{},{'detail':'opens shop.orders, a topic of shop'}]"},
        {true, "'impact':[{'detail':'closes shop.orders, a topic of shop'}]"},
        {false, "'documents':[{'new':{'topics':['shop.order','shop.orders.*','',7]}}]"},
        {false, "'documents':[{'new':{'role':'viewer','groups':['shop.orders']}}]"},
        {false, "'documents':[{'new':{'kind':'Team','name':'shop.orders'}}]"},
        {false, "'impact':[{'detail':'opens shop.orders.eu, a topic of shop'}]"},
        {false, "'impact':[{'detail':'shop.orders, a topic of shop'}]"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (finds(audit_concerns, "shop.orders", cases[i].detail) != cases[i].is_found)
            fail_msg("wrong result for %s", cases[i].detail);
    assert_false(finds(audit_concerns, "Team/shop", "'documents':[{'new':{'topics':['*']}}]"));
    assert_false(finds(audit_concerns, "", "'documents':[{'new':{'topics':['*']}}]"));
}

static void test_changes(void **state)
{
    (void)state;
    assert_true(finds(audit_concerns, "Change/17", "'change':17"));
    assert_true(finds(audit_concerns, "Change/17", "'ended_changes':[3,17]"));
    assert_false(finds(audit_concerns, "Change/17", "'change':170,'ended_changes':[1,7]"));
}

static bool involves(const struct json_doc *doc, struct slice name, struct arena *a)
{
    (void)a;
    return audit_involves(doc, name);
}

static void test_people(void **state)
{
    (void)state;
    assert_true(finds(involves, "ann", "'accepted_by':'ann'"));
    assert_true(finds(involves, "ann", "'accepted_by':'bob','approvers':['bob','ann']"));
    assert_true(finds(involves, "ci", "'by':{'token':'ci'}"));
    assert_false(finds(involves, "ann", "'accepted_by':'anna','approvers':['an']"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_topics),
        cmocka_unit_test(test_changes),
        cmocka_unit_test(test_people),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
