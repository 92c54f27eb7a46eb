/* Walks through the objects of a manifest from the newest to the oldest. */
#ifndef TIER_FIND_LAST_H
#define TIER_FIND_LAST_H

#include "tier/find.h"

struct tier_cursor {
    int64_t since_ms, until_ms; /* only objects that may have a record in [since, until) */
    int64_t below;              /* the offsets from here on have been passed */
    int64_t newest_ms;          /* no record below has a larger timestamp; begin with INT64_MAX */
};

/* Finds the last object below the cursor, and moves the cursor past it. Its offsets in use are then
 * those from the cursor up to out->end: none is below the start or in a gap. The cursor may be used
 * with a later row. A cursor above the row's end is TIER_FAILED. */
enum tier_result tier_find_last(const struct tier_source *source, const struct partition_tier *row,
                                struct tier_cursor *cursor, struct tier_entry *out);

#endif
