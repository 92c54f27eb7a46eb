/* The defaults of Policies: which apply, and that a contract keeps those that it began with. */
#include "defaults_help.h"
#include "policy/defaults.h"
#include "policy/policy.h"
#include "policy/record_age.h"
#include "policy/stated.h"
#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ANY     ",'key':{'partitioner':'any'}"
#define LISTED  ",'access':'listed'"
#define FOREVER ",'timestamp':{'past':'forever'}"

static void test_longest_prefix_wins_for_each_field_and_tag(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0, POLICY("shop", "shop.", "{'replicas':5,'tags':{'a.b':'shop'}}"));
    set_policy(&c, 1, POLICY("other", "other.", "{'partitions':9}"));
    set_policy(&c, 2,
               POLICY("root", "",
                      "{'replicas':3,'team':'t','mode':'shadow','value':{'format':'bytes'},"
                      "'retention':{'time':'1d'},'tags':{'a.b':'root','c':'root'}}"));
    const struct contract *k = apply(&c, "{'kind':'Topic','name':'shop.a','mode':'enforce',"
                                         "'retention':{'bytes':'1GiB'},'tags':{'d':'own'}}");
    assert_int_equal(k->replicas, 5);
    assert_int_equal(k->partitions, 1);
    assert_int_equal(k->mode, MODE_ENFORCE);
    assert_int_equal(k->retention.time_ms, 86400000);
    assert_int_equal(k->retention.size_bytes, 1 << 30);
    assert_int_equal(k->tag_names.n, 3);
    assert_true(slice_eq_str(k->tag_values.item[0], "shop"));
    const char *told = quoted("{'pointer':'/replicas','value':5,'policy':'shop'}");
    assert_non_null(memmem(k->supplied.p, k->supplied.n, told, strlen(told)));
    assert_null(memmem(k->supplied.p, k->supplied.n, "/mode", 5));
    assert_int_equal(defaults_number(c.policy, c.n, SLICE_LIT("x"), "retention.time", 7), 86400000);
    assert_int_equal(defaults_number(c.policy, c.n, SLICE_LIT("x"), "partitions", 7), 7);
    release(&c);
}

static void test_contract_keeps_its_defaults(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0, POLICY("root", "", "{'replicas':5,'mode':'quarantine'}"));
    assert_non_null(apply(&c, TOPIC(BYTES ",'mode':'shadow'")));
    set_policy(&c, 0, POLICY("root", "", "{'replicas':2,'partitions':4}"));
    assert_stable(&c, TOPIC(BYTES ",'mode':'shadow'"));
    c.n = 0;
    assert_stable(&c, TOPIC(BYTES ",'mode':'shadow'"));
    assert_int_equal(apply(&c, TOPIC(BYTES))->mode, MODE_QUARANTINE);
    const struct contract *k = apply(&c, TOPIC(BYTES ",'policy_defaults':{}"));
    assert_true(k->mode == MODE_ENFORCE && k->replicas == 5);
    assert_stable(&c, TOPIC(BYTES));
    release(&c);
}

static void test_older_contract_gets_none(void **state)
{
    struct cluster c = {0};
    (void)state;
    assert_non_null(apply(&c, TOPIC(BYTES)));
    set_policy(&c, 0, POLICY("root", "", "{'replicas':5}"));
    assert_stable(&c, TOPIC(BYTES));
    release(&c);
}

static void test_override_that_is_not_written_stays(void **state)
{
    static const char file[] = TOPIC(",'value':{'format':'bytes','accept':'latest'},'retry':[]");
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0,
               POLICY("root", "",
                      "{'value':{'accept':'compatible'},'retry':['1m'],"
                      "'timestamp':{'past':'1h'},'replicas':3}"));
    assert_int_equal(apply(&c, file)->value.accept, ACCEPT_LATEST);
    assert_stable(&c, file);
    release(&c);
}

