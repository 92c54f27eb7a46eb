/* Records that the cluster lists as lost, on the nodes' disks or in its tier store. Neither a
 * restore nor a repair can put the latter back in place, because a log grows only at its end and
 * the catalogue names each object by its digest. */
#ifndef BACKUP_LOST_RANGES_H
#define BACKUP_LOST_RANGES_H

#include "cli/tool.h"

struct lost_range {
    const char *topic; /* borrowed from the listing */
    int32_t partition;
    int64_t first, end;
};

/* Sets the i-th range of the tier store in a response of GET /v1/damage. False: there is none. */
bool lost_tier_at(const struct answer *damage, size_t i, struct lost_range *out);
/* The same for the ranges on the nodes' disks that have no intact copy. A repair can fill those. */
bool lost_local_at(const struct answer *damage, size_t i, struct lost_range *out);
/* Prints how to get the topic's records back. `backup` is a backup's location. */
void lost_tier_tell_remedy(const char *topic, const char *backup);

#endif
