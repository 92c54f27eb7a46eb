/* Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the
 * record header WRIT_SIGNATURE_HEADER. Install it (CMakeLists.txt; then pkg-config writ-sign), or
 * copy this and writ_sign.c into an application; where records are verified, writ_verify.c and
 * writ_scan.[ch] too. They need libsodium alone (cc app.c writ_sign.c -lsodium). Call sodium_init()
 * once before. writ_keys.h finds the keys of a cluster, writ_refusal.h says what to do about
 * refused records. SPDX-License-Identifier: Apache-2.0 */
#ifndef WRIT_SIGN_H
#define WRIT_SIGN_H

#include <stddef.h>
#include <stdint.h>

#define WRIT_SIGNATURE_HEADER "x-jws-signature"
enum { WRIT_SIGNATURE_SIZE = 1025, WRIT_KID_SIZE = 129, WRIT_NAMES_MAX = 16 };
enum { WRIT_GROUP_MAX = 1024, WRIT_GROUP_SIGNATURE_SIZE = 1537 };

struct writ_bytes {
    const void *p; /* NULL: null, which is not the same as empty */
    size_t n;
};

struct writ_header {
    const char *name;
    struct writ_bytes value;
};

/* The record as it is handed to the Kafka client. */
struct writ_record {
    const char *topic;
    struct writ_bytes key, value;
    const struct writ_header *headers; /* in record order */
    size_t headers_n;
};

enum writ_status {
    WRIT_OK,
    WRIT_MALFORMED,
    WRIT_ALGORITHM,
    WRIT_KEY_UNKNOWN,
    WRIT_CONTEXT, /* made for another topic, key or header value */
    WRIT_INVALID, /* does not fit the value and the key */
    /* of writ_keys_verify alone */
    WRIT_MISSING,      /* the record has no signature */
    WRIT_DUPLICATE,    /* it has several */
    WRIT_KEY_INACTIVE, /* the key was not valid when this was signed */
    WRIT_KEY_REVOKED,  /* it had been revoked */
    WRIT_UNAVAILABLE,  /* no node told the keys: nothing is known; try again later */
};

#ifdef __cplusplus
extern "C" {
#endif

/* Reads a JWK (RFC 8037) such as "writ key new --out FILE" writes; 0 when it is not one
 * (writ_key_file.c, writ_scan.[ch]). */
int writ_key_file(const char *path, char kid[WRIT_KID_SIZE], unsigned char secret_key[64]);

/* Writes the header's value, NUL-terminated. kid is "<producer>/<key>"; secret_key is libsodium's
 * (crypto_sign_seed_keypair of the seed, "d" in a JWK); cover names headers that the signature
 * binds. WRIT_MALFORMED: kid and names are too long. Sign when sending: the broker compares times.
 */
enum writ_status writ_sign(const struct writ_record *r, const char *kid,
                           const unsigned char secret_key[64], const char *const *cover,
                           size_t cover_n, char out[WRIT_SIGNATURE_SIZE]);
/* The same with the time and the id given, for tests. */
enum writ_status writ_sign_at(const struct writ_record *r, const char *kid,
                              const unsigned char secret_key[64], const char *const *cover,
                              size_t cover_n, int64_t iat_ms, const unsigned char jti[12],
                              char out[WRIT_SIGNATURE_SIZE]);

/* Writes the header's value for each of n records, with one signature for every WRIT_GROUP_MAX
 * records. The contracts need `signing.groups: allow`. WRIT_MALFORMED: kid and names are too long,
 * or there is no memory. */
enum writ_status writ_sign_many(const struct writ_record *r, size_t n, const char *kid,
                                const unsigned char secret_key[64], const char *const *cover,
                                size_t cover_n, char (*out)[WRIT_GROUP_SIGNATURE_SIZE]);
/* The same with a given time and given ids, 12 bytes for each record. */
enum writ_status writ_sign_many_at(const struct writ_record *r, size_t n, const char *kid,
                                   const unsigned char secret_key[64], const char *const *cover,
                                   size_t cover_n, int64_t iat_ms, const unsigned char *jti,
                                   char (*out)[WRIT_GROUP_SIGNATURE_SIZE]);

/* Hashes a leaf (prefix 0) or an inner node (prefix 1), as in RFC 9162, section 2.1. */
void writ_tree_hash(unsigned char prefix, struct writ_bytes first, struct writ_bytes second,
                    unsigned char out[32]);

/* SHA-256 over topic, key, null-ness and the covered headers (docs/reference/signatures.md, "ctx").
 */
void writ_context(const struct writ_record *r, const char *const *cover, size_t cover_n,
                  unsigned char out[32]);

/* Returns the 32 bytes of the public key that was valid at iat_ms, or NULL. */
typedef const unsigned char *(*writ_find_key)(void *arg, const char *kid, int64_t iat_ms);

/* Judges the header's value (n bytes); WRIT_OK: signed by the key that find returned. */
enum writ_status writ_verify(const struct writ_record *r, const char *signature, size_t n,
                             writ_find_key find, void *arg);

#ifdef __cplusplus
}
#endif
#endif
