/* Signed texts in JOSE's compact form (RFC 7515): header.payload.signature. */
#ifndef JWT_JWS_H
#define JWT_JWS_H

#include "base/json.h"
#include "jwt/keys.h"

struct jws {
    const struct jwt_algorithm *algorithm;
    struct slice key_id; /* p is NULL: it names none */
    struct slice signed_text, payload, signature;
};
extern const struct json_limits jws_json_limits;

/* What it says, not checked; in the text and the arena. ERR_DENIED. */
int jws_read(struct slice text, struct arena *a, struct jws *out, struct err *err);
/* ERR_NOT_FOUND: no key of that name and kind; ERR_DENIED: the signature is wrong. */
int jws_verify(const struct jws *s, const struct jwt_keys *keys, struct err *err);

#endif
