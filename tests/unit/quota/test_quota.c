#include "quota/quota.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum { MIB = 1 << 20, NOW_MS = 1000000, ALL_KINDS = (1 << QUOTA_KINDS) - 1 };

static struct quota_rule rule(const char *principal, const char *client, enum quota_kind kind,
                              int64_t rate)
{
    struct quota_rule r = {.principal = slice_str(principal), .client_id = slice_str(client)};
    r.address = SLICE_LIT("");
    for (int k = 0; k < QUOTA_KINDS; k++)
        r.rate[k] = k == (int)kind ? rate : -1;
    return r;
}

static struct quota_payer payer(struct quota_book *q, const char *principal, const char *client,
                                int64_t now_ms)
{
    struct quota_payer p = {0};
    quota_enter(q, &p, slice_str(principal), slice_str(client), SLICE_LIT("10.0.0.9"), now_ms);
    return p;
}

/* Which rate somebody has: what makes a pause of ten seconds after a burst. */
static uint64_t rate_of(struct quota_book *q, const char *principal, const char *client)
{
    struct quota_payer p = payer(q, principal, client, NOW_MS);
    uint64_t most = quota_most(&p, QUOTA_PRODUCE);
    quota_leave(&p);
    return most == UINT64_MAX ? 0 : most / (QUOTA_BURST_MS / 1000);
}

static void test_most_exact_rule(void **state)
{
    (void)state;
    /* In Kafka's order; each is taken away in turn. */
    const struct quota_rule rules[] = {
        rule("web", "w1", QUOTA_PRODUCE, 8), rule("web", "*", QUOTA_PRODUCE, 7),
        rule("web", "", QUOTA_PRODUCE, 6),   rule("*", "w1", QUOTA_PRODUCE, 5),
        rule("*", "*", QUOTA_PRODUCE, 4),    rule("*", "", QUOTA_PRODUCE, 3),
        rule("", "w1", QUOTA_PRODUCE, 2),    rule("", "*", QUOTA_PRODUCE, 1),
    };
    size_t n = sizeof rules / sizeof *rules;
    struct quota_book *q = quota_book_new(1);
    for (size_t i = 0; i <= n; i++) {
        quota_set_rules(q, rules + i, n - i, NOW_MS);
        assert_int_equal(rate_of(q, "web", "w1"), n - i);
        assert_int_equal(quota_is_empty(q), i == n);
    }
    struct quota_rule huge = rule("web", "", QUOTA_PRODUCE, (int64_t)(UINT64_MAX / 10 + 1));
    quota_set_rules(q, &huge, 1, NOW_MS);
    assert_true(rate_of(q, "web", "w1") > UINT32_MAX); /* its burst has more than 64 bits */
    quota_set_rules(q, rules, 1, NOW_MS);              /* of another kind, or another name: none */
    struct quota_payer p = payer(q, "web", "w1", NOW_MS);
    assert_true(quota_most(&p, QUOTA_FETCH) == UINT64_MAX);
    quota_leave(&p);
    assert_int_equal(rate_of(q, "web", "w2"), 0);
    assert_int_equal(rate_of(q, "we", "bw1"), 0);
    quota_book_free(q);
}

static void test_who_shares(void **state)
{
    (void)state;
    struct quota_book *q = quota_book_new(1);
    const struct quota_rule rules[] = {rule("web", "", QUOTA_PRODUCE, 1000),
                                       rule("*", "", QUOTA_PRODUCE, 1000)};
    quota_set_rules(q, rules, 2, NOW_MS);
    struct quota_payer a = payer(q, "web", "1", NOW_MS), b = payer(q, "web", "2", NOW_MS);
    struct quota_payer c = payer(q, "app", "1", NOW_MS), d = payer(q, "job", "1", NOW_MS);
    quota_charge(&a, QUOTA_PRODUCE, 12000, NOW_MS); /* 10 s are there, 2 s are owed */
    assert_int_equal(quota_pause_ms(&a, ALL_KINDS, NOW_MS), 2000);
    assert_int_equal(quota_pause_ms(&b, ALL_KINDS, NOW_MS), 2000);
    assert_int_equal(quota_pause_ms(&c, ALL_KINDS, NOW_MS), 0);
    quota_charge(&c, QUOTA_PRODUCE, 11000, NOW_MS);
    assert_int_equal(quota_pause_ms(&c, ALL_KINDS, NOW_MS), 1000);
    assert_int_equal(quota_pause_ms(&d, ALL_KINDS, NOW_MS), 0);
    quota_leave(&a);
    quota_leave(&b);
    a = payer(q, "web", "3", NOW_MS + 500); /* a new connection does not help */
    assert_int_equal(quota_pause_ms(&a, ALL_KINDS, NOW_MS + 500), 1500);
    quota_leave(&a);
    quota_leave(&c);
    quota_leave(&d);
    quota_book_free(q);
}