static void test_null_counts_as_omitted(void **state)
{
    static const char file[] = TOPIC(",'value':{'format':'bytes','formats':null},'replicas':null,"
                                     "'retention':null,'policy_defaults':null");
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0,
               POLICY("root", "",
                      "{'value':{'formats':'assert'},'replicas':3,"
                      "'retention':{'time':'1d'},'timestamp':{'past':'1h'}}"));
    set_policy(&c, 1, POLICY("shop", "shop.", "{'timestamp':{'past':null}}"));
    const struct contract *k = apply(&c, file);
    assert_true(k->value.check_formats && k->replicas == 3 && k->retention.time_ms == 86400000);
    assert_int_equal(k->timestamp.past_ms, -1);
    assert_stable(&c, file);
    release(&c);
}

static void test_default_without_meaning_is_skipped(void **state)
{
    static const char compacted[] = TOPIC(BYTES ",'retention':{'cleanup':'compact'}");
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0,
               POLICY("root", "",
                      "{'compaction':{'min_lag':'1h'},'key':{'framing':'confluent'},"
                      "'value':{'framing':'confluent','protovalidate':'enforce'}}"));
    assert_int_equal(apply(&c, TOPIC(BYTES))->supplied.n, 0);
    assert_stable(&c, TOPIC(BYTES));
    assert_int_equal(apply(&c, compacted)->compaction.min_lag_ms, 3600000);
    assert_null(apply(&c, TOPIC(BYTES ",'compaction':{'max_lag':'2h'}")));
    set_policy(&c, 0,
               POLICY("root", "",
                      "{'once':{'id':'header','header':'h'},"
                      "'personal':{'mode':'label','fields':['/email']}}"));
    assert_non_null(apply(&c, "{'kind':'Topic','name':'b','team':'t','once':{'id':'cloudevent'},"
                              "'personal':{'mode':'none'}" BYTES "}"));
    release(&c);
}

#define SIGNED(partitions, more)                                                                   \
    TOPIC(BYTES ",'partitions':" partitions ",'signing':{'required':true}" more)

static void test_signatures_are_unique_in_the_topic(void **state)
{
    struct cluster c = {0};
    (void)state;
    assert_int_equal(apply(&c, SIGNED("1", ""))->once.id, ONCE_NONE);
    const struct contract *k = apply(&c, SIGNED("2", ""));
    assert_true(k->once.id == ONCE_SIGNATURE && k->once.replay == REPLAY_TOPIC);
    assert_int_equal(k->once.window_ms, contract_remembers_ms(k));
    assert_stable(&c, SIGNED("2", ""));
    assert_int_equal(apply(&c, SIGNED("2", ",'retention':{'time':'1m'}"))->once.window_ms, 60000);
    assert_non_null(apply(&c, SIGNED("2", ",'retention':{'bytes':'1GiB'}")));
    assert_stable(&c, SIGNED("2", ",'retention':{'bytes':'1GiB'}"));
    assert_int_equal(apply(&c, SIGNED("2", ",'once':{'header':'id'}"))->once.id, ONCE_HEADER);
    release(&c);

    c = (struct cluster){0};
    set_stored(&c, SIGNED("2", ""));
    assert_int_equal(apply(&c, SIGNED("3", ""))->once.id, ONCE_NONE);
    release(&c);
}

static void test_conflict_names_the_policy(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0, POLICY("root", "", "{'min_insync_replicas':4}"));
    assert_null(apply(&c, TOPIC(BYTES)));
    assert_int_equal(c.errors.n, 1);
    assert_non_null(strstr(c.errors.item[0].detail, "comes from the Policy root"));
    release(&c);
}

static void test_policy_is_validated(void **state)
{
    static const char *const cases[][3] = {
        {POLICY("p", "", "{'replica':3}"), "/defaults/replica", "did you mean \"replicas\""},
        {POLICY("p", "", "{'value':{'formats':'yes'}}"), "/defaults/value/formats", "assert"},
        {POLICY("p", "", "{'retention':null}"), "/defaults/retention", "each of its fields"},
        {POLICY("p", "", "{'name':'x'}"), "/defaults/name", "cannot have a default"},
        {POLICY("p", "", "{'kind':'x'}"), "/defaults/kind", "cannot have a default"},
    };
    struct cluster c = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_null(apply(&c, cases[i][0]));
        assert_int_equal(c.errors.n, i + 1);
        assert_string_equal(c.errors.item[i].pointer, cases[i][1]);
        assert_non_null(strstr(c.errors.item[i].detail, cases[i][2]));
    }
    release(&c);
}

