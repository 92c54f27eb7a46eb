/* Decides the steps of a restore (view.h, enum view_restore), and records a completed backup. */
#ifndef DECIDE_DECIDE_RESTORE_H
#define DECIDE_DECIDE_RESTORE_H

struct plan;
void decide_restore(struct plan *p);

#endif
