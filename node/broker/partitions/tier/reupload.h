/* Replaces a damaged or missing object whose records are all still in the local log. The object is
 * built again, and stored under its name only if its digest is the one in the manifest. */
#ifndef BROKER_PARTITIONS_TIER_REUPLOAD_H
#define BROKER_PARTITIONS_TIER_REUPLOAD_H

#include "broker/partitions/tier/state.h"

/* Would the local log have to keep the object's records for that? */
bool tier_reupload_is_possible(const struct tier_leader *l, const struct tier_damage *d);
void tier_reupload_look(struct broker *b, struct tier_leader *l);
void tier_reupload_cancel(struct broker *b, const struct tier_leader *l);

#endif
