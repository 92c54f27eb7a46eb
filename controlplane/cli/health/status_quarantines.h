/* The quarantines in writ status. They are not alarms, because one team's invalid records must not
 * fail the check of the cluster. */
#ifndef CLI_STATUS_QUARANTINES_H
#define CLI_STATUS_QUARANTINES_H

#include "cli/table.h"

/* Adds up what the nodes report, and prints a line for each of the most urgent quarantines. */
void status_tell_quarantines(const cJSON *nodes);

#endif
