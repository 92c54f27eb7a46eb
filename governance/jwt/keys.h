/* Internal to the module: the algorithms, and the keys that each can use. */
#ifndef JWT_KEYS_H
#define JWT_KEYS_H

#include "jwt/jwt.h"

#include <openssl/evp.h>

struct jwt_algorithm {
    const char *name;       /* "RS256" */
    const char *type;       /* the key's "kty" */
    const char *curve;      /* its "crv"; NULL: it has none */
    const char *group;      /* OpenSSL's name of the curve */
    const char *digest;     /* NULL: built into the algorithm */
    size_t coordinate_size; /* ECDSA: size in bytes of r, s, x and y */
    bool pss;
};
const struct jwt_algorithm *jwt_algorithm_find(struct slice name); /* NULL: unsupported */

struct jwt_key {
    char *id; /* "kid"; NULL: it has none */
    size_t id_n;
    const struct jwt_algorithm *only; /* "alg"; NULL: any compatible algorithm */
    const char *type, *curve;         /* as in struct jwt_algorithm */
    EVP_PKEY *key;
};
struct jwt_keys {
    struct jwt_key key[JWT_KEYS_MAX];
    size_t n;
};
bool jwt_key_fits(const struct jwt_key *k, const struct jwt_algorithm *a);

#endif
