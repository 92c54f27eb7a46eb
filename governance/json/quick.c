/* Validates a JSON text while reading it, as described in plain.h.
 *
 * Functions take a position in the text and return the position after what they have read, or
 * NULL for no verdict. */
#include "json/plain.h"

#include "base/codec.h"
#include "base/json_scan.h"
#include "json/internal.h"

struct quick {
    struct plain p;
    const uint8_t *begin, *end;
};

/* ---- strings ---- */

/* p points into a string. Returns the position of the closing quote. */
static __attribute__((noinline)) const uint8_t *end_of_string(const struct quick *q,
                                                              const uint8_t *p, bool *escaped)
{
    const char *rule;
    *escaped = false;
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

/* plain_text_fits, without a call for a length or for a pattern that has a table. */
static inline bool string_fits(const struct quick *q, const struct rule *r, struct slice text)
{
    const struct rule_string *s = r->string;
    if (s != NULL && r->values == NULL && r->constant == NULL && string_size_fits(s, text.n) &&
        (s->pattern == NULL || pattern_table_accepts(s->pattern->table, text)))
        return s->format == NULL || s->format(text);
    return plain_text_fits(&q->p, r, text);
}

static inline const uint8_t *take_string(const struct quick *q, const struct rule *r,
                                         const uint8_t *p)
{
    const uint8_t *end = json_scan_plain(q->begin, p, q->end);
    bool is_free = (r->free & TYPE_STRING) != 0, escaped;
    if (end == q->end || *end != '"') {
        end = end_of_string(q, end, &escaped);
        if (end == NULL || (escaped && !is_free))
            return NULL;
    }
    return is_free || ((r->types & TYPE_STRING) != 0 &&
                       string_fits(q, r, slice_of(p, (size_t)(end - p))))
               ? end + 1
               : NULL;
}

/* ---- numbers ---- */

enum { DIGITS_MAX = 17 }; /* twice such a number is below PLAIN_TWICE_MAX */

static inline const uint8_t *take_digits(const uint8_t *p, const uint8_t *end, uint64_t *out)
{
    uint64_t v = 0;
    uint8_t digit;
    for (; p != end && (digit = (uint8_t)(*p - '0')) < 10; p++)
        v = v * 10 + digit;
    *out = v;
    return p;
}

static const uint8_t *take_number(const struct quick *q, const struct rule *r, const uint8_t *from)
{
    const uint8_t *end = q->end, *first = from + (*from == '-');
    uint64_t whole, part = 0;
    const uint8_t *p = take_digits(first, end, &whole);
    bool integer = p == end || *p != '.';
    size_t digits = (size_t)(p - first);
    if (digits == 0 || (*first == '0' && digits > 1))
        return NULL;
    if (!integer) {
        const uint8_t *point = p;
        p = take_digits(p + 1, end, &part);
        if (p == point + 1)
            return NULL;
        digits += (size_t)(p - point - 1);
    }
    if ((p != end && (*p | 0x20) == 'e') ||
        (r->types & (integer ? TYPE_NUMBER | TYPE_INTEGER : TYPE_NUMBER)) == 0)
        return NULL;
    if ((r->leaf & TYPE_NUMBER) == 0)
        return p;
    int64_t twice = (int64_t)(2 * whole + (part != 0));
    if (digits <= DIGITS_MAX && plain_in_range(r, first != from ? -twice : twice))
        return p;
    return plain_number_fits(r, slice_of(from, (size_t)(p - from)), integer) ? p : NULL;
}

/* ---- values ---- */

static inline const uint8_t *take_word(const struct quick *q, const struct rule *r,
                                       const uint8_t *p, const char *word, size_t n, uint8_t type)
{
    return (size_t)(q->end - p) >= n && memcmp(p, word, n) == 0 && (r->free & type) != 0 ? p + n
                                                                                         : NULL;
}

/* Returns the position of the first member or element, or the position after an empty container. */
static const uint8_t *open_container(struct quick *q, const struct rule *r, const uint8_t *p)
{
    bool object = *p == '{';
    if (!plain_open(&q->p, r, object))
        return NULL;
    p = json_skip_space(p + 1, q->end);
    if (p == q->end || *p != (object ? '}' : ']'))
        return p;
    return q->p.top->min == 0 && plain_close(&q->p) ? p + 1 : NULL;
}

static inline const uint8_t *take_value(struct quick *q, const struct rule *r, const uint8_t *p)
{
    if (p == q->end || r->never)
        return NULL;
    if (*p == '"')
        return take_string(q, r, p + 1);
    if (*p <= '9')
        return take_number(q, r, p);
    switch (*p) {
    case '{':
    case '[':
        return open_container(q, r, p);
    case 't':
        return take_word(q, r, p, "true", 4, TYPE_BOOLEAN);
    case 'f':
        return take_word(q, r, p, "false", 5, TYPE_BOOLEAN);
    case 'n':
        return take_word(q, r, p, "null", 4, TYPE_NULL);
    default:
        return NULL;
    }
}

/* After a value: consumes the brackets of the containers that end here, and the next comma. */
static inline const uint8_t *after_value(struct quick *q, const uint8_t *p)
{
    while (q->p.top != &q->p.level[0]) {
        struct plain_level *l = q->p.top;
        l->n++;
        p = json_skip_space(p, q->end);
        if (p == q->end)
            return NULL;
        if (*p == ',')
            return json_skip_space(p + 1, q->end);
        if (*p != (l->items ? ']' : '}') || l->n < l->min || l->n > l->max || !plain_close(&q->p))
            return NULL;
        p++;
    }
    return p;
}

/* A member's name and its colon; *r gets the rule of its value. */
static inline const uint8_t *take_name(struct quick *q, const uint8_t *p, const struct rule **r)
{
    bool escaped;
    if (p == q->end || *p != '"')
        return NULL;
    const struct property *is = plain_expected(&q->p, ++p, q->end);
    if (is != NULL && p[is->name.n] == '"') {
        *r = plain_property(&q->p, is);
        p += is->name.n + 1;
    } else {
        const uint8_t *end = end_of_string(q, p, &escaped);
        if (end == NULL || escaped)
            return NULL;
        *r = plain_member(&q->p, slice_of(p, (size_t)(end - p)));
        p = end + 1;
    }
    p = json_skip_space(p, q->end);
    return *r != NULL && p != q->end && *p == ':' ? json_skip_space(p + 1, q->end) : NULL;
}

/* What usually follows a value: a comma, the expected name and a colon, without white space between
 * them. Returns NULL for anything else. */
static inline const struct property *expected_after_comma(const struct quick *q, const uint8_t *p)
{
    if (q->end - p < 3 || memcmp(p, ",\"", 2) != 0)
        return NULL;
    const struct property *is = plain_expected(&q->p, p + 2, q->end - 1);
    return is != NULL && memcmp(p + 2 + is->name.n, "\":", 2) == 0 ? is : NULL;
}

/* Takes a value and the expected members that follow it. Stops if it has opened a container. */
static inline const uint8_t *take_values(struct quick *q, const struct rule *r, const uint8_t *p)
{
    struct plain_level *l = q->p.top;
    while ((p = take_value(q, r, p)) != NULL && q->p.top == l) {
        const struct property *is = expected_after_comma(q, p);
        if (is == NULL)
            return after_value(q, p);
        l->n++;
        p = json_skip_space(p + is->name.n + strlen(",\"\":"), q->end);
        if ((r = plain_property(&q->p, is)) == NULL)
            return NULL;
    }
    return p;
}

bool quick_is_valid_json(const struct json_program *program, struct slice payload,
                         struct json_scratch_run *scratch)
{
    struct quick q;
    const struct rule *r = plain_begin(&q.p, program, scratch);
    if (r == NULL || payload.n == 0 || payload.n > INT32_MAX)
        return false;
    q.begin = payload.p;
    q.end = slice_end(payload);
    const uint8_t *p = json_skip_space(q.begin, q.end);
    for (;;) {
        p = take_values(&q, r, p);
        if (p == NULL)
            return false;
        if (q.p.top == &q.p.level[0])
            return json_skip_space(p, q.end) == q.end;
        r = q.p.top->items;
        if (r == NULL && (p = take_name(&q, p, &r)) == NULL)
            return false;
    }
}
