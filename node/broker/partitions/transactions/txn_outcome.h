/* Decides whether a stored record counts as the original of an apparent repeat. Records of an
 * aborted transaction do not count, and those of an open transaction are undecided. */
#ifndef BROKER_PARTITIONS_TXN_OUTCOME_H
#define BROKER_PARTITIONS_TXN_OUTCOME_H

#include "broker/partitions/partition.h"

enum txn_outcome {
    TXN_OUTCOME_COUNTS,  /* not transactional, committed, or in the caller's own */
    TXN_OUTCOME_ABORTED, /* or deleted, so that the outcome is unknown */
    TXN_OUTCOME_OPEN,    /* in another producer's open transaction, or unreadable */
    TXN_OUTCOME_NOT_YET, /* not on disk yet: retry when the log has advanced */
};

/* Identifies the caller. Set the producer fields and zero the rest, which cache the result for
 * the last batch within one step. */
struct txn_outcome_asker {
    int64_t producer_id; /* of its transaction; -1: none */
    int16_t producer_epoch;
    const struct partition *of;
    int64_t from, to;
    enum txn_outcome outcome;
};

struct txn_outcome_asker txn_outcome_asker_of(const struct wire_batch *batch);
enum txn_outcome txn_outcome_of(struct broker *b, struct partition *p, int64_t offset,
                                struct txn_outcome_asker *asker);

/* Reads the header of the stored batch that holds the offset, which must be stable. The result's
 * slices are empty. */
bool txn_outcome_read_header(struct broker *b, struct partition *p, int64_t offset,
                             struct wire_batch *out);

#endif
