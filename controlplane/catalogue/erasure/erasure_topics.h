/* The ranges of all erasures, merged for each partition and sorted by topic ID. A change shares the
 * topics and partitions that it does not concern. Internal to the module. */
#ifndef CATALOGUE_ERASURE_TOPICS_H
#define CATALOGUE_ERASURE_TOPICS_H

#include "catalogue/erasure/erasures.h"
#include "catalogue/sorted.h"

/* Returns `from` with the ranges of the changed erasures (struct view_erasure) as they are now. */
struct sorted erased_topics_change(const struct sorted *from, const struct sorted_change *change,
                                   size_t n);
void erased_topics_free(struct sorted *s);

/* For view_topic.erasures. `p` may be NULL. */
struct part_erasures;
const struct topic_erasures *erased_topic(const struct part_erasures *p, const struct topic_id *id);
/* Yields the ID of each topic whose entry is new in d->now. */
bool erased_topics_next(struct sorted_diff *d, struct topic_id *id);

#endif
