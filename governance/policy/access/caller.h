/* The identity of the caller on a client connection or in an admin API request, and how it
 * authenticated.
 *
 * A name is the same identity whatever the authentication method, and has the permissions that
 * the rules give it. Root, which may do everything, is not a name: it is any caller that uses
 * the cluster's own token or the socket in the data directory. */
#ifndef POLICY_CALLER_H
#define POLICY_CALLER_H

#include "base/slice.h"
#include "policy/access/issuer_groups.h"

enum {
    CALLER_PRINCIPAL_MAX = 512, /* bytes of a principal: a certificate's subject can be long */
    CALLER_NAME_MAX = 127,      /* of a user or token name; the limit of release 0.2.0 */
    CALLER_TOKEN_MAX = 63,
    CALLER_ADDRESS_MAX = 63,
};

enum caller_via {
    CALLER_LISTENER, /* not authenticated */
    CALLER_TOKEN,    /* the admin token, or a node's token: root */
    CALLER_SOCKET,   /* the socket in the data directory: root */
    CALLER_NAMED_TOKEN,
    CALLER_SCRAM_SHA_256,
    CALLER_SCRAM_SHA_512,
    CALLER_PLAIN,
    CALLER_OAUTH,
    CALLER_CERTIFICATE,
    CALLER_NODE, /* a node of the cluster */
};

/* The credential that a caller presented, so that anything that outlives one request can end
 * when the credential does (view_caller_revoked). Only the node that checked it has this:
 * caller_write omits it. */
struct caller_credential {
    uint8_t sha256[32]; /* of a named token, or of the admin token, also for a node's token */
    uint64_t rev;       /* of a password: view_credential.rev; of a node's token: its holder */
    int hash;           /* of a password: enum scram_hash */
    int64_t expires_ms; /* of an issuer's token or a session, as Unix time; 0: never */
    uint64_t
        session; /* the browser session that stands for it (catalogue/access/sessions.h), or 0 */
};

/* A zeroed struct is an anonymous caller with an unknown address. */
struct caller {
    enum caller_via via;
    char principal[CALLER_PRINCIPAL_MAX + 1]; /* "": anonymous */
    char token[CALLER_TOKEN_MAX + 1];         /* the named token's own name; else "" */
    char address[CALLER_ADDRESS_MAX + 1];     /* "127.0.0.1:5000"; "": not known */
    struct caller_credential credential;      /* cleared by caller_enter */
    struct issuer_groups groups;              /* likewise */
};

/* Is this a valid principal name? It must not be a name that stands for several principals in
 * documents ("*", "team:shop"), or contain control characters. */
bool caller_principal_ok(struct slice name);
bool caller_name_ok(struct slice name); /* the same, up to CALLER_NAME_MAX */
/* Records that the caller has authenticated as `name`. Returns false and leaves *c unchanged if
 * the name is invalid. */
bool caller_enter(struct caller *c, enum caller_via via, struct slice name);
void caller_set_address(struct caller *c, struct slice address); /* truncated to fit */

struct slice caller_principal(const struct caller *c);

static inline bool caller_is_root(const struct caller *c)
{
    return c->via == CALLER_TOKEN || c->via == CALLER_SOCKET;
}

static inline bool caller_has_entered(const struct caller *c)
{
    return c->via != CALLER_LISTENER;
}

/* The name used in logs and the API, such as "named-token". */
const char *caller_via_name(enum caller_via via);
bool caller_via_by_name(struct slice name, enum caller_via *out);

/* Convert a caller to and from one line of text, for passing it between nodes. */
enum { CALLER_TEXT_BYTES = 192 + CALLER_PRINCIPAL_MAX + ISSUER_GROUPS_TEXT_BYTES };
void caller_write(const struct caller *c, char out[CALLER_TEXT_BYTES]);
bool caller_read(struct slice text, struct caller *out);

#endif
