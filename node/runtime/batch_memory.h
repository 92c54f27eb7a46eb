/* Bounds the memory with which the pool validates batches. Every thread may validate a small batch
 * at any time, and only some may validate a large one. */
#ifndef RUNTIME_BATCH_MEMORY_H
#define RUNTIME_BATCH_MEMORY_H

#include "admit/admit.h"
#include "usage/memory_plan.h"

#include <pthread.h>

struct batch_memory {
    _Atomic size_t small_bytes; /* 0: no limit */
    pthread_mutex_t lock;       /* for the following */
    pthread_cond_t has_room;
    size_t large_bytes;
    int64_t large_n, large_max;
};

#define BATCH_MEMORY_INIT                                                                          \
    ((struct batch_memory){.lock = PTHREAD_MUTEX_INITIALIZER, .has_room = PTHREAD_COND_INITIALIZER})

void batch_memory_set(struct batch_memory *m, const struct memory_plan *plan, unsigned threads);
/* Like admit_judge, but may wait for other threads. */
void batch_memory_judge(struct batch_memory *m, struct admit_job *job,
                        struct admit_scratch *scratch);

#endif
