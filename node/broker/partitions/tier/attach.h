/* A catalogue that was recovered, or put back from a snapshot, may have an outdated row for a
 * partition, or none. The records that the row does not know of may exist only in the store. */
#ifndef BROKER_PARTITIONS_TIER_ATTACH_H
#define BROKER_PARTITIONS_TIER_ATTACH_H

#include "broker/partitions/tier/state.h"

/* Sets l->is_detached. */
void tier_attach_look(struct broker *b, struct tier_leader *l);
/* For a detached partition: searches the store for its newest manifest. TIER_FOUND: the change
 * brings the row up to date. TIER_NONE: there is none, and a row is then left to a rebuild. */
enum tier_result tier_attach_search(struct broker *b, struct tier_leader *l,
                                    struct tier_change *change);
/* The newest root that was listed and has not been ruled out; NULL: none. */
const struct tier_entry *tier_attach_candidate(const struct tier_leader *l);
void tier_attach_reset(struct broker *b, struct tier_leader *l);

#endif
