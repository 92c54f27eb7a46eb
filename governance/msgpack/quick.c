/* Validates a MessagePack value while reading it, as described in json/plain.h. */
#include "msgpack/quick.h"

#include "base/codec.h"
#include "base/number_text.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

/* Below these limits, a float either has a fraction or is exactly the integer that its shortest
 * decimal form shows. */
#define EXACT_MAX        9007199254740992.0
#define EXACT_SINGLE_MAX 16777216.0

#define INTEGER_MAX (INT64_C(1) << 60) /* so that twice as much cannot overflow */

/* ---- numbers ---- */

static inline bool take_integer(const struct plain_rule *r, int64_t v)
{
    char text[24];
    if ((r->types & TYPE_INTEGER) == 0)
        return false;
    if ((r->free & TYPE_INTEGER) != 0 || (r->range.places == 0 && plain_in_range(&r->range, 2 * v)))
        return true;
    int n = snprintf(text, sizeof text, "%" PRId64, v);
    return plain_number_fits(r, slice_of(text, (size_t)n), true);
}

static bool real_fits(const struct plain_rule *r, double v, bool single)
{
    char text[32];
    if (r->range.places == 0 && fabs(v) < (single ? EXACT_SINGLE_MAX : EXACT_MAX)) {
        int64_t whole = (int64_t)v;
        double rest = v - (double)whole;
        if (plain_in_range(&r->range, 2 * whole + (rest > 0) - (rest < 0)))
            return true;
    }
    size_t n =
        single ? number_write_shortest_float((float)v, text) : number_write_shortest(v, text);
    return plain_number_fits(r, slice_of(text, n), false);
}

static const uint8_t *take_real(const struct plain_rule *r, const uint8_t *p, const uint8_t *end,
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
    return isfinite(v) && ((r->free & TYPE_NUMBER) != 0 || real_fits(r, v, single)) ? p + size
                                                                                    : NULL;
}

