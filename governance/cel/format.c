/* format() of CEL's string extension. A function here that can fail returns NULL, or the reason. */
#include "base/codec.h"
#include "base/decimal.h"
#include "cel/double.h"
#include "cel/library.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { FORMAT_PRECISION_MAX = 100, FORMAT_VALUE_STEPS = 20 };

struct format_clause {
    struct slice before;
    uint8_t verb; /* 0: the format has ended */
    int precision;
};

static const char *take_clause(struct slice *format, struct format_clause *out)
{
    const uint8_t *percent = slice_find(*format, '%');
    *out = (struct format_clause){*format, 0, 6};
    if (percent == NULL)
        return NULL;
    out->before.n = (size_t)(percent - format->p);
    *format = slice_from(*format, out->before.n + 1);
    if (slice_take(format, "%")) {
        out->verb = '%';
        return NULL;
    }
    if (slice_take(format, "."))
        out->precision = (int)slice_take_int(format, FORMAT_PRECISION_MAX);
    if (out->precision < 0)
        return "the precision in a format must be from 0 to 100";
    if (format->n == 0 || slice_find(SLICE_LIT("sdfebxXo"), (char)format->p[0]) == NULL)
        return "a clause of a format must be %s, %d, %f, %e, %b, %o, %x, %X or %%";
    out->verb = format->p[0];
    *format = slice_from(*format, 1);
    return NULL;
}

/* The shortest digits, without an exponent. */
static void format_double(struct cel_builder *out, double v)
{
    char text[CEL_DOUBLE_TEXT_SIZE];
    if (!isnan(v) && signbit(v))
        cel_builder_add(out, SLICE_LIT("-"));
    if (!isfinite(v)) {
        cel_builder_add(out, slice_str(isnan(v) ? "NaN" : "Infinity"));
        return;
    }
    struct decimal d = decimal_of(slice_of(text, cel_double_to_chars(v, text)));
    for (int64_t i = d.exponent > 0 ? 0 : d.exponent - 1; i < d.n || i < d.exponent; i++) {
        char digit = (char)('0' + (i >= 0 && i < d.n ? decimal_digit(&d, (uint32_t)i) : 0));
        if (i == d.exponent)
            cel_builder_add(out, SLICE_LIT("."));
        cel_builder_add(out, slice_of(&digit, 1));
    }
}

static void format_rounded(struct cel_builder *out, double v, const struct format_clause *clause)
{
    char text[DBL_MAX_10_EXP + FORMAT_PRECISION_MAX + 8];
    if (!isfinite(v)) {
        format_double(out, v);
        return;
    }
    int n =
        snprintf(text, sizeof text, clause->verb == 'f' ? "%.*f" : "%.*e", clause->precision, v);
    cel_charge(out->run, FORMAT_VALUE_STEPS + 2 * (size_t)n);
    cel_builder_add(out, slice_of(text, (size_t)n));
}

static void format_digits(struct cel_builder *out, uint64_t v, uint8_t verb, size_t digits_min)
{
    const char *digits = verb == 'X' ? "0123456789ABCDEF" : "0123456789abcdef";
    unsigned bits = verb == 'b' ? 1 : verb == 'o' ? 3 : 4;
    char text[64];
    size_t n = 0;
    for (; v != 0 || n < digits_min; v >>= bits)
        text[sizeof text - ++n] = digits[v & ((1u << bits) - 1)];
    cel_builder_add(out, slice_of(text + sizeof text - n, n));
}

/* Each run of invalid bytes becomes one U+FFFD. */
static void format_bytes(struct cel_builder *out, struct slice s)
{
    bool replaced = false;
    while (s.n > 0 && cel_charge(out->run, 1)) {
        size_t n = utf8_sequence(s.p, slice_end(s));
        if (n > 0 || !replaced)
            cel_builder_add(out, n > 0 ? slice_of(s.p, n) : SLICE_LIT(UTF8_REPLACEMENT));
        replaced = n == 0;
        s = slice_from(s, n > 0 ? n : 1);
    }
}

static const char *format_value(struct cel_builder *out, const struct cel_value *v, int depth);

static const char *format_list(struct cel_builder *out, const struct cel_value *list, int depth)
{
    struct cel_iterator it = {0};
    struct cel_value item;
    const char *why = NULL;
    cel_builder_add(out, SLICE_LIT("["));
    for (size_t i = 0; why == NULL && list->object.cls->next(out->run, list, &it, NULL, &item);
         i++) {
        if (i > 0)
            cel_builder_add(out, SLICE_LIT(", "));
        why = format_value(out, &item, depth);
    }
    cel_builder_add(out, SLICE_LIT("]"));
    return why;
}

/* By the text of the key, and then by the stored position, which is in `aux`. */
static int order_of_entries(const void *a, const void *b)
{
    const struct cel_value *x = a, *y = b;
    int sign = slice_cmp(x->s, y->s);
    return sign != 0 ? sign : (x->aux > y->aux) - (x->aux < y->aux);
}

