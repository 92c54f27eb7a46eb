/* The keys that SCRAM (RFC 5802, RFC 7677) stores for a password, and how they are derived and
 * compared. Pure; salts come from the caller. */
#ifndef SASL_SCRAM_H
#define SASL_SCRAM_H

#include "base/slice.h"

enum scram_hash { /* with the codes of Kafka's requests 50 and 51 */
                  SCRAM_SHA_256 = 1,
                  SCRAM_SHA_512 = 2,
};

enum {
    SCRAM_KEY_MAX = 64,
    SCRAM_SALT_MAX = 128,
    SCRAM_ITERATIONS_MIN = 4096,  /* Kafka's minimum */
    SCRAM_ITERATIONS_MAX = 16384, /* Kafka's maximum; bounds the cost of a PLAIN login */
    SCRAM_NEW_SALT_BYTES = 24,
};

/* These keys do not suffice to log in, but they allow guessing passwords offline. Keep them as
 * secret as a password hash. */
struct scram_keys {
    enum scram_hash hash;
    int32_t iterations;
    uint8_t salt[SCRAM_SALT_MAX];
    size_t salt_n;
    uint8_t stored_key[SCRAM_KEY_MAX]; /* scram_key_bytes are used */
    uint8_t server_key[SCRAM_KEY_MAX];
};

size_t scram_key_bytes(enum scram_hash hash); /* 32 or 64; 0 for an unknown hash */

/* Expensive: one hash per iteration. As in Kafka, the password is used byte for byte, because
 * SASLprep would change some passwords. The hash, iterations and salt must be set. */
void scram_keys_of_password(struct scram_keys *keys, struct slice password);
/* Derives the keys from the salted password, which Kafka's clients send instead. Returns false
 * if its length is not that of the hash. */
bool scram_keys_of_salted(struct scram_keys *keys, struct slice salted);
/* Does the password produce these keys? Expensive. */
bool scram_password_is(const struct scram_keys *keys, struct slice password);
/* Creates fake keys for a user who does not exist. The salt is always the same for a name, so
 * that a client cannot tell whether the user exists. */
void scram_keys_of_nobody(struct scram_keys *keys, enum scram_hash hash, struct slice secret,
                          struct slice user);

void scram_hmac(enum scram_hash hash, struct slice key, struct slice text,
                uint8_t out[SCRAM_KEY_MAX]);
/* Does the client's proof show that it knows the password? */
bool scram_proof_is(const struct scram_keys *keys, struct slice auth_message, struct slice proof);

#endif
