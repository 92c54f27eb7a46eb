/* Contracts that store a record once (docs/concepts/once.md). */
#ifndef DECIDE_DECIDE_ONCE_H
#define DECIDE_DECIDE_ONCE_H

#include "catalogue/view.h"

struct plan;

/* Refuses `once` while a node could not read it, and tells who plans what changes for producers. */
void plan_once(struct plan *p, const struct contract *k, const struct view_topic *old);

#endif
