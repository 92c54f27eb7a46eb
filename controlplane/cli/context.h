/* Which node, and with which token. */
#ifndef CLI_CONTEXT_H
#define CLI_CONTEXT_H

#include "apiclient/client.h"
#include "cli/internal.h"

/* First that says: --data DIR (the address that its status socket tells, and its token), --server
 * and --token-file; WRIT_SERVER and WRIT_TOKEN; the context file,
 * $XDG_CONFIG_HOME/writ/context.json or ~/.config/writ/context.json
 * ({"server": ..., "token": ... or "token_file": ..., "ca": ...}); http://127.0.0.1:9192 without a
 * token. For https:// also --ca and --client-certificate, WRIT_CA and WRIT_CLIENT_CERTIFICATE. Into
 * *c->target, once for the whole command. 0, or the exit code after a message. */
int context_target(const struct cli *c);

/* Addresses the node that runs on the data directory, with this token instead of the node's own. */
int context_delegate(struct client_target *t, const char *directory, struct slice token);

#endif
