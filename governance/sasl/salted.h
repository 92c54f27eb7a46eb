/* PBKDF2 with HMAC (RFC 8018), which SCRAM calls Hi(). OpenSSL's implementation takes two to
 * three times as long, because it looks up the hash again in each round. This function
 * determines the cost of a password login, and the time until a new password takes effect.
 * Internal to the module. */
#ifndef SASL_SALTED_H
#define SASL_SALTED_H

#include "sasl/scram.h"

/* Uses the hash, salt and iterations in `keys`. */
void salted_password(const struct scram_keys *keys, struct slice password,
                     uint8_t out[SCRAM_KEY_MAX]);

#endif
