/* The steps of restoring a backup (view.h, enum view_restore), and the note that one was taken. */
#ifndef CATALOGUE_DECIDE_RESTORE_H
#define CATALOGUE_DECIDE_RESTORE_H

/* request.count of REQUEST_RESTORE. With BEGIN, and in a dry run of UNITS, request.enable says that
 * clients are kept out. */
enum restore_step {
    RESTORE_STEP_END,
    RESTORE_STEP_BEGIN, /* name: the backup's id */
    RESTORE_STEP_UNITS, /* units: a JSON array (saved.h) */
    RESTORE_STEP_SAVED, /* a complete backup of this cluster has just finished */
};

struct plan;
void decide_restore(struct plan *p);

#endif
