/* Truncates or empties the log of a standby's leader, so that the primary's can continue it. Its
 * followers then do the same by their usual rules. */
#ifndef BROKER_PARTITIONS_STANDBY_ALIGN_H
#define BROKER_PARTITIONS_STANDBY_ALIGN_H

#include "broker/partitions/partition.h"

/* Acts on req->alignment, unless it is absent or outdated. Returns 0 or a Kafka error with a static
 * text: POLICY_VIOLATION if records that no resync has saved would be deleted. */
int16_t standby_align(struct broker *b, struct partition *p, const struct wire_append_request *req,
                      const char **why);

/* The start of a resynced log that has copied nothing since, or 0. The site may have raised it
 * while it was the primary. If it is above the primary's, an alignment copies the log again. */
int64_t standby_own_start(const struct broker *b, const struct partition *p);
/* If the primary's log differs below this offset, an alignment may copy the whole log again. */
int64_t standby_emptied_below(const struct partition *p);
/* At a deposed site, a lower such offset, or 0. It is valid only if the primary does not compact
 * the log, and has changed it by one failover (cuts_unchanged_below). */
int64_t standby_held_tier_end(const struct broker *b, const struct partition *p);

#endif
