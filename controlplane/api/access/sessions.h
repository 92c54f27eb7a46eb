/* The routes of browser sessions (docs/how-to/use-the-console.md). */
#ifndef API_SESSIONS_H
#define API_SESSIONS_H

#include "api/access/renewal.h"
#include "api/internal.h"

/* caller.c: makes *c the sealed caller, if that is still valid. */
bool api_enter_sealed(const struct api_ctx *x, enum seal_purpose purpose, struct slice text,
                      struct caller *c);

/* sessions_state.c: what a new session needs of its request, which may be gone by then. */
struct session_seed {
    int64_t now_ms;
    uint8_t random[SEAL_NONCE_BYTES + 4];
    bool has_renewal_cookie;
    struct renewal renewal; /* at the issuer; its session is 0 unless one is being renewed */
};
struct session_seed *session_keep_seed(const struct api_ctx *x, struct arena *a);
/* Gives x->caller its ID and an expiry, and seals it. Returns false after responding. */
bool session_seal(struct api_ctx *x, const struct session_seed *seed, enum seal_purpose purpose,
                  int64_t lifetime_ms, struct bytes *out);
void session_put_expiry(struct json_writer *w, int64_t ms);
/* Responds with a new session for x->caller. */
void session_respond(struct api_ctx *x, const struct session_seed *seed);
/* sessions_issuer.c: continues a sign-in with the issuer's response. */
void session_redeem_code(struct api_ctx *x, const char *code, struct slice state);
void session_renew(struct api_ctx *x);

/* permissions.c: writes an array. */
void api_put_administrators(struct api_ctx *x, const struct access_rules *rules,
                            struct json_writer *w);

#endif
