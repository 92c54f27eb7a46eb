/* A topic's object store is created when its contract allows uploads, and deleted with the topic.
 * Internal to the module. */
#ifndef DECIDE_PLAN_OBJECTS_H
#define DECIDE_PLAN_OBJECTS_H

#include "decide/plan.h"

/* Called for a new, changed or unchanged contract. Creates or adjusts the store, and reports what
 * a change of `attachments` means for applications. */
void plan_objects(struct plan *p, int index, const struct contract *k);
/* Reports a violation and returns true if the name is that of an object store. */
bool object_store_is_named(struct plan *p, int index, struct slice name);
/* May a request change or delete this topic directly? Sets the error and returns false for an
 * object store. */
bool object_store_is_not(struct plan *p, const struct view_topic *t);
/* Returns why a topic of this name cannot have an object store, or NULL if it can. */
const char *object_store_obstacle(struct plan *p, struct slice topic);

#endif
