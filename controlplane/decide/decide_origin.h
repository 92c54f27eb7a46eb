/* Writes and deletes the marks of catalogue/origin.h. */
#ifndef DECIDE_ORIGIN_H
#define DECIDE_ORIGIN_H

#include "catalogue/origin.h"
#include "decide/plan.h"

/* For the entry that raises the level: marks every object if the cluster skips release 0.4.0. */
void origin_mark_all(struct plan *p);
/* Does nothing while the cluster has a node of release 0.4.0. */
void origin_mark(struct plan *p, enum origin_kind kind, struct slice key);
/* For an object that is deleted, or created. */
void origin_unmark(struct plan *p, enum origin_kind kind, struct slice key);

void decide_group_origins(struct plan *p);

#endif