static const char *format_map(struct cel_builder *out, const struct cel_value *map, int depth)
{
    struct cel_run *run = out->run;
    size_t size = map->object.cls->size(run, map), n = 0;
    struct cel_value key, *entries = cel_alloc_values(run, 2 * size);
    if (entries == NULL)
        return cel_over_budget().error.why;
    struct cel_iterator it = {0};
    const char *why = NULL;
    for (; n < size && map->object.cls->next(run, map, &it, &key, &entries[2 * n + 1]); n++) {
        struct cel_builder text = {.run = run};
        why = format_value(&text, &key, depth);
        if (why != NULL)
            return why;
        entries[2 * n] = cel_string(slice_of(text.p, text.n));
        entries[2 * n].aux = (uint32_t)n;
    }
    qsort(entries, n, 2 * sizeof *entries, order_of_entries);
    cel_builder_add(out, SLICE_LIT("{"));
    for (size_t i = 0; i < n && why == NULL; i++) {
        if (i > 0)
            cel_builder_add(out, SLICE_LIT(", "));
        cel_builder_add(out, entries[2 * i].s);
        cel_builder_add(out, SLICE_LIT(": "));
        why = format_value(out, &entries[2 * i + 1], depth);
    }
    cel_builder_add(out, SLICE_LIT("}"));
    return why;
}

/* As %s writes it. */
static const char *format_value(struct cel_builder *out, const struct cel_value *v, int depth)
{
    struct cel_value text;
    if (!cel_charge(out->run, FORMAT_VALUE_STEPS))
        return cel_over_budget().error.why;
    if (depth > CEL_VALUE_DEPTH_MAX)
        return "the value is nested too deeply to be formatted";
    switch (v->kind) {
    case CEL_ERROR:
        return v->error.why;
    case CEL_MESSAGE:
        return "a message cannot be formatted";
    case CEL_LIST:
        return format_list(out, v, depth + 1);
    case CEL_MAP:
        return format_map(out, v, depth + 1);
    case CEL_DOUBLE:
        format_double(out, v->d);
        return NULL;
    case CEL_BYTES:
        format_bytes(out, v->s);
        return NULL;
    case CEL_NULL:
    case CEL_TYPE:
        cel_builder_add(out, v->kind == CEL_NULL ? SLICE_LIT("null") : v->s);
        return NULL;
    default:
        text = cel_to_string(out->run, v);
        if (text.kind == CEL_ERROR)
            return text.error.why;
        cel_builder_add(out, text.s);
        return NULL;
    }
}

static const char *format_argument(struct cel_builder *out, const struct cel_value *v,
                                   const struct format_clause *clause)
{
    uint8_t verb = clause->verb;
    bool number = v->kind >= CEL_INT && v->kind <= CEL_DECIMAL;
    if (verb == 's' || (verb == 'd' && number) || v->kind == CEL_ERROR)
        return format_value(out, v, 0);
    if ((verb == 'f' || verb == 'e') && number) {
        format_rounded(out, cel_number_to_double(v), clause);
    } else if (v->kind == CEL_INT) {
        cel_builder_add(out, slice_str(v->i < 0 ? "-" : ""));
        format_digits(out, cel_int_magnitude(v->i), verb, 1);
    } else if (v->kind == CEL_UINT || (v->kind == CEL_BOOL && verb == 'b')) {
        format_digits(out, v->kind == CEL_BOOL ? v->b : v->u, verb, 1);
    } else if ((verb == 'x' || verb == 'X') && (v->kind == CEL_STRING || v->kind == CEL_BYTES)) {
        for (size_t i = 0; i < v->s.n && out->run->steps >= 0; i++)
            format_digits(out, v->s.p[i], verb, 2);
    } else {
        return "an argument of format() has the wrong type for its clause";
    }
    return NULL;
}

static struct cel_value string_format(const struct cel_call *c)
{
    struct slice format = c->args[0].s;
    const struct cel_value *list = &c->args[1];
    struct cel_builder out = {.run = c->run};
    struct cel_iterator it = {0};
    const char *why = NULL;
    cel_charge_bytes(c->run, format.n);
    while (why == NULL) {
        struct format_clause clause;
        struct cel_value argument;
        why = take_clause(&format, &clause);
        if (why != NULL || !cel_builder_add(&out, clause.before) || clause.verb == 0)
            break;
        if (clause.verb == '%')
            cel_builder_add(&out, SLICE_LIT("%"));
        else if (list->object.cls->next(c->run, list, &it, NULL, &argument))
            why = format_argument(&out, &argument, &clause);
        else
            why = "format() has fewer arguments than clauses";
    }
    return why != NULL ? cel_error(why) : cel_builder_string(&out);
}

static const char *check_format(const struct cel_value *const *constants, struct arena *a,
                                void **out)
{
    (void)a;
    *out = NULL;
    struct slice format = constants[0] != NULL ? constants[0]->s : SLICE_NULL;
    struct format_clause clause;
    const char *why;
    do
        why = take_clause(&format, &clause);
    while (clause.verb != 0);
    return why;
}

static const struct cel_preparer format_checker = {.prepare = check_format};

static const struct cel_overload format_rows[] = {
    {"format",
     true,
     CEL_T(STRING),
     {CEL_T(STRING), CEL_T(LIST)},
     string_format,
     0,
     2,
     &format_checker},
};

const struct cel_overloads cel_format_overloads = CEL_ROWS(format_rows);
