/* The mask of a topic: its contract's `personal`, applied to all of its schema versions
 * (docs/internals/masking.md). It is compiled on first use, preferably on a worker, and cached with
 * the contract. */
#ifndef CATALOGUE_VIEW_MASK_H
#define CATALOGUE_VIEW_MASK_H

#include "catalogue/view.h"
#include "schema/mask.h"

struct view_mask;

/* `origin` has a contract, in any mode of `personal`. Never returns NULL. Callable from any thread;
 * close the result before releasing the view. */
struct view_mask *view_mask_open(const struct view *v, const struct view_topic *origin);
/* The mask that the topic would have with this contract and its compiled schema (NULL: bytes).
 * `topic` supplies the earlier versions, and is NULL for a new one. Borrows the contract. */
struct view_mask *view_mask_proposed(const struct view *v, const struct view_topic *topic,
                                     const struct contract *c, struct schema *schema);
/* The mask of a topic that the view lacks. The arguments are those of schema_mask_new. */
struct schema_mask *view_mask_of_versions(const struct contract *c, struct schema *const *version,
                                          size_t n);
void view_mask_close(struct view_mask *m); /* NULL is allowed */

/* For the questions of schema/mask.h. It lives as long as `m`. */
const struct schema_mask *view_mask_schema(const struct view_mask *m);
/* The index of the contract's own version, to compare with schema_mask_field.version. */
size_t view_mask_newest(const struct view_mask *m);
/* Could this item of `index` ("/POINTER", "header:NAME", "key" or "key/POINTER") yield marked
 * data? */
bool view_mask_hides_item(const struct view_mask *m, struct slice item);

/* Where a record is stored in the origin. It excludes versions that were no longer accepted. */
struct view_mask_position {
    int32_t partition; /* -1: unknown, as in a derived topic */
    int64_t offset, time_ms;
};
/* Appends a value that is not null, masked and with its frame, or nothing unless the result is
 * MASK_DONE. `frame_header` is the record's FRAME_VALUE_HEADER, or SLICE_NULL. */
enum mask_outcome view_mask_value(const struct view_mask *m, struct view_mask_position at,
                                  struct slice frame_header, struct slice value,
                                  struct schema_scratch *scratch, struct bytes *out);

#endif
