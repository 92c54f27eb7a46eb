/* The token with which one client logs in by OAUTHBEARER: the node's, or else the link's secret.
 * Internal to the client. */
#ifndef MIRROR_SOURCE_TOKEN_H
#define MIRROR_SOURCE_TOKEN_H

#include "catalogue/links/links.h"
#include "mirror/problem.h"
#include "mirror/source/node_token.h"
#include "sasl/client.h"

/* All zero for other logins. */
struct source_token {
    struct node_token *of_node; /* NULL: the secret is used */
    const char *mismatch;       /* why the node's token is not */
    bool is_malformed;          /* the secret is */
    int64_t expires_ms;         /* of the secret; Unix time, 0: unknown */
    struct bytes copy;          /* of the node's token, which the credential borrows */
    const char *pending;        /* what connections wait for; NULL: nothing */
};

/* Completes the credential. `secret` must live as long as the arena. */
void source_token_open(struct source_token *t, struct gateway *g, struct slice link,
                       const struct link_source *settings, struct slice secret,
                       struct sasl_credential *credential, struct arena *a);
void source_token_close(struct source_token *t);
/* Returns true, with the problem, if there is no token and none will come. */
bool source_token_is_missing(const struct source_token *t, const struct sasl_credential *credential,
                             bool tries_without, struct mirror_problem *problem);
/* Before a connection is opened. Puts the node's token into the credential if it is ready. */
struct node_token_value source_token_take(struct source_token *t,
                                          struct sasl_credential *credential);
/* Adds the remedy to the problem of a failed login. */
void source_token_note_rejected(const struct source_token *t, uint64_t version, int64_t time_ms,
                                struct mirror_problem *problem);

#endif
