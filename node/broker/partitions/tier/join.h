/* Joins consecutive pieces into one range, so that a response can span many small objects. */
#ifndef BROKER_PARTITIONS_TIER_JOIN_H
#define BROKER_PARTITIONS_TIER_JOIN_H

#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/read.h"

/* The pieces from which one read has taken records. Initialize it to zero. */
struct tier_run {
    struct tier_cached *last;
    int64_t end;       /* of that piece */
    uint32_t distance; /* of the read-ahead that has brought them (ahead.h); 0: none has */
    bool was_held_up;  /* the reader has waited for one, or had room for one that is missing */
};

/* Notes that the reader takes the records of the piece below next_offset. `a` has just found it. */
void tier_run_add(struct tier_run *run, const struct tier_asker *a, struct tier_cached *piece,
                  const struct tier_place *place, int64_t next_offset);
/* Extends the range, which is in run->last, by the following pieces that are in memory and fit
 * whole. The cache owns the copy. */
void tier_run_join(struct broker *b, struct partition *p, const struct tier_reading *reading,
                   struct tier_run *run, struct tier_range *range);

#endif
