/* writ trace */
#ifndef CLI_TRACE_H
#define CLI_TRACE_H

#include "cli/internal.h"

/* Adds the option "since" or "until" to the query, if it was given. Returns 0 or CLI_USAGE. */
int cli_query_time(const struct cli *c, const char *option, struct bytes *path);

#endif