static void test_malformed_stored_defaults_are_rejected(void **state)
{
    static const char *const texts[] = {
        TOPIC(BYTES ",'policy_defaults':{'':1}"),
        TOPIC(BYTES ",'policy_defaults':{'nope':1}"),
        TOPIC(BYTES ",'policy_defaults':{'.':1}"),
        TOPIC(BYTES ",'policy_defaults':{'key':1,'key.format':'any'}"),
        TOPIC(BYTES ",'policy_defaults':{'value.':1}"),
    };
    struct cluster c = {0};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_null(apply(&c, texts[i]));
    release(&c);
}

static void test_defaults_of_the_table(void **state)
{
    struct cluster c = {0};
    (void)state;
    const struct contract *k = apply(&c, TOPIC(JSON_VALUE("")));
    assert_true(k->replicas == 3 && k->min_insync_replicas == 2 && k->value.check_formats);
    assert_true(slice_eq_str(k->value.compatibility, "FULL"));
    assert_int_equal(k->value.accept, ACCEPT_COMPATIBLE);
    assert_int_equal(k->key.partitioner, PARTITIONER_MURMUR2);
    assert_int_equal(k->signing.foreign, FOREIGN_IGNORE);
    assert_int_equal(k->value.protovalidate, RULE_IGNORE);
    assert_int_equal(k->access, CONTRACT_ACCESS_TEAM);
    assert_int_equal(k->defaults.paths.n, 0);
    assert_stable(&c, TOPIC(JSON_VALUE("")));
    struct document *alone = help_document(quoted(TOPIC(JSON_VALUE(""))));
    assert_true(contract_restates(&alone->topic, &c.stored->topic));
    document_free(alone);
    release(&c);
}

static void test_withdrawn_default_is_that_of_the_table(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0,
               POLICY("root", "",
                      "{'replicas':5,'value':{'formats':'assert','compatibility':'BACKWARD'}}"));
    set_policy(&c, 1,
               POLICY("shop", "shop.",
                      "{'replicas':null,'min_insync_replicas':null,'key':{'partitioner':null},"
                      "'value':{'formats':null,'compatibility':null,'accept':null}}"));
    struct document *alone = help_document(quoted(TOPIC(JSON_VALUE(""))));
    assert_true(contract_restates(&alone->topic, apply(&c, TOPIC(JSON_VALUE("")))));
    document_free(alone);
    release(&c);
}

static void test_no_default_changes_the_keys_or_access_of_an_existing_topic(void **state)
{
    struct cluster c = {0};
    (void)state;
    assert_non_null(apply(&c, TOPIC(BYTES ANY FOREVER LISTED)));
    assert_null(apply(&c, TOPIC(BYTES ANY FOREVER)));
    assert_non_null(apply(&c, TOPIC(BYTES ANY LISTED)));
    assert_null(apply(&c, TOPIC(BYTES FOREVER LISTED)));
    assert_int_equal(c.errors.n, 2);
    assert_non_null(apply(
        &c,
        TOPIC(BYTES ",'key':{'partitioner':'murmur2'},'timestamp':{'past':'7d'},'access':'team'")));
    assert_non_null(apply(&c, TOPIC(BYTES)));
    release(&c);
}

static void test_field_wins_over_policy_and_policy_over_table(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(
        &c, 0,
        POLICY("root", "", "{'replicas':2,'value':{'accept':'latest','formats':'annotate'}}"));
    const struct contract *k = apply(&c, TOPIC(JSON_VALUE(",'formats':'assert'")));
    assert_true(k->replicas == 2 && k->min_insync_replicas == 1 && k->value.check_formats);
    assert_int_equal(k->value.accept, ACCEPT_LATEST);
    assert_int_equal(k->value.fallback, FALLBACK_NONE);
    assert_stable(&c, TOPIC(JSON_VALUE(",'formats':'assert'")));
    release(&c);
}

