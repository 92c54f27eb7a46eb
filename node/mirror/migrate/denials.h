/* The job that creates and deletes the ACLs of denial_acls.h, until each topic's `denial` is what
 * its state and its options call for. */
#ifndef MIRROR_DENIALS_H
#define MIRROR_DENIALS_H

#include "mirror/job.h"

struct job *denials_new(struct link_run *run);
/* For a topic whose promotion denies writes: returns true, with the reason, while it may not take
 * its next step. Before it is sealed, the source must be known to accept the ACLs, and before it is
 * promoted, they must be in force. */
bool denials_hold_up(const struct job *denials, const struct view_topic *t,
                     struct mirror_problem *why);

#endif
