/* writ access request. */
#ifndef CLI_ACCESS_REQUEST_H
#define CLI_ACCESS_REQUEST_H

#include "cli/internal.h"

/* If the caller may read only the topic's contract, says so and returns true. */
bool cli_tell_discovered(const struct cli *c, const char *topic);

#endif
