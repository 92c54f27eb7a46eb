/* The baseline for writ check --against that a team can get with its own permissions. */
#ifndef CLI_EXPORT_TEAM_H
#define CLI_EXPORT_TEAM_H

#include "base/bytes.h"

struct cli;

/* Appends {"documents":[...]} with the team's contracts, and the Teams, Policies and Producers as
 * far as the caller may see them. Returns an exit code, having reported any failure. */
int export_team_fetch(const struct cli *c, const char *team, struct bytes *json);

#endif
