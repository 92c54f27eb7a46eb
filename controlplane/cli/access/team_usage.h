/* The usage of teams, in writ get and writ describe. */
#ifndef CLI_TEAM_USAGE_H
#define CLI_TEAM_USAGE_H

#include "cli/internal.h"

/* Adds the member "usage" to each team of the JSON array whose usage the caller may see. */
void team_usage_add(const struct cli *c, struct bytes *teams);
int cli_describe_team(struct cli *c, const char *name);

#endif
