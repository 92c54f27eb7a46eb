/* What a standby's checkpoint holds back in a replica, so that a failover can still leave out the
 * transactions beyond it (docs/internals/standby.md). */
#ifndef BROKER_PARTITIONS_CHECKPOINT_HOLD_H
#define BROKER_PARTITIONS_CHECKPOINT_HOLD_H

#include "broker/partitions/partition.h"

#include "base/minmax.h"

static inline bool checkpoint_is_behind(const struct partition *p)
{
    return txn_outcomes_last_marker(p->outcomes) >= p->checkpoint.end;
}

/* No failover revokes a marker below the log start. Nor need a checkpoint ever pass it, because a
 * leader whose log was begun after that marker does not report it. */
static inline bool checkpoint_leaves_revocable(const struct partition *p)
{
    return checkpoint_is_behind(p) &&
           txn_outcomes_last_marker(p->outcomes) >= plog_start_offset(p->log);
}

/* The limit of the last stable offset; INT64_MAX: none. The groups' log has markers, but no
 * transactional records. */
static inline int64_t checkpoint_held_offset(const struct partition *p)
{
    const struct partition_checkpoint *c = &p->checkpoint;
    int64_t offset = c->again_end > plog_end_offset(p->log) ? c->again_from : INT64_MAX;
    if (c->holds && checkpoint_leaves_revocable(p) && !p->topic->view->internal)
        offset = min_i64(offset, max_i64(c->stable, c->first_held));
    return offset;
}

/* The checkpoint of a partition moves only with its transactions. Without this, the first marker
 * after a long time would hide all ordinary records of that time. */
static inline void checkpoint_before_marker(struct partition *p, int64_t offset)
{
    if (!checkpoint_leaves_revocable(p))
        p->checkpoint.first_held =
            p->outcomes ? min_i64(txn_outcomes_first_open(p->outcomes, NULL), offset) : offset;
}

/* The transactions from which it was computed have been cut off, or are loaded again. */
static inline void checkpoint_forget_first_held(struct partition *p)
{
    p->checkpoint.first_held = 0;
}

static inline void checkpoint_set_copy_again(struct partition *p, bool must_copy_again)
{
    p->checkpoint.must_copy_again = must_copy_again;
}

/* A consumer has been held, so the next checkpoint is stored sooner. */
static inline void checkpoint_note_reader(struct partition *p)
{
    p->checkpoint.has_readers = true;
}

void checkpoint_apply(struct broker *b, struct partition *p); /* takes up the view's checkpoint */
/* Applies it to all replicas. Returns false if it has not changed. */
bool checkpoint_view_moved(struct broker *b);
void checkpoint_resign(struct partition *p);

/* On a standby's leader. Returns true if the log start may not rise to the offset yet; it then
 * rises with a later checkpoint. */
bool checkpoint_delays_start(struct partition *p, int64_t offset);
/* Returns false if a replicated batch revokes commits that this replica has already compacted or
 * tiered. The log must then be copied again. */
bool checkpoint_takes_batch(struct partition *p, const struct wire_batch *batch);

#endif
