/* For a command that moves a group's dead letters: keeps redrives away from one partition of them.
 * A redrive waits as long as the log start keeps rising. */
#ifndef COMMANDS_REDRIVE_EXCLUSION_H
#define COMMANDS_REDRIVE_EXCLUSION_H

#include "catalogue/redrive/offset_set.h"
#include "cli/tool.h"

struct redrive_exclusion;

/* The texts are borrowed. Returns 0, or an exit code after printing a message. Call
 * redrive_exclusion_close in either case. */
int redrive_exclusion_open(struct cli *c, const char *topic, const char *group,
                           struct redrive_exclusion **out);
/* Leaves the previous partition, waits for a running redrive, and settles an interrupted one. Read
 * the log start afterwards. *resolved has the offsets that must not be moved
 * (redrive_drop_deleted), and is valid until the next call. */
int redrive_exclude_partition(struct redrive_exclusion *e, int32_t partition,
                              const struct offset_set **resolved, struct err *err);
void redrive_exclusion_close(struct redrive_exclusion *e); /* NULL is allowed */

#endif
