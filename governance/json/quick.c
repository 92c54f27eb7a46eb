/* Validates a JSON text while reading it, as described in plain.h. */
#include "json/quick.h"

#include "base/codec.h"
#include "base/json_scan.h"
#include "json/run.h"

#define QUICK_INLINE static inline __attribute__((always_inline))

/* Many writers put one space after each comma and colon. */
QUICK_INLINE const uint8_t *after_space(const uint8_t *p, const uint8_t *end)
{
    if (__builtin_expect(p != end && *p > ' ', 1))
        return p;
    return end - p > 1 && *p == ' ' && p[1] > ' ' ? p + 1 : json_skip_spaces(p, end);
}

/* ---- strings ---- */

/* p points into a string. Returns the position of the closing quote. */
static __attribute__((noinline)) const uint8_t *end_of_string(const struct quick *q,
                                                              const uint8_t *p, bool *escaped)
{
    const char *rule;
    while ((p = json_scan_plain(q->begin, p, q->end)) != q->end && *p != '"') {
        if (*p == '\\') {
            *escaped = true;
            p = json_check_escape(p, q->end, &rule);
            if (p == NULL)
                return NULL;
            continue;
        }
        size_t n = *p < 0x80 ? 0 : utf8_sequence(p, q->end);
        if (n == 0)
            return NULL;
        p += n;
    }
    return p != q->end ? p : NULL;
}

static struct slice unescaped(const struct quick *q, struct slice raw)
{
    struct bytes *text = &q->p.scratch->text;
    bytes_clear(text);
    bytes_reserve(text, raw.n + 1);
    return slice_of(text->p, json_unescape(raw, text->p));
}

/* For a string that has an escape or is not ASCII, from `special` on. */
static __attribute__((noinline)) const uint8_t *take_special_string(const struct quick *q,
                                                                    const struct plain_rule *r,
                                                                    const uint8_t *p,
                                                                    const uint8_t *special)
{
    bool escaped = false;
    const uint8_t *quote = end_of_string(q, special, &escaped);
    if (quote == NULL || (r->free & TYPE_STRING) != 0)
        return quote != NULL ? quote + 1 : NULL;
    struct slice text = slice_of(p, (size_t)(quote - p));
    return plain_text_fits(&q->p, r, escaped ? unescaped(q, text) : text) ? quote + 1 : NULL;
}

QUICK_INLINE const uint8_t *take_string(const struct quick *q, const struct plain_rule *r,
                                        const uint8_t *p, const uint8_t *end)
{
    const uint8_t *quote = json_scan_plain(q->begin, p, end);
    if (__builtin_expect(quote == end || *quote != '"', 0))
        return take_special_string(q, r, p, quote);
    return (r->free & TYPE_STRING) != 0 ||
                   plain_string_fits(&q->p, r, slice_of(p, (size_t)(quote - p)), end)
               ? quote + 1
               : NULL;
}

/* ---- numbers ---- */

QUICK_INLINE const uint8_t *take_digits(const uint8_t *p, const uint8_t *end, uint64_t *number)
{
    uint8_t digit;
    for (; p != end && (digit = (uint8_t)(*p - '0')) < 10; p++)
        *number = *number * 10 + digit;
    return p;
}

/* p is at the letter e. */
static const uint8_t *take_exponent(const uint8_t *p, const uint8_t *end)
{
    uint64_t unused = 0;
    p += end - p > 1 && (p[1] == '+' || p[1] == '-') ? 2 : 1;
    const uint8_t *after = take_digits(p, end, &unused);
    return after != p ? after : NULL;
}

/* The form of plain_range for a number without its sign. The fraction is from p to end. */
QUICK_INLINE int64_t twice_scaled(uint64_t whole, const uint8_t *p, const uint8_t *end,
                                  uint32_t places)
{
    for (; places > 0; places--)
        whole = whole * 10 + (p != end ? (uint8_t)(*p++ - '0') : 0);
    while (p != end && *p == '0')
        p++;
    return (int64_t)(2 * whole + (p != end));
}

QUICK_INLINE const uint8_t *take_number(const struct plain_rule *r, const uint8_t *from,
                                        const uint8_t *end)
{
    const uint8_t *first = from + (*from == '-');
    uint64_t whole = 0;
    const uint8_t *p = take_digits(first, end, &whole), *fraction = p;
    size_t digits = (size_t)(p - first);
    uint8_t type = TYPE_INTEGER;
    if (digits == 0 || (*first == '0' && digits > 1))
        return NULL;
    if (p != end && *p == '.') {
        type = TYPE_NUMBER;
        for (fraction = ++p; p != end && json_is_digit(*p);)
            p++;
        if (p == fraction)
            return NULL;
    }
    if (__builtin_expect(p != end && (*p | 0x20) == 'e', 0)) {
        type = TYPE_NUMBER;
        digits = PLAIN_DIGITS_MAX + 1; /* only the exact comparison reads exponents */
        if ((p = take_exponent(p, end)) == NULL)
            return NULL;
    }
    if ((r->free & type) != 0)
        return p;
    if ((r->types & type) == 0)
        return NULL;
    if (digits + r->range.places <= PLAIN_DIGITS_MAX) {
        int64_t twice = twice_scaled(whole, fraction, p, r->range.places);
        if (plain_in_range(&r->range, first != from ? -twice : twice))
            return p;
    }
    return plain_number_fits(r, slice_of(from, (size_t)(p - from)), type == TYPE_INTEGER) ? p
                                                                                          : NULL;
}

/* ---- values ---- */

