/* The mask of a topic: its contract's `personal`, applied to all of its schema versions
 * (docs/internals/erasure.md). It is compiled on first use, preferably on a worker, and cached with
 * the contract. */
#ifndef CATALOGUE_VIEW_MASK_H
#define CATALOGUE_VIEW_MASK_H

#include "catalogue/view.h"
#include "schema/field_names.h"
#include "schema/mask.h"

struct view_mask;

/* `origin` has a contract, in any mode of `personal`. Never returns NULL. Callable from any thread;
 * close the result before releasing the view. */
struct view_mask *view_mask_open(const struct view *v, const struct view_topic *origin);
/* The mask that the topic would have with this contract and its compiled schema (NULL: bytes).
 * `topic` supplies the earlier versions, and is NULL for a new one. Borrows the contract. */
struct view_mask *view_mask_proposed(const struct view *v, const struct view_topic *topic,
                                     const struct contract *c, struct schema *schema);
/* The same with only the marks and lists, so that what the schema does not declare is not hidden
 * for that reason. It is for comparisons, and never masks a record. */
struct view_mask *view_mask_as_written(const struct view *v, const struct view_topic *topic,
                                       const struct contract *c, struct schema *schema);
/* The mask of a topic that the view lacks. The arguments are those of schema_mask_new. */
struct schema_mask *view_mask_of_versions(const struct contract *c, bool is_key,
                                          struct schema *const *version, size_t n);
void view_mask_close(struct view_mask *m); /* NULL is allowed */

/* For the questions of schema/mask.h. It lives as long as `m`. */
const struct schema_mask *view_mask_schema(const struct view_mask *m);
/* Likewise for the keys. NULL: they are copied. */
const struct schema_mask *view_mask_key_schema(const struct view_mask *m);
const struct contract *view_mask_contract(const struct view_mask *m);
/* The index of the contract's own version, to compare with schema_mask_field.version. */
size_t view_mask_newest(const struct view_mask *m);
/* Could this item of `index` ("/POINTER", "header:NAME", "key" or "key/POINTER") yield marked
 * data? */
bool view_mask_hides_item(const struct view_mask *m, struct slice item);
/* Would a filter on this field of the value select other records than it does with clearance? */
bool view_mask_hides_from_filter(const struct view_mask *m, struct slice pointer);
/* Would stored records show more if the topic also had this writer's schema? Its aliases or numbers
 * can link a hidden field of an older version to a visible one. True if it is too complex to tell.
 */
bool view_mask_widens_with_writer(const struct view_mask *m, bool is_key, struct schema *writer);

/* The names on the way to an item of `index`, in `a`. `origin` has a contract. They are cached for
 * the places of personal.subjects. */
struct field_names view_field_names(const struct view *v, const struct view_topic *origin,
                                    struct slice item, struct arena *a);
/* A cached hash of the other names that those places have. 0: they have none. */
uint64_t view_renames_digest(const struct view *v, const struct view_topic *origin);

/* The secret for `mask_ids`: PSEUDONYM_SECRET_BYTES, or NULL if there is none yet. */
const uint8_t *view_pseudonym_secret(const struct view *v);
/* Does the cluster have the schema with this ID or, if that is 0, this GUID? */
bool view_mask_knows_schema(const struct view *v, int32_t id, const uint8_t guid[16],
                            enum schema_format *format);

/* Where a record is stored in the origin. It excludes versions that were no longer accepted. */
struct view_mask_position {
    int32_t partition; /* -1: unknown, as in a derived topic */
    int64_t offset, time_ms;
};
struct view_mask_input {
    bool is_key;
    struct slice data;         /* not null; a key is without its window */
    struct slice frame_header; /* the record's header that names the schema, or SLICE_NULL */
    struct view_mask_position at;
    const struct mask_ids *ids; /* may be NULL */
};
/* Appends the data, masked and with its frame, or nothing unless the result is MASK_DONE. */
enum mask_outcome view_mask_apply(const struct view_mask *m, const struct view_mask_input *in,
                                  struct schema_scratch *scratch, struct bytes *out);

#endif
