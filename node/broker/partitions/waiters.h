/* Notification of everything that waits on a partition (waiters.c). No other code notifies these
 * waiters. */
#ifndef BROKER_PARTITIONS_WAITERS_H
#define BROKER_PARTITIONS_WAITERS_H

#include "broker/partitions/partition.h"

/* Delivers all changes recorded by partition_note, and any that result from them. */
void waiters_tell(struct broker *b);
/* Call when this node stops leading. Waiting batches, DeleteRecords and groups get this error. */
void waiters_end(struct broker *b, struct partition *p, int16_t error);
/* Call when the partition is removed. Ends all waits on it. */
void waiters_dismiss(struct broker *b, struct partition *p, int16_t error);
/* Call when a topic is removed. Groups drop their committed offsets for it. */
void waiters_topic_gone(struct broker *b, struct slice topic);
/* Call when a soft-deleted topic is restored. */
void waiters_topic_back(struct broker *b, struct slice topic);
void waiters_topic_kept(struct broker *b, const struct topic_row *t); /* it is soft-deleted */

#endif
