/* The second cookie of a session that began at the issuer. It outlasts the issuer's token, permits
 * nothing but a renewal, and ends with the session's ID. */
#ifndef API_RENEWAL_H
#define API_RENEWAL_H

#include "api/access/seal.h"
#include "api/internal.h"

struct renewal {
    uint64_t session;
    int64_t due_ms, expires_ms; /* Unix time */
    bool has_groups;
    const char *principal, *name, *refresh_token; /* the last two may be empty */
};

/* False if the request has no valid cookie. The texts are in the arena. */
bool renewal_read(const struct api_ctx *x, struct arena *a, struct renewal *out);
/* Sets the cookie. Empties a refresh token that does not fit into it. */
void renewal_write(struct api_ctx *x, struct renewal *r, int64_t now_ms,
                   const uint8_t nonce[SEAL_NONCE_BYTES]);

#endif
