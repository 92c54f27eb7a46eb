/* Checks of speed. Their result depends on the machine and its load, so they count only when
 * WRIT_CHECK_SPEED is set: tests/bench/run_speed sets it and runs these tests one at a time. */
#ifndef TESTS_SPEED_H
#define TESTS_SPEED_H

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

static inline bool speed_is_checked(void)
{
    return getenv("WRIT_CHECK_SPEED") != NULL;
}

#define assert_speed(condition) assert_true((condition) || !speed_is_checked())

/* How long to wait for something that takes at most expected_ms on a quiet machine. */
static inline uint64_t speed_deadline_ms(uint64_t expected_ms)
{
    return speed_is_checked() ? expected_ms : expected_ms + 60000;
}

#endif
