/* What readers of committed records may see of a partition (KIP-98), on leaders and followers. */
#ifndef BROKER_PARTITIONS_STABLE_H
#define BROKER_PARTITIONS_STABLE_H

#include "broker/partitions/partition.h"

/* The last stable offset: the first offset of the oldest transaction that has not ended below the
 * high watermark; the high watermark when there is none. Never below the log start. At a standby,
 * a transaction has not ended until the checkpoint covers it. */
int64_t partition_stable_offset(const struct partition *p);
/* Does the transactional batch of this producer at this offset belong to a transaction whose abort
 * marker is in this replica's log? Final below the last stable offset. */
bool partition_is_aborted(const struct partition *p, int64_t producer_id, int64_t offset);
/* Returns the first offset of the producer's transaction that has no marker yet, or -1. */
int64_t partition_open_since(const struct partition *p, int64_t producer_id);
/* Visits the aborted transactions that overlap [from, to), in order of first offset. last_offset
 * is the marker's offset. */
typedef void (*aborted_visit)(void *arg, int64_t producer_id, int64_t first_offset,
                              int64_t last_offset);
void partition_aborted(const struct partition *p, int64_t from, int64_t to, aborted_visit visit,
                       void *arg);

struct txn_outcomes *partition_outcomes(struct broker *b,
                                        struct partition *p); /* created on demand */
/* Takes `outcomes`, and returns the previous ones, which the caller then owns. Either may be NULL.
 */
struct txn_outcomes *partition_swap_outcomes(struct partition *p, struct txn_outcomes *outcomes);

#endif
