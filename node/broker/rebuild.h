/* Producer state and replay memory: how they are filled (rebuild.c). */
#ifndef BROKER_REBUILD_H
#define BROKER_REBUILD_H

#include "broker/partition.h"

void rebuild_producers(struct broker *b, struct partition *p);
/* Have lost records, without which the producers were read back, been restored or skipped? */
bool rebuild_gap_closed(struct partition *p);
void rebuild_replay(struct broker *b, struct partition *p);
/* The time of the day was set back: the memory has forgotten what counts again, and is filled anew.
 */
void rebuild_replays(struct broker *b);
/* A follower has appended a batch: what its leader remembers of it, it remembers too. */
void rebuild_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch);
/* Records from `to` on will be taken back: signatures of records that are gone must not stand in
 * the way of their next sending. False: they could not be read. All of the log must be stable. */
bool rebuild_before_truncation(struct broker *b, struct partition *p, int64_t to);
/* They were: both memories are as if they had never been there. */
void rebuild_truncated(struct broker *b, struct partition *p, bool signatures_gone);
/* The log begins anew, later: there were records that this node has never had. */
void rebuild_reset(struct broker *b, struct partition *p);
void rebuild_note(struct broker *b, struct partition *p);
void rebuild_appended(struct broker *b, struct partition *p, size_t n);
/* Once a second: notes what is quiet now, so that a restart has nothing to scan. */
void rebuild_second(struct broker *b);
void rebuild_forget(struct broker *b, struct partition *p);
/* The log start is about to rise. A crash must not find it behind the note: a marker between the
 * two would be lost, and its transaction open for ever. */
void rebuild_before_start(struct broker *b, struct partition *p, int64_t offset);
void rebuild_start_moved(struct broker *b, struct partition *p);

#endif
