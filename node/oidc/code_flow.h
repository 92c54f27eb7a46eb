/* The issuer's side of the authorization code flow with PKCE (RFC 6749, 4.1; RFC 7636). Both
 * functions block, and contact only the endpoints in the issuer's discovery document. */
#ifndef OIDC_CODE_FLOW_H
#define OIDC_CODE_FLOW_H

#include "base/bytes.h"
#include "base/err.h"

struct code_client {
    const char *issuer, *authorities;
    const char *id, *scope, *redirect_uri;
    const char *secret_file; /* "": a public client */
};

struct code_tokens {
    struct bytes access, id; /* owned; either may be empty. They have not been verified. */
};

/* Appends the URL at which a browser signs in. The challenge is also its `state`. */
int code_flow_url(const struct code_client *c, const char *challenge, struct bytes *url,
                  struct err *err);
/* Exchanges the code for tokens. ERR_DENIED: the issuer has rejected it. */
int code_flow_redeem(const struct code_client *c, const char *code, const char *verifier,
                     struct code_tokens *out, struct err *err);

#endif
