/* Prints the member "health" of /v1/status, which the console shows too. */
#ifndef CLI_STATUS_HEALTH_H
#define CLI_STATUS_HEALTH_H

#include "cli/table.h"

/* The problems and the affected partitions. Returns the exit code. */
int status_print_health(struct cli *c, const cJSON *status);
/* One line, on a terminal and only if there is a problem. */
void status_hint_health(const cJSON *status);

#endif
