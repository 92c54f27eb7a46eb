/* Steps through JSON text that is known to be valid. */
#include "json/cursor.h"

#include "base/json_text.h"
#include "cel/decimal.h"
#include "json/text_skip.h"

enum { SHORT_DIGITS_MAX = 19 }; /* always fit in 64 bits */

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

/* For where valid JSON must continue, so that the end of the data need not be checked. */
static inline const uint8_t *after_inner_space(const uint8_t *p)
{
    while (__builtin_expect(*p <= ' ', 0))
        p++;
    return p;
}

/* end_of_child, without a call for the scalars that most members are. */
static inline const uint8_t *after_child(struct slice data, const uint8_t *p)
{
    bool escaped = false;
    if (*p == '"')
        return after_inner_space(closing_quote(data, p + 1, &escaped) + 1);
    if (*p == '{' || *p == '[')
        return end_of_child(data, p);
    while (*p != ',' && *p != '}' && *p != ']')
        p++;
    return p;
}

static inline bool starts_with_label(const uint8_t *p, const uint8_t *end,
                                     const struct json_shape_field *f)
{
#if defined(__SSE2__)
    if (f != NULL && end - p >= JSON_LABEL_BYTES_MAX) {
        __m128i same = _mm_cmpeq_epi8(_mm_loadu_si128((const __m128i *)(const void *)p),
                                      _mm_loadu_si128((const __m128i *)(const void *)f->label));
        uint32_t same_n = (uint32_t)__builtin_ctz(~(unsigned)_mm_movemask_epi8(same));
        return f->label_bytes - 1 < same_n; /* never without a label */
    }
#endif
    (void)p, (void)end, (void)f;
    return false;
}

/* The charge does not depend on whether the label is recognized. */
static inline enum json_scan_step text_step(struct cel_run *run, struct slice data, uint32_t *at,
                                            uint32_t *left, struct slice *name,
                                            const struct json_shape_field *expected)
{
    const uint8_t *from = data.p + *at;
    const uint8_t *p = *at ? after_child(data, from) : from;
    enum json_scan_step step = JSON_SCAN_NAME;
    if (*at == 0 || *p == ',') {
        p = after_inner_space(p + 1);
        step = starts_with_label(p, data.p + data.n, expected) ? JSON_SCAN_EXPECTED : step;
    }
    if (step == JSON_SCAN_EXPECTED)
        p = after_inner_space(p + expected->label_bytes);
    else if (name ? *p != '"' : *p == ']' || *p == '}')
        step = JSON_SCAN_END;
    else if (name)
        p = after_inner_space(after_inner_space(string_at(run, data, p, name)) + 1);
    *at = (uint32_t)(p - data.p);
    *left = 0;
    return cel_charge(run, 1 + (size_t)(p - from) / CEL_BYTES_PER_STEP) ? step : JSON_SCAN_END;
}

static __attribute__((flatten)) bool text_next(struct cel_run *run, struct slice data, uint32_t *at,
                                               uint32_t *left, struct slice *name)
{
    return text_step(run, data, at, left, name, NULL) != JSON_SCAN_END;
}

static inline const uint8_t *append_digits(const uint8_t *p, const uint8_t *end, uint64_t *number)
{
    for (; p < end && json_is_digit(*p); p++)
        *number = *number * 10 + (uint64_t)(*p - '0');
    return p;
}

static __attribute__((noinline)) void long_number(struct cel_run *run,
                                                  const struct json_shape *shape, struct slice text,
                                                  struct cel_value *out)
{
    *out = json_shape_number(run, shape, text);
}

static __attribute__((noinline)) void number_at(struct cel_run *run, const struct json_shape *shape,
                                                const uint8_t *from, const uint8_t *end,
                                                struct cel_value *out)
{
    uint64_t digits = 0, unused = 0;
    const uint8_t *first = from + (*from == '-'), *point = append_digits(first, end, &digits);
    const uint8_t *p =
        point < end && *point == '.' ? append_digits(point + 1, end, &digits) : point;
    bool has_exponent = p < end && (*p | 0x20) == 'e';
    bool is_short = !has_exponent && p - first <= SHORT_DIGITS_MAX;
    if (has_exponent)
        p = append_digits(p + 2, end, &unused);
    (void)cel_charge_bytes(run, (size_t)(p - from));
    if (is_short && p == point)
        json_shape_integer(shape, digits, first != from, out);
    else if (is_short && shape->number != CEL_INT && !shape->standard)
        cel_set_decimal(out, digits, (int32_t)(point + 1 - p), first != from);
    else
        long_number(run, shape, slice_of(from, (size_t)(p - from)), out);
}

static __attribute__((noinline)) void text_string(struct cel_run *run,
                                                  const struct json_shape *shape, struct slice data,
                                                  const uint8_t *p, struct cel_value *out)
{
    struct slice text;
    (void)cel_charge_bytes(run, (size_t)(string_at(run, data, p, &text) - p));
    json_shape_string(run, shape, text, out);
}

/* Each kind of value has a function of its own, so that it saves only the registers that it uses.
 */
static void text_value(struct cel_run *run, const struct json_shape *shape, struct slice data,
                       struct cel_value *out)
{
    const uint8_t *end = data.p + data.n, *p = after_inner_space(data.p);
    if (*p == '"') {
        text_string(run, shape, data, p, out);
    } else if (*p <= '9') {
        number_at(run, shape, p, end, out);
    } else if (*p == '{' || *p == '[') {
        json_shape_container(run, shape, *p == '{', &json_text_syntax,
                             slice_of(p, (size_t)(end - p)), out);
    } else {
        *out = (struct cel_value){.kind = *p == 'n' ? CEL_NULL : CEL_BOOL, .b = *p == 't'};
    }
}

static __attribute__((flatten)) void text_scan(struct cel_run *run, const struct json_shape *shape,
                                               struct cel_lazy_message *m, const uint32_t *wanted)
{
    json_shape_scan(run, shape, m, wanted, text_step);
}

const struct json_syntax json_text_syntax = {
    .value = text_value, .next = text_next, .scan = text_scan};
