#include "policy/trace/trace_id.h"

#include "base/ascii_space.h"
#include "base/codec.h"
#include "policy/trace/correlation.h"

enum {
    SPAN_DIGITS = 16,
    BARE_DIGITS_MIN = 8, /* so that the key 7 does not find the trace 00...07 */
};

struct slice trace_id_unquote(struct slice text)
{
    text = ascii_trim(text);
    bool quoted =
        text.n > 2 && (text.p[0] == '"' || text.p[0] == '\'') && text.p[text.n - 1] == text.p[0];
    return quoted ? slice_of(text.p + 1, text.n - 2) : text;
}

struct slice trace_id_field(struct slice list, const char *name)
{
    size_t name_n = strlen(name);
    for (size_t from = 0, to; from < list.n; from = to + 1) {
        for (to = from; to < list.n && list.p[to] != ';' && list.p[to] != ',';)
            to++;
        struct slice field = trace_id_unquote(slice_of(list.p + from, to - from));
        if (field.n > name_n && slice_eq_nocase(slice_of(field.p, name_n), slice_str(name)))
            return slice_from(field, name_n);
    }
    return SLICE_NULL;
}

static struct slice take_hex_digits(struct slice *text)
{
    struct slice digits = slice_of(text->p, 0);
    while (digits.n < text->n && hex_digit(text->p[digits.n]) >= 0)
        digits.n++;
    *text = slice_from(*text, digits.n);
    return digits;
}

/* In the pattern, x stands for a hexadecimal digit. */
static bool has_shape(struct slice text, const char *pattern)
{
    if (text.n != strlen(pattern))
        return false;
    for (size_t i = 0; i < text.n; i++)
        if (pattern[i] == 'x' ? hex_digit(text.p[i]) < 0 : text.p[i] != (uint8_t)pattern[i])
            return false;
    return true;
}

static bool take_colon(struct slice *text)
{
    return slice_take(text, ":") || slice_take(text, "%3A") || slice_take(text, "%3a");
}

/* The ID alone, "ID-SPAN..." of B3 and Sentry, or Jaeger's "ID:SPAN:PARENT:FLAGS". */
static struct slice leading_trace_id(struct slice text)
{
    struct slice id = take_hex_digits(&text);
    bool fits = !text.n && id.n >= BARE_DIGITS_MIN;
    if (slice_take(&text, "-"))
        fits = take_hex_digits(&text).n == SPAN_DIGITS && (!text.n || text.p[0] == '-');
    else if (take_colon(&text))
        fits = take_hex_digits(&text).n && take_colon(&text) && take_hex_digits(&text).n &&
               take_colon(&text);
    return fits && id.n <= TRACE_ID_DIGITS ? id : SLICE_NULL;
}

struct slice trace_id_normal(struct slice text, char room[TRACE_ID_SIZE])
{
    text = correlation_canonical(trace_id_unquote(text));
    if (slice_find(text, '='))
        text = trace_id_field(text, "Root=");
    if (!text.n)
        return SLICE_NULL;
    bool is_uuid = has_shape(text, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx");
    if (has_shape(text, "1-xxxxxxxx-xxxxxxxxxxxxxxxxxxxxxxxx"))
        text = slice_from(text, 2);
    else if (!is_uuid)
        text = leading_trace_id(text);
    size_t n = is_uuid ? text.n : TRACE_ID_DIGITS, at = n;
    for (size_t i = text.n; i-- > 0;)
        if (is_uuid || text.p[i] != '-')
            room[--at] = (char)(text.p[i] | 0x20);
    memset(room, '0', at);
    return text.n ? slice_of(room, n) : SLICE_NULL;
}

static void add_spelling(struct trace_id_spellings *s, struct slice id)
{
    for (size_t i = 0; i < s->n; i++)
        if (slice_eq(s->id[i], id))
            return;
    if (id.n > 0)
        s->id[s->n++] = id;
}

void trace_id_spell(struct slice id, struct trace_id_spellings *out)
{
    *out = (struct trace_id_spellings){0};
    struct slice normal = trace_id_normal(id, out->lower);
    for (size_t i = 0; i < normal.n; i++)
        out->upper[i] = (char)(normal.p[i] >= 'a' ? normal.p[i] - 'a' + 'A' : normal.p[i]);
    add_spelling(out, id);
    add_spelling(out, correlation_canonical(id));
    add_spelling(out, normal);
    add_spelling(out, slice_of(out->upper, normal.n));
}
