/* Retention of a tiered partition: of all its records, and of those on the disks. */
#ifndef BROKER_PARTITIONS_TIER_RETAIN_H
#define BROKER_PARTITIONS_TIER_RETAIN_H

#include "broker/partitions/tier/state.h"

/* Sets l->retention for the next manifest, and raises l->start_wish as far as the row alone shows
 * records to have expired. */
void tier_retain(struct broker *b, struct tier_leader *l);
/* Sets l->wanted_end and l->expired_end from the local limits and the need for space. */
void tier_retain_locally(struct broker *b, struct tier_leader *l);
/* Raises the local start towards that, over records that were read back or are deleted. */
void tier_trim(struct broker *b, struct tier_leader *l);

#endif
