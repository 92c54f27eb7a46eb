/* Whether a correction of records copies what a topic's mask hides to a field that it shows. */
#ifndef CATALOGUE_VIEW_ASSIGNMENT_H
#define CATALOGUE_VIEW_ASSIGNMENT_H

#include "catalogue/view.h"
#include "policy/expression/assignment.h"

/* For an item of expression_list_items: does the mask hide any of it? */
struct view_mask;
bool view_mask_hides_read_item(const struct view_mask *m, struct slice item);

/* `origin` is the topic that has the contract. Returns the hidden item that the assignment reads,
 * in the arena, or SLICE_NULL if it reveals nothing. */
struct slice view_assignment_reveals(const struct view *v, const struct view_topic *origin,
                                     const struct assignment *s, struct arena *a);

#endif
