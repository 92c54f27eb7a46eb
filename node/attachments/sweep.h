/* A sweep finds the objects that no record names any more. It scans every *source*: a partition of
 * the topic, of its quarantine or of a retry topic. docs/internals/gateway.md explains why it never
 * removes an object that a retained record names. */
#ifndef ATTACHMENTS_SWEEP_H
#define ATTACHMENTS_SWEEP_H

#include "attachments/index.h"

enum { OBJECT_SWEEP_STEP = 256 }; /* objects that one call of object_sweep_decide examines */
/* After its upload, an erasure leaves an object this long unless it is known to have been named. */
enum { OBJECT_ERASURE_GRACE_MS = 30000 };

struct object_source {
    uint8_t topic[16];
    int32_t partition;
    int32_t leader_epoch;
    int64_t erased; /* changes when records are erased; the source is then read again */
};

/* A request to the leader of a source. */
struct object_scan {
    struct object_source source;
    bool first;        /* of this source in this sweep: see object_barrier_pass */
    int64_t from;      /* everything below has been scanned... */
    int64_t compacted; /* ...when the source had this compaction state */
};

struct object_scanned {
    int64_t start, end; /* of the log */
    int64_t next;       /* after the last scanned record */
    /* Changes whenever compaction or a cut removes records. If it differs from the request's in a
     * first scan, the leader has scanned from the start of its log. */
    int64_t compacted;
    struct slice uses; /* OBJECT_USE_BYTES each: a digest and the offset of a record naming it */
};

enum { OBJECT_USE_BYTES = OBJECT_DIGEST_BYTES + 8 };

/* Where the source's leader begins to read. */
static inline int64_t object_scan_from(const struct object_scan *scan, int64_t compacted)
{
    return scan->first && scan->compacted != compacted ? 0 : scan->from;
}

/* Called by the source's leader for a first scan. *passed counts those that it has allowed.
 * `claimed_at` is the value that it had when the waiting batch sent its claim, or NULL if no batch
 * has one. Returns false while a claim older than the previous sweep may still become a record. */
static inline bool object_barrier_pass(uint64_t *passed, const uint64_t *claimed_at)
{
    if (claimed_at && *claimed_at != *passed)
        return false;
    ++*passed;
    return true;
}

/* Begins a sweep, abandoning any other. Sources are scanned in this order, which must have a
 * quarantine or dead-letter topic after the topic that writes to it. */
void object_sweep_begin(struct object_index *ix, const struct object_source *source, size_t n);
/* Returns false when all sources have been scanned. */
bool object_sweep_next(const struct object_index *ix, struct object_scan *out);
/* The response to the scan that object_sweep_next last returned. */
void object_sweep_scanned(struct object_index *ix, const struct object_scanned *scanned);
/* After the last scan: turns unused objects into garbage. Returns true while more remain to be
 * examined. */
bool object_sweep_decide(struct object_index *ix, const struct object_host *host,
                         int64_t unused_ms);
/* Has the last sweep left something for the next: a recent claim, or an object that seems
 * unused? */
bool object_sweep_is_wanted(const struct object_index *ix);

/* For an erasure. From the next sweep on, an object that may have been named before now does not
 * stay for unused_ms. `false` ends that. */
void object_sweep_hasten(struct object_index *ix, bool on);
/* Has a sweep since then ended, and left no such object that is unused? */
bool object_sweep_is_settled(const struct object_index *ix);

#endif
