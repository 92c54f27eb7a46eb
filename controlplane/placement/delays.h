/* What the controller concludes from measured delays: how long a silent node may be merely busy,
 * and how much moves must slow down for the sake of writes. Pure. See docs/internals/raft.md. */
#ifndef PLACEMENT_DELAYS_H
#define PLACEMENT_DELAYS_H

#include "catalogue/fitness.h"

/* A node's *lateness* approaches the long gaps between its heartbeats, and fades to 0 when they are
 * prompt. Returns it after a heartbeat that came gap_ms after the previous one. */
int64_t lateness_next_ms(int64_t lateness_ms, int64_t gap_ms, int64_t liveness_ms);
/* The lateness that more than half of the n nodes have. Sorts the array. */
int64_t lateness_shared_ms(int64_t *lateness_ms, size_t n);
/* For how long a node with this lateness may be silent, within the given bounds. */
int64_t lateness_patience_ms(int64_t lateness_ms, int64_t least_ms, int64_t most_ms);

/* Zero-initialize it. */
struct move_pace {
    uint32_t slowdown; /* how often the pace has been halved; at most MOVE_SLOWDOWN_MAX */
    double usual_ms;   /* the delay of writes for which moves are not the cause */
    int64_t step_ms, changed_ms, moving_until_ms;
};

void move_pace_note_move(struct move_pace *p, int64_t now_ms); /* one is in progress */
/* write_delay_ms is that of the node whose writes take longest. */
void move_pace_step(struct move_pace *p, int64_t write_delay_ms, int64_t now_ms);

#endif
