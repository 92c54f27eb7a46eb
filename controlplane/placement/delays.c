#include "placement/delays.h"

#include "base/compare.h"
#include "base/minmax.h"

#include <stdlib.h>

enum {
    LATE_MS = 250,       /* heartbeats are sent every 100 ms */
    FADING = 10,         /* lateness falls by 1 ms in this many */
    PATIENCE_FACTOR = 3, /* of the lateness */

    PACE_STEP_MS = 500,
    PACE_RAISE_MS = 2000,    /* without delayed writes, after which the pace doubles */
    PACE_LINGER_MS = 2000,   /* a move still affects writes for this long after it has ended */
    PACE_TOLERATED_MS = 50,  /* beyond twice the usual delay */
    PACE_WEIGHT = 8,         /* steps that the usual delay is averaged over, */
    PACE_WEIGHT_MOVING = 32, /* and at the slowest pace */
};

/* One pause counts half, so only repeated ones lengthen the timeout for long. */
int64_t lateness_next_ms(int64_t lateness_ms, int64_t gap_ms, int64_t liveness_ms)
{
    gap_ms = min_i64(gap_ms, liveness_ms);
    if (gap_ms > LATE_MS && gap_ms >= lateness_ms)
        return (lateness_ms + gap_ms) / 2;
    return max_i64(lateness_ms - gap_ms / FADING, 0);
}

int64_t lateness_shared_ms(int64_t *lateness_ms, size_t n)
{
    if (n == 0)
        return 0;
    qsort(lateness_ms, n, sizeof *lateness_ms, compare_as_u64);
    return lateness_ms[(n - 1) / 2];
}

int64_t lateness_patience_ms(int64_t lateness_ms, int64_t least_ms, int64_t most_ms)
{
    return max_i64(least_ms, min_i64(PATIENCE_FACTOR * lateness_ms, most_ms));
}

void move_pace_note_move(struct move_pace *p, int64_t now_ms)
{
    p->moving_until_ms = now_ms + PACE_LINGER_MS;
}

/* A delay that lasts at the slowest pace has another cause. It becomes the usual one, so that moves
 * speed up again. */
void move_pace_step(struct move_pace *p, int64_t write_delay_ms, int64_t now_ms)
{
    if (now_ms < p->step_ms)
        return;
    p->step_ms = now_ms + PACE_STEP_MS;
    double delay_ms = (double)write_delay_ms;
    bool has_moves = now_ms < p->moving_until_ms;
    if (!has_moves || p->slowdown == MOVE_SLOWDOWN_MAX)
        p->usual_ms += (delay_ms - p->usual_ms) / (has_moves ? PACE_WEIGHT_MOVING : PACE_WEIGHT);
    if (has_moves && delay_ms > 2 * p->usual_ms + PACE_TOLERATED_MS) {
        p->slowdown += p->slowdown < MOVE_SLOWDOWN_MAX;
        p->changed_ms = now_ms;
    } else if (p->slowdown > 0 && now_ms - p->changed_ms >= PACE_RAISE_MS) {
        p->slowdown--;
        p->changed_ms = now_ms;
    }
}
