/* The progress of a partition's offsets (offsets.c). Changes are noted, and waiters.c reports
 * them. */
#ifndef BROKER_PARTITIONS_OFFSETS_H
#define BROKER_PARTITIONS_OFFSETS_H

#include "broker/partitions/partition.h"

/* Updates what depends on the log's own offsets after they have moved (CHANGED_LOG). */
void offsets_moved(struct broker *b, struct partition *p);
/* Recomputes the high watermark after a follower's fetch, an ISR change, or a new high watermark
 * from the leader. */
void offsets_watermark(struct broker *b, struct partition *p);

void offsets_load_watermark(struct partition *p);  /* takes the one that the log has recorded */
void offsets_lower_watermark(struct partition *p); /* to the stable offset, after a cut */

/* On a follower: the leader has reported its high watermark; -1: it has not. */
void offsets_note_leader(struct partition *p, int64_t high_watermark);
void offsets_forget_leader(struct partition *p);

#endif
