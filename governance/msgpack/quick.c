/* Validates a MessagePack value while reading it, as described in json/plain.h.
 *
 * Functions take a position in the value and return the position after what they have read, or
 * NULL for no verdict. */
#include "msgpack/internal.h"

#include "base/codec.h"
#include "json/plain.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

/* Below these limits, a float either has a fraction or is exactly the integer that its shortest
 * decimal form shows. */
#define EXACT_MAX        9007199254740992.0
#define EXACT_SINGLE_MAX 16777216.0

/* ---- numbers ---- */

static inline bool take_integer(const struct rule *r, int64_t v)
{
    char text[24];
    if ((r->types & (TYPE_NUMBER | TYPE_INTEGER)) == 0)
        return false;
    if ((r->leaf & TYPE_NUMBER) == 0 || plain_in_range(r, 2 * v))
        return true;
    int n = snprintf(text, sizeof text, "%" PRId64, v);
    return plain_number_fits(r, slice_of(text, (size_t)n), true);
}

static bool real_fits(const struct rule *r, double v, bool single)
{
    char text[32];
    if (fabs(v) < (single ? EXACT_SINGLE_MAX : EXACT_MAX)) {
        int64_t whole = (int64_t)v;
        double rest = v - (double)whole;
        if (plain_in_range(r, 2 * whole + (rest > 0) - (rest < 0)))
            return true;
    }
    size_t n = single ? real_text_single((float)v, text) : real_text(v, text);
    return plain_number_fits(r, slice_of(text, n), false);
}

static const uint8_t *take_real(const struct rule *r, const uint8_t *p, const uint8_t *end,
                                bool single)
{
    size_t size = single ? 4 : 8;
    double v;
    if ((size_t)(end - p) < size || (r->types & TYPE_NUMBER) == 0)
        return NULL;
    if (single) {
        uint32_t bits = be32_get(p);
        float f;
        memcpy(&f, &bits, sizeof f);
        v = (double)f;
    } else {
        uint64_t bits = be64_get(p);
        memcpy(&v, &bits, sizeof v);
    }
    return isfinite(v) && ((r->leaf & TYPE_NUMBER) == 0 || real_fits(r, v, single)) ? p + size
                                                                                    : NULL;
}

/* 0xcc to 0xd3: unsigned, then signed integers of 1, 2, 4 and 8 bytes. */
static const uint8_t *take_long(const struct rule *r, const uint8_t *p, const uint8_t *end,
                                uint8_t c)
{
    size_t size = (size_t)1 << (c & 3);
    if ((size_t)(end - p) < size)
        return NULL;
    uint64_t bits = size == 1   ? *p
                    : size == 2 ? be16_get(p)
                    : size == 4 ? be32_get(p)
                                : be64_get(p);
    int64_t v = (int64_t)bits;
    if (c >= 0xd0)
        v = size == 1 ? (int8_t)bits : size == 2 ? (int16_t)bits : size == 4 ? (int32_t)bits : v;
    return v < PLAIN_TWICE_MAX / 2 && v > -PLAIN_TWICE_MAX / 2 && (c >= 0xd0 || v >= 0) &&
                   take_integer(r, v)
               ? p + size
               : NULL;
}

/* ---- values ---- */

enum { SHORT_MAX = 31 }; /* longest string with its length in the type byte */

/* Are the n bytes at p valid UTF-8? They must all lie before end. */
static inline bool is_text(const uint8_t *p, size_t n, const uint8_t *end)
{
    return is_ascii_before(p, n, end) || utf8_valid(slice_of(p, n));
}

static const uint8_t *take_text(const struct plain *q, const struct rule *r, const uint8_t *p,
                                const uint8_t *end, size_t n)
{
    if ((size_t)(end - p) < n || (r->types & TYPE_STRING) == 0)
        return NULL;
    if (r->values && !r->constant && !r->string) /* enum values are known to be UTF-8 */
        return plain_is_one_of(r->values, slice_of(p, n)) ? p + n : NULL;
    return is_text(p, n, end) &&
                   ((r->free & TYPE_STRING) != 0 || plain_text_fits(q, r, slice_of(p, n)))
               ? p + n
               : NULL;
}

static inline const uint8_t *open_container(struct plain *q, const struct rule *r, const uint8_t *p,
                                            uint32_t n, bool object)
{
    if (!plain_open(q, r, object) || n < q->top->min || n > q->top->max)
        return NULL;
    q->top->n = n;
    return p;
}

static const uint8_t *take_marked(struct plain *q, const struct rule *r, const uint8_t *p,
                                  const uint8_t *end, uint8_t c)
{
    uint8_t bit = c == 0xc0 ? TYPE_NULL : TYPE_BOOLEAN;
    if (c == 0xc0 || c == 0xc2 || c == 0xc3)
        return (r->free & bit) != 0 ? p : NULL;
    if (c == 0xca || c == 0xcb)
        return take_real(r, p, end, c == 0xca);
    if (c >= 0xcc && c <= 0xd3)
        return take_long(r, p, end, c);
    if (c == 0xd9 && p < end)
        return take_text(q, r, p + 1, end, *p);
    if ((c != 0xda && c != 0xdc && c != 0xde) || end - p < 2)
        return NULL;
    uint16_t n = be16_get(p);
    return c == 0xda ? take_text(q, r, p + 2, end, n) : open_container(q, r, p + 2, n, c == 0xde);
}

static const uint8_t *take_value(struct plain *q, const struct rule *r, const uint8_t *p,
                                 const uint8_t *end)
{
    if (p == end || r->never)
        return NULL;
    uint8_t c = *p++;
    if (c < 0x80 || c >= 0xe0)
        return take_integer(r, (int8_t)c) ? p : NULL;
    if (c >= 0xc0)
        return take_marked(q, r, p, end, c);
    return c >= 0xa0 ? take_text(q, r, p, end, c & 0x1f)
                     : open_container(q, r, p, c & 0x0f, c < 0x90);
}

/* Looks up a member whose name is not the expected one. */
static const struct rule *find_member(struct plain *q, const uint8_t *p, const uint8_t *end,
                                      size_t n)
{
    return n <= SHORT_MAX && (size_t)(end - p) >= n && is_text(p, n, end)
               ? plain_member(q, slice_of(p, n))
               : NULL;
}

bool quick_is_valid(const struct json_program *program, struct slice value,
                    struct json_scratch_run *scratch)
{
    struct plain q;
    const uint8_t *p = value.p, *end = slice_end(value);
    const struct rule *r = plain_begin(&q, program, scratch);
    if (r == NULL)
        return false;
    q.top->n = 1;
    while (p != end) {
        /* Most values are short strings with no constraint other than their type. */
        size_t n = (size_t)*p - 0xa0;
        if (n <= SHORT_MAX && (r->free & TYPE_STRING) != 0 && (size_t)(end - p) > n &&
            is_ascii_before(p + 1, n, end))
            p += n + 1;
        else if ((p = take_value(&q, r, p, end)) == NULL)
            return false;
        struct plain_level *l = q.top;
        for (; l->n == 0; l--)
            if (!plain_close(&q))
                return false;
        if (l == &q.level[0])
            return p == end;
        l->n--;
        r = l->items;
        if (r != NULL)
            continue;
        if (p == end)
            return false;
        n = (size_t)*p++ - 0xa0;
        const struct property *is = plain_expected(&q, p, end);
        r = is != NULL && is->name.n == n ? plain_property(&q, is) : find_member(&q, p, end, n);
        if (r == NULL)
            return false;
        p += n;
    }
    return false;
}
