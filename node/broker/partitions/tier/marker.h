/* Whether this node's store is the cluster's, and grants all that is needed. */
#ifndef BROKER_PARTITIONS_TIER_MARKER_H
#define BROKER_PARTITIONS_TIER_MARKER_H

#include "broker/partitions/tier/state.h"

void tier_marker_step(struct broker *b);
void tier_marker_name(const struct broker *b, uint64_t id, char out[TIER_NAME_MAX]);
/* An operation on a file that has the text of a marker. */
struct tier_op *tier_marker_request(enum tier_op_kind kind, const char *name);
/* The ID that this node offers to a catalogue that has none; else 0. */
uint64_t tier_marker_offer(const struct broker *b);

#endif
