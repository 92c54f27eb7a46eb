#include "tier/correction.h"

#include "base/check.h"
#include "base/codec.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

void correction_code(struct slice data, uint8_t out[CORRECTION_CODE_BYTES])
{
    uint64_t sum = 0, weighted = 0;
    for (size_t i = 0; i < data.n; i++) {
        sum += data.p[i];
        weighted += (uint64_t)i * data.p[i];
    }
    be64_put(out, sum);
    be64_put(out + 8, weighted);
}

/* A byte at position i that has lost d lowers the first sum by d, and the second by d * i. */
bool correction_apply(uint8_t *data, size_t n, const uint8_t code[CORRECTION_CODE_BYTES])
{
    uint8_t actual[CORRECTION_CODE_BYTES];
    correction_code(slice_of(data, n), actual);
    int64_t lost = (int64_t)(be64_get(code) - be64_get(actual));
    int64_t weighted = (int64_t)(be64_get(code + 8) - be64_get(actual + 8));
    if (lost == 0 || lost < -UINT8_MAX || lost > UINT8_MAX || weighted == INT64_MIN)
        return false;
    int64_t position = weighted / lost;
    if (weighted % lost != 0 || position < 0 || (uint64_t)position >= n)
        return false;
    int64_t original = data[position] + lost;
    if (original < 0 || original > UINT8_MAX)
        return false;
    data[position] = (uint8_t)original;
    return true;
}

/* Whether the bytes that `prefix` has hashed, followed by `rest`, have this digest. */
static bool completes_digest(const EVP_MD_CTX *prefix, EVP_MD_CTX *work, struct slice rest,
                             const uint8_t *sha256)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    bool is_hashed = EVP_MD_CTX_copy_ex(work, prefix) == 1 &&
                     EVP_DigestUpdate(work, rest.p, rest.n) == 1 &&
                     EVP_DigestFinal_ex(work, digest, NULL) == 1;
    ASSERT(is_hashed);
    return memcmp(digest, sha256, sizeof digest) == 0;
}

bool correction_search(uint8_t *data, size_t n, const uint8_t *sha256)
{
    EVP_MD_CTX *prefix = EVP_MD_CTX_new(), *work = EVP_MD_CTX_new();
    bool is_hashed = prefix && work && EVP_DigestInit_ex(prefix, EVP_sha256(), NULL) == 1;
    bool is_found = false;
    for (size_t i = 0; is_hashed && i < n && !is_found; i++) {
        for (unsigned bit = 0; bit < 8 && !is_found; bit++) {
            data[i] ^= (uint8_t)(1U << bit);
            is_found = completes_digest(prefix, work, slice_of(data + i, n - i), sha256);
            if (!is_found)
                data[i] ^= (uint8_t)(1U << bit);
        }
        is_hashed = EVP_DigestUpdate(prefix, data + i, 1) == 1;
    }
    ASSERT(is_hashed);
    EVP_MD_CTX_free(prefix);
    EVP_MD_CTX_free(work);
    return is_found;
}