/* 0xcc to 0xd3: unsigned, then signed integers of 1, 2, 4 and 8 bytes. */
static const uint8_t *take_long(const struct plain_rule *r, const uint8_t *p, const uint8_t *end,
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
    return v < INTEGER_MAX && v > -INTEGER_MAX && (c >= 0xd0 || v >= 0) && take_integer(r, v)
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

static inline const uint8_t *take_text(const struct quick_reader *q, const struct plain_rule *r,
                                       const uint8_t *p, size_t n)
{
    return (size_t)(q->end - p) >= n && is_text(p, n, q->end) &&
                   ((r->free & TYPE_STRING) != 0 ||
                    plain_string_fits(&q->p, r, slice_of(p, n), q->end))
               ? p + n
               : NULL;
}

/* p is after the type byte c, which is at least 0xc0. */
static const uint8_t *take_marked(const struct quick_reader *q, const struct plain_rule *r,
                                  const uint8_t *p, uint8_t c)
{
    if (c == 0xc0 || c == 0xc2 || c == 0xc3)
        return (r->free & (c == 0xc0 ? TYPE_NULL : TYPE_BOOLEAN)) != 0 ? p : NULL;
    if (c == 0xca || c == 0xcb)
        return take_real(r, p, q->end, c == 0xca);
    if (c >= 0xcc && c <= 0xd3)
        return take_long(r, p, q->end, c);
    if (c == 0xd9 && p < q->end)
        return take_text(q, r, p + 1, *p);
    return c == 0xda && q->end - p >= 2 ? take_text(q, r, p + 2, be16_get(p)) : NULL;
}

static const uint8_t *take_array(struct quick_reader *q, const struct plain_rule *r,
                                 const uint8_t *head);
static const uint8_t *take_map(struct quick_reader *q, const struct plain_rule *r,
                               const uint8_t *head);

static inline __attribute__((always_inline)) const uint8_t *
take_value(struct quick_reader *q, const struct plain_rule *r, const uint8_t *p)
{
    const uint8_t *after;
    if (p == q->end)
        return NULL;
    uint8_t c = *p;
    if ((c & 0xe0) == 0xa0)
        after = take_text(q, r, p + 1, c & SHORT_MAX);
    else if (c < 0x80 || c >= 0xe0)
        after = take_integer(r, (int8_t)c) ? p + 1 : NULL;
    else if (c < 0x90 || c == 0xde)
        return take_map(q, r, p);
    else if (c < 0xa0 || c == 0xdc)
        return take_array(q, r, p);
    else
        after = take_marked(q, r, p + 1, c);
    return after != NULL ? after : quick_reader_defer(q, r, p);
}

/* The size of a map or array with a head of one or three bytes. */
static inline const uint8_t *take_count(const uint8_t *head, const uint8_t *end, uint32_t *n)
{
    if (*head >= 0xa0 && end - head < 3)
        return NULL;
    *n = *head < 0xa0 ? *head & 0x0FU : be16_get(head + 1);
    return head + (*head < 0xa0 ? 1 : 3);
}

static const uint8_t *take_array(struct quick_reader *q, const struct plain_rule *r,
                                 const uint8_t *head)
{
    uint32_t n = 0;
    if (r->items == NULL || q->p.depth == PLAIN_DEPTH_MAX)
        return quick_reader_defer(q, r, head);
    const uint8_t *p = take_count(head, q->end, &n);
    if (n < r->min_items || n > r->max_items)
        return NULL;
    q->p.depth++;
    for (; n > 0 && p != NULL; n--)
        p = take_value(q, r->items, p);
    q->p.depth--;
    return p;
}

/* Reads a member's name, and sets *r to the rule of its value. */
static inline const uint8_t *take_name(struct quick_reader *q, const struct plain_object *o,
                                       struct plain_members *m, const uint8_t *p,
                                       const struct plain_rule **r)
{
    if (q->end - p < 2 || ((*p & 0xe0) != 0xa0 && *p != 0xd9))
        return NULL;
    size_t n = *p == 0xd9 ? p[1] : *p & SHORT_MAX;
    p += *p == 0xd9 ? 2 : 1;
    if (m->next->name.n == n && plain_starts_with(p, q->end, m->next->name.p, n))
        *r = plain_property(m, m->next);
    else if ((size_t)(q->end - p) >= n && is_text(p, n, q->end))
        *r = plain_member(&q->p, o, m, slice_of(p, n));
    else
        return NULL;
    return *r != NULL ? p + n : NULL;
}

/* Continues a map of `n` entries after its first `taken` properties. */
static __attribute__((noinline)) const uint8_t *take_other_entries(struct quick_reader *q,
                                                                   const struct plain_object *o,
                                                                   uint32_t taken, uint32_t n,
                                                                   const uint8_t *p)
{
    const struct plain_rule *r = NULL;
    struct plain_members m;
    if (!plain_open(&q->p, o, &m))
        return NULL;
    for (; m.n < taken; m.n++)
        (void)plain_property(&m, m.next);
    for (; m.n < n && p != NULL; m.n++)
        if ((p = take_name(q, o, &m, p, &r)) != NULL)
            p = take_value(q, r, p);
    return p != NULL && plain_close(&q->p, o, &m) ? p : NULL;
}

static inline bool starts_with_short_name(const uint8_t *p, const uint8_t *end, struct slice name)
{
    return p != end && *p == 0xa0 + name.n && name.n <= SHORT_MAX &&
           plain_starts_with(p + 1, end, name.p, name.n);
}

/* As long as the entries come in the schema's order, none can be a duplicate. */
static const uint8_t *take_map(struct quick_reader *q, const struct plain_rule *r,
                               const uint8_t *head)
{
    const struct plain_object *o = q->p.depth < PLAIN_DEPTH_MAX ? r->object : NULL;
    uint32_t n = 0;
    while (o != NULL && o->choice != NULL)
        o = quick_reader_choose(q, o->choice, head);
    if (o == NULL || o->excerpt != NULL)
        return quick_reader_defer(q, r, head);
    const uint8_t *end = q->end, *p = take_count(head, end, &n);
    if (p == NULL || n < o->min || n > o->max)
        return NULL;
    const struct plain_property *is = o->properties;
    uint32_t left = n;
    q->p.depth++;
    for (; left > 0 && starts_with_short_name(p, end, is->name); left--, is++)
        if ((p = take_value(q, is->is, p + 1 + is->name.n)) == NULL)
            return NULL;
    q->p.depth--;
    if (left > 0)
        return take_other_entries(q, o, n - left, n, p);
    return n >= o->required_end ? p : NULL;
}

bool quick_is_valid(const struct json_program *program, struct slice value, struct reader *reader,
                    struct json_scratch_run *scratch)
{
    struct quick_reader q;
    const struct plain_rule *r = plain_begin(&q.p, program, scratch, value.n);
    if (r == NULL || value.n > MSGPACK_VALUE_MAX_BYTES)
        return false;
    q.end = slice_end(value);
    q.reader = reader;
    return take_value(&q, r, value.p) == q.end;
}
