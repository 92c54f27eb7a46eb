/* What a failover needs to know of a partition of the groups' topic: which offsets transactions
 * have committed beyond the checkpoint, what they have replaced, and which commits are unfinished.
 */
#ifndef BROKER_PARTITIONS_TAIL_OFFSETS_H
#define BROKER_PARTITIONS_TAIL_OFFSETS_H

#include "broker/partitions/partition.h"
#include "catalogue/standby/checkpoint.h"

struct tail_offsets *tail_offsets_new(struct broker *b, const struct partition *p);
void tail_offsets_free(struct tail_offsets *t); /* NULL is allowed */
/* For each batch of the log, from its start. */
void tail_offsets_take(struct tail_offsets *t, const struct wire_batch *batch);

/* Lists of struct checkpoint_item, as in struct checkpoint_report. */
struct tail_items {
    struct bytes parts, reads, opens, endings;
    bool is_inexact;
};
void tail_items_add(struct tail_items *all, struct bytes *list, struct checkpoint_item item);
void tail_offsets_report(const struct broker *b, struct tail_offsets *t, struct tail_items *out);
/* Has an offset changed since a gap, in a group that shows no transactions and so will not return?
 */
bool tail_offsets_has_unexplained(struct tail_offsets *t);

/* Appends the records that make the offsets those of the surviving transactions. No coordinator may
 * have run since the failover, so a new leader can do it again. Returns false if it must be called
 * again. */
bool tail_offsets_apply(struct broker *b, struct partition *p, struct tail_offsets *t);

#endif
