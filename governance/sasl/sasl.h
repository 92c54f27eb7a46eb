/* The server side of SASL logins: PLAIN (RFC 4616), SCRAM-SHA-256 and -512 (RFC 5802, RFC 7677),
 * and OAUTHBEARER (RFC 7628). A struct sasl is one login. It takes the client's messages,
 * produces the responses, and returns what the caller must do next. The module is pure: the
 * caller supplies credentials and nonces, and runs the expensive checks. */
#ifndef SASL_SASL_H
#define SASL_SASL_H

#include "base/bytes.h"
#include "base/err.h"
#include "sasl/scram.h"

enum sasl_mechanism {
    SASL_PLAIN,
    SASL_SCRAM_SHA_256,
    SASL_SCRAM_SHA_512,
    SASL_OAUTHBEARER,
    SASL_MECHANISMS,
};

enum {
    SASL_USER_MAX = 127,     /* bytes of a user name, which is a principal */
    SASL_PASSWORD_MAX = 512, /* bytes */
    SASL_SCRAM_MAX = 1024,   /* bytes of one SCRAM message */
    SASL_NONCE_MAX = 64,     /* bytes of the server's part */
};

const char *sasl_mechanism_name(enum sasl_mechanism m); /* "SCRAM-SHA-256" */
bool sasl_mechanism_find(struct slice name, enum sasl_mechanism *m);
/* 1 to SASL_USER_MAX bytes of UTF-8 without control characters. */
bool sasl_user_ok(struct slice name);

enum sasl_next {
    SASL_ANSWER,   /* send `out` to the client and wait for its next message */
    SASL_LOOK_UP,  /* SCRAM: call sasl_found with the keys of `user` */
    SASL_PASSWORD, /* PLAIN: verify `secret` for `user` (slow), then call sasl_checked */
    SASL_TOKEN,    /* OAUTHBEARER: verify `secret` (slow), then call sasl_checked */
    SASL_DONE,     /* `user` has logged in; send `out`, even if it is empty */
    SASL_FAILED,   /* `why` is safe to send: it reveals no users or passwords */
};

struct sasl {
    enum sasl_mechanism mechanism;
    int step;
    char user[SASL_USER_MAX + 1]; /* the user logging in; OAUTHBEARER: set by sasl_checked */
    size_t user_n;
    struct slice secret;    /* password or token; borrowed from the message */
    struct slice asked;     /* OAUTHBEARER: the requested user, or empty; borrowed */
    struct scram_keys keys; /* SCRAM */
    bool known;             /* the keys belong to an existing user */
    struct bytes auth;      /* SCRAM: the client's header, then AuthMessage so far */
    size_t header_n;
    size_t challenge_at;      /* the server's first message, in auth */
    size_t nonce_at, nonce_n; /* the server's part of the nonce, in auth */
    const char *why;
};

void sasl_begin(struct sasl *s, enum sasl_mechanism m);
void sasl_end(struct sasl *s); /* wipes secrets */

/* Processes a message from the client, and appends any response to `out`. */
enum sasl_next sasl_take(struct sasl *s, struct slice message, struct bytes *out);
/* Call after SASL_LOOK_UP. If !known, the keys are fake (scram_keys_of_nobody), and the login
 * fails at its last step as it would with a wrong password. nonce is 16 to SASL_NONCE_MAX random
 * printable characters other than comma. */
enum sasl_next sasl_found(struct sasl *s, const struct scram_keys *keys, bool known,
                          struct slice nonce, struct bytes *out);
/* Call after SASL_PASSWORD or SASL_TOKEN. `user` is the token's principal, and is ignored for
 * passwords. */
enum sasl_next sasl_checked(struct sasl *s, bool ok, struct slice user, struct bytes *out);

#endif
