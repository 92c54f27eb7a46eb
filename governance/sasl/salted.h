/* A password salted and hashed over and over: PBKDF2 with HMAC (RFC 8018), which SCRAM calls Hi().
 * OpenSSL's own takes two to three times as long, because each round looks for its hash anew: what
 * a login by password costs, and a new password until it counts. Internal to the room. */
#ifndef SASL_SALTED_H
#define SASL_SALTED_H

#include "sasl/scram.h"

/* By hash, salt and iterations of the keys. */
void salted_password(const struct scram_keys *keys, struct slice password,
                     uint8_t out[SCRAM_KEY_MAX]);

#endif
