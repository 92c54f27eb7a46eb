/* Compaction keeps only the newest record of each key (docs/internals/log.md).
 *
 * A *round* reads the keys of the dirty records into a map, then rewrites the closed segments
 * without the records that the map supersedes. The store's owner starts it and applies its
 * results between steps. The steps touch only the round and a disk, so they may run on any
 * thread.
 *
 * Offsets stay contiguous: every offset belongs to a batch. When batches are removed, the
 * preceding batch is extended over their offsets, or an empty batch replaces them. */
#ifndef LOG_CLEAN_H
#define LOG_CLEAN_H

#include "log/store.h"

struct wire_record;

/* The IDs of removed records stay in their batch (wire/removed_ids.h). */
struct clean_ids {
    int64_t keep_ms; /* from the batch's largest timestamp; 0: records have no IDs */
    uint64_t rule;
    /* Writes the hash and the digest, or returns false. Steps call it, so `ctx` must outlive the
     * round and allow any thread. */
    bool (*encode)(const void *ctx, const struct wire_record *record, uint8_t *out);
    const void *ctx;
};

struct clean_rules {
    int64_t min_lag_ms;          /* younger records (by timestamp) are kept */
    int64_t max_lag_ms;          /* longest wait of dirty records, at any ratio */
    int64_t delete_retention_ms; /* of tombstones and markers, from their first round */
    double dirty_ratio;          /* a round is due above this fraction of bytes */
    int64_t below;               /* limit: records from here on are unreplicated or undecided */
    int64_t purge_below; /* tombstones and markers from here on are kept: a replica lacks them */
    bool lists_removed;  /* for clean_round_removals */
    struct clean_ids ids;
};

/* Returns how long a segment may stay open if max_lag_ms is to be met. */
int64_t clean_segment_ms(const struct clean_rules *rules);

struct clean_need {
    int64_t from, end;    /* range of dirty segments that can be cleaned now */
    int64_t keys_end;     /* the round is to clean up to here; `end` unless it is forced */
    uint64_t dirty_bytes; /* size of those segments */
    double dirty_ratio;
    int64_t late_ms; /* excess over max_lag_ms, for any reason; 0: met */
    bool supersedes; /* a round is due for dirty records */
    bool purges;     /* a round is due for expired tombstones or markers */
};
struct clean_need plog_clean_need(const struct plog *p, const struct clean_rules *rules,
                                  int64_t now_ms);

/* Below this offset, no record is superseded by another one below it, and no transaction
 * remains. */
int64_t plog_cleaned_offset(const struct plog *p);
int64_t plog_closed_end(const struct plog *p); /* no round reaches beyond it */
/* Tombstones and markers below this offset may be missing, purged here or in the log copied
 * from. */
int64_t plog_purged_offset(const struct plog *p);
void plog_set_purged_offset(struct store *s, struct plog *p, int64_t offset); /* journalled */
/* Makes rounds due, regardless of the dirty ratio, until the log is cleaned up to `offset`. */
void plog_clean_request(struct plog *p, int64_t offset);
/* Lowers *end to the first batch that min_lag_ms still protects. No replica can have cleaned
 * further, however its segments are divided. May read from the disk. */
int plog_clean_reach(struct plog *p, const struct clean_rules *rules, int64_t now_ms, int64_t *end);
/* As plog_clean_request, for a result of plog_clean_reach. The rounds do not wait until the rest of
 * that segment is old enough. */
void plog_clean_force(struct plog *p, int64_t offset);
/* Has a part of the range been replaced, punched out or truncated, or has its file been removed? */
bool plog_range_is_replaced(const struct plog *p, const struct plog_range *r);

/* Compaction needs a journal file that older releases reject. Returns false while that file is
 * being created; try again later. */
bool store_clean_prepare(struct store *s);

struct clean_round;
struct clean_means {
    uint64_t memory_bytes; /* for keys; the next round takes those that do not fit */
    uint64_t room_bytes;   /* maximum size of one new file */
    uint64_t step_bytes;   /* bytes to read per step */
    uint64_t seed[2];      /* secret: knowing it allows forged key collisions */
};
/* `need` must be a fresh result of plog_clean_need in which a round is due. */
struct clean_round *plog_clean_begin(struct plog *p, const struct clean_rules *rules,
                                     const struct clean_need *need, const struct clean_means *means,
                                     int64_t now_ms);
/* Before the first step, register each aborted transaction that overlaps need's [from, end),
 * from its first offset to its marker, and each remembered producer with its oldest remembered
 * batch. */
void clean_round_aborted(struct clean_round *r, int64_t producer_id, int64_t first, int64_t last);
void clean_round_producer(struct clean_round *r, int64_t producer_id, int64_t oldest_offset);

void clean_round_step(struct clean_round *r, struct disk *disk); /* any thread */

/* The records that the next store_clean_stepped would remove, except aborted ones. */
struct clean_removals {
    struct slice rest;   /* borrowed from the round */
    int64_t first, last; /* of the current range */
};
/* Call between steps. Returns false if the next store_clean_stepped removes nothing. Without
 * lists_removed, *out has no ranges. */
bool clean_round_removals(const struct clean_round *r, struct clean_removals *out);
bool clean_round_lists_removed(const struct clean_round *r);
bool clean_removals_next(struct clean_removals *it); /* in ascending order */

struct clean_counts {
    uint64_t read_bytes, written_bytes;
    uint64_t freed_bytes, removed_records, purged_records; /* purged: tombstones and markers */
};
enum clean_state {
    CLEAN_GOES_ON, /* another step */
    CLEAN_DONE,
    CLEAN_GIVEN_UP, /* no longer wanted, or the log was truncated or deleted */
    CLEAN_FAILED,   /* see err; installed files stay and nothing is lost */
};
/* Called by the store's owner after each step. Replaces the input segments with a finished
 * output file, and adds the work done to *counts. Keep stepping while it returns CLEAN_GOES_ON,
 * even if the round is no longer wanted. */
enum clean_state store_clean_stepped(struct store *s, struct clean_round *r, bool wanted,
                                     struct disk_ops *ops, struct clean_counts *counts,
                                     struct err *err);
uint64_t clean_round_left_bytes(const struct clean_round *r); /* left to read; call between steps */
void clean_round_free(struct clean_round *r);                 /* frees memory only */

#endif
