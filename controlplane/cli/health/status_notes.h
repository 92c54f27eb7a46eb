/* What writ status adds on standard error: the names of the alarms, and what its lists omit. */
#ifndef CLI_STATUS_NOTES_H
#define CLI_STATUS_NOTES_H

#include "base/slice.h"

/* `status` is that of a cluster or of one node. */
void status_print_notes(struct slice status, bool shows_health);

#endif
