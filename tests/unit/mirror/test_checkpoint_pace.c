/* How often a standby stores its checkpoint. */
#include "mirror/standby/checkpoint_pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { ROUND_MS = 200, HOUR_MS = 3600 * 1000 };

/* A switchover that is given up has had a checkpoint stored in every round. */
static void test_urgent_checkpoints_do_not_delay_later_ones(void **state)
{
    struct checkpoint_pace pace = checkpoint_pace_begin(0);
    (void)state;
    for (int64_t now_ms = 0; now_ms <= HOUR_MS; now_ms += ROUND_MS)
        checkpoint_pace_count(&pace, now_ms);
    assert_false(checkpoint_pace_allows(&pace, HOUR_MS + ROUND_MS, true));
    assert_true(checkpoint_pace_allows(&pace, HOUR_MS + CHECKPOINT_INTERVAL_MS, false));
}

static int stored_in_a_day(bool is_awaited)
{
    struct checkpoint_pace pace = checkpoint_pace_begin(0);
    int stored_n = 0;
    for (int64_t now_ms = 0; now_ms < 24 * (int64_t)HOUR_MS; now_ms += ROUND_MS) {
        if (!checkpoint_pace_allows(&pace, now_ms, is_awaited))
            continue;
        checkpoint_pace_count(&pace, now_ms);
        stored_n++;
    }
    return stored_n;
}

static void test_only_readers_cause_more_than_one_a_minute(void **state)
{
    (void)state;
    assert_in_range(stored_in_a_day(false), 24 * 60, 24 * 60 + CHECKPOINT_BURST);
    assert_in_range(stored_in_a_day(true), 24 * 60 * 12, 24 * 60 * 12 + CHECKPOINT_BURST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_urgent_checkpoints_do_not_delay_later_ones),
        cmocka_unit_test(test_only_readers_cause_more_than_one_a_minute),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
