/* The input selects a group size and a sequence of its records, and alters their headers. Each step
 * is four bytes: record, position (two bytes) and change. Only an unaltered header may verify, and
 * the cache must agree with verification without it. The input is also parsed as a proof. */
#include "base/check.h"
#include "base/codec.h"
#include "sign/cache.h"

#include <sodium.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { RECORDS_MAX = 40, STEPS_MAX = 16 };

static bool verifies(struct sign_cache *c, struct slice header, const struct sign_record *r,
                     const uint8_t public_key[32])
{
    struct sign_envelope e;
    if (sign_decode(header, &e, NULL) != SIGN_OK || e.path.leaves == 0)
        return false;
    ASSERT(e.path.index < e.path.leaves && e.path.leaves <= SIGN_GROUP_MAX);
    enum sign_status status = sign_verify(&e, r->value, public_key);
    ASSERT(sign_cache_verify(c, &e, r->value, public_key) == status);
    return status == SIGN_OK && sign_check_context(&e, r) == SIGN_OK;
}

static void alter(struct bytes *text, size_t at, uint8_t change)
{
    if (change == 1)
        text->n = at;
    else if (change == 2)
        bytes_add_str(text, "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA");
    else if (change != 0)
        text->p[at] = change;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t public_key[32], secret[64], jti[RECORDS_MAX][SIGN_JTI_BYTES] = {0};
    struct sign_record r[RECORDS_MAX];
    struct bytes header[RECORDS_MAX] = {0}, text = {0};
    if (size == 0)
        return 0;
    size_t n = 1 + (size_t)data[0] % RECORDS_MAX;
    crypto_sign_ed25519_seed_keypair(public_key, secret, (uint8_t[32]){1});
    for (size_t i = 0; i < n; i++) {
        jti[i][0] = (uint8_t)i;
        r[i] = (struct sign_record){.topic = SLICE_LIT("t"), .value = slice_of(jti[i], 1)};
    }
    ASSERT(sign_make_group(r, n, SLICE_LIT("p/k"), secret, 1, (uint8_t *)jti, NULL, 0, header,
                           NULL) == 0);
    struct sign_cache *c = sign_cache_new(NULL);
    for (size_t at = 1; at + 4 <= size && at / 4 < STEPS_MAX; at += 4) {
        size_t i = data[at] % n;
        bytes_clear(&text);
        bytes_add(&text, header[i].p, header[i].n);
        alter(&text, be16_get(data + at + 1) % text.n, data[at + 3]);
        ASSERT(verifies(c, bytes_slice(&text), &r[i], public_key) ==
               slice_eq(bytes_slice(&text), bytes_slice(&header[i])));
    }
    bytes_clear(&text);
    bytes_add(&text, header[0].p,
              (size_t)(slice_find(bytes_slice(&header[0]), '~') - header[0].p) + 1);
    base64url_add(&text, slice_of(data + 1, size - 1));
    ASSERT(verifies(c, bytes_slice(&text), &r[0], public_key) ==
           slice_eq(bytes_slice(&text), bytes_slice(&header[0])));
    sign_cache_free(c);
    bytes_free(&text);
    for (size_t i = 0; i < n; i++)
        bytes_free(&header[i]);
    return 0;
}
