/* Verifies tokens of an OpenID Connect issuer. A dedicated thread fetches the issuer's public
 * keys, so callers never wait for the issuer. While it is unreachable, its last keys remain in
 * use. */
#ifndef OIDC_OIDC_H
#define OIDC_OIDC_H

#include "base/metrics.h"
#include "jwt/jwt.h"

struct oidc;

struct oidc_config {
    const char *issuer;      /* "https://login.example.com/realms/shop" */
    const char *keys;        /* JWK Set URL or file; "": use discovery */
    const char *authorities; /* CA file for fetching; NULL or "": system CAs */
    const char *token_file;  /* bearer token for fetching; NULL or "": none */
    struct jwt_terms terms;
};

/* Starts fetching keys. Returns ERR_INVALID if the address is not an allowed key source. */
int oidc_start(struct oidc **out, const struct oidc_config *config, struct err *err);
void oidc_stop(struct oidc *o); /* accepts NULL; no calls may follow */

/* Callable from any thread; costs one signature check. Returns ERR_DENIED with a reason, or
 * ERR_UNAVAILABLE if there are no keys yet. An unknown key triggers a fetch, so the same token
 * may be accepted a moment later. */
int oidc_verify(struct oidc *o, struct slice token, int64_t now_ms, struct jwt_who *out,
                struct err *err);
/* For a sign-in, which tries several tokens: a rejection is neither logged nor counted. See
 * jwt_verify_id. */
int oidc_verify_id(struct oidc *o, struct slice token, const char *client_id, int64_t now_ms,
                   struct jwt_who *out, struct err *err);

struct oidc_facts {
    size_t keys;
    int64_t fetched_ms; /* wall clock of the last successful fetch; 0: never */
    char problem[256];  /* why the last fetch failed; "" if it did not */
    uint64_t accepted, refused;
    char token_endpoint[1024]; /* from the discovery document; "" if it is not known */
};
void oidc_facts(struct oidc *o, struct oidc_facts *out);
void oidc_metrics(struct oidc *o, struct metric_set *out);

/* Checks that a key source can be trusted: it must be https://, a file, or http:// on loopback. */
int oidc_check_source(const char *source, struct err *err);

#endif
