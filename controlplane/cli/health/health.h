/* The parts of writ status. */
#ifndef CLI_HEALTH_HEALTH_H
#define CLI_HEALTH_HEALTH_H

#include "base/slice.h"
#include "cli/internal.h"
#include "cli/table.h"

/* ---- status_health.c: Prints the member "health" of /v1/status, which the console shows too. */
/* The problems and the affected partitions. Returns the exit code. */
int status_print_health(struct cli *c, const cJSON *status);
/* One line, only if there is a problem. */
void status_hint_health(const cJSON *status);

/* ---- status_moves.c: The moves of replicas, for writ status. */
/* Prints the moves and the pending rebuilds on standard error. `status` is the cluster's status.
 * Prints nothing if the jobs are not available. */
void status_print_moves(const struct cli *c, const cJSON *status);

/* ---- status_notes.c: What writ status adds on standard error: the names of the alarms, and what
 * its lists omit. */
/* `status` is that of a cluster or of one node. */
void status_print_notes(struct slice status, bool shows_health);

/* ---- status_quarantines.c: The quarantines in writ status. They are not alarms, because one
 * team's invalid records must not fail the check of the cluster. */
/* Adds up what the nodes report, and prints a line for each of the most urgent quarantines. */
void status_tell_quarantines(const cJSON *nodes);

/* ---- status_replies.c: The overdue records in writ status. They are not alarms either. */
/* `status` is the cluster's status. */
void status_print_unanswered(struct slice status);

#endif
