/* What a topic's mask hides, in a form that outlives the topic (docs/internals/erasure.md). */
#ifndef CATALOGUE_MASK_SUMMARY_H
#define CATALOGUE_MASK_SUMMARY_H

#include "catalogue/masks/view_mask.h"

/* Appends the summary of a topic whose contract masks. */
void mask_summary_write(const struct view *v, const struct view_topic *origin, struct bytes *out);

/* Whether a topic with these times is the summarized one, with that contract or a later one. */
bool mask_summary_precedes(struct slice summary, int64_t created_ms, int64_t updated_ms);

/* Returns the first summarized field that this mask would show, or SLICE_NULL.
 * `mask` is NULL for a topic that does not mask. `declared_only`: the records cannot have fields
 * that the mask's schemas lack. The result is static, or borrowed from the summary or the contract.
 */
struct slice mask_summary_revealed(struct slice summary, const struct view_mask *mask,
                                   bool declared_only);

#endif
