/* Which people of a search's list have a record. The set has one bit for each digest of the query,
 * in their order, and is empty if nobody has one. */
#ifndef CATALOGUE_SEARCH_PEOPLE_H
#define CATALOGUE_SEARCH_PEOPLE_H

#include "catalogue/erasure/record_search.h"

/* `id` is a record's ID that has matched the query. All its spellings set the same bit. */
void search_people_add(struct bytes *set, const struct search_query *q, struct slice id);
void search_people_unite(struct bytes *to, const struct bytes *from);
int64_t search_people_count(const struct bytes *set);

#endif
