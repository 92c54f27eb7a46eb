/* A topic with a contract reserves the names of all topics that can be derived from it, whether or
 * not the contract needs them yet. An ordinary topic with such a name would look like a derived one
 * to its writers, but have none of the parent's access rules, masks and erasures. A topic that had
 * the name first keeps it. */
#ifndef DECIDE_RESERVED_NAMES_H
#define DECIDE_RESERVED_NAMES_H

#include "decide/plan.h"

/* Returns why no new ordinary topic may have this name, in the plan's arena, or NULL if it may. */
const char *reserved_name_reason(struct plan *p, struct slice name);
/* The same for the Topic document `index`, as a violation. Returns whether there is one. */
bool reserved_name_is_in_document(struct plan *p, int index, struct slice name);

#endif
