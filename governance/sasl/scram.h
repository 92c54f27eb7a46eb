/* What SCRAM (RFC 5802, RFC 7677) keeps of a password, and how it is made and compared. Pure; salts
 * come from the caller. */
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
    SCRAM_ITERATIONS_MIN = 4096,  /* as Kafka allows */
    SCRAM_ITERATIONS_MAX = 16384, /* likewise: each PLAIN login costs the server so many */
    SCRAM_NEW_SALT_BYTES = 24,
};

/* Nobody can log in with it, but whoever has it can try passwords: it is as secret as a hash. */
struct scram_keys {
    enum scram_hash hash;
    int32_t iterations;
    uint8_t salt[SCRAM_SALT_MAX];
    size_t salt_n;
    uint8_t stored_key[SCRAM_KEY_MAX]; /* scram_key_bytes of it */
    uint8_t server_key[SCRAM_KEY_MAX];
};

size_t scram_key_bytes(enum scram_hash hash); /* 32, 64; 0: there is no such hash */

/* Costly: as many hashes as there are iterations. The password is taken as it is, byte for byte, as
 * Kafka does: SASLprep would make another one of some. Pre: hash, iterations and salt are set. */
void scram_keys_of_password(struct scram_keys *keys, struct slice password);
/* The same from what Kafka's clients send instead: the salted password. False: it has not the
 * length of the hash. */
bool scram_keys_of_salted(struct scram_keys *keys, struct slice salted);
/* Costly. Does the password give these keys? */
bool scram_password_is(const struct scram_keys *keys, struct slice password);
/* Of a user who does not exist: always the same salt, so that nobody sees the difference. */
void scram_keys_of_nobody(struct scram_keys *keys, enum scram_hash hash, struct slice secret,
                          struct slice user);

void scram_hmac(enum scram_hash hash, struct slice key, struct slice text,
                uint8_t out[SCRAM_KEY_MAX]);
/* Does the client's proof show that it knows the password? */
bool scram_proof_is(const struct scram_keys *keys, struct slice auth_message, struct slice proof);

#endif
