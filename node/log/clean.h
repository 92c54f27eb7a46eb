/* Compaction: of the records of one key only the newest stays (docs/internals/clean.md).
 *
 * A *round* reads the keys of what is dirty into a map, then writes the closed segments anew
 * without what the map supersedes. The store's owner begins it, and between its steps looks at what
 * it has made; the steps touch nothing but the round and a disk, so they may run on any thread.
 *
 * The log stays dense: every offset lies in a batch. Where batches go, the one before them grows
 * over their offsets, or an empty one stands. */
#ifndef LOG_CLEAN_H
#define LOG_CLEAN_H

#include "log/store.h"

struct clean_rules {
    int64_t min_lag_ms;          /* younger records stay, by their timestamps */
    int64_t max_lag_ms;          /* what is dirty does not wait longer, whatever the ratio */
    int64_t delete_retention_ms; /* of tombstones and markers, from the round that meets them */
    double dirty_ratio;          /* a round is worth it above this part of the bytes */
    int64_t below;               /* nothing at or above it is looked at: not everywhere, or open */
    int64_t purge_below; /* tombstones and markers at or above it stay: somebody lacks them */
};

/* So long a segment may stay open, if max_lag_ms is to hold. */
int64_t clean_segment_ms(const struct clean_rules *rules);

struct clean_need {
    int64_t from, end;    /* of the segments that are dirty and may be cleaned now */
    uint64_t dirty_bytes; /* of these */
    double dirty_ratio;
    int64_t late_ms; /* by how much max_lag_ms is missed, whatever is in the way; 0: it holds */
    bool supersedes; /* a round is due for what is dirty */
    bool purges;     /* ... for tombstones or markers whose time is over */
};
struct clean_need plog_clean_need(const struct plog *p, const struct clean_rules *rules,
                                  int64_t now_ms);

/* No record below it is superseded by one below it, and no transaction is left there. */
int64_t plog_cleaned_offset(const struct plog *p);
/* Tombstones and markers below it may be missing: they went here, or in the log that was copied. */
int64_t plog_purged_offset(const struct plog *p);
void plog_set_purged_offset(struct store *s, struct plog *p, int64_t offset); /* journalled */
/* Rounds are due, whatever the dirty ratio, until the log is cleaned up to the offset. */
void plog_clean_request(struct plog *p, int64_t offset);
/* Has a round replaced the file that this range was given from, or is the range in a hole now? */
bool plog_range_is_replaced(const struct plog *p, const struct plog_range *r);

/* The journal needs a file that older programs refuse. False: one is being made, ask again. */
bool store_clean_prepare(struct store *s);

struct clean_round;
struct clean_means {
    uint64_t memory_bytes; /* for keys; when they do not fit, the next round goes on */
    uint64_t room_bytes;   /* the most that one new file may take */
    uint64_t step_bytes;   /* read in one step */
    uint64_t seed[2];      /* secret: who knows it can make two keys look like one */
};
/* need: just now said by plog_clean_need, and due. */
struct clean_round *plog_clean_begin(struct plog *p, const struct clean_rules *rules,
                                     const struct clean_need *need, const struct clean_means *means,
                                     int64_t now_ms);
/* Before the first step: each aborted transaction that overlaps need's [from, end), from its first
 * offset to its marker; each producer that is remembered, with the oldest batch that is. */
void clean_round_aborted(struct clean_round *r, int64_t producer_id, int64_t first, int64_t last);
void clean_round_producer(struct clean_round *r, int64_t producer_id, int64_t oldest_offset);

void clean_round_step(struct clean_round *r, struct disk *disk); /* any thread */

struct clean_counts {
    uint64_t read_bytes, written_bytes;
    uint64_t freed_bytes, removed_records, purged_records; /* purged: tombstones and markers */
};
enum clean_state {
    CLEAN_GOES_ON, /* another step */
    CLEAN_DONE,
    CLEAN_GIVEN_UP, /* it was not wanted any more, or the log was cut at an end or deleted */
    CLEAN_FAILED,   /* err says why; what it has put in place stays, nothing is lost */
};
/* After each step, by the store's owner: a file that is finished takes the place of those that it
 * was made of. Adds what was done to *counts. Step on while it says so, also when not wanted. */
enum clean_state store_clean_stepped(struct store *s, struct clean_round *r, bool wanted,
                                     struct disk_ops *ops, struct clean_counts *counts,
                                     struct err *err);
uint64_t clean_round_left_bytes(const struct clean_round *r); /* to read; between steps */
void clean_round_free(struct clean_round *r);                 /* memory only */

#endif
