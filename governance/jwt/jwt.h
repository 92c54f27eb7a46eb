/* JSON Web Tokens (RFC 7519) of an issuer, judged with its public keys (RFC 7515, 7517, 7518,
 * 8037). Signatures only: RS, PS, ES of 256, 384 and 512 bits, and EdDSA with Ed25519. "none" and
 * algorithms with a shared secret are none of them. */
#ifndef JWT_JWT_H
#define JWT_JWT_H

#include "base/err.h"
#include "base/slice.h"

enum {
    JWT_PRINCIPAL_MAX = 127,     /* bytes */
    JWT_TOKEN_MAX_BYTES = 16384, /* as much as a request's head may have */
    JWT_KEYS_MAX_BYTES = 262144, /* of an issuer's document */
    JWT_KEYS_MAX = 64,
};

/* ---- The issuer's keys ---- */

struct jwt_keys;
/* A JWK Set. Keys of other kinds or uses, and weak ones, are passed over; ERR_INVALID: it is no
 * such document, or none is left. */
int jwt_keys_read(struct slice text, struct jwt_keys **out, struct err *err);
void jwt_keys_free(struct jwt_keys *k); /* NULL is allowed */
size_t jwt_keys_count(const struct jwt_keys *k);

/* ---- What a token must say ---- */

/* Immutable, for any number of threads; whoever holds it drops it. */
struct jwt_rules;
struct jwt_terms {
    const char *issuer;   /* exactly the claim "iss" */
    const char *audience; /* is the claim "aud", or in it */
    /* NULL: "aud". With another claim, `audience` is a list with commas, of which one must match.
     */
    const char *audience_claim;
    const char *claim; /* whose text is the principal: "sub" */
    const char *scope; /* a word that "scope" or "scp" must have; "": none */
    int64_t clock_skew_ms;
};
/* Takes the keys; copies the texts. */
struct jwt_rules *jwt_rules_new(const struct jwt_terms *terms, struct jwt_keys *keys);
struct jwt_rules *jwt_rules_hold(struct jwt_rules *r);
void jwt_rules_drop(struct jwt_rules *r); /* NULL is allowed */

struct jwt_who {
    char principal[JWT_PRINCIPAL_MAX + 1]; /* UTF-8 without control characters */
    int64_t expires_ms;                    /* the claim "exp" */
};
/* Costly: a signature. ERR_NOT_FOUND: it names a key that is not in the rules, perhaps a new one;
 * ERR_DENIED: it does not pass. The message says why, and nothing that is secret. */
int jwt_verify(const struct jwt_rules *rules, struct slice token, int64_t now_ms,
               struct jwt_who *out, struct err *err);

#endif
