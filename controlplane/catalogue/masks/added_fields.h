/* The fields that a new schema would make visible in a masked topic. */
#ifndef CATALOGUE_ADDED_FIELDS_H
#define CATALOGUE_ADDED_FIELDS_H

#include "catalogue/view.h"

/* Returns the `personal.fields` of `k`, followed by the pointers that hide what `schema` adds to
 * the schema of `old`, whose contract masks. The list is in `a`. It lacks what no further pointer
 * can hide, so the guard reveals-data must still examine the change. */
struct name_list added_fields_mark(const struct view_topic *old, const struct contract *k,
                                   struct schema *schema, struct arena *a);

#endif
