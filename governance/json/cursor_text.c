/* Steps through JSON text that is known to be valid. */
#include "json/cursor.h"

#include "base/json_scan.h"
#include "base/json_text.h"

enum { SHORT_DIGITS_MAX = 19 }; /* always fit in 64 bits */

/* From after the opening quote to the closing one. */
static inline const uint8_t *closing_quote(struct slice data, const uint8_t *p, bool *escaped)
{
    const uint8_t *end = data.p + data.n;
    while (*(p = json_scan_plain(data.p, p, end)) != '"') {
        if (*p == '\\') {
            *escaped = true;
            p += 2;
        }
        while (*p >= 0x80)
            p++;
    }
    return p;
}

/* Returns the position after the string. out->p is NULL if the budget is exhausted. */
static inline const uint8_t *string_at(struct cel_run *run, struct slice data, const uint8_t *p,
                                       struct slice *out)
{
    bool escaped = false;
    const uint8_t *quote = closing_quote(data, p + 1, &escaped);
    *out = slice_of(p + 1, (size_t)(quote - p - 1));
    if (escaped) {
        uint8_t *text = cel_alloc(run, out->n);
        *out = slice_of(text, text ? json_unescape(*out, text) : 0);
    }
    return quote + 1;
}

/* From a value in a container to the comma or bracket that follows it. */
static inline const uint8_t *end_of_child(struct slice data, const uint8_t *p)
{
    enum { OTHER, QUOTE, OPENS, CLOSES, COMMA };
    static const uint8_t classes[256] = {
        ['"'] = QUOTE, ['['] = OPENS, ['{'] = OPENS, [']'] = CLOSES, ['}'] = CLOSES, [','] = COMMA};
    bool escaped;
    for (uint32_t depth = 0;; p++) {
        while (classes[*p] == OTHER)
            p++;
        if (*p == '"')
            p = closing_quote(data, p + 1, &escaped);
        else if (classes[*p] == OPENS)
            depth++;
        else if (depth == 0)
            return p;
        else
            depth -= classes[*p] == CLOSES;
    }
}

static bool text_next(struct cel_run *run, struct slice data, uint32_t *at, uint32_t *left,
                      struct slice *name)
{
    const uint8_t *from = data.p + *at, *end = data.p + data.n;
    const uint8_t *p = *at ? end_of_child(data, from) : from;
    if (*at == 0 || *p == ',')
        p = json_skip_space(p + 1, end);
    bool found = *p != ']' && *p != '}';
    if (found && name) {
        const uint8_t *colon = json_skip_space(string_at(run, data, p, name), end);
        p = json_skip_space(colon + 1, end);
    }
    *at = (uint32_t)(p - data.p);
    *left = 0;
    return cel_charge(run, 1 + (size_t)(p - from) / CEL_BYTES_PER_STEP) && found;
}

static struct cel_value number_at(struct cel_run *run, const struct json_shape *shape,
                                  const uint8_t *from, const uint8_t *end)
{
    const uint8_t *first = from + (*from == '-'), *p = first;
    uint64_t magnitude = 0;
    for (; p < end && json_is_digit(*p); p++)
        magnitude = magnitude * 10 + (uint64_t)(*p - '0');
    const uint8_t *point = p;
    while (p < end &&
           (json_is_digit(*p) || *p == '.' || (*p | 0x20) == 'e' || *p == '+' || *p == '-'))
        p++;
    (void)cel_charge_bytes(run, (size_t)(p - from));
    return p == point && p - first <= SHORT_DIGITS_MAX
               ? json_shape_integer(shape, magnitude, first != from)
               : json_shape_number(run, shape, slice_of(from, (size_t)(p - from)));
}

static void text_value(struct cel_run *run, const struct json_shape *shape, struct slice data,
                       struct cel_value *out)
{
    const uint8_t *end = data.p + data.n, *p = json_skip_space(data.p, end);
    struct slice text;
    switch (*p) {
    case '{':
    case '[':
        json_shape_container(run, shape, *p == '{', &json_text_syntax,
                             slice_of(p, (size_t)(end - p)), out);
        break;
    case '"':
        *out = cel_charge_bytes(run, (size_t)(string_at(run, data, p, &text) - p))
                   ? json_shape_string(run, shape, text)
                   : cel_unreadable();
        break;
    case 't':
    case 'f':
        *out = cel_bool(*p == 't');
        break;
    case 'n':
        *out = cel_null();
        break;
    default:
        *out = number_at(run, shape, p, end);
    }
}

const struct json_syntax json_text_syntax = {.value = text_value, .next = text_next};
