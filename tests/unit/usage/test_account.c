#include "usage/internal.h"
#include "usage/report.h"
#include "usage/share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

/* Every principal belongs to the team that *arg names. */
static struct slice team_of(void *arg, struct slice principal)
{
    (void)principal;
    return slice_str(*(const char **)arg);
}

static void use(struct account *a, const char *name, int64_t bytes)
{
    struct holder *h = account_holder(a, slice_str(name));
    holder_count(h, USAGE_BYTES_IN, bytes);
    holder_unref(h);
}

/* holder NULL: all of them. */
static int64_t bytes_of(struct account *a, const char *team, const char *holder)
{
    struct account_report *r = account_report_new(a, ACCOUNT_WITH_LINES);
    int64_t sum = 0;
    for (const struct account_line *l = r->line; l && l < r->line + r->lines_n; l++)
        if (slice_eq_str(l->team, team) && (!holder || slice_eq_str(l->holder, holder)))
            sum += l->used[USAGE_BYTES_IN];
    account_report_free(r);
    return sum;
}

static void test_counters_outlive_their_holders(void **state)
{
    (void)state;
    const char *team = "ads";
    struct account *a = account_new(1, team_of, (void *)&team);
    char name[16];
    use(a, "nothing", 0);
    assert_int_equal(a->holders.n, 0);
    for (int i = 0; i < 3 * ACCOUNT_IDLE_HOLDERS_MAX; i++) {
        (void)snprintf(name, sizeof name, "job-%d", i);
        use(a, name, 10);
        use(a, "regular", 1);
    }
    assert_int_equal(a->holders.n, ACCOUNT_IDLE_HOLDERS_MAX);
    assert_int_equal(bytes_of(a, "ads", NULL), 33 * ACCOUNT_IDLE_HOLDERS_MAX);
    assert_int_equal(bytes_of(a, "ads", "regular"), 3 * ACCOUNT_IDLE_HOLDERS_MAX);
    assert_int_equal(bytes_of(a, "ads", "job-0"), 0);
    account_free(a);
}

static void test_past_usage_stays_with_the_former_team(void **state)
{
    (void)state;
    const char *team = "ads";
    struct account *a = account_new(1, team_of, (void *)&team);
    use(a, "job", 100);
    team = "shop";
    account_regroup(a);
    use(a, "job", 7);
    assert_int_equal(bytes_of(a, "ads", NULL), 100);
    assert_int_equal(bytes_of(a, "shop", "job"), 7);
    account_free(a);
}

static void test_attached_report_replaces_its_predecessor(void **state)
{
    (void)state;
    const char *team = "ads";
    struct account *a = account_new(1, team_of, (void *)&team), *other = account_new(2, NULL, NULL);
    struct share *share[] = {share_new(a, "limit", 1), share_new(other, "limit", 1)};
    for (int i = 0; i < 2; i++) {
        struct holder *h = account_holder(i ? other : a, slice_str(i ? "large" : "small"));
        share_add(share[i], h, 2 + i);
        holder_unref(h);
        use(other, "large", 5);
        account_attach(a, account_report_new(other, ACCOUNT_WITH_LINES));
    }
    assert_int_equal(bytes_of(a, "ads", "large"), 10);
    struct account_report *r = account_report_new(a, ACCOUNT_FULL_ONLY);
    assert_int_equal(r->full_n, 1);
    assert_true(slice_eq_str(r->full->holder, "large") && slice_eq_str(r->full->team, "ads"));
    account_report_free(r);
    share_free(share[0]);
    share_free(share[1]);
    account_free(other);
    account_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_counters_outlive_their_holders),
        cmocka_unit_test(test_past_usage_stays_with_the_former_team),
        cmocka_unit_test(test_attached_report_replaces_its_predecessor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
