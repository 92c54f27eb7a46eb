/* Deleted topics: what becomes of their rows, and which can be brought back. Internal to the room.
 */
#ifndef DECIDE_SOFT_DELETE_H
#define DECIDE_SOFT_DELETE_H

#include "decide/plan.h"

/* The request wants nothing kept (--now). */
bool soft_delete_waived(const struct plan *p);
/* How long a topic of this name is kept when it is deleted now; 0: not at all. */
int64_t soft_delete_time(struct plan *p, struct slice name);
/* The topic is deleted, but kept: false where it is not. */
bool soft_delete_keeps(struct plan *p, const struct view_topic *t);
/* Its rows go for good, whether it lived or was kept. */
void soft_delete_end(struct plan *p, const struct view_topic *t);
/* Is it the name of a deleted topic that is kept (topic_collision gives such)? Then the sentence
 * that says so; else NULL. */
const char *soft_delete_says(struct plan *p, struct slice name);
/* DELETE of a topic that is kept already: true when there is one, and it goes, or the result says
 * what is missing. */
bool soft_delete_emptied(struct plan *p);

void decide_undelete(struct plan *p);
void decide_expired(struct plan *p);

#endif
