/* Finds out whether the store has a block intact. It bypasses the cache and keeps nothing. */
#ifndef BROKER_PARTITIONS_TIER_PROBE_H
#define BROKER_PARTITIONS_TIER_PROBE_H

#include "broker/partitions/tier/state.h"

/* The probe must be idle, with `done` set. `object` is the entry that has the block's name. The
 * damage of the partition is updated before `done` is called. */
void tier_probe_begin(struct broker *b, struct tier_probe *probe, const struct tier_leader *l,
                      const struct tier_entry *entry, const struct tier_entry *object);

static inline bool tier_probe_is_idle(const struct tier_probe *probe)
{
    return !probe->call.request;
}

/* NULL: this node does not lead the partition. */
struct tier_leader *tier_leader_by_id(struct broker *b, const struct plog_id *id);

#endif