/* Most later fields are not written while they are zero, which is not their default. */
static void test_each_default_can_be_declined(void **state)
{
    static const char file[] = TOPIC(
        ",'replicas':1,'key':{'partitioner':'any'},'signing':{'foreign':'reject'},"
        "'queue':{'dead_letters':'drop'},'derived_topics':'listed','timestamp':{'past':'forever'},"
        "'value':{'format':'protobuf','schema':'message "
        "A{}','formats':'annotate','accept':'latest',"
        "'compatibility':'NONE','fallback':'older','protovalidate':'ignore'}");
    struct cluster c = {0};
    (void)state;
    const struct contract *k = apply(&c, file);
    assert_true(!k->key.partitioner && !k->value.accept && !k->value.protovalidate);
    assert_int_equal(contract_past_ms(k), -1);
    assert_stable(&c, file);
    release(&c);
}

static void test_defaults_that_depend_on_the_cluster_or_on_other_fields(void **state)
{
    struct cluster c = {.nodes_n = 1};
    (void)state;
    const struct contract *k = apply(&c, TOPIC(BYTES ",'retention':{'time':'2s'}"));
    assert_true(k->replicas == 1 && k->min_insync_replicas == 1 && contract_past_ms(k) == -1);
    c.nodes_n = 5;
    k = apply(&c, TOPIC(BYTES ",'retention':{'cleanup':'compact'},'signing':{'required':true}"));
    assert_true(k->replicas == 3 && k->min_insync_replicas == 2 && contract_past_ms(k) == -1);
    assert_int_equal(k->signing.foreign, FOREIGN_UNSET);
    c.nodes_n = 2;
    k = apply(&c, TOPIC(BYTES ",'timestamp':{'source':'append'},'flush':'replicated'"));
    assert_true(k->replicas == 3 && contract_past_ms(k) == -1);
    release(&c);
}

static void test_bounds_for_unfinished_records(void **state)
{
    struct contract k = {.retention.time_ms = 150};
    (void)state;
    assert_int_equal(contract_unfinished_ms(&k, 100, -1), 200);
    assert_int_equal(contract_unfinished_ms(&k, 100, 120), 120);
    assert_int_equal(contract_unfinished_ms(&k, 100, 50), 100);
    assert_int_equal(contract_unfinished_ms(&k, -1, 50), -1);
    assert_int_equal(contract_unfinished_ms(&k, INT64_MAX - 1, -1), INT64_MAX);
    k.personal.mode = PERSONAL_LABEL;
    assert_int_equal(contract_unfinished_ms(&k, 100, -1), 150);
    assert_int_equal(contract_unfinished_ms(&k, 150, -1), 150);
    assert_int_equal(contract_unfinished_ms(NULL, 100, -1), 100);
}

static void test_grace_period_lies_below_all_policies(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_policy(&c, 0, "{'kind':'Policy','name':'p','prefix':'now.','deletion':{'grace':'0s'}}");
    struct policy none = policy_resolve(c.policy, 1, SLICE_LIT("a"));
    struct policy set = policy_resolve(c.policy, 1, SLICE_LIT("now.a"));
    assert_int_equal(policy_deletion_grace_ms(&none, true), 7 * 86400000);
    assert_int_equal(policy_deletion_grace_ms(&none, false), 0);
    assert_int_equal(policy_deletion_grace_ms(&set, true), 0);
    release(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_longest_prefix_wins_for_each_field_and_tag),
        cmocka_unit_test(test_contract_keeps_its_defaults),
        cmocka_unit_test(test_older_contract_gets_none),
        cmocka_unit_test(test_override_that_is_not_written_stays),
        cmocka_unit_test(test_null_counts_as_omitted),
        cmocka_unit_test(test_default_without_meaning_is_skipped),
        cmocka_unit_test(test_signatures_are_unique_in_the_topic),
        cmocka_unit_test(test_conflict_names_the_policy),
        cmocka_unit_test(test_policy_is_validated),
        cmocka_unit_test(test_malformed_stored_defaults_are_rejected),
        cmocka_unit_test(test_defaults_of_the_table),
        cmocka_unit_test(test_withdrawn_default_is_that_of_the_table),
        cmocka_unit_test(test_no_default_changes_the_keys_or_access_of_an_existing_topic),
        cmocka_unit_test(test_field_wins_over_policy_and_policy_over_table),
        cmocka_unit_test(test_each_default_can_be_declined),
        cmocka_unit_test(test_defaults_that_depend_on_the_cluster_or_on_other_fields),
        cmocka_unit_test(test_bounds_for_unfinished_records),
        cmocka_unit_test(test_grace_period_lies_below_all_policies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
