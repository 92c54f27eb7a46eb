/* Which of the journal's syncs met a read of the reader thread, and what they took: written by both
 * threads, without a lock. */
#ifndef RUNTIME_WATCH_H
#define RUNTIME_WATCH_H

#include "runtime/pace.h"

#include <stdatomic.h>

struct watch {
    atomic_bool reading;
    _Atomic uint64_t read_end_ns;           /* of the last read */
    _Atomic uint64_t sync_since_ns;         /* of the one under way; 0: none is */
    _Atomic uint64_t syncs[2], syncs_ns[2]; /* apart from reads, beside one */
};

static inline void watch_syncs_now(struct watch *w, uint64_t start_ns)
{
    atomic_store_explicit(&w->sync_since_ns, start_ns, memory_order_relaxed);
}

static inline void watch_synced(struct watch *w, uint64_t start_ns, uint64_t end_ns)
{
    bool beside = atomic_load_explicit(&w->reading, memory_order_relaxed) ||
                  atomic_load_explicit(&w->read_end_ns, memory_order_relaxed) > start_ns;
    atomic_store_explicit(&w->sync_since_ns, 0, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->syncs_ns[beside], end_ns - start_ns, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->syncs[beside], 1, memory_order_release);
}

static inline struct pace_syncs watch_syncs(const struct watch *w, bool beside)
{
    uint64_t n = atomic_load_explicit(&w->syncs[beside], memory_order_acquire);
    return (struct pace_syncs){
        .n = n, .ns = atomic_load_explicit(&w->syncs_ns[beside], memory_order_relaxed)};
}

#endif
