#include "documents/yaml_read.h"

#include "base/codec.h"
#include "base/json_text.h"

/* Surrogates (U+D800 to U+DFFF) are temporarily mapped to U+E000 to U+E7FF. */
enum { HIGH = 0xD800, LOW = 0xDC00, MOVED = 0x0800, ESCAPE_BYTES = 6, PAIR_BYTES = 12 };

static bool escape_at(struct slice s, size_t i, uint32_t *c)
{
    return s.n - i >= ESCAPE_BYTES && s.p[i] == '\\' && s.p[i + 1] == 'u' &&
           json_hex4(s.p + i + 2, c);
}

/* Matches a pair of escapes: the first in the 0x400 code points from `high`, and the second in
 * the next 0x400. */
static bool pair_at(struct slice s, size_t i, uint32_t high, uint32_t *a, uint32_t *b)
{
    return s.n - i >= PAIR_BYTES && escape_at(s, i, a) && escape_at(s, i + ESCAPE_BYTES, b) &&
           *a >= high && *a < high + 0x400 && *b >= high + 0x400 && *b < high + 0x800;
}

/* Rewrites the first two hex digits of an escape, using the case of the existing first digit. */
static void put_escape(uint8_t *p, uint32_t c)
{
    static const char lower[] = "0123456789abcdef", upper[] = "0123456789ABCDEF";
    const char *digits = p[2] >= 'a' ? lower : upper;
    p[2] = (uint8_t)digits[c >> 12];
    p[3] = (uint8_t)digits[c >> 8 & 15];
}

static bool uses_private(struct slice s)
{
    uint32_t c;
    for (size_t i = 0; i < s.n; i++) {
        if (s.n - i >= 2 && s.p[i] == 0xEE && s.p[i + 1] < 0xA0)
            return true;
        if (escape_at(s, i, &c) && c >= HIGH + MOVED && c < HIGH + 2 * MOVED)
            return true;
    }
    return false;
}

bool yaml_pairs_hide(struct slice text, struct bytes *out)
{
    uint32_t a, b;
    bool found = false;
    for (size_t i = 0; i < text.n; i++) {
        const uint8_t *at = memchr(text.p + i, '\\', text.n - i);
        if (at == NULL)
            break;
        i = (size_t)(at - text.p);
        if (!pair_at(text, i, HIGH, &a, &b)) {
            i++; /* skip the escaped character, such as a backslash */
            continue;
        }
        if (!found) {
            if (uses_private(text))
                return false;
            bytes_add_slice(out, text);
            found = true;
        }
        put_escape(out->p + i, a + MOVED);
        put_escape(out->p + i + ESCAPE_BYTES, b + MOVED);
        i += PAIR_BYTES - 1;
    }
    return found;
}

/* Decodes a private use character from UTF-8: 0xEE, then two bytes with the low 12 bits. */
static uint32_t private_at(struct slice s, size_t i)
{
    return s.n - i >= 3 && s.p[i] == 0xEE && s.p[i + 1] < 0xA0
               ? 0xE000 | (uint32_t)(s.p[i + 1] & 0x3F) << 6 | (s.p[i + 2] & 0x3F)
               : 0;
}

void yaml_pairs_show(struct slice scalar, bool double_quoted, struct bytes *out)
{
    uint32_t a, b;
    bytes_reserve(out, scalar.n + 1);
    for (size_t i = 0; i < scalar.n;) {
        if (double_quoted && (a = private_at(scalar, i)) != 0) {
            b = scalar.n - i >= 6 ? private_at(scalar, i + 3) : 0;
            out->n +=
                utf8_put(out->p + out->n, 0x10000 + ((a - HIGH - MOVED) << 10) + (b - LOW - MOVED));
            i += 6;
        } else if (!double_quoted && pair_at(scalar, i, HIGH + MOVED, &a, &b)) {
            bytes_add(out, scalar.p + i, PAIR_BYTES);
            put_escape(out->p + out->n - PAIR_BYTES, a - MOVED);
            put_escape(out->p + out->n - ESCAPE_BYTES, b - MOVED);
            i += PAIR_BYTES;
        } else {
            bytes_add_u8(out, scalar.p[i++]);
        }
    }
}
