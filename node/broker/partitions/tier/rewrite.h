/* Stores a copy of one object without its erased records. */
#ifndef BROKER_PARTITIONS_TIER_REWRITE_H
#define BROKER_PARTITIONS_TIER_REWRITE_H

#include "broker/partitions/tier/state.h"

/* Begins or continues the rewrite of this object, and cancels that of any other. Returns true once
 * the copy is stored, with its entry in *out. Until then the leader is woken when it can go on. */
bool tier_rewrite_step(struct broker *b, struct tier_leader *l, const struct tier_stale *stale,
                       struct tier_entry *out);
void tier_rewrite_cancel(struct broker *b, struct tier_leader *l); /* it need not have one */

#endif
