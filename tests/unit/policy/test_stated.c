/* An export has what the contract's author stated. */
#include "defaults_help.h"
#include "policy/stated.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void assert_exports(const struct cluster *c, const char *text)
{
    assert_string_equal(exported(c), quoted(text));
}

static void test_replicas_of_a_test_node_stay_there(void **state)
{
    struct cluster staging = {.nodes_n = 1}, production = {.nodes_n = 3};
    (void)state;
    assert_int_equal(apply(&staging, TOPIC(BYTES))->replicas, 1);
    assert_stable(&staging, TOPIC(BYTES));
    staging.nodes_n = 3;
    assert_exports(&staging, TOPIC(BYTES));
    const struct contract *k = apply(&production, exported(&staging));
    assert_true(k->replicas == 3 && k->min_insync_replicas == 2);
    release(&staging);
    release(&production);
}

static void test_replicas_of_a_policy_stay_there(void **state)
{
    struct cluster staging = {.nodes_n = 3}, production = {.nodes_n = 5};
    (void)state;
    set_policy(&staging, 0, POLICY("root", "", "{'replicas':1,'partitions':4}"));
    set_policy(&production, 0, POLICY("root", "", "{'replicas':5,'partitions':8}"));
    assert_non_null(apply(&staging, TOPIC(BYTES)));
    assert_exports(&staging, TOPIC(BYTES ",'policy_defaults':{'partitions':4}"));
    const struct contract *k = apply(&production, exported(&staging));
    assert_true(k->replicas == 5 && k->partitions == 4);
    release(&staging);
    release(&production);
}

static void test_stated_default_is_exported(void **state)
{
    static const char file[] = TOPIC(BYTES ",'replicas':1,'mode':'enforce'");
    struct cluster c = {.nodes_n = 1};
    (void)state;
    assert_non_null(apply(&c, file));
    assert_exports(&c, file);
    assert_non_null(apply(&c, TOPIC(BYTES ",'mode':'enforce'")));
    assert_true(c.is_changed);
    assert_exports(&c, TOPIC(BYTES ",'mode':'enforce'"));
    release(&c);
}

/* The console and proposals change one field of the complete contract. */
static void test_complete_contract_states_nothing_new(void **state)
{
    struct cluster c = {.nodes_n = 1};
    struct bytes text = {0};
    (void)state;
    assert_non_null(apply(&c, TOPIC(BYTES)));
    struct document edited = *c.stored;
    edited.topic.partitions = 2;
    document_write(&edited, &text);
    assert_non_null(apply(&c, bytes_cstr(&text)));
    assert_exports(&c, TOPIC(BYTES ",'partitions':2"));
    bytes_free(&text);
    release(&c);
}

static void test_contract_of_an_earlier_release(void **state)
{
    static const char stored[] =
        TOPIC(",'edition':2027,'value':{'format':'bytes','formats':'assert','compatibility':'FULL',"
              "'fallback':'none'},'key':{'partitioner':'murmur2'},'signing':{'foreign':'ignore'},"
              "'replicas':1,'queue':{'dead_letters':'keep'},'derived_topics':'unlisted'");
    struct cluster c = {.nodes_n = 1};
    (void)state;
    set_stored(&c, stored);
    assert_exports(&c, TOPIC(BYTES));
    c.nodes_n = 3;
    set_stored(&c, stored);
    assert_exports(&c, TOPIC(BYTES ",'replicas':1"));
    release(&c);
}

static void test_export_keeps_the_spelling_of_keys(void **state)
{
    struct cluster old = {.nodes_n = 3}, other = {.nodes_n = 3};
    (void)state;
    assert_non_null(apply(&old, TOPIC(BYTES)));
    assert_false(apply(&old, TOPIC(BYTES ",'key':{'format':'json','schema':{}}"))->key.canonical);
    assert_false(apply(&other, exported(&old))->key.canonical);
    assert_non_null(apply(&old, exported(&old)));
    assert_false(old.is_changed);
    release(&old);
    release(&other);
}

/* Each row has alternatives for one top-level member. */
static void add_random_members(struct bytes *out, unsigned *seed, bool is_policy)
{
    static const char *const members[][4] = {
        {"'value':{'format':'json','schema':{}}", "'value':{'format':'bytes','accept':'latest'}",
         "'value':{'format':'json','schema':{},'formats':'annotate','compatibility':'NONE'}",
         "'value':{'format':'json','schema':{},'formats':null,'fallback':'older'}"},
        {"'replicas':1", "'replicas':3", "'replicas':null", "'replicas':2"},
        {"'min_insync_replicas':1", "'min_insync_replicas':null"},
        {"'key':{'partitioner':'any'}", "'key':{'partitioner':'murmur2'}",
         "'key':{'required':true}"},
        {"'timestamp':{'past':'forever'}", "'timestamp':{'source':'append'}",
         "'timestamp':{'past':'1d'}"},
        {"'signing':{'required':true}", "'signing':{'replay':'topic'}",
         "'signing':{'foreign':'reject'}"},
        {"'retention':{'time':'7d'}", "'retention':{'cleanup':'compact'}",
         "'retention':{'time':'forever'}"},
        {"'retry':['1m']", "'retry':[]"},
        {"'access':'listed'", "'access':'team'"},
        {"'derived_topics':'listed'", "'mode':'quarantine'", "'queue':{'dead_letters':'drop'}"},
        {"'tags':{'a':'1'}", "'tags':{'b':'2'}"},
    };
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        unsigned pick = (unsigned)rand_r(seed) % (i == 0 && !is_policy ? 4 : 10);
        if (pick < 4 && members[i][pick] != NULL)
            bytes_printf(out, ",%s", members[i][pick]);
    }
}

static void test_random_contracts_are_stable(void **state)
{
    size_t applied = 0;
    (void)state;
    for (unsigned i = 0, seed = 1; i < 400; i++) {
        struct cluster c = {.nodes_n = (int32_t)(i % 4)};
        struct bytes text = {0};
        bytes_add_str(&text, "{'kind':'Policy','name':'p','defaults':{'partitions':2");
        add_random_members(&text, &seed, true);
        bytes_add_str(&text, "}}");
        if (i % 3 > 0)
            set_policy(&c, 0, bytes_cstr(&text));
        for (int version = 0; version < 3; version++) {
            bytes_clear(&text);
            bytes_add_str(&text, "{'kind':'Topic','name':'shop.a','team':'t'");
            add_random_members(&text, &seed, false);
            bytes_add_str(&text, "}");
            if (!apply(&c, bytes_cstr(&text)))
                continue;
            assert_stable(&c, bytes_cstr(&text));
            applied++;
        }
        bytes_free(&text);
        release(&c);
    }
    assert_true(applied > 600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_replicas_of_a_test_node_stay_there),
        cmocka_unit_test(test_replicas_of_a_policy_stay_there),
        cmocka_unit_test(test_stated_default_is_exported),
        cmocka_unit_test(test_complete_contract_states_nothing_new),
        cmocka_unit_test(test_contract_of_an_earlier_release),
        cmocka_unit_test(test_export_keeps_the_spelling_of_keys),
        cmocka_unit_test(test_random_contracts_are_stable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
