/* The steps of restoring a backup (view.h, enum view_restore), and the note that one was taken. */
#ifndef DECIDE_DECIDE_RESTORE_H
#define DECIDE_DECIDE_RESTORE_H

struct plan;
void decide_restore(struct plan *p);

#endif