QUICK_INLINE const uint8_t *take_word(const struct plain_rule *r, const uint8_t *p,
                                      const uint8_t *end)
{
    if (end - p < 4 || (r->free & (*p == 'n' ? TYPE_NULL : TYPE_BOOLEAN)) == 0)
        return NULL;
    if (memcmp(p, "null", 4) == 0 || memcmp(p, "true", 4) == 0)
        return p + 4;
    return end - p > 4 && memcmp(p, "false", 5) == 0 ? p + 5 : NULL;
}

static const uint8_t *take_object(struct quick *q, const struct plain_rule *r, const uint8_t *p);
static const uint8_t *take_array(struct quick *q, const struct plain_rule *r, const uint8_t *p);

/* Skips any white space before the value. */
QUICK_INLINE const uint8_t *take_value(struct quick *q, const struct plain_rule *r,
                                       const uint8_t *p, const uint8_t *end)
{
    const uint8_t *after;
    if ((p = after_space(p, end)) == end)
        return NULL;
    if (*p == '"')
        after = take_string(q, r, p + 1, end);
    else if (*p <= '9')
        after = take_number(r, p, end);
    else if (*p == '{')
        return take_object(q, r, p);
    else if (*p == '[')
        return take_array(q, r, p);
    else
        after = take_word(r, p, end);
    return __builtin_expect(after != NULL, 1) ? after : quick_defer(q, r, p);
}

static const uint8_t *take_array(struct quick *q, const struct plain_rule *r, const uint8_t *p)
{
    const uint8_t *end = q->end;
    uint32_t n = 0;
    if (r->items == NULL || q->p.depth == PLAIN_DEPTH_MAX)
        return quick_defer(q, r, p);
    q->p.depth++;
    p = after_space(p + 1, end);
    for (bool has_more = p == end || *p != ']'; has_more; n++) {
        p = take_value(q, r->items, p, end);
        if (p == NULL || (p = after_space(p, end)) == end)
            return NULL;
        has_more = *p == ',';
        p += has_more;
    }
    q->p.depth--;
    return *p == ']' && n >= r->min_items && n <= r->max_items ? p + 1 : NULL;
}

/* A name that is not the expected one, and its colon. */
QUICK_INLINE const uint8_t *take_name(const struct quick *q, const uint8_t *p, const uint8_t *end,
                                      struct slice *name)
{
    bool escaped = false;
    if (p == end || *p++ != '"')
        return NULL;
    const uint8_t *quote = json_scan_plain(q->begin, p, end);
    if ((quote == end || *quote != '"') && (quote = end_of_string(q, quote, &escaped)) == NULL)
        return NULL;
    *name = slice_of(p, (size_t)(quote - p));
    if (escaped)
        *name = unescaped(q, *name);
    p = after_space(quote + 1, end);
    return p != end && *p == ':' ? p + 1 : NULL;
}

/* Continues an object after its first `n` properties. p is at the opening brace if n is 0, and
 * otherwise after the last value. */
static __attribute__((noinline)) const uint8_t *
take_other_members(struct quick *q, const struct plain_object *o, uint32_t n, const uint8_t *p)
{
    const uint8_t *end = q->end;
    struct plain_members m;
    if (!plain_open(&q->p, o, &m))
        return NULL;
    for (; m.n < n; m.n++)
        (void)plain_property(&m, m.next);
    const uint8_t *inside = after_space(p + (n == 0), end);
    if (inside == end || (n > 0 && *inside != ',') || *inside == '}')
        return inside != end && *inside == '}' && plain_close(&q->p, o, &m) ? inside + 1 : NULL;
    for (p = n > 0 ? inside : p;;) {
        const struct plain_rule *r;
        struct slice name;
        p = after_space(p + 1, end);
        if (plain_starts_with(p, end, m.next->name.p - 1, m.next->json_bytes)) {
            p += m.next->json_bytes;
            r = plain_property(&m, m.next);
        } else {
            p = take_name(q, p, end, &name);
            r = p != NULL ? plain_member(&q->p, o, &m, name) : NULL;
        }
        if (r == NULL || (p = take_value(q, r, p, end)) == NULL || (p = after_space(p, end)) == end)
            return NULL;
        m.n++;
        if (*p != ',')
            return *p == '}' && plain_close(&q->p, o, &m) ? p + 1 : NULL;
    }
}

/* As long as the members come in the schema's order without white space, one comparison reads each
 * name with its punctuation, and none can be a duplicate. */
static const uint8_t *take_object(struct quick *q, const struct plain_rule *r, const uint8_t *p)
{
    const uint8_t *end = q->end;
    const struct plain_object *o = q->p.depth < PLAIN_DEPTH_MAX ? r->object : NULL;
    if (o != NULL && (o->choice != NULL || o->excerpt != NULL))
        o = quick_resolve(q, o, p);
    if (o == NULL)
        return quick_defer(q, r, p);
    const struct plain_property *is = o->properties;
    q->p.depth++;
    for (; plain_starts_with(p, end, is->name.p - 2, (size_t)is->json_bytes + 1); is++)
        if ((p = take_value(q, is->is, p + is->json_bytes + 1, end)) == NULL)
            return NULL;
    q->p.depth--;
    uint32_t n = (uint32_t)(is - o->properties);
    if (p != end && *p == '}')
        return n >= o->required_end && n >= o->min && n <= o->max ? p + 1 : NULL;
    return take_other_members(q, o, n, p);
}

bool quick_is_valid_json(const struct json_program *program, struct slice payload,
                         struct json_scratch_run *scratch)
{
    struct quick q;
    const struct plain_rule *r = plain_begin(&q.p, program, scratch, payload.n);
    if (r == NULL)
        return false;
    q.begin = payload.p;
    q.end = slice_end(payload);
    const uint8_t *p = take_value(&q, r, q.begin, q.end);
    scratch->spent = q.p.spent;
    scratch->matched = q.p.matched;
    return p != NULL && (p == q.end || json_skip_spaces(p, q.end) == q.end);
}
