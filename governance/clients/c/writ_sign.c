#define _POSIX_C_SOURCE 200809L /* clock_gettime */
#include "writ_sign.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define B64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
enum { PROTECTED_MAX = 512 };

static void lp(crypto_hash_sha256_state *h, const void *p, size_t n)
{
    uint32_t v = p == NULL ? UINT32_MAX : (uint32_t)n;
    unsigned char b[4] = {(unsigned char)(v >> 24), (unsigned char)(v >> 16),
                          (unsigned char)(v >> 8), (unsigned char)v};
    crypto_hash_sha256_update(h, b, 4);
    if (p != NULL)
        crypto_hash_sha256_update(h, p, n);
}

void writ_context(const struct writ_record *r, const char *const *cover, size_t cover_n,
                  unsigned char out[32])
{
    crypto_hash_sha256_state h;
    crypto_hash_sha256_init(&h);
    crypto_hash_sha256_update(&h, (const unsigned char *)"ctx1", 4);
    lp(&h, r->topic, strlen(r->topic));
    lp(&h, r->key.p, r->key.n);
    crypto_hash_sha256_update(&h, (const unsigned char *)(r->value.p == NULL ? "\1" : "\0"), 1);
    for (size_t i = 0; i < cover_n; i++) {
        uint32_t count = 0;
        lp(&h, cover[i], strlen(cover[i]));
        for (size_t k = 0; k < r->headers_n; k++)
            count += strcmp(r->headers[k].name, cover[i]) == 0;
        unsigned char b[4] = {0, 0, (unsigned char)(count >> 8), (unsigned char)count};
        crypto_hash_sha256_update(&h, b, 4);
        for (size_t k = 0; k < r->headers_n; k++)
            if (strcmp(r->headers[k].name, cover[i]) == 0)
                lp(&h, r->headers[k].value.p, r->headers[k].value.n);
    }
    crypto_hash_sha256_final(&h, out);
}

/* protected "." value in one piece, for libsodium; NULL without memory. */
static unsigned char *message(const char *head, size_t head_n, struct writ_bytes value, size_t *n)
{
    unsigned char *m = malloc(head_n + 1 + value.n);
    if (m == NULL)
        return NULL;
    memcpy(m, head, head_n);
    m[head_n] = '.';
    if (value.n > 0)
        memcpy(m + head_n + 1, value.p, value.n);
    *n = head_n + 1 + value.n;
    return m;
}

/* A bounded string: what does not fit is counted and not written. */
struct text {
    char p[PROTECTED_MAX + 1];
    size_t n;
};

static void put(struct text *t, const char *s, size_t n)
{
    if (t->n + n < sizeof t->p)
        memcpy(t->p + t->n, s, n);
    t->n += n;
}

static void put_quoted(struct text *t, const char *s)
{
    char escaped[8];
    put(t, "\"", 1);
    for (; *s != '\0'; s++) {
        if (*s == '"' || *s == '\\')
            put(t, "\\", 1);
        if ((unsigned char)*s < 0x20)
            put(t, escaped, (size_t)snprintf(escaped, sizeof escaped, "\\u%04x", *s));
        else
            put(t, s, 1);
    }
    put(t, "\"", 1);
}

/* What both versions have in the protected header, and the key that signs it. */
struct signing {
    const char *kid;
    const unsigned char *secret_key;
    const char *const *cover;
    size_t cover_n;
    int64_t iat_ms;
};

/* `own` holds the members that only one version has. */
static enum writ_status jws(const struct signing *s, const char *crit, const char *own,
                            struct writ_bytes payload, char out[WRIT_SIGNATURE_SIZE])
{
    unsigned char sig[64], *m;
    struct text json = {.n = 0};
    char part[160];
    size_t n;
    if (s->cover_n > WRIT_NAMES_MAX || strlen(s->kid) >= WRIT_KID_SIZE)
        return WRIT_MALFORMED;
    put(&json, part,
        (size_t)snprintf(part, sizeof part,
                         "{\"alg\":\"EdDSA\",\"b64\":false,\"crit\":%s,\"kid\":", crit));
    put_quoted(&json, s->kid);
    put(&json, part,
        (size_t)snprintf(part, sizeof part, ",\"iat\":%lld,%s", (long long)s->iat_ms, own));
    for (size_t i = 0; i < s->cover_n; i++) {
        put(&json, i == 0 ? ",\"sh\":[" : ",", i == 0 ? 7 : 1);
        put_quoted(&json, s->cover[i]);
    }
    put(&json, s->cover_n > 0 ? "]}" : "}", s->cover_n > 0 ? 2 : 1);
    if (json.n > PROTECTED_MAX)
        return WRIT_MALFORMED;
    sodium_bin2base64(out, WRIT_SIGNATURE_SIZE, (unsigned char *)json.p, json.n, B64);
    if ((m = message(out, strlen(out), payload, &n)) == NULL)
        return WRIT_MALFORMED;
    crypto_sign_detached(sig, NULL, m, n, s->secret_key);
    free(m);
    n = strlen(out);
    memcpy(out + n, "..", 2);
    sodium_bin2base64(out + n + 2, WRIT_SIGNATURE_SIZE - n - 2, sig, sizeof sig, B64);
    return WRIT_OK;
}

static int64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

