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
    assert_false(checkpoint_pace_allows(&pace, HOUR_MS + ROUND_MS));
    assert_true(checkpoint_pace_allows(&pace, HOUR_MS + CHECKPOINT_INTERVAL_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_urgent_checkpoints_do_not_delay_later_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
