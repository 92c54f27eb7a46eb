/* Writes and deletes the marks of catalogue/editions/origin.h. None is written while the cluster
 * has a node of release 0.4.0. */
#ifndef DECIDE_ORIGIN_H
#define DECIDE_ORIGIN_H

#include "catalogue/editions/origin.h"
#include "decide/plan.h"

/* For the entry that raises the level: marks every object if the cluster skips release 0.4.0. */
void origin_mark_all(struct plan *p);
/* For an object that is deleted, or created. */
void origin_unmark(struct plan *p, enum origin_kind kind, struct slice key);

/* Marks an object that is being restored, if its unit says so. */
void origin_restore(struct plan *p, const struct json_doc *doc, uint32_t unit,
                    enum origin_kind kind, struct slice key);
/* Returns false unless this is a valid unit with ORIGIN_GROUP_UNIT. */
bool origin_restore_group(struct plan *p, const struct json_doc *doc, uint32_t unit);

#endif
