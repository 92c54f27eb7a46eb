/* The moves of replicas, for writ status. */
#ifndef CLI_STATUS_MOVES_H
#define CLI_STATUS_MOVES_H

#include "cli/internal.h"

/* Prints the moves and the pending rebuilds on standard error. `status` is the cluster's status.
 * Prints nothing if the jobs are not available. */
void status_print_moves(const struct cli *c, const cJSON *status);

#endif
