/* Contracts that earlier releases stored, and the fields that they wrote into users' files. */
#include "defaults_help.h"
#include "policy/kept_list.h"
#include "policy/kept_values.h"
#include "policy/record_age.h"
#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* What every release wrote for fields that the file omitted. */
#define EARLIER(value, more)                                                                       \
    TOPIC(",'value':{'formats':'annotate','compatibility':'NONE'," value "},"                      \
          "'replicas':1,'min_insync_replicas':1" more)
#define FILE_OF(value, more) TOPIC(",'value':{" value "}" more)
#define EMAIL                "'format':'json','schema':'{\\'format\\':\\'email\\'}'"
#define PLAIN                "'format':'json','schema':'{}'"
#define PROTO                "'format':'protobuf','schema':'message A{}'"

static const char *listed(const struct contract *k, int32_t nodes_n)
{
    static char out[1024];
    struct kept_value kept[KEPT_VALUES_MAX];
    size_t n = contract_kept_values(k, NULL, NULL, nodes_n, kept), at = 0;
    out[0] = '\0';
    for (size_t i = 0; i < n; i++)
        at += (size_t)snprintf(out + at, sizeof out - at, "%s%s", i ? "; " : "", kept[i].line);
    return out;
}

static void test_earlier_contract_keeps_what_clients_rely_on(void **state)
{
    struct cluster c = {.nodes_n = 3};
    (void)state;
    set_stored(&c, EARLIER(EMAIL, ",'partitions':2,'mode':'quarantine'"));
    assert_stable(&c, FILE_OF(EMAIL, ",'partitions':2,'mode':'quarantine'"));
    assert_stable(&c, EARLIER(EMAIL, ",'partitions':2,'mode':'quarantine'")); /* its export */
    assert_stable(&c, EARLIER(EMAIL, ",'partitions':2,'mode':'quarantine','policy_defaults':{}"));
    assert_string_equal(listed(&c.stored->topic, 3),
                        "replicas: 3; value: {formats: assert}; value: {compatibility: FULL}; "
                        "value: {accept: compatible}; key: {partitioner: murmur2}; "
                        "derived_topics: unlisted");
    const struct contract *k = apply(&c, FILE_OF(EMAIL, ",'partitions':3,'mode':'quarantine'"));
    assert_true(c.is_changed && k->replicas == 1 && !k->value.check_formats);
    assert_true(k->value.accept == ACCEPT_LATEST && k->key.partitioner == PARTITIONER_UNSET);
    assert_true(k->access == CONTRACT_ACCESS_LISTED && k->derived_topics == DERIVED_LISTED);
    assert_int_equal(contract_past_ms(k), -1);
    assert_true(slice_eq_str(k->value.compatibility, "FULL"));
    assert_false(document_fits_release_0_7(c.stored));
    release(&c);
}

static void test_harmless_defaults_apply_at_once(void **state)
{
    struct cluster c = {0};
    (void)state;
    const struct contract *k = set_stored(&c, EARLIER(PLAIN, ""));
    assert_true(k->queue.dead_letters == DEAD_LETTERS_KEEP && k->signing.foreign == FOREIGN_IGNORE);
    assert_true(k->derived_topics == DERIVED_UNLISTED && k->value.fallback == FALLBACK_NONE);
    k = set_stored(&c, EARLIER(PLAIN ",'accept':'compatible'", ",'queue':{'dead_letters':'drop'}"));
    assert_true(k->queue.dead_letters == DEAD_LETTERS_DROP && k->value.fallback == FALLBACK_OLDER);
    assert_int_equal(set_stored(&c, EARLIER(PROTO, ""))->value.protovalidate, RULE_IGNORE);
    assert_stable(&c, FILE_OF(PROTO, ""));
    release(&c);
}

static void test_formats_are_checked_from_the_first_schema_that_has_them(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_stored(&c, EARLIER(PLAIN, ""));
    assert_stable(&c, FILE_OF(PLAIN, ""));
    assert_stable(&c, EARLIER(PLAIN, ""));
    assert_true(!strstr(exported(&c), "formats") && !strstr(exported(&c), "compatibility"));
    assert_true(apply(&c, FILE_OF(EMAIL, ""))->value.check_formats);
    release(&c);
}

