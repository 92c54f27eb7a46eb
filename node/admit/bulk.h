/* Decides when a thread that validates a bulk load yields its core.
 *
 * A holder's batches are *bulk* once their validation has taken BULK_BACKLOG_NS of processor time
 * since the holder last had none in the pool. If another holder has sent a batch within
 * BULK_NEIGHBOUR_MS, the thread then yields every BULK_SLICE_NS, which takes no time if nobody else
 * wants the core. A lone load does not yield, because the switches would only slow it down. A
 * thread gives others at most BULK_YIELD_TIMES as much time as it uses, so a load also progresses
 * on a machine that other programs keep busy.
 *
 * A lower priority would not do. It cannot be raised again, it starves a thread that holds a lock
 * of malloc, and the units of earlier releases end a process that calls sched_setscheduler. */
#ifndef ADMIT_BULK_H
#define ADMIT_BULK_H

#include <stdbool.h>
#include <stdint.h>

enum {
    BULK_BACKLOG_NS = 500000,
    BULK_NEIGHBOUR_MS = 10000,
    BULK_SLICE_NS = 100000,
    BULK_YIELD_TIMES = 4,
    BULK_CREDIT_MAX_NS = 50000000, /* of yielding, that a thread can save up */
};

/* Zero-initialize. */
struct bulk_holders {
    uint64_t last;                          /* the sender of the last batch */
    uint64_t last_until_ns, other_until_ns; /* until when it and any other one are neighbours */
};

/* Call for every batch. Returns whether its holder has a neighbour. */
bool bulk_note_batch(struct bulk_holders *h, uint64_t holder, uint64_t now_ns);

/* Of one thread. Zero-initialize. */
struct bulk_pace {
    bool has_neighbour;
    uint64_t backlog_ns; /* of the holder, including the current batch so far */
    uint64_t cpu_ns;     /* the thread's processor time, at the last call */
    uint64_t spent_ns;   /* in yields, and not earned back yet */
};

/* The thread begins a batch, whose holder's earlier batches have taken backlog_ns. */
void bulk_begin(struct bulk_pace *p, bool has_neighbour, uint64_t backlog_ns, uint64_t cpu_ns);
/* Call at the end of each slice. */
bool bulk_must_yield(struct bulk_pace *p, uint64_t cpu_ns);
void bulk_note_yield(struct bulk_pace *p, uint64_t waited_ns);

#endif
