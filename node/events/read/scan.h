/* A scan reads the partitions of one or more topics from their feeds and merges them by time. Each
 * partition keeps its own order. After each step, the scan's cursor is exactly the position after
 * what the step returned, so a reader may stop anywhere without loss or repetition. */
#ifndef EVENTS_READ_SCAN_H
#define EVENTS_READ_SCAN_H

#include "events/read/feed.h"
#include "timer/deadline.h"

enum scan_step {
    SCAN_RECORD,
    SCAN_GAP,
    SCAN_PENDING, /* a fetch is under way; `wake` is called when it has ended */
    SCAN_END,     /* each partition is at its end or unavailable; `wake` reports a change */
};

enum gap_reason { GAP_NONE, GAP_DELETED, GAP_TRUNCATED, GAP_UNREADABLE, GAP_WITHHELD, GAP_SKIPPED };

struct scan_result {
    size_t topic; /* index in the cursor */
    int32_t partition;
    struct chunk *chunk; /* SCAN_RECORD: valid until the feeds change */
    struct chunk_record *record;
    enum gap_reason reason; /* SCAN_GAP: the position has moved from one offset to the other */
    int64_t from, to;
};

struct scan_lane;

struct scan {
    struct cursor cursor; /* set it before scan_add */
    bool follows;         /* wait for new records at the end */
    void (*wake)(struct scan *s);
    bool moved; /* set when the cursor changes; the caller clears it */

    uint64_t serial; /* fetches up to this one may have begun before the scan */
    size_t lanes_n, pending_n, failed_n;
    SLIST_HEAD(, scan_lane) lanes;
    TAILQ_HEAD(, scan_lane) unseen; /* lanes whose next record must be looked for */
    struct deadlines ready;         /* lanes by the time of their next record */
};

/* The scan must be zeroed, apart from its first three members, and must not move. */
void scan_init(struct scan *s, const struct feeds *all);
/* Reads this partition of the cursor's topic. The feed must outlive the scan. */
void scan_add(struct scan *s, size_t topic, struct feed *feed);
/* Continues the topic's partitions in other feeds, which are indexed by partition. */
void scan_replace_feeds(struct scan *s, size_t topic, struct feed *const *feed);
/* A partition with a deferred position counts as failed. Call this after replacing such positions.
 */
void scan_release(struct scan *s);
void scan_free(struct scan *s); /* also the cursor */

enum scan_step scan_next(struct scan *s, struct scan_result *out);
bool scan_has_more(const struct scan *s); /* not every partition is known to be at its end */
/* Visits the partitions whose last fetch failed. */
void scan_each_failed(const struct scan *s,
                      void (*visit)(void *arg, size_t topic, int32_t partition), void *arg);

#endif
