/* Logins, from the server's side: PLAIN (RFC 4616), SCRAM-SHA-256 and -512 (RFC 5802, RFC 7677),
 * OAUTHBEARER (RFC 7628). One struct sasl is one login: messages in, messages out, and a word for
 * what the caller must do next. Pure: credentials, nonces and costly checks are the caller's. */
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
    SASL_USER_MAX = 127,     /* bytes of a user's name: a principal */
    SASL_PASSWORD_MAX = 512, /* bytes */
    SASL_SCRAM_MAX = 1024,   /* bytes of one of SCRAM's messages */
    SASL_NONCE_MAX = 64,     /* of the server's own part */
};

const char *sasl_mechanism_name(enum sasl_mechanism m); /* "SCRAM-SHA-256" */
bool sasl_mechanism_find(struct slice name, enum sasl_mechanism *m);
/* 1 to SASL_USER_MAX bytes of UTF-8 without control characters. */
bool sasl_user_ok(struct slice name);

enum sasl_next {
    SASL_ANSWER,   /* `out` goes to the client, which then speaks again */
    SASL_LOOK_UP,  /* SCRAM: call sasl_found with the keys of `user` */
    SASL_PASSWORD, /* PLAIN: is `secret` the password of `user`? Costly. Then sasl_checked */
    SASL_TOKEN,    /* OAUTHBEARER: is `secret` a valid token? Costly. Then sasl_checked */
    SASL_DONE,     /* `user` has logged in; `out` goes to the client, also when it is empty */
    SASL_FAILED,   /* `why` may be told to the client: it says nothing of users or passwords */
};

struct sasl {
    enum sasl_mechanism mechanism;
    int step;
    char user[SASL_USER_MAX + 1]; /* who wants to be in; of OAUTHBEARER set by sasl_checked */
    size_t user_n;
    struct slice secret; /* password or token: inside the message, valid as long as that */
    struct slice asked;  /* OAUTHBEARER: the user that the client wants to be, or empty; likewise */
    struct scram_keys keys; /* SCRAM */
    bool known;             /* they are of a user who exists */
    struct bytes auth;      /* SCRAM: the client's header, then AuthMessage as far as it has come */
    size_t header_n;
    size_t challenge_at;      /* the server's first message, in auth */
    size_t nonce_at, nonce_n; /* the server's part of the nonce, in auth */
    const char *why;
};

void sasl_begin(struct sasl *s, enum sasl_mechanism m);
void sasl_end(struct sasl *s); /* wipes what is secret */

/* A message of the client. `out` is appended to. */
enum sasl_next sasl_take(struct sasl *s, struct slice message, struct bytes *out);
/* After SASL_LOOK_UP. !known: the keys are those of nobody (scram_keys_of_nobody), and the login
 * fails at its end as with a wrong password. nonce: 16 to SASL_NONCE_MAX random printable
 * characters, no comma. */
enum sasl_next sasl_found(struct sasl *s, const struct scram_keys *keys, bool known,
                          struct slice nonce, struct bytes *out);
/* After SASL_PASSWORD and SASL_TOKEN. user: whom the token names; else not looked at. */
enum sasl_next sasl_checked(struct sasl *s, bool ok, struct slice user, struct bytes *out);

#endif
