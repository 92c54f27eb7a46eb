/* Begins and ends the holds of catalogue/restore/hold.h. */
#ifndef DECIDE_HOLD_H
#define DECIDE_HOLD_H

#include "decide/plan.h"

/* For a restore in the mode `kind` that the catalogue version `restore_version` has begun, or will
 * begin. Returns false after rejecting the request. */
bool hold_begin_restore(struct plan *p, enum view_restore kind, uint64_t restore_version);
void hold_end_restore(struct plan *p); /* the view still has the restore */
void hold_after_recovery(struct plan *p);
void hold_open(struct plan *p); /* RESTORE_STEP_OPEN */

#endif
