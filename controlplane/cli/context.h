/* Which node, and with which token. */
#ifndef CLI_CONTEXT_H
#define CLI_CONTEXT_H

#include "apiclient/client.h"
#include "cli/contexts/context_store.h"
#include "cli/internal.h"

/* Finds the server and the credentials for the whole command, once, and puts them into *c->target.
 * Each comes from the first source that has it: --data DIR; the other options; the variables; the
 * context that --context names or that is chosen, or else context.json; http://127.0.0.1:9192
 * without a token. A stored credential is used only for the server with which it is stored. Returns
 * 0, or the exit code after a message. */
int context_target(const struct cli *c);

enum { CONTEXT_SOURCE_BYTES = 1024 };

/* Where each setting came from, such as "WRIT_TOKEN" or "context prod"; "" if it has no value. */
struct context_sources {
    char server[CONTEXT_SOURCE_BYTES], token[CONTEXT_SOURCE_BYTES];
    char authority[CONTEXT_SOURCE_BYTES], certificate[CONTEXT_SOURCE_BYTES];
    char context[CONTEXT_NAME_BYTES]; /* the name of the context that applies, or "" */
};
/* The search of context_target. *t must be zeroed. */
int context_find(const struct cli *c, struct client_target *t, struct context_sources *from);

/* The settings that options and variables give. `source` is the name of the option or variable.
 * Both members are NULL for a setting that is not given. */
struct context_setting {
    const char *value, *source;
};
struct context_given {
    struct context_setting data, server, token_file, token, authority, certificate, key_password;
};
struct context_given context_given(const struct cli *c);

/* Whether each server in the list `given` is in the list `servers`, with the same scheme. */
bool context_covers(const char *servers, const char *given);
/* Validates a token or user:password from `whence`, and stores it in t. 0, or the exit code. */
int context_take_token(struct client_target *t, const char *text, size_t n, const char *whence);

/* Addresses the node that runs on the data directory, with this token instead of the node's own. */
int context_delegate(struct client_target *t, const char *directory, struct slice token);

#endif
