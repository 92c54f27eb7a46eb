/* The options that say how a CSV file is written. */
#ifndef CLI_CSV_OPTIONS_H
#define CLI_CSV_OPTIONS_H

#include "cli/internal.h"
#include "csv/cell.h"

/* Reads --separator, --decimal, --dates and --utc-offset. Returns 0, or CLI_USAGE after a message.
 */
int cli_csv_notation(const struct cli *c, struct csv_notation *out);
/* Prints each line of `lines` on standard error, after the name of the input. */
void cli_tell_input_problems(const char *name, struct slice lines);

#endif
