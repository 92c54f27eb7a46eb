/* Base64 (RFC 4648), by libsodium. These functions need no sodium_init. */
#include "base/ascii.h"
#include "base/check.h"
#include "base/codec.h"

#include <sodium/utils.h>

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

void base64_add(struct bytes *out, struct slice in)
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

bool base64_get(struct slice in, struct bytes *out)
{
    if (in.n % 4 != 0)
        return false;
    /* Reserves only what the text yields and one byte more, so that a caller can provide a buffer
     * that never grows, and an empty result is not NULL. */
    size_t size = in.n / 4 * 3, n;
    for (size_t i = 1; i <= 2 && in.n > 0 && in.p[in.n - i] == '='; i++)
        size--;
    bytes_reserve(out, size + 1);
    if (!base64_decode(in, sodium_base64_VARIANT_ORIGINAL, out->p + out->n, size, &n))
        return false;
    out->n += n;
    return true;
}
