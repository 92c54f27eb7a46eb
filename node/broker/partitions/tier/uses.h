/* The attachments that tiered records name, for their sweeps (objects/sweep.h). */
#ifndef BROKER_PARTITIONS_TIER_USES_H
#define BROKER_PARTITIONS_TIER_USES_H

#include "broker/partitions/tier/read.h"

/* Could the partition have records in the store below what it takes for its log start? */
bool tier_start_is_doubted(const struct partition *p);
/* Appends about max_bytes of uses (tier/attachments.h) from an offset that tier_serves, and
 * advances *from past them. TIER_NONE: only the records at *from can tell. */
enum tier_result tier_read_uses(struct broker *b, struct partition *p, int64_t *from,
                                size_t max_bytes, struct bytes *out);

#endif
