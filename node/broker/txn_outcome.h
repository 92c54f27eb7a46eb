/* Does a record that lies in the log count? Who takes another one for its repeat must know: of a
 * transaction that aborted nothing counts, and of one that is open nobody knows yet. */
#ifndef BROKER_TXN_OUTCOME_H
#define BROKER_TXN_OUTCOME_H

#include "broker/partition.h"

enum txn_outcome {
    TXN_OUTCOME_COUNTS,  /* of no transaction, of one that committed, or of the asker's own open one
                          */
    TXN_OUTCOME_ABORTED, /* or deleted, so that nobody can tell */
    TXN_OUTCOME_OPEN,    /* in the open transaction of another producer; or it cannot be read */
    TXN_OUTCOME_NOT_YET, /* its batch is on its way to the disk: ask again when the log has moved */
};

/* Who asks. Zero but for these; it keeps what it has learnt of the last batch, within one step. */
struct txn_outcome_asker {
    int64_t producer_id; /* of its transaction; -1: it is in none */
    int16_t producer_epoch;
    const struct partition *of;
    int64_t from, to;
    enum txn_outcome fate;
};

struct txn_outcome_asker txn_outcome_asker_of(const struct wire_batch *batch);
enum txn_outcome txn_outcome_of(struct broker *b, struct partition *p, int64_t offset,
                                struct txn_outcome_asker *asker);

/* The header of the stored batch that holds the offset, which is stable. Its slices are empty. */
bool txn_outcome_read_header(struct broker *b, struct partition *p, int64_t offset,
                             struct wire_batch *out);

#endif
