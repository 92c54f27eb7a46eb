/* JSON Web Signatures in compact serialization (RFC 7515): header.payload.signature. */
#ifndef JWT_JWS_H
#define JWT_JWS_H

#include "base/json.h"
#include "jwt/keys.h"

struct jws {
    const struct jwt_algorithm *algorithm;
    struct slice key_id; /* p is NULL if there is no key ID */
    struct slice signed_text, payload, signature;
};
extern const struct json_limits jws_json_limits;

/* Parses without verifying. The result points into the text and the arena. Fails with
 * ERR_DENIED. */
int jws_read(struct slice text, struct arena *a, struct jws *out, struct err *err);
/* ERR_NOT_FOUND: no key has that ID and type; ERR_DENIED: the signature is wrong. */
int jws_verify(const struct jws *s, const struct jwt_keys *keys, struct err *err);

#endif