static void test_stating_another_value_ends_a_kept_one_for_good(void **state)
{
    struct cluster c = {.nodes_n = 3};
    (void)state;
    set_stored(&c, EARLIER(EMAIL, ""));
    const struct contract *k =
        apply(&c, FILE_OF(EMAIL ",'formats':'assert','accept':'compatible'",
                          ",'replicas':3,'key':{'partitioner':'murmur2'},'access':'team',"
                          "'timestamp':{'past':'7d'}"));
    assert_true(k->min_insync_replicas == 2 && k->defaults.paths.n == 0);
    assert_string_equal(listed(k, 3), "");
    assert_true(document_fits_release_0_7(c.stored));
    assert_stable(&c, FILE_OF(EMAIL, ",'timestamp':{'past':'7d'}"));
    release(&c);
}

static void test_defaults_of_an_earlier_policy_stay(void **state)
{
    struct cluster c = {.nodes_n = 3};
    (void)state;
    const struct contract *k = set_stored(
        &c, TOPIC(",'value':{'formats':'assert','compatibility':'BACKWARD'," EMAIL "},'replicas':3,"
                  "'min_insync_replicas':1,'behaviour':{'decoding':'newest'},'policy_defaults':{"
                  "'behaviour.decoding':'newest','replicas':3,'value.compatibility':'BACKWARD',"
                  "'value.formats':'assert'}"));
    assert_string_equal(listed(k, 3), "min_insync_replicas: 2; value: {accept: compatible}");
    assert_stable(&c, FILE_OF(EMAIL, ""));
    release(&c);
}

/* Earlier releases stored this default of a Policy, but not the value that it supplied. */
static void test_earlier_policy_without_a_limit_of_age(void **state)
{
    struct cluster c = {0};
    (void)state;
    set_stored(&c, EARLIER(PLAIN, ",'policy_defaults':{'timestamp.past':'forever'}"));
    assert_int_equal(contract_past_ms(&c.stored->topic), -1);
    assert_false(c.stored->topic.timestamp.had_past_default);
    assert_stable(&c, FILE_OF(PLAIN, ""));
    release(&c);
}

/* Release 0.7.0 gave such a topic the earlier default, although its text has the marker. */
static void test_value_after_a_withdrawn_default_is_kept(void **state)
{
    struct cluster c = {.nodes_n = 1};
    (void)state;
    const struct contract *k = set_stored(
        &c, EARLIER(EMAIL ",'accept':'compatible','fallback':'none'",
                    ",'edition':2027,'signing':{'foreign':'ignore'},'derived_topics':'unlisted',"
                    "'queue':{'dead_letters':'keep'},'policy_defaults':{'key.partitioner':null,"
                    "'timestamp.past':null,'value.compatibility':null,'value.formats':null}"));
    assert_true(k->access == CONTRACT_ACCESS_TEAM && contract_past_ms(k) == -1);
    assert_true(k->timestamp.had_past_default);
    assert_true(!k->value.check_formats && k->key.partitioner == PARTITIONER_UNSET);
    assert_stable(&c, FILE_OF(EMAIL, ",'edition':2027"));
    release(&c);
}

#define MASK(more) ",'personal':{'mode':'mask','fields':['/a']" more "}"

static void test_only_an_earlier_mask_keeps_undeclared_headers(void **state)
{
    struct cluster c = {0};
    (void)state;
    assert_true(contract_keeps_undeclared(set_stored(&c, EARLIER(PLAIN, MASK("")))));
    assert_stable(&c, FILE_OF(PLAIN, MASK("")));
    assert_stable(&c, FILE_OF(PLAIN, MASK("") ",'policy_defaults':{}"));
    assert_true(contract_keeps_undeclared(apply(&c, FILE_OF(PLAIN, MASK(",'tags':['PII']")))));
    assert_non_null(strstr(listed(&c.stored->topic, 1), "personal: {show:"));
    assert_false(contract_keeps_undeclared(apply(&c, FILE_OF(PLAIN, MASK(",'show':['key']")))));
    assert_false(contract_keeps_undeclared(apply(&c, FILE_OF(PLAIN, MASK("")))));
    assert_stable(&c, FILE_OF(PLAIN, MASK("")));
    set_stored(&c, EARLIER(PLAIN, ""));
    assert_false(contract_keeps_undeclared(apply(&c, FILE_OF(PLAIN, MASK("")))));
    release(&c);
}

