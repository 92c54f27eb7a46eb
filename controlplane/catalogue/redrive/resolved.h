/* What redrives have done in one partition of a quarantine or a dead-letter topic
 * (docs/internals/tools.md).
 *
 * A record is *resolved* when it has been redriven or discarded. If an earlier record is not, the
 * log start cannot pass it, so its offset is noted here, and readers no longer get it.
 *
 * A redrive writes records only under a *claim*, of which a partition has at most one. The leader
 * that is to store them compares the request's serial with that of this state, so every change of
 * the state fences the requests that are under way. Whoever takes over a claim can therefore find
 * out for good whether its records were stored. */
#ifndef CATALOGUE_RESOLVED_H
#define CATALOGUE_RESOLVED_H

#include "catalogue/redrive/offset_set.h"

enum {
    RESOLVED_RANGES_MAX = 250000, /* of one partition; only a claim or a discard is rejected */
    RESOLVED_STEP_RANGES_MAX = 20000,
    RESOLVED_TEXT_MAX_BYTES = 3 << 20,
};

struct view_topic;

struct redrive_claim {
    int64_t producer_id; /* chosen at random by each run; 0: there is no claim */
    /* Of the one batch that has the claimed records. 0: the run takes all records, from the log
     * start on, and the following members are unused. */
    int16_t epoch;
    int32_t destination; /* the partition that gets the batch */
    bool is_for_queue;
    struct offset_set offsets;
};

struct partition_resolved {
    int64_t serial;     /* rises with every change */
    int64_t history_ms; /* the time of the last change of history before it was written; 0: none */
    struct redrive_claim claim;
    /* The highest log start that a redrive has seen. `offsets` has all below it, but only the log
     * start hides these: a standby raises that when it has the redriven records, and gets this
     * state earlier. */
    int64_t start;
    struct offset_set offsets;
};

static inline bool redrive_claim_is_whole(const struct redrive_claim *c)
{
    return c->producer_id != 0 && c->epoch == 0;
}

/* The stored form is "SERIAL:HISTORY:START:PRODUCER:EPOCH:DESTINATION:QUEUE:CLAIMED;RESOLVED". */
void resolved_write(const struct partition_resolved *r, struct bytes *out);
/* Returns false, and leaves *out empty, if the text is malformed. */
bool resolved_read(struct slice text, struct partition_resolved *out);
void resolved_free(struct partition_resolved *r); /* leaves it empty */

/* ---- in a view ---- */

/* Offsets that a change of history has assigned again are never resolved. */
int64_t view_resolved_count(const struct view_topic *t, int32_t partition, int64_t first,
                            int64_t end);
/* The lowest offset from `offset` on that is not resolved. */
int64_t view_resolved_skip(const struct view_topic *t, int32_t partition, int64_t offset);
int64_t view_resolved_serial(const struct view_topic *t, int32_t partition);
/* The state as it applies to the partition's present history. Free it with resolved_free. */
void view_resolved_copy(const struct view_topic *t, int32_t partition,
                        struct partition_resolved *out);

/* ---- requests ---- */

enum redrive_outcome { REDRIVE_REDRIVEN, REDRIVE_CORRECTED };

/* One partition's part of REQUEST_REDRIVE_STEP, REQUEST_REDRIVE_END or REQUEST_DISCARD. The sets
 * are texts (offset_set.h). */
struct redrive_step {
    int32_t partition;
    int64_t history_ms; /* of the state under which the records were read */
    struct slice resolves;
    /* Not for a discard: */
    int64_t serial;             /* of the state that this step replaces */
    int64_t start;              /* the log start */
    struct redrive_claim claim; /* the new one; its offsets are in `claims` */
    struct slice claims;
    int64_t records; /* for the audit log: how many the ended claim has stored */
    enum redrive_outcome outcome;
};

#endif
