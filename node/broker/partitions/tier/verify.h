/* A requested scrub of the tier: downloads and verifies the footer and the pieces of every object
 * of the partitions that this node leads. */
#ifndef BROKER_PARTITIONS_TIER_VERIFY_H
#define BROKER_PARTITIONS_TIER_VERIFY_H

#include "broker/partitions/tier/state.h"

/* NULL: all topics. Its partitions join a scrub that is under way. */
void tier_verify_request(struct broker *b, const struct topic_id *topic);
void tier_verify_step(struct broker *b);
bool tier_verify_is_running(const struct broker *b);
void tier_verify_free(struct broker *b);

#endif
