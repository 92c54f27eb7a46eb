/* Which records an erased range stands for (docs/internals/history.md). Offsets are
 * reused, and producers choose timestamps, so neither identifies a record. A range therefore has
 * the digest of its record, and the link of the partition's history under which it was written. */
#ifndef CATALOGUE_ERASED_IDENTITY_H
#define CATALOGUE_ERASED_IDENTITY_H

#include "base/json.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/history/history_chain.h"

/* BLAKE2b of the timestamp, key, value and headers, keyed by the salt and cut to 64 bits. Never 0.
 */
uint64_t erased_digest(uint64_t salt, const struct record_identity *r);
/* Is the record one of the range's? With `in_any_epoch`, the copy has leader epochs of its own. */
bool erased_range_has(const struct erased_range *range, const struct record_identity *r,
                      bool in_any_epoch);
static inline bool erased_range_can_move(const struct erased_range *range)
{
    return range->history == ERASED_AFTER_PROMOTION && range->digest != 0;
}

/* Sets the history of the ranges that were found in this topic. A range that spans two links is
 * split in the arena, as long as *room allows further ranges. */
void erased_ranges_place(const struct view_topic *t, struct erasure_partition *p, size_t *room,
                         struct arena *a);
/* Translates a range of a topic with this origin for the restored topic `t`. Returns false if `t`
 * cannot have its records. */
bool erased_range_bind(struct erased_range *range, const struct topic_id *origin,
                       const struct view_topic *t, int32_t partition);

/* The member "identities" of a partition in a list of erasures. It has a string for each range: its
 * digest, followed by ":SALT:HISTORY" if these differ from those of the range before it. */
#define ERASED_IDENTITIES "identities"
void erased_identities_put(struct json_writer *w, const struct erased_range *range, size_t n);
/* `list` may be JSON_NONE. Returns false if it is invalid. */
bool erased_identities_read(const struct json_doc *d, uint32_t list, struct erased_range *range,
                            size_t n);

#endif
