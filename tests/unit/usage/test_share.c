#include "base/random.h"
#include "usage/share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum { LIMIT = 1000, RESERVE = 250, HOLDERS = 8 };

struct fixture {
    struct account *account;
    struct share *share;
    bool has_teams;
};

/* "ads/job" belongs to the team "ads". */
static struct slice team_of(void *arg, struct slice principal)
{
    const struct fixture *f = arg;
    const uint8_t *slash = memchr(principal.p, '/', principal.n);
    return f->has_teams && slash ? slice_of(principal.p, (size_t)(slash - principal.p))
                                 : SLICE_NULL;
}

static int set_up(void **state)
{
    static struct fixture f;
    f = (struct fixture){.account = account_new(1, team_of, &f), .has_teams = true};
    f.share = share_new(f.account, "table", LIMIT);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    share_free(f->share);
    account_free(f->account); /* asserts that no holder is left */
    return 0;
}

/* Adds entries of one unit until one is refused, and returns how many were admitted. */
static int fill(struct fixture *f, const char *name, int most)
{
    struct holder *h = account_holder(f->account, slice_str(name));
    int n = 0;
    for (; n < most && !share_refuses(f->share, h, 1); n++)
        share_add(f->share, h, 1);
    holder_unref(h);
    return n;
}

static void add(struct fixture *f, const char *name, int64_t amount)
{
    struct holder *h = account_holder(f->account, slice_str(name));
    share_add(f->share, h, amount);
    holder_unref(h);
}

static void assert_largest(struct fixture *f, const char *name)
{
    assert_string_equal((const char *)share_largest(f->share)->name.p, name);
}

static void the_largest_gives_way(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(fill(f, "shop/api", 300), 300);
    assert_null(share_next_full(f->account, NULL));
    assert_int_equal(fill(f, "ads/job", 5000), LIMIT - 300);
    assert_ptr_equal(share_next_full(f->account, NULL), f->share);
    assert_largest(f, "ads/job");
    assert_int_equal(fill(f, "shop/api", 10), 10);
    assert_int_equal(fill(f, "ads/api", 10), 10);
    assert_int_equal(fill(f, "ads/job", 10), 0);
    add(f, "ads/job", -200);
    assert_null(share_next_full(f->account, NULL));
    assert_int_equal(fill(f, "ads/job", 5000), 180);
}

static void loaded_state_is_not_drawn(void **state)
{
    struct fixture *f = *state;
    add(f, "ads/job", LIMIT);
    add(f, "shop/api", RESERVE * 3 / 4);
    assert_int_equal(fill(f, "shop/api", 10), 0);
    share_forget_draws(f->share);
    assert_int_equal(fill(f, "shop/api", 10), 10);
}

static void a_quiet_share_is_not_reported(void **state)
{
    struct fixture *f = *state;
    share_set_quiet(f->share);
    assert_int_equal(fill(f, "ads/job", 5000), LIMIT);
    assert_null(share_next_full(f->account, NULL));
}

static void further_careless_teams_leave_a_reserve(void **state)
{
    struct fixture *f = *state;
    fill(f, "ads/job", 5000);
    assert_int_equal(fill(f, "logs/job", 5000), RESERVE / 2);
    assert_int_equal(fill(f, "logs/other", 5000), 0);
    assert_in_range(fill(f, "mail/job", 5000), RESERVE / 4, RESERVE / 4 + 1);
    assert_int_equal(fill(f, "shop/api", 10), 10);
}

static void a_team_does_not_hide_behind_many_principals(void **state)
{
    struct fixture *f = *state;
    fill(f, "shop/api", 100);
    for (int i = 0; i < 1000; i++) {
        char name[32];
        snprintf(name, sizeof name, "ads/pod-%d", i);
        fill(f, name, 5);
    }
    assert_int_equal(share_used(f->share), LIMIT + RESERVE / 2);
    assert_int_equal(fill(f, "shop/api", 10), 10);
    f->has_teams = false;
    account_regroup(f->account);
    assert_largest(f, "shop/api");
}

static void existing_entries_have_their_own_reserve(void **state)
{
    struct fixture *f = *state;
    add(f, "ads/job", LIMIT + RESERVE);
    assert_int_equal(fill(f, "shop/api", 1), 0);
    assert_null(share_refuses_growth(f->share, RESERVE));
    assert_non_null(share_refuses_growth(f->share, RESERVE + 1));
    for (int64_t ceiling = 0; ceiling < 100; ceiling++)
        assert_true(share_ceiling(share_limit_within(ceiling)) <= ceiling);
}

static void a_total_spans_tables(void **state)
{
    struct fixture *f = *state;
    struct share *part = share_new(f->account, "part", INT64_MAX);
    struct holder *ads = account_client(f->account, SLICE_LIT("anonymous"), SLICE_LIT("10.0.0.1"));
    struct holder *shop = account_client(f->account, SLICE_NULL, SLICE_LIT("10.0.0.2"));
    share_nest(part, f->share, 10);
    share_add(part, ads, LIMIT / 10);
    assert_ptr_equal(share_refuses(part, ads, 1), f->share);
    assert_null(share_refuses(part, shop, 1));
    assert_largest(f, "anonymous@10.0.0.1");
    holder_unref(ads);
    holder_unref(shop);
    share_free(part);
    assert_int_equal(share_used(f->share), 0);
}

static void random_histories_keep_the_bound_and_the_largest(void **state)
{
    static const char *const name[HOLDERS] = {"a/1", "a/2", "b/1", "b/2", "c/1", "d", "e", ""};
    struct fixture *f = *state;
    int64_t held[HOLDERS] = {0};
    uint64_t rng = 1;
    for (int step = 0; step < 50000; step++) {
        size_t i = random_next(&rng) % HOLDERS;
        int amount = (int)(random_next(&rng) % 20);
        if (random_next(&rng) % 5 < 3) {
            held[i] += fill(f, name[i], amount);
        } else if (amount <= held[i]) {
            add(f, name[i], -amount);
            held[i] -= amount;
        }
        assert_true(share_used(f->share) <= LIMIT + RESERVE);
        size_t best = 0;
        for (size_t k = 1; k < HOLDERS; k++) {
            int64_t party = held[k] + (k < 4 ? held[k ^ 1] : 0);
            int64_t most = held[best] + (best < 4 ? held[best ^ 1] : 0);
            best = party > most || (party == most && held[k] > held[best]) ? k : best;
        }
        if (held[best])
            assert_int_equal(share_held(f->share, share_largest(f->share)), held[best]);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_largest_gives_way),
        CASE(loaded_state_is_not_drawn),
        CASE(a_quiet_share_is_not_reported),
        CASE(further_careless_teams_leave_a_reserve),
        CASE(a_team_does_not_hide_behind_many_principals),
        CASE(existing_entries_have_their_own_reserve),
        CASE(a_total_spans_tables),
        CASE(random_histories_keep_the_bound_and_the_largest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
