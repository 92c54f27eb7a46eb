/* Format: u8 2, be32 uncompressed length, zstd data. Uncompressed messages begin with 1. */
#include "admin/compress.h"

#include "api/api.h"
#include "base/codec.h"

#include <zstd.h>

enum { SQUEEZED = 2, HEAD_BYTES = 5, EXPANDED_MAX_BYTES = 80 << 20 };

static bool message_is_compressed(struct slice s)
{
    return s.n > HEAD_BYTES && s.p[0] == SQUEEZED;
}

bool message_compress(struct bytes *text)
{
    struct bytes out = {0};
    size_t bound = ZSTD_compressBound(text->n);
    if (text->n > EXPANDED_MAX_BYTES)
        return false;
    bytes_add_u8(&out, SQUEEZED);
    bytes_add_be32(&out, (uint32_t)text->n);
    bytes_reserve(&out, bound);
    size_t n = ZSTD_compress(out.p + HEAD_BYTES, bound, text->p, text->n, 1);
    bool fits = !ZSTD_isError(n) && n + HEAD_BYTES <= API_PASSED_MAX;
    if (fits) {
        out.n += n;
        bytes_free(text);
        *text = out;
    } else {
        bytes_free(&out);
    }
    return fits;
}

bool message_decompress(struct bytes *text)
{
    struct bytes out = {0};
    if (!message_is_compressed(bytes_slice(text)))
        return true;
    size_t size = be32_get(text->p + 1);
    if (size > EXPANDED_MAX_BYTES)
        return false;
    bytes_reserve(&out, size + 1);
    size_t n = ZSTD_decompress(out.p, size, text->p + HEAD_BYTES, text->n - HEAD_BYTES);
    out.n = n == size ? size : 0;
    bytes_free(text);
    *text = out;
    return n == size;
}
