/* An elected log that does not continue the tier is emptied (align.c), but it may have the last
 * copy of records that the store has lost. So the replica first reads the footers of their objects,
 * and uploads what is missing. A rebuild of the manifest finds these uploads later. */
#ifndef BROKER_PARTITIONS_TIER_RESCUE_H
#define BROKER_PARTITIONS_TIER_RESCUE_H

#include "broker/partitions/partition.h"

/* Begins a rescue if the leader epoch has none. True: the log may be emptied. */
bool tier_rescue_request(struct broker *b, struct partition *p);
bool tier_rescue_exists(const struct broker *b, const struct partition *p);
void tier_rescue_end(struct broker *b, const struct partition *p); /* it need not have one */
/* Returns a partition whose rescue is complete and must be ended, or NULL. */
struct partition *tier_rescue_step(struct broker *b);
void tier_rescues_free(struct broker *b);

#endif
