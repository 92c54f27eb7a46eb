/* Work that is too expensive for a broker step. It runs on a thread of the validation pool. */
#ifndef BROKER_WORK_H
#define BROKER_WORK_H

#include <stdbool.h>
#include <stdint.h>

struct broker;
struct disk;

/* Embedded as the first member of the requester's struct. Pure: `run` touches only that struct. */
struct work {
    uint64_t id; /* returned with the result */
    /* If not NULL, the work does file I/O through this and may take any amount of time. A shell
     * with threads runs such work in arrival order on a thread outside the pool, using that
     * thread's disk. */
    struct disk *disk;
    /* If not NULL, work in the pool reads cached files through this. A shell with threads replaces
     * it for the duration of `run`. */
    struct disk *pool_disk;
    bool overwrites; /* writes into the middle of a file; else only appends */
    /* With `disk`: it prepares an object for the tier, or writes discarded records or IDs.
     * Producers or replicas wait for it, so it avoids the thread and the pauses of compaction. */
    bool uploads;
    bool is_lookup; /* with `disk`: short reads that a request waits for, which have their own
                       thread */
    void (*run)(struct work *w);
    void (*done)(struct broker *b, struct work *w); /* in a step; takes ownership of the work */
    void (*free)(struct work *w);                   /* called when the result is no longer wanted */
};

#endif
