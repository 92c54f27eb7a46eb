/* Large applies are planned in steps, and those beyond the budget of work are rejected. */
#include "help.h"

#include "catalogue/limits.h"
#include "decide/decide.h"
#include "policy/limits.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void open_cluster(struct world *w)
{
    world_open(w);
    w->check = false;
    world_must(w,
               "[" TEAM("t") "," TEAM("u") ",{\"kind\":\"Grant\",\"name\":\"a\","
                                           "\"principals\":[\"ada\"],\"role\":\"administrator\"}]",
               true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

static void add_names(struct bytes *text, const char *member, unsigned document, unsigned n)
{
    bytes_printf(text, ",\"%s\":[", member);
    for (unsigned i = 0; i < n; i++)
        bytes_printf(text, "%s\"d%u.n%u\"", i > 0 ? "," : "", document, i);
    bytes_add_u8(text, ']');
}

static void write_grants(struct bytes *text, unsigned grants, unsigned principals)
{
    for (unsigned i = 0; i < grants; i++) {
        bytes_printf(text, "%s{\"kind\":\"Grant\",\"name\":\"g%u\",\"role\":\"producer\"",
                     i > 0 ? "," : "[", i);
        add_names(text, "principals", i, principals);
        add_names(text, "topics", i, POLICY_LIST_MAX);
        bytes_add_u8(text, '}');
    }
    bytes_add_u8(text, ']');
}

/* Returns the number of steps, of which it takes at most `steps_max`. */
static size_t plan_in_steps(struct world *w, struct bytes *text, size_t steps_max,
                            struct result *out)
{
    struct request *r = world_documents(w, bytes_cstr(text));
    size_t steps = 1;
    r->dry_run = true;
    struct decision *d = decision_begin(w->a, r, 0, out);
    while (steps < steps_max && decision_more(d, 16))
        steps++;
    decision_end(d);
    request_free(r);
    return steps;
}

/* Two documents would be one step, if they were only counted. */
static void test_few_documents_with_many_permissions(void **state)
{
    struct world w;
    struct bytes text = {0};
    struct result out;
    (void)state;
    open_cluster(&w);
    write_grants(&text, 2, POLICY_LIST_MAX / 3);
    const size_t steps = plan_in_steps(&w, &text, SIZE_MAX, &out);
    assert_int_equal(out.code, ERR_OK);
    assert_non_null(strstr(bytes_cstr(&out.body), "\"access_omitted\":26"));
    assert_true(steps > 2);
    result_free(&out);
    for (size_t n = 1; n < steps; n++) { /* a controller can lose its role after any step */
        (void)plan_in_steps(&w, &text, n + 1, &out);
        result_free(&out);
    }
    bytes_free(&text);
    world_close(&w);
}

static void test_rejection(void **state)
{
    struct world w;
    struct bytes text = {0};
    (void)state;
    open_cluster(&w);
    w.part_bytes = CATALOGUE_PART_BYTES; /* as in a node */
    write_grants(&text, 7, POLICY_LIST_MAX);
    const uint64_t version = catalogue_version(w.a);
    struct result out = world_apply(&w, bytes_cstr(&text));
    assert_int_equal(out.code, ERR_LIMIT);
    assert_string_equal(out.reason, "plan.too-large");
    assert_int_equal(catalogue_version(w.a), version);
    result_free(&out);
    bytes_free(&text);
    world_close(&w);
}

/* The permissions that stay do not count as changed. */
static void test_revocation_from_large_grants(void **state)
{
    struct world w;
    struct bytes text = {0};
    struct result out;
    (void)state;
    open_cluster(&w);
    w.part_bytes = CATALOGUE_PART_BYTES;
    write_grants(&text, 4, POLICY_LIST_MAX);
    world_must(&w, bytes_cstr(&text), true);
    bytes_clear(&text);
    write_grants(&text, 4, POLICY_LIST_MAX - 1);
    (void)plan_in_steps(&w, &text, SIZE_MAX, &out);
    assert_int_equal(out.code, ERR_OK);
    assert_true(out.changed);
    result_free(&out);
    bytes_free(&text);
    world_close(&w);
}

/* `writ check` must accept a folder that a cluster has received in parts. */
static void test_check_has_no_budget(void **state)
{
    struct world w;
    struct bytes text = {0}, facts = {0};
    struct result out;
    (void)state;
    open_cluster(&w);
    write_grants(&text, 7, POLICY_LIST_MAX);
    struct request *r = world_documents(&w, bytes_cstr(&text));
    decide_request(w.a, r, &facts, &out);
    assert_int_equal(out.code, ERR_OK);
    assert_true(facts.n > 0);
    request_free(r);
    result_free(&out);
    bytes_free(&facts);
    bytes_free(&text);
    world_close(&w);
}

static void test_many_matched_topics_are_rejected_at_once(void **state)
{
    enum { TOPICS = 500, PREFIXES = 20, GRANTS = 1100 };
    static const char stem[] = "abcdefghijklmnopqrstuvwxyz";
    struct world w;
    struct bytes text = {0};
    struct result out;
    (void)state;
    open_cluster(&w);
    for (unsigned i = 0; i < TOPICS; i++)
        bytes_printf(&text,
                     "%s{\"kind\":\"Topic\",\"name\":\"%s%u\",\"team\":\"t\",\"partitions\":1,"
                     "\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}}",
                     i > 0 ? "," : "[", stem, i);
    bytes_add_u8(&text, ']');
    world_must(&w, bytes_cstr(&text), true);
    bytes_clear(&text);
    for (unsigned i = 0; i < GRANTS; i++) {
        bytes_printf(&text,
                     "%s{\"kind\":\"Grant\",\"name\":\"g%u\",\"role\":\"producer\",\"principals\":["
                     "\"bob\"],\"topics\":",
                     i > 0 ? "," : "[", i);
        for (int k = 1; k <= PREFIXES; k++)
            bytes_printf(&text, "%s\"%.*s*\"", k > 1 ? "," : "[", k, stem);
        bytes_add_str(&text, "]}");
    }
    bytes_add_u8(&text, ']');
    assert_int_equal(plan_in_steps(&w, &text, SIZE_MAX, &out), 1);
    assert_string_equal(out.reason, "plan.too-large");
    result_free(&out);
    bytes_free(&text);
    world_close(&w);
}

/* Comparing each entry with every other would exceed the budget. */
static void test_many_internal_names(void **state)
{
    struct world w;
    struct bytes text = {0};
    struct result out;
    (void)state;
    open_cluster(&w);
    for (unsigned i = 0; i < 60; i++) {
        bytes_printf(&text, "%s{\"kind\":\"Producer\",\"name\":\"p%u\",\"team\":\"%c\"",
                     i > 0 ? "," : "[", i, "tu"[i % 2]);
        add_names(&text, "internal", i, POLICY_LIST_MAX);
        bytes_add_u8(&text, '}');
    }
    bytes_add_u8(&text, ']');
    (void)plan_in_steps(&w, &text, SIZE_MAX, &out);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    bytes_free(&text);
    world_close(&w);
}

static void add_application(struct bytes *text, const char *name, const char *team,
                            const char *entry)
{
    bytes_printf(text,
                 "%s{\"kind\":\"Producer\",\"name\":\"%s\",\"team\":\"%s\",\"groups\":[\"a\","
                 "\"a-b\",\"ab\"],\"internal\":[\"%s\"]}",
                 text->n > 0 ? "," : "[", name, team, entry);
}

/* The first Producer is either stored, or in the same request as the second. */
static bool are_rivals(const char *first, const char *team, const char *second, bool is_stored)
{
    struct world w;
    struct bytes text = {0};
    open_cluster(&w);
    add_application(&text, "p", "t", first);
    if (is_stored) {
        bytes_add_u8(&text, ']');
        world_must(&w, bytes_cstr(&text), true);
        bytes_clear(&text);
    }
    add_application(&text, "q", team, second);
    bytes_add_u8(&text, ']');
    struct result out = world_apply(&w, bytes_cstr(&text));
    const size_t violations = out.violations.n;
    assert_true(violations == 0 || violations == (is_stored ? 1 : 2));
    result_free(&out);
    bytes_free(&text);
    world_close(&w);
    return violations > 0;
}

static void test_overlapping_entries(void **state)
{
    static const struct {
        const char *first, *second;
        bool overlap;
    } pairs[] = {{"a-*", "a-*", true},   {"a-x", "a-x", true},    {"a-*", "a-b-*", true},
                 {"a-b-*", "a-*", true}, {"a-b-x", "a-*", true},  {"a-*", "a-b-x", true},
                 {"a-*", "ab-*", false}, {"a-b", "a-b-*", false}, {"a-x", "a-xy", false}};
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof pairs / sizeof *pairs); i++) {
        const char *first = pairs[i / 2].first, *second = pairs[i / 2].second;
        assert_int_equal(are_rivals(first, "u", second, i % 2), pairs[i / 2].overlap);
        assert_int_equal(are_rivals(first, "t", second, i % 2), strcmp(first, second) == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_few_documents_with_many_permissions),
        cmocka_unit_test(test_rejection),
        cmocka_unit_test(test_revocation_from_large_grants),
        cmocka_unit_test(test_check_has_no_budget),
        cmocka_unit_test(test_many_matched_topics_are_rejected_at_once),
        cmocka_unit_test(test_many_internal_names),
        cmocka_unit_test(test_overlapping_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