enum writ_status writ_sign_at(const struct writ_record *r, const char *kid,
                              const unsigned char secret_key[64], const char *const *cover,
                              size_t cover_n, int64_t iat_ms, const unsigned char jti[12],
                              char out[WRIT_SIGNATURE_SIZE])
{
    const struct signing s = {kid, secret_key, cover, cover_n, iat_ms};
    unsigned char ctx[32];
    char id[17], c[44], own[96];
    if (cover_n > WRIT_NAMES_MAX)
        return WRIT_MALFORMED;
    writ_context(r, cover, cover_n, ctx);
    (void)snprintf(own, sizeof own, "\"jti\":\"%.16s\",\"ctx\":\"%.43s\"",
                   sodium_bin2base64(id, sizeof id, jti, 12, B64),
                   sodium_bin2base64(c, sizeof c, ctx, 32, B64));
    return jws(&s, "[\"b64\"]", own, r->value, out);
}

enum writ_status writ_sign(const struct writ_record *r, const char *kid,
                           const unsigned char secret_key[64], const char *const *cover,
                           size_t cover_n, char out[WRIT_SIGNATURE_SIZE])
{
    unsigned char jti[12];
    randombytes_buf(jti, sizeof jti);
    return writ_sign_at(r, kid, secret_key, cover, cover_n, now_ms(), jti, out);
}

void writ_tree_hash(unsigned char prefix, struct writ_bytes first, struct writ_bytes second,
                    unsigned char out[32])
{
    crypto_hash_sha256_state h;
    crypto_hash_sha256_init(&h);
    crypto_hash_sha256_update(&h, &prefix, 1);
    crypto_hash_sha256_update(&h, first.p, first.n);
    if (second.n > 0)
        crypto_hash_sha256_update(&h, second.p, second.n);
    crypto_hash_sha256_final(&h, out);
}

struct member {
    unsigned char node[32]; /* of the current level, at this index */
    unsigned char proof[46 + 320];
    size_t proof_n;
};

/* Appends each member's path to its proof, and leaves the root in m[0].node. */
static void build_tree(struct member *m, size_t n)
{
    for (size_t level = 0, width = n; width > 1; level++, width = (width + 1) / 2) {
        for (size_t i = 0; i < n; i++) {
            size_t sibling = (i >> level) ^ 1;
            if (sibling < width) {
                memcpy(m[i].proof + m[i].proof_n, m[sibling].node, 32);
                m[i].proof_n += 32;
            }
        }
        for (size_t i = 0; i + 1 < width; i += 2)
            writ_tree_hash(1, (struct writ_bytes){m[i].node, 32},
                           (struct writ_bytes){m[i + 1].node, 32}, m[i / 2].node);
        if (width % 2 != 0)
            memcpy(m[width / 2].node, m[width - 1].node, 32);
    }
}

static enum writ_status sign_group(const struct signing *s, const struct writ_record *r, size_t n,
                                   const unsigned char *jti, char (*out)[WRIT_GROUP_SIGNATURE_SIZE])
{
    char own[32], head[WRIT_SIGNATURE_SIZE];
    struct member *m = calloc(n, sizeof *m);
    if (m == NULL)
        return WRIT_MALFORMED;
    for (size_t i = 0; i < n; i++) {
        m[i].proof[0] = (unsigned char)(i >> 8);
        m[i].proof[1] = (unsigned char)i;
        memcpy(m[i].proof + 2, jti + 12 * i, 12);
        writ_context(&r[i], s->cover, s->cover_n, m[i].proof + 14);
        m[i].proof_n = 46;
        writ_tree_hash(0, (struct writ_bytes){m[i].proof + 2, 44}, r[i].value, m[i].node);
    }
    build_tree(m, n);
    (void)snprintf(own, sizeof own, "\"leaves\":%u", (unsigned)n);
    enum writ_status status =
        jws(s, "[\"b64\",\"leaves\"]", own, (struct writ_bytes){m[0].node, 32}, head);
    for (size_t i = 0; status == WRIT_OK && i < n; i++) {
        size_t at = (size_t)snprintf(out[i], sizeof out[i], "%s~", head);
        sodium_bin2base64(out[i] + at, sizeof out[i] - at, m[i].proof, m[i].proof_n, B64);
    }
    free(m);
    return status;
}

enum writ_status writ_sign_many_at(const struct writ_record *r, size_t n, const char *kid,
                                   const unsigned char secret_key[64], const char *const *cover,
                                   size_t cover_n, int64_t iat_ms, const unsigned char *jti,
                                   char (*out)[WRIT_GROUP_SIGNATURE_SIZE])
{
    const struct signing s = {kid, secret_key, cover, cover_n, iat_ms};
    enum writ_status status = cover_n > WRIT_NAMES_MAX ? WRIT_MALFORMED : WRIT_OK;
    for (size_t at = 0; status == WRIT_OK && at < n; at += WRIT_GROUP_MAX)
        status = sign_group(&s, r + at, n - at < WRIT_GROUP_MAX ? n - at : WRIT_GROUP_MAX,
                            jti + 12 * at, out + at);
    return status;
}

enum writ_status writ_sign_many(const struct writ_record *r, size_t n, const char *kid,
                                const unsigned char secret_key[64], const char *const *cover,
                                size_t cover_n, char (*out)[WRIT_GROUP_SIGNATURE_SIZE])
{
    unsigned char *jti = calloc(n + 1, 12);
    if (jti == NULL)
        return WRIT_MALFORMED;
    randombytes_buf(jti, 12 * n);
    enum writ_status status =
        writ_sign_many_at(r, n, kid, secret_key, cover, cover_n, now_ms(), jti, out);
    free(jti);
    return status;
}
