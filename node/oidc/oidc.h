/* The issuer of tokens (OpenID Connect): its public keys, brought by a thread of its own, and the
 * question whether a token is good. Who asks never waits for the issuer: while it cannot be reached
 * its last keys count. */
#ifndef OIDC_OIDC_H
#define OIDC_OIDC_H

#include "jwt/jwt.h"

struct oidc;

struct oidc_config {
    const char *issuer;      /* "https://login.example.com/realms/shop" */
    const char *keys;        /* URL or file of its JWK Set; "": as its discovery document says */
    const char *authorities; /* file of those trusted for fetching; NULL or "": the system's */
    const char *token_file;  /* of a bearer token for fetching; NULL or "": none */
    struct jwt_terms terms;
};

/* Begins to fetch. ERR_INVALID: an address that keys must not come from. */
int oidc_start(struct oidc **out, const struct oidc_config *config, struct err *err);
void oidc_stop(struct oidc *o); /* NULL is allowed. Nobody asks any more */

/* Any thread; costs a signature. ERR_DENIED with why; ERR_UNAVAILABLE: no keys yet. A key that is
 * not known is asked for at the issuer, so the same token may pass a moment later. */
int oidc_verify(struct oidc *o, struct slice token, int64_t now_ms, struct jwt_who *out,
                struct err *err);

struct oidc_facts {
    size_t keys;
    int64_t fetched_ms; /* wall clock, when the keys came last; 0: never */
    char problem[256];  /* why the last attempt failed; "": it did not */
    uint64_t accepted, refused;
};
void oidc_facts(struct oidc *o, struct oidc_facts *out);

/* Are keys that come from here those of the issuer? https://, a file, or http:// at this machine.
 */
int oidc_check_source(const char *source, struct err *err);

#endif
