/* Lock-free state shared by the disk threads. It tracks the syncs that producers wait for (of
 * the journal, and of segments that are written only once), which of them overlapped a read by
 * the reader thread, and how long they took. */
#ifndef DISK_ACTIVITY_H
#define DISK_ACTIVITY_H

#include "disk/read_throttle.h"

#include <stdatomic.h>

struct watch {
    atomic_bool reading;
    _Atomic uint64_t read_end_ns;           /* of the last read */
    _Atomic uint64_t sync_since_ns;         /* start of the current sync; 0: none */
    _Atomic uint64_t syncs[2], syncs_ns[2]; /* [0]: without a read; [1]: overlapping one */
    _Atomic uint64_t synced_ns;             /* when the last sync ended */
    _Atomic uint64_t syncs_begun;
    /* The fastest small sync that had the disk to itself since this was last reset; 0: none. */
    _Atomic uint64_t quickest_ns;
    atomic_bool pressed; /* background work must not pause, or producers would wait for it */
    _Atomic uint64_t background_rested_ns;
};

static inline struct read_throttle_syncs watch_syncs(const struct watch *w, bool beside)
{
    uint64_t n = atomic_load_explicit(&w->syncs[beside], memory_order_acquire);
    return (struct read_throttle_syncs){
        .n = n, .ns = atomic_load_explicit(&w->syncs_ns[beside], memory_order_relaxed)};
}

/* Records the start of a sync. Returns its number, from 1, or 0 if another is in progress. */
static inline uint64_t watch_syncs_now(struct watch *w, uint64_t start_ns)
{
    uint64_t ended = watch_syncs(w, false).n + watch_syncs(w, true).n;
    atomic_store_explicit(&w->sync_since_ns, start_ns, memory_order_relaxed);
    return atomic_fetch_add(&w->syncs_begun, 1) == ended ? ended + 1 : 0;
}

/* Records the end of a sync. `number` is the result of watch_syncs_now for a small sync,
 * otherwise 0. */
static inline void watch_synced(struct watch *w, uint64_t number, uint64_t start_ns,
                                uint64_t end_ns)
{
    uint64_t took_ns = end_ns - start_ns, quickest_ns = atomic_load(&w->quickest_ns);
    bool beside = atomic_load_explicit(&w->reading, memory_order_relaxed) ||
                  atomic_load_explicit(&w->read_end_ns, memory_order_relaxed) > start_ns;
    bool alone = !beside && number && number == atomic_load(&w->syncs_begun);
    if (alone && (!quickest_ns || took_ns < quickest_ns))
        atomic_store(&w->quickest_ns, took_ns);
    atomic_store_explicit(&w->sync_since_ns, 0, memory_order_relaxed);
    atomic_store_explicit(&w->synced_ns, end_ns, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->syncs_ns[beside], took_ns, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->syncs[beside], 1, memory_order_release);
}

#endif
