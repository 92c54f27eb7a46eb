/* Estimates of when a limit is reached. */
#include "doctor/usage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MINUTE_MS INT64_C(60000)
#define DAY_MS    INT64_C(86400000)

/* Samples `used_at` as a node does, and estimates at the end. */
static struct trend_estimate estimate_after(int64_t span_ms, int64_t (*used_at)(int64_t ms),
                                            int64_t most)
{
    struct trend t = {0};
    for (int64_t ms = 0; ms <= span_ms; ms += TREND_STEP_MS)
        trend_add(&t, used_at(ms), ms);
    return trend_estimate(&t, (struct usage){.used = used_at(span_ms), .most = most}, span_ms);
}

static int64_t one_each_second(int64_t ms)
{
    return ms / 1000;
}

static int64_t one_step(int64_t ms)
{
    return ms < 5 * MINUTE_MS ? 0 : 500;
}

static int64_t removed_each_hour(int64_t ms)
{
    return ms % (60 * MINUTE_MS) / 1000;
}

static int64_t growth_after_a_day(int64_t ms)
{
    return ms < DAY_MS ? 0 : (ms - DAY_MS) / 1000;
}

static void steady_growth_is_extrapolated(void **state)
{
    (void)state;
    struct trend_estimate e = estimate_after(2 * MINUTE_MS, one_each_second, 720);
    assert_true(e.is_soon);
    assert_in_range(e.left_ms, 10 * MINUTE_MS - 1000, 10 * MINUTE_MS + 1000);
    e = estimate_after(2 * DAY_MS, one_each_second, 22 * DAY_MS / 1000);
    assert_true(e.is_soon);
    assert_in_range(e.left_ms, 20 * DAY_MS - MINUTE_MS, 20 * DAY_MS + MINUTE_MS);
    assert_true(estimate_after(DAY_MS + 2 * MINUTE_MS, growth_after_a_day, 720).is_soon);
}

static void short_observations_do_not_reach_far(void **state)
{
    (void)state;
    assert_int_equal(estimate_after(MINUTE_MS / 2, one_each_second, 40).left_ms, -1);
    struct trend_estimate e = estimate_after(2 * MINUTE_MS, one_each_second, DAY_MS / 1000);
    assert_false(e.is_soon);
    assert_true(e.left_ms > 0);
    assert_false(estimate_after(7 * DAY_MS, one_each_second, 60 * DAY_MS / 1000).is_soon);
}

static void steps_and_cycles_are_no_trend(void **state)
{
    (void)state;
    for (int64_t ms = 5 * MINUTE_MS; ms < 30 * MINUTE_MS; ms += TREND_STEP_MS)
        assert_int_equal(estimate_after(ms, one_step, 1000).left_ms, -1);
    for (int64_t ms = DAY_MS; ms < DAY_MS + 60 * MINUTE_MS; ms += 7 * MINUTE_MS)
        assert_false(estimate_after(ms, removed_each_hour, 1000000).is_soon);
}

static void limits_are_near_within_their_margin(void **state)
{
    (void)state;
    assert_false(usage_is_near((struct usage){.used = 79, .most = 100}));
    assert_true(usage_is_near((struct usage){.used = 80, .most = 100}));
    assert_false(usage_is_near((struct usage){0}));
    assert_false(usage_is_near(usage_of_disk(10000, 1000, 100)));
    assert_true(usage_is_near(usage_of_disk(10000, 500, 100)));
    assert_true(usage_is_near(usage_of_disk(10000, 5000, 3000)));
    assert_true(usage_is_near(usage_of_disk(10000, 5000, 20000)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steady_growth_is_extrapolated),
        cmocka_unit_test(short_observations_do_not_reach_far),
        cmocka_unit_test(steps_and_cycles_are_no_trend),
        cmocka_unit_test(limits_are_near_within_their_margin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
