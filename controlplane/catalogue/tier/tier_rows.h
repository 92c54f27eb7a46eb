/* How the catalogue stores what it knows of tiered storage. A partition's row is a row of the
 * table config; the store's ID and the topics to purge are rows of meta. Backups omit them all. */
#ifndef CATALOGUE_TIER_ROWS_H
#define CATALOGUE_TIER_ROWS_H

#include "catalogue/erasure/erasures.h"
#include "catalogue/internal.h"
#include "catalogue/pack.h"

enum { TIER_ROW_MAX_BYTES = 384 }; /* in the database, with its key and its page's free space */

/* The row borrows from the topic and the arena. With `state` NULL, it has only its key. */
struct row tier_row(const struct view_topic *t, int32_t partition,
                    const struct partition_tier *state, enum view_level level, struct arena *a);
/* Sets a partition's row in a leaf that is not published yet. An empty text removes it. */
void tier_set(struct leaf_topic *leaf, int32_t partition, struct slice text);
/* Frees the leaf's array if no row is left. */
void tier_settle(struct leaf_topic *leaf);

struct row tier_purge_row(const struct topic_id *topic, int64_t removed_ms, struct arena *a);
const struct view_tier_purge *part_purges_list(const struct part_purges *p, size_t *n);

#endif
