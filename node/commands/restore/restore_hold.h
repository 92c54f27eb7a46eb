/* writ restore --open, and the note that a restore leaves a hold. */
#ifndef COMMANDS_RESTORE_HOLD_H
#define COMMANDS_RESTORE_HOLD_H

#include "policy/editions/edition.h"

struct cli;
int restore_hold_open(const struct cli *c); /* returns an exit code */
/* After a restore has ended. Returns whether anything is held. */
bool restore_hold_tell(const struct cli *c);
/* The cluster's edition. Returns an exit code. */
int restore_ask_edition(const struct cli *c, enum edition *out);

#endif
