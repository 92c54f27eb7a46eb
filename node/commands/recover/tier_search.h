/* Searches the tier store for what the lost nodes uploaded after a survivor's catalogue was
 * written. It only reads the store. */
#ifndef RECOVER_TIER_SEARCH_H
#define RECOVER_TIER_SEARCH_H

#include "decide/recovery/recover.h"
#include "objectstore/tier/tierstore.h"

struct tier_search {
    struct recover_tier *found; /* owned; sorted */
    size_t n, cap;
    /* A line for each directory of a partition that the catalogue lacks, unless plan->read_only. */
    struct bytes unknown;
    struct recover_replica *unknown_key; /* owned; sorted; the topics and numbers of those */
    size_t unknown_n, unknown_cap;
    /* A line for each partition with tiered records that neither the store nor its log has. */
    struct bytes missing;
    /* Likewise if the log has such records, but is emptied because it does not continue the tier.
     */
    struct bytes last_copies;
};

/* Sets plan->tier, which then borrows from *s, also on failure. ERR_CORRUPT: a partition's newest
 * root is lost, but the search is otherwise complete. ERR_INVALID: the settings are wrong. */
int tier_search_run(struct tier_search *s, const struct tierstore_config *config,
                    const struct view *view, struct recovery *plan, struct err *err);
void tier_search_free(struct tier_search *s);

#endif
