/* Base64 (RFC 4648): in constant time by libsodium, and otherwise by OpenSSL. These functions need
 * neither library to be initialized. */
#include "base/base64.h"

#include "base/ascii.h"
#include "base/check.h"
#include "base/minmax.h"

#include <openssl/evp.h>
#include <sodium/utils.h>

/* ---- In constant time ---- */

static void base64_encode(struct bytes *out, struct slice in, int variant)
{
    if (in.n == 0)
        return;
    size_t size = sodium_base64_encoded_len(in.n, variant); /* with a terminating NUL */
    bytes_reserve(out, size);
    sodium_bin2base64((char *)out->p + out->n, size, in.p, in.n, variant);
    out->n += size - 1;
}

void base64url_add(struct bytes *out, struct slice in)
{
    base64_encode(out, in, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

void base64_add_secret(struct bytes *out, struct slice in)
{
    base64_encode(out, in, sodium_base64_VARIANT_ORIGINAL);
}

static bool base64_decode(struct slice in, int variant, uint8_t *out, size_t out_cap, size_t *out_n)
{
    if (in.n == 0) {
        *out_n = 0;
        return true;
    }
    /* Where char is signed, libsodium 1.0.18 reads every byte above 127 as the digit 63. */
    if (out_cap == 0 || !is_ascii(in))
        return false;
    size_t n;
    if (sodium_base642bin(out, out_cap, (const char *)in.p, in.n, NULL, &n, NULL, variant) != 0)
        return false;
    ASSERT(n <= out_cap);
    *out_n = n;
    return true;
}

bool base64url_get(struct slice in, uint8_t *out, size_t out_cap, size_t *out_n)
{
    return base64_decode(in, sodium_base64_VARIANT_URLSAFE_NO_PADDING, out, out_cap, out_n);
}

/* Reserves only what the text yields and one byte more, so that a caller can provide a buffer that
 * never grows, and an empty result is not NULL. Returns the number of digits. */
static size_t reserve_decoded(struct slice in, struct bytes *out)
{
    size_t digits = in.n;
    while (digits > 0 && in.n - digits < 2 && in.p[digits - 1] == '=')
        digits--;
    bytes_reserve(out, digits * 3 / 4 + 1);
    return digits;
}

bool base64_get_secret(struct slice in, struct bytes *out)
{
    if (in.n % 4 != 0)
        return false;
    size_t size = reserve_decoded(in, out) * 3 / 4, n;
    if (!base64_decode(in, sodium_base64_VARIANT_ORIGINAL, out->p + out->n, size, &n))
        return false;
    out->n += n;
    return true;
}

/* ---- In variable time ---- */

enum { STEP_GROUPS = 1024 }; /* of 3 bytes or 4 digits, for one call of OpenSSL */

void base64_add(struct bytes *out, struct slice in)
{
    if (in.n > 0)
        bytes_reserve(out, (in.n + 2) / 3 * 4 + 1); /* with a terminating NUL */
    for (size_t at = 0, n; at < in.n; at += n) {
        n = min_u64(in.n - at, (size_t)3 * STEP_GROUPS);
        out->n += (size_t)EVP_EncodeBlock(out->p + out->n, in.p + at, (int)n);
    }
}

static void replace_all(uint8_t *p, size_t n, uint8_t from, uint8_t to)
{
    for (const uint8_t *end = p + n; (p = memchr(p, from, (size_t)(end - p))) != NULL;)
        *p++ = to;
}

void base64url_add_public(struct bytes *out, struct slice in)
{
    size_t start = out->n;
    if (in.n == 0)
        return;
    base64_add(out, in);
    out->n = start + (in.n * 4 + 2) / 3;
    replace_all(out->p + start, out->n - start, '+', '-');
    replace_all(out->p + start, out->n - start, '/', '_');
}

/* Decodes digits without padding, of which `out` takes in.n * 3 / 4 bytes. OpenSSL reads '=' as a
 * digit anywhere, and skips white space at either end, which shortens its result. */
static bool decode_digits(struct slice in, uint8_t *out)
{
    size_t whole = in.n / 4 * 4, rest = in.n % 4;
    uint8_t last[4] = {'A', 'A', 'A', 'A'}, decoded[3];
    if (rest == 1 || slice_find(in, '='))
        return false;
    for (size_t at = 0, n; at < whole; at += n) {
        n = min_u64(whole - at, (size_t)4 * STEP_GROUPS);
        if (EVP_DecodeBlock(out + at / 4 * 3, in.p + at, (int)n) != (int)(n / 4 * 3))
            return false;
    }
    if (rest == 0)
        return true;
    memcpy(last, in.p + whole, rest);
    if (EVP_DecodeBlock(decoded, last, sizeof last) != sizeof decoded || decoded[rest - 1] != 0)
        return false;
    memcpy(out + whole / 4 * 3, decoded, rest - 1);
    return true;
}

bool base64_get(struct slice in, struct bytes *out)
{
    if (in.n % 4 != 0)
        return false;
    in.n = reserve_decoded(in, out);
    if (!decode_digits(in, out->p + out->n))
        return false;
    out->n += in.n * 3 / 4;
    return true;
}

bool base64url_get_public(struct slice in, uint8_t *out, size_t out_cap, size_t *out_n)
{
    uint8_t digit[4 * STEP_GROUPS];
    if (in.n * 3 / 4 > out_cap || slice_find(in, '+') || slice_find(in, '/'))
        return false;
    for (size_t at = 0, n; at < in.n; at += n) {
        n = min_u64(in.n - at, sizeof digit);
        memcpy(digit, in.p + at, n);
        replace_all(digit, n, '-', '+');
        replace_all(digit, n, '_', '/');
        if (!decode_digits(slice_of(digit, n), out + at / 4 * 3))
            return false;
    }
    *out_n = in.n * 3 / 4;
    return true;
}
