/* The digests of the records that a search has found. They accompany the ranges of a finding, and
 * turn them into ranges of one record each when the erasure is requested. */
#ifndef CATALOGUE_SEARCH_DIGESTS_H
#define CATALOGUE_SEARCH_DIGESTS_H

#include "catalogue/erasure/erasures.h"

enum { SEARCH_DIGESTS_MAX = ERASURE_STEP_RANGES_MAX }; /* of one report, and of one search */

struct search_digest {
    int64_t offset, timestamp;
    int32_t leader_epoch;
    uint64_t digest; /* erased_digest, with the topic's history_topic_id as the salt */
};

/* Owns its array, and begins zeroed. */
struct search_digests {
    struct search_digest *item;
    size_t n, cap;
};

void search_digests_add(struct search_digests *d, const struct view_topic *t,
                        const struct record_identity *r);
void search_digests_unite(struct search_digests *to, const struct search_digests *from);
/* Sorts them, and keeps those of the ranges that have a digest for every offset, as far as *room
 * allows. */
void search_digests_limit(struct search_digests *d, const struct erased_range *range, size_t n,
                          size_t *room);
void search_digests_free(struct search_digests *d);

/* Replaces each range of `p` that the sorted digests cover by one range for each record, in the
 * arena. *room is the number of further ranges that the step may have. */
void search_digests_apply(const struct search_digests *d, const struct topic_id *topic,
                          struct erasure_partition *p, size_t *room, struct arena *a);

#endif
