/* Uploads of a leader's records. A partition may have several under way, which are committed in
 * the order of their offsets. */
#ifndef BROKER_PARTITIONS_TIER_UPLOAD_H
#define BROKER_PARTITIONS_TIER_UPLOAD_H

#include "broker/partitions/tier/state.h"

/* Where the next commit begins: the row's end, or the local start while there is no row. */
int64_t tier_upload_base(const struct tier_leader *l);
/* Queues the partition if an upload is due, and keeps track of how long that has been so. */
void tier_upload_look(struct broker *b, struct tier_leader *l);
/* Gives the free places to the queued partitions in turn. */
void tier_uploads_start(struct broker *b);
/* The row has changed: forgets the uploads that it includes, or all if they no longer follow it. */
void tier_uploads_settle(struct broker *b, struct tier_leader *l);
void tier_uploads_cancel(struct broker *b, struct tier_leader *l);
/* Cancels the first upload that may have an erased record, and those after it. */
void tier_uploads_cancel_erased(struct broker *b, struct tier_leader *l,
                                const struct partition_erasures *erasures);

#endif
