/* An elected replica must continue the records in the tier, which are all acknowledged ones. */
#ifndef BROKER_PARTITIONS_TIER_ALIGN_H
#define BROKER_PARTITIONS_TIER_ALIGN_H

#include "broker/partitions/partition.h"

/* Does the log end below the tiered end, or have other records there? Only an unclean election, a
 * recovery or a disk that was put back can make such a replica the leader. */
bool tier_log_is_misaligned(const struct partition *p);
/* Empties the log, which then begins at the tiered end. The partition has no role. */
void tier_log_align(struct broker *b, struct partition *p);

#endif
