/* The part of a leader's log beyond the checkpoint. It is read only for a failover: to report its
 * transactions, and then to apply the decision. */
#ifndef BROKER_PARTITIONS_CHECKPOINT_TAIL_H
#define BROKER_PARTITIONS_CHECKPOINT_TAIL_H

#include "broker/partitions/standby/tail_offsets.h"

enum { TAIL_STEP_BYTES = 32 << 20 }; /* that a node reads before it returns to its other work */

/* A committed transaction. */
struct tail_commit {
    int64_t producer_id, number, first_offset, marker_offset;
};

struct checkpoint_tail {
    int64_t at, until;
    struct map open;            /* producer ID -> owned first offset */
    struct tail_commit *commit; /* owned; in the order of their markers */
    size_t commits_n, commits_cap;
    struct tail_offsets *offsets; /* owned; only in the groups' topic, which has no `commit` */
    size_t applied_n;             /* of the commits */
    int64_t applied_end;          /* of the log, when all was applied; -1: not yet */
};

/* Reads on, and reduces *budget_bytes. Returns the tail when it is complete, and otherwise NULL. */
struct checkpoint_tail *checkpoint_tail_read(struct broker *b, struct partition *p,
                                             int64_t *budget_bytes);
void checkpoint_tail_drop(struct partition *p);

/* Applies the failover's decision to a complete tail. Returns false if it must be called again. */
bool checkpoint_tail_apply(struct broker *b, struct partition *p);

#endif
