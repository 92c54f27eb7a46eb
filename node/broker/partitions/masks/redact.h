/* Redaction rebuilds stored batches for one response in the validation pool: it drops the erased
 * records and, for a reader without clearance, masks the others (docs/internals/broker.md).
 *
 * The owner of a response asks for a turn, makes a job, adds an item for each partition, and starts
 * the job. It uses the results in the step in which they arrive. */
#ifndef BROKER_PARTITIONS_REDACT_H
#define BROKER_PARTITIONS_REDACT_H

#include "alarm/alarms.h"
#include "broker/partitions/partition.h"
#include "queue/types.h"

enum {
    REDACT_JOBS_MAX = 8,           /* in the pool, where produced batches wait behind them */
    REDACT_STORED_BYTES = 2 << 20, /* of one job, unless its first batch is larger */
    REDACT_PLAIN_BYTES = 8 << 20,  /* that it decompresses or writes before it takes no more */
    REDACT_ALARM_MS = 600000,      /* after the last withheld record */
};

/* Consecutive offsets whose records were left out. */
struct redact_omission {
    int64_t first, last;
    bool is_withheld; /* otherwise erased */
};

struct redact_item {
    uint32_t part; /* the owner's index */
    bool masks;
    bool blanks;         /* admit/mask.h */
    bool keeps_resolved; /* catalogue/redrive/resolved.h */
    int64_t from;        /* records below it are left out without being counted */
    uint64_t room;       /* no further batch is taken once the result has this size */
    /* For a queue: only these records are kept, and empty batches are left out. Owned. */
    struct queue_acquired *only;
    size_t only_n;

    /* The result. It has all batches up to next_offset; some of them may have become empty, and
     * the last may end before the stored one does (admit/mask.h). */
    struct buf *result; /* owned; NULL: the job ended before the item's first batch */
    int64_t next_offset;
    bool is_damaged;                 /* the batch after the result has a wrong CRC */
    struct redact_omission *omitted; /* ascending; owned. Erased ones only with `only`. */
    size_t omitted_n, omitted_cap;

    /* Not for the owner. */
    const struct view_topic *topic, *origin; /* in the job's view */
    int32_t partition;
    struct bytes stored;
    uint64_t withheld;
    int64_t withheld_offset; /* of the first */
    const char *withheld_why;
};

struct redact_job;

/* Embedded in the owner, which sets read.done and calls redaction_cancel before it frees itself.
 * read.done is called when the turn has come, and again when the job has ended. */
struct redaction {
    struct broker_read read;
    /* The results, only during read.done. */
    struct redact_item *item;
    size_t items_n;

    /* Not for the owner. */
    const struct view *view;
    bool is_waiting, has_turn;
    TAILQ_ENTRY(redaction) link;
};

/* May these offsets have erased records that the local log, or else the tier, still holds? */
bool redact_has_erased(const struct partition *p, int64_t first, int64_t next, bool is_tiered);

bool redact_has_resolved(const struct partition *p, int64_t first, int64_t next);

/* Returns NULL if the owner must wait for its turn. All items together stop at `room` bytes. */
struct redact_job *redaction_begin(struct broker *b, struct redaction *r, uint64_t room);
/* The result is valid until the next call. NULL: the job is full. */
struct redact_item *redact_job_add(struct redact_job *job, const struct partition *p, bool masks);
enum redact_copy { REDACT_COPIED, REDACT_FULL, REDACT_UNREADABLE };
/* Copies whole batches, which are verified and in memory or in the page cache, to the last item.
 * After REDACT_FULL, the item has only some of them and must get no others. */
enum redact_copy redact_job_copy(struct broker *b, struct redact_job *job,
                                 const struct send_part *batches);
void redaction_start(struct broker *b, struct redaction *r, struct redact_job *job); /* takes it */
void redaction_cancel(struct broker *b, struct redaction *r); /* it need not be pending */
/* Would the item have the same result under the broker's present view? */
bool redact_item_is_current(const struct broker *b, const struct redaction *r,
                            const struct redact_item *item, const struct partition *p);

void redact_init(struct broker *b);
void redact_free(struct broker *b);
/* If records were withheld lately, raises an alarm about the last. */
void redact_alarm(const struct broker *b, struct alarms *out);
void redact_add_withheld(const struct broker *b, struct metric_set *out); /* of masked topics */

#endif
