/* Sends the proposals of all partitions to the catalogue, in one request at a time. The view shows
 * the outcome. */
#ifndef BROKER_PARTITIONS_TIER_COMMIT_H
#define BROKER_PARTITIONS_TIER_COMMIT_H

#include "broker/partitions/tier/state.h"

void tier_commit_step(struct broker *b);
int64_t tier_commit_deadline_ms(const struct broker *b);
/* Acts on the partition's row in the current view, if it has changed. */
void tier_commit_observe(struct broker *b, struct tier_leader *l);

#endif
