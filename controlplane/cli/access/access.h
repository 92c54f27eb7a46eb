/* Commands for logins, permissions and the usage of teams. */
#ifndef CLI_ACCESS_ACCESS_H
#define CLI_ACCESS_ACCESS_H

#include "cli/internal.h"

/* ---- access_request.c: writ access request. */
/* If the caller may read only the topic's contract, says so and returns true. */
bool cli_tell_discovered(const struct cli *c, const char *topic);

/* ---- team_usage.c: The usage of teams, in writ get and writ describe. */
/* Adds the member "usage" to each team of the JSON array whose usage the caller may see. */
void team_usage_add(const struct cli *c, struct bytes *teams);
int cli_describe_team(struct cli *c, const char *name);

/* ---- unused.c: writ delete unused: the groups and transactional IDs that a principal has left
 * behind. */
struct cli;

int cli_delete_unused(struct cli *c);

/* ---- user_import.c: writ user import. */
/* The catalogue's limit, which a dry run must apply to all of its requests together. */
enum { USER_IMPORT_CREDENTIALS_MAX = 20000 };

#endif
