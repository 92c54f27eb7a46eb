/* writ restore --open, and the note that a restore leaves a hold. */
#ifndef COMMANDS_RESTORE_HOLD_H
#define COMMANDS_RESTORE_HOLD_H

#include <stdbool.h>

struct cli;
int restore_hold_open(const struct cli *c); /* returns an exit code */
/* After a restore has ended. Returns whether anything is held. */
bool restore_hold_tell(const struct cli *c);

#endif
