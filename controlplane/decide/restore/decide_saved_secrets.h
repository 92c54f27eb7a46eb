/* Saves and restores the secrets of catalogue/restore/saved_secrets.h. */
#ifndef DECIDE_SAVED_SECRETS_H
#define DECIDE_SAVED_SECRETS_H

#include "decide/plan.h"

void saved_secrets_decide(struct plan *p); /* RESTORE_STEP_SECRET */
/* In RESTORE_STEP_SAVED: records whether the backup lacks secrets. */
void saved_secrets_note_backup(struct plan *p);

#endif
