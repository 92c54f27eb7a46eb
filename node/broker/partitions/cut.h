/* Cuts a partition's log: truncates it, or empties it so that it begins at another offset. Only
 * cut.c does so. struct partition says what a cut does to each group of its members.
 *
 * The caller decides whether the records may be removed, and saves them first if necessary
 * (discard.h). A leader ends its leadership before the cut and begins it again afterwards, because
 * what it knows of its followers refers to the old log.
 *
 * A cut need not change the leader epoch: a standby and a restore cut a leader's log, whose
 * followers then do the same. Whatever caches records or offsets must therefore compare the log's
 * generation too (partition_has_version). */
#ifndef BROKER_PARTITIONS_CUT_H
#define BROKER_PARTITIONS_CUT_H

#include "broker/partitions/partition.h"

/* Removes the records from `offset` on, as plog_truncate does. The whole log should be stable,
 * because the signatures of the removed records are read from it. After an error, the log is
 * unchanged. `err` may be NULL. */
int cut_truncate(struct broker *b, struct partition *p, int64_t offset, struct err *err);

/* What is known about the records below the new start of an emptied log. */
struct cut_start {
    int64_t offset;
    struct slice producers; /* their state at `offset` (txn_encode_before); empty: unknown */
    int64_t purged_offset;  /* as plog_purged_offset */
    int32_t last_epoch;     /* of the record before `offset`; -1: unknown */
    /* For a follower, whose leader has committed all of them: the high watermark moves to `offset`
     * at once. A leader's may not pass the stable offset, which stays behind until the next sync.
     */
    bool moves_high_watermark;
};

/* Removes all records. The log then starts and ends at start->offset. */
void cut_reset(struct broker *b, struct partition *p, const struct cut_start *start);

/* Makes a log that ends at 0 start at `offset`. */
void cut_skip_to(struct broker *b, struct partition *p, int64_t offset);

/* Forgets the leader epochs that begin at the end of the log. No record is removed, so the
 * leadership may continue. */
void cut_empty_epochs(struct broker *b, struct partition *p);

#endif
