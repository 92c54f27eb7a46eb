/* Shared between the thread that executes an operation and the one that watches its deadline. */
#ifndef TIERSTORE_PROGRESS_H
#define TIERSTORE_PROGRESS_H

#include "os/clock.h"

#include <stdatomic.h>
#include <stdbool.h>

struct progress {
    _Atomic int64_t at_ms; /* of clock_monotonic_ms */
    atomic_bool abandoned; /* nobody waits for the result */
};

/* False: the operation should end. */
static inline bool progress_note(struct progress *p)
{
    atomic_store(&p->at_ms, clock_monotonic_ms());
    return !atomic_load(&p->abandoned);
}

#endif
