/* Who asks, and how it came in: of a client's connection and of a call of the admin API.
 *
 * One name is one identity, however it came in, and has the rights that rules give to it. Root, who
 * may do everything, is no name: it is who came in with the cluster's own token, or by the socket
 * in the data folder. */
#ifndef POLICY_CALLER_H
#define POLICY_CALLER_H

#include "base/slice.h"

enum {
    CALLER_PRINCIPAL_MAX = 512, /* bytes of a principal: a certificate's subject can be long */
    CALLER_NAME_MAX = 127,      /* of a user's or a token's; release 0.2.0 handles no longer one */
    CALLER_TOKEN_MAX = 63,
    CALLER_ADDRESS_MAX = 63,
};

enum caller_via {
    CALLER_LISTENER, /* no login */
    CALLER_TOKEN,    /* the cluster's own admin token: root */
    CALLER_SOCKET,   /* of the data folder: root */
    CALLER_NAMED_TOKEN,
    CALLER_SCRAM_SHA_256,
    CALLER_SCRAM_SHA_512,
    CALLER_PLAIN,
    CALLER_OAUTH,
    CALLER_CERTIFICATE,
    CALLER_NODE, /* of the cluster */
};

/* Which credential a caller has shown, so that whatever outlasts one request can end with it
 * (view_caller_revoked). Only the node that checked it knows this: caller_write omits it. */
struct caller_credential {
    uint8_t sha256[32]; /* of the admin token or a named token */
    uint64_t rev;       /* of a password: view_credential.rev */
    int hash;           /* of a password: enum scram_hash */
    int64_t expires_ms; /* of an issuer's token, as Unix time; 0: never */
};

/* Zeroed: anonymous, of an address that is not known. */
struct caller {
    enum caller_via via;
    char principal[CALLER_PRINCIPAL_MAX + 1]; /* "": anonymous */
    char token[CALLER_TOKEN_MAX + 1];         /* the named token's own name; else "" */
    char address[CALLER_ADDRESS_MAX + 1];     /* "127.0.0.1:5000"; "": not known */
    struct caller_credential credential;      /* cleared by caller_enter */
};

/* May somebody have this name? Not what means several in the lists of documents ("*", "team:shop"),
 * and nothing that no line of text can hold. */
bool caller_principal_ok(struct slice name);
bool caller_name_ok(struct slice name); /* the same, up to CALLER_NAME_MAX */
/* It has logged in as `name`. False: it cannot be called that, and *c is as it was. */
bool caller_enter(struct caller *c, enum caller_via via, struct slice name);
void caller_set_address(struct caller *c, struct slice address); /* cut to its room */

struct slice caller_principal(const struct caller *c);

static inline bool caller_is_root(const struct caller *c)
{
    return c->via == CALLER_TOKEN || c->via == CALLER_SOCKET;
}

static inline bool caller_has_entered(const struct caller *c)
{
    return c->via != CALLER_LISTENER;
}

/* "named-token"; the words that logs and the API use. */
const char *caller_via_name(enum caller_via via);
bool caller_via_by_name(struct slice name, enum caller_via *out);

/* Between nodes: one line of text, and back. */
enum { CALLER_TEXT_BYTES = 192 + CALLER_PRINCIPAL_MAX };
void caller_write(const struct caller *c, char out[CALLER_TEXT_BYTES]);
bool caller_read(struct slice text, struct caller *out);

#endif
