/* Whether a correction of records copies what a topic's mask hides to a field that it shows. */
#ifndef CATALOGUE_VIEW_ASSIGNMENT_H
#define CATALOGUE_VIEW_ASSIGNMENT_H

#include "catalogue/view.h"
#include "policy/expression/assignment.h"

/* `origin` is the topic that has the contract. Returns the hidden item that the assignment reads,
 * in the arena, or SLICE_NULL if it reveals nothing. */
struct slice view_assignment_reveals(const struct view *v, const struct view_topic *origin,
                                     const struct assignment *s, struct arena *a);

#endif
