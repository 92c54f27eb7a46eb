/* writ read: shows a topic's records, in any format, to people and programs.
 * docs/reference/cli.md lists its options, and docs/internals/tools.md explains how it finds the
 * last records. */
#ifndef COMMANDS_READ_H
#define COMMANDS_READ_H

#include "cli/tool.h"

int read_run(struct cli *c);
/* writ redrive: validates a topic's rejected records again and writes those that pass to the
 * topic. */
int redrive_run(struct cli *c);
/* The same for the HTTP API, whose callers get the numbers of remaining records in the result. */
int redrive_run_operation(struct cli *c);
int redrive_overdue(struct cli *c, struct slice retry_topic); /* its option --overdue */
int group_records_run(struct cli *c);

#endif