static void test_timestamp_in_a_tag(void **state)
{
    struct cluster c = {0};
    struct bytes text = {0}, again = {0};
    (void)state;
    const char *stored =
        EARLIER(PLAIN, ",'tags':{'a':'1','writ.timestamp':'source=create past=90s'}");
    const struct contract *k = set_stored(&c, stored);
    assert_true(k->timestamp.source == TIMESTAMP_CREATE && k->timestamp.past_ms == 90000);
    assert_stable(&c,
                  FILE_OF(PLAIN, ",'tags':{'a':'1'},'timestamp':{'source':'create','past':'90s'}"));
    document_write_audited(slice_str(quoted(stored)), &text);
    assert_non_null(
        strstr(bytes_cstr(&text), quoted("'timestamp':{'source':'create','past':'90s'}")));
    assert_non_null(strstr(bytes_cstr(&text), quoted("'key':{'format':'any','required':false},")));
    assert_non_null(strstr(bytes_cstr(&text), quoted("'mode':'enforce','tags':{'a':'1'}}")));
    document_write_audited(bytes_slice(&text), &again);
    assert_string_equal(bytes_cstr(&again), bytes_cstr(&text));
    bytes_free(&text);
    bytes_free(&again);
    release(&c);
}

/* Unlike help_document, this does not ask that the editors' schema allows the text. */
static const struct document *parse_alone(struct cluster *c, const char *text)
{
    struct json_doc doc = {0};
    assert_int_equal(json_parse(&doc, slice_str(quoted(text)), NULL, NULL), 0);
    c->document[0] = document_parse(&doc, 0, &c->errors);
    json_free(&doc);
    return c->document[0];
}

static void test_removed_field_is_dropped_only_if_it_states_what_remains(void **state)
{
    struct cluster c = {0};
    struct bytes text = {0};
    (void)state;
    assert_non_null(apply(&c, TOPIC(BYTES)));
    assert_stable(
        &c, TOPIC(BYTES ",'edition':2027,'behaviour':{'decoding':'writer','empty_any':null}"));
    assert_stable(&c, TOPIC(BYTES ",'stale':'refuse'"));
    assert_stable(&c, TOPIC(BYTES ",'stale':'serve'"));
    help_refused(quoted(TOPIC(BYTES ",'edition':'none'")), "field.unknown", "/edition",
                 "remove it");
    help_refused(quoted(TOPIC(BYTES ",'behaviour':{'decoding':'newest'}")), "field.unknown",
                 "/behaviour/decoding", "remove it");
    help_refused(quoted(TOPIC(BYTES ",'behaviour':{'other':1}")), "field.unknown",
                 "/behaviour/other", "remove it");
    help_refused(quoted("{'kind':'Policy','name':'p','safeguards':{'schemas':false}}"),
                 "field.unknown", "/safeguards/schemas", "reverts-schema");
    help_refused(quoted("{'kind':'Team','name':'t','edition':2027}"), "field.unknown", "/edition",
                 "has no field");
    assert_non_null(parse_alone(&c,
                                "{'kind':'Policy','name':'p','safeguards':{'schemas':true},"
                                "'stale':'refuse',"
                                "'defaults':{'behaviour':{'decoding':'writer'},'partitions':2}}"));
    document_write(c.document[0], &text);
    assert_true(!strstr(bytes_cstr(&text), "safeguards") &&
                !strstr(bytes_cstr(&text), "behaviour"));
    assert_int_equal(c.document[0]->policy.defaults.paths.n, 1);
    bytes_free(&text);
    release(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_earlier_contract_keeps_what_clients_rely_on),
        cmocka_unit_test(test_harmless_defaults_apply_at_once),
        cmocka_unit_test(test_formats_are_checked_from_the_first_schema_that_has_them),
        cmocka_unit_test(test_stating_another_value_ends_a_kept_one_for_good),
        cmocka_unit_test(test_defaults_of_an_earlier_policy_stay),
        cmocka_unit_test(test_earlier_policy_without_a_limit_of_age),
        cmocka_unit_test(test_value_after_a_withdrawn_default_is_kept),
        cmocka_unit_test(test_only_an_earlier_mask_keeps_undeclared_headers),
        cmocka_unit_test(test_timestamp_in_a_tag),
        cmocka_unit_test(test_removed_field_is_dropped_only_if_it_states_what_remains),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
