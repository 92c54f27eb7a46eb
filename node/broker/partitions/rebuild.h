/* Rebuilding of producer state and the replay memory (rebuild.c). */
#ifndef BROKER_PARTITIONS_REBUILD_H
#define BROKER_PARTITIONS_REBUILD_H

#include "broker/partitions/partition.h"

void rebuild_init(struct broker *b, struct partition *p); /* of a new partition */
void rebuild_producers(struct broker *b, struct partition *p);
/* If producer state was loaded without some lost records, have they since been restored or
 * skipped? */
bool rebuild_gap_closed(struct partition *p);
void rebuild_mark_incomplete(struct partition *p); /* until the next rebuild_producers */
void rebuild_replay(struct broker *b, struct partition *p);
void rebuild_replay_again(struct broker *b,
                          struct partition *p); /* even if the window is the same */
/* Forgets the signatures of records that are no longer in the log. */
void rebuild_replay_anew(struct broker *b, struct partition *p);
/* Refills the replay memory after the wall clock was set back, because expired signatures count
 * again. */
void rebuild_replays(struct broker *b);
/* Call when a follower has appended a batch, so that it keeps the same state as its leader.
 * Unless the leader has found the batch unsigned, this decompresses it to look for signatures. */
void rebuild_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch,
                        bool is_unsigned);
/* Call before truncating the log at `to`. Forgets the signatures of the removed records, so that
 * they can be sent again. Returns false if they could not be read. The whole log must be stable. */
bool rebuild_before_truncation(struct broker *b, struct partition *p, int64_t to);
/* Call after truncation. Removes all traces of the records from producer state and the replay
 * memory. */
void rebuild_truncated(struct broker *b, struct partition *p, bool signatures_gone);
/* Call when the log restarts at a later offset, skipping records that this node never had.
 * `producers` is their state at that offset (txn_encode_before), or empty. */
void rebuild_reset(struct broker *b, struct partition *p, struct slice producers);
void rebuild_note(struct broker *b, struct partition *p);
void rebuild_appended(struct broker *b, struct partition *p, size_t n);
/* The same for a batch in which validation has found no signature. */
void rebuild_appended_unsigned(struct broker *b, struct partition *p, size_t n,
                               int64_t base_offset);
/* Runs once a second. Saves the state of idle partitions, so that a restart has nothing to scan. */
void rebuild_second(struct broker *b);
void rebuild_forget(struct broker *b, struct partition *p);
/* Call before raising the log start. After a crash, the start must not be past the saved
 * producer state: a marker between the two would be lost, leaving its transaction open forever. */
void rebuild_before_start(struct broker *b, struct partition *p, int64_t offset);
void rebuild_start_moved(struct broker *b, struct partition *p);

static inline void partition_signed(struct partition *p, int64_t until_ms)
{
    p->signed_until_ms = until_ms > p->signed_until_ms ? until_ms : p->signed_until_ms;
}

#endif
