/* Reads that may reach into the tier. None of them blocks. After TIER_WAIT or TIER_FAILED, the
 * partition gets CHANGED_TIER when it is worth asking again; a caller without a place among its
 * waiters uses a timer. They may also be called between steps. Whatever they return is valid until
 * the step ends or the next one begins. */
#ifndef BROKER_PARTITIONS_TIER_READ_H
#define BROKER_PARTITIONS_TIER_READ_H

#include "broker/partitions/partition.h"
#include "tier/find.h"
#include "tier/piece.h"

enum { TIER_ASK_AGAIN_MS = 20 }; /* for such a timer */

/* Is the offset one that the tier has to provide? That includes local records that are damaged. */
bool tier_serves(const struct partition *p, int64_t offset);

struct tier_range {
    struct tier_batches batches;
    struct buf *buf;      /* that holds them; borrowed */
    struct slice aborted; /* as TIER_SECTION_ABORTED; has at least those that overlap them */
};

struct tier_reading {
    int64_t offset, limit; /* as for tier_piece_range */
    uint64_t max_bytes;
    bool continues;        /* the reader is likely to ask for what follows */
    bool has_continued;    /* it has just read what precedes */
    bool is_strict;        /* it will not take a first batch that exceeds max_bytes */
    bool joins;            /* the range may span pieces and objects, as far as they are in memory */
    bool yields;           /* it is one of many, and leaves the last downloads to other readers */
    uint32_t partitions_n; /* among which the reader's read-ahead is divided; 0 counts as 1 */
};

/* For an offset that tier_serves. A gap is returned as an empty batch. Never TIER_NONE. */
enum tier_result tier_read(struct broker *b, struct partition *p, struct tier_reading reading,
                           struct tier_range *out);
/* The footer of the object that has the offset, with its entry. A gap has an entry without a
 * footer. TIER_NONE from the tiered end on. */
enum tier_result tier_read_footer(struct broker *b, struct partition *p, int64_t offset,
                                  struct tier_place *out);

/* As plog_scan, across the border. *from is advanced past each batch that was visited, so that the
 * scan can be resumed. TIER_FOUND: it has ended. */
enum tier_result partition_scan(struct broker *b, struct partition *p, int64_t *from,
                                bool (*visit)(void *arg, int64_t base_offset, struct slice batch),
                                void *arg);

struct partition_time {
    int64_t offset, timestamp_ms; /* -1: there is no such record */
};

/* Raises *from to the first piece that has a record, and not only a transaction marker, whose time
 * is at least `ms`, and sets *end to that piece's end. Without one, they become the tiered end and
 * INT64_MAX. No piece is downloaded. Never TIER_NONE. */
enum tier_result tier_find_records(struct broker *b, struct partition *p, int64_t ms, int64_t *from,
                                   int64_t *end);
/* As plog_find_time and plog_max_timestamp_ms. Never TIER_NONE. */
enum tier_result partition_find_time(struct broker *b, struct partition *p, int64_t ms,
                                     struct partition_time *out);
enum tier_result partition_find_newest(struct broker *b, struct partition *p,
                                       struct partition_time *out);
/* As plog_time_at. For a tiered record it is the time of the first one in its piece, which is not
 * downloaded. */
enum tier_result partition_time_at(struct broker *b, struct partition *p, int64_t offset,
                                   int64_t *timestamp_ms);
/* For gauges: downloads nothing, and estimates the time of a tiered record from the row. */
bool partition_time_near(const struct broker *b, const struct partition *p, int64_t offset,
                         int64_t *timestamp_ms);
/* Of all records from the log start on, counting those in both places once. It is an estimate. */
uint64_t partition_size_bytes(const struct partition *p);

#endif
