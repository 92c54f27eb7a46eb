#include "cli/workers_wait.h"

#include "base/minmax.h"
#include "os/clock.h"

#include <stdio.h>

enum {
    WAIT_MAX_MS = 60000,
    PAUSE_MAX_MS = 3000,
    TOLERANCE_MS = 2000, /* for the time that a response takes */
};

bool workers_wait_pause(struct workers_wait *w, int64_t left_ms)
{
    if (left_ms <= 0 || left_ms > WAIT_MAX_MS)
        return false;
    int64_t until_ms = clock_monotonic_ms() + left_ms;
    if (w->until_ms == 0) {
        w->until_ms = until_ms + TOLERANCE_MS;
        (void)fprintf(stderr, "Waiting up to %d s to see that the HTTP workers have stopped.\n",
                      (int)((left_ms + 999) / 1000));
    }
    if (until_ms > w->until_ms)
        return false;
    clock_pause_ms(min_i64(left_ms, PAUSE_MAX_MS));
    return true;
}