static void test_rate_holds(void **state)
{
    (void)state;
    struct quota_book *q = quota_book_new(1);
    struct quota_rule r = rule("", "*", QUOTA_FETCH, MIB);
    quota_set_rules(q, &r, 1, NOW_MS);
    struct quota_payer p = payer(q, "anonymous", "c", NOW_MS);
    int64_t now_ms = NOW_MS, taken = 0;
    while (now_ms < NOW_MS + 100000) { /* takes 300 KiB whenever it may */
        quota_charge(&p, QUOTA_FETCH, 300 << 10, now_ms);
        taken += 300 << 10;
        now_ms += 1 + quota_pause_ms(&p, ALL_KINDS, now_ms);
    }
    assert_in_range(taken, INT64_C(109) * MIB, INT64_C(111) * MIB); /* 100 s, and the burst of 10 */
    quota_leave(&p);
    quota_book_free(q);
}

static void test_rules_change(void **state)
{
    (void)state;
    struct quota_book *q = quota_book_new(1);
    struct quota_rule r = rule("web", "", QUOTA_PRODUCE, 1000);
    quota_set_rules(q, &r, 1, NOW_MS);
    struct quota_payer p = payer(q, "web", "1", NOW_MS);
    quota_charge(&p, QUOTA_PRODUCE, 20000, NOW_MS);
    quota_set_rules(q, &r, 1, NOW_MS);
    quota_enter(q, &p, SLICE_LIT("web"), SLICE_LIT("1"), SLICE_LIT(""), NOW_MS);
    assert_int_equal(quota_pause_ms(&p, ALL_KINDS, NOW_MS), 10000);
    quota_set_rules(q, NULL, 0, NOW_MS);
    quota_enter(q, &p, SLICE_LIT("web"), SLICE_LIT("1"), SLICE_LIT(""), NOW_MS);
    assert_int_equal(quota_pause_ms(&p, ALL_KINDS, NOW_MS), 0);
    quota_leave(&p);
    quota_book_free(q);
}

/* The client is away when its rate changes, and returns four seconds later. */
static void test_debt_at_another_rate(void **state)
{
    (void)state;
    static const int64_t rate[] = {2000, 1000, 10}, pause_ms[] = {6000, 86000, 86000};
    for (size_t i = 0; i < sizeof rate / sizeof *rate; i++) {
        struct quota_book *q = quota_book_new(1);
        struct quota_rule r = rule("web", "", QUOTA_PRODUCE, 1000);
        quota_set_rules(q, &r, 1, NOW_MS);
        struct quota_payer p = payer(q, "web", "1", NOW_MS);
        quota_charge(&p, QUOTA_PRODUCE, 100000, NOW_MS);
        quota_leave(&p);
        r.rate[QUOTA_PRODUCE] = rate[i];
        quota_set_rules(q, &r, 1, NOW_MS);
        p = payer(q, "web", "1", NOW_MS + 4000);
        assert_int_equal(quota_pause_ms(&p, ALL_KINDS, NOW_MS + 4000), pause_ms[i]);
        quota_leave(&p);
        quota_book_free(q);
    }
}

/* Names that come and go do not fill the memory, and nothing owed is forgotten. */
static void test_many_names(void **state)
{
    (void)state;
    struct quota_book *q = quota_book_new(1);
    struct quota_rule r = rule("", "*", QUOTA_PRODUCE, 1000);
    quota_set_rules(q, &r, 1, NOW_MS);
    struct quota_payer owes = payer(q, "", "owes", NOW_MS);
    quota_charge(&owes, QUOTA_PRODUCE, 100 * 1000, NOW_MS);
    quota_leave(&owes);
    for (int i = 0; i < 20000; i++) {
        char name[16];
        snprintf(name, sizeof name, "c%d", i);
        struct quota_payer p = payer(q, "", name, NOW_MS + i);
        quota_charge(&p, QUOTA_PRODUCE, 1, NOW_MS + i);
        quota_leave(&p);
    }
    owes = payer(q, "", "owes", NOW_MS + 20000);
    assert_int_equal(quota_pause_ms(&owes, ALL_KINDS, NOW_MS + 20000), 70000);
    quota_leave(&owes);
    quota_book_free(q);
}

static void test_processor_time_and_connections(void **state)
{
    (void)state;
    struct quota_book *q = quota_book_new(1);
    struct quota_rule r = rule("", "", QUOTA_CONNECTIONS, 5);
    r.address = SLICE_LIT("*");
    struct quota_rule rules[] = {r, rule("web", "", QUOTA_REQUESTS, 50)};
    quota_set_rules(q, rules, 2, NOW_MS);
    struct quota_payer p = payer(q, "web", "1", NOW_MS);
    quota_charge(&p, QUOTA_REQUESTS, 6000000, NOW_MS); /* 6 s of a processor: 12 s at its half */
    assert_int_equal(quota_pause_ms(&p, ALL_KINDS, NOW_MS), 2000);
    quota_charge(&p, QUOTA_CONNECTIONS, 80, NOW_MS); /* 16 s of them */
    assert_int_equal(quota_pause_ms(&p, ALL_KINDS, NOW_MS), 6000);
    quota_leave(&p);
    quota_book_free(q);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_most_exact_rule),
        cmocka_unit_test(test_who_shares),
        cmocka_unit_test(test_rate_holds),
        cmocka_unit_test(test_rules_change),
        cmocka_unit_test(test_debt_at_another_rate),
        cmocka_unit_test(test_many_names),
        cmocka_unit_test(test_processor_time_and_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
