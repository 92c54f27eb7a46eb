/* Finds a scalar that some subschemas accept, by trying values that their keywords suggest. */
#include "base/check.h"
#include "base/codec.h"
#include "json/mask_internal.h"

#include <stdio.h>

enum { TRIAL_BYTES_PER_STEP = 64, TRIAL_NUMBER_SIZE = 400, TRIAL_MULTIPLES = 32 };

void trial_open(struct value_trial *t, const struct json_mask_context *context, struct bytes *out,
                int64_t steps)
{
    *t = (struct value_trial){.program = *context->program,
                              .notes = context->notes,
                              .scratch = json_scratch_new(),
                              .match = pcre2_match_data_create(1, NULL),
                              .match_context = pcre2_match_context_create(NULL),
                              .out = out,
                              .steps = steps};
    ASSERT(t->match && t->match_context);
}

void trial_close(struct value_trial *t)
{
    json_scratch_free(t->scratch);
    pcre2_match_data_free(t->match);
    pcre2_match_context_free(t->match_context);
}

bool trial_accepts(struct value_trial *t, uint32_t rule, struct slice json)
{
    t->steps -= 1 + (int64_t)(json.n / TRIAL_BYTES_PER_STEP);
    t->program.root = rule;
    return t->steps >= 0 && json.n > 0 &&
           json_program_run(&t->program, json, t->scratch, NULL, 0, NULL) == SCHEMA_VALID;
}

bool trial_keep(struct value_trial *t, const struct applied *rules, size_t start)
{
    bool is_valid = t->out->n > start;
    for (const struct applied *a = rules; a && is_valid; a = a->next)
        is_valid = trial_accepts(t, a->rule, slice_from(bytes_slice(t->out), start));
    if (!is_valid)
        t->out->n = start;
    return is_valid;
}

bool trial_put(struct value_trial *t, const struct applied *rules, struct slice json)
{
    size_t start = t->out->n;
    bytes_add_slice(t->out, json);
    return trial_keep(t, rules, start);
}

/* ---- numbers ---- */

/* long double holds every 64-bit integer. */
struct number_range {
    long double low, high, divisor; /* a divisor of 0: none */
    bool has_low, has_high;
};

static long double number_of_decimal(const struct decimal *d)
{
    long double value = 0;
    for (uint32_t i = 0; i < d->n && i < 30; i++)
        value = 10 * value + decimal_digit(d, i);
    int64_t power = d->exponent - (d->n < 30 ? d->n : 30);
    for (int64_t i = 0; i < power && i < 300; i++)
        value *= 10;
    for (int64_t i = 0; i > power && i > -300; i--)
        value /= 10;
    return d->negative ? -value : value;
}

static void narrow_range(struct number_range *range, const struct bound *b, bool is_low)
{
    if (!b->present)
        return;
    long double value = b->small ? (long double)b->small_value : number_of_decimal(&b->value);
    if (is_low && (!range->has_low || value > range->low))
        range->low = value;
    if (!is_low && (!range->has_high || value < range->high))
        range->high = value;
    *(is_low ? &range->has_low : &range->has_high) = true;
}

static struct number_range range_of_rules(const struct value_trial *t, const struct applied *rules)
{
    struct number_range range = {0};
    for (const struct applied *a = rules; a; a = a->next) {
        const struct rule_number *n = t->program.rules[a->rule].number;
        if (!n)
            continue;
        narrow_range(&range, &n->minimum, true);
        narrow_range(&range, &n->exclusive_minimum, true);
        narrow_range(&range, &n->maximum, false);
        narrow_range(&range, &n->exclusive_maximum, false);
        long double divisor = n->has_divisor ? number_of_decimal(&n->divisor) : 0;
        range.divisor = divisor > range.divisor ? divisor : range.divisor;
    }
    return range;
}

static long double whole_part(long double v)
{
    return v > -0x1p63L && v < 0x1p63L ? (long double)(int64_t)v : v;
}

static bool put_number_text(struct value_trial *t, const struct applied *rules, long double v)
{
    char text[TRIAL_NUMBER_SIZE];
    v += 0; /* not -0 */
    (void)snprintf(text, sizeof text, whole_part(v) == v ? "%.0Lf" : "%.15Lg", v);
    return trial_put(t, rules, slice_str(text));
}

/* Begins as near to zero as the bounds allow, and moves away from it. */
static bool put_some_number(struct value_trial *t, const struct applied *rules, uint32_t variant)
{
    struct number_range r = range_of_rules(t, rules);
    bool descends = r.has_high && r.high <= 0;
    long double first = descends ? r.high : r.has_low && r.low > 0 ? r.low : 0;
    long double unit = r.divisor > 0 ? r.divisor : 1;
    for (uint32_t i = 0; i < TRIAL_MULTIPLES; i++) {
        long double offset = (long double)variant + i;
        if (put_number_text(t, rules,
                            (whole_part(first / unit) + (descends ? -offset : offset)) * unit))
            return true;
    }
    return put_number_text(t, rules, whole_part(first) + (descends ? -1 : 1)) ||
           put_number_text(t, rules, first) || put_number_text(t, rules, 2 * first) ||
           (r.has_low && r.has_high &&
            put_number_text(t, rules, r.low + (r.high - r.low) / (2 + (long double)variant)));
}

/* ---- strings ---- */

struct string_trial {
    struct value_trial *t;
    const struct applied *rules;
    uint64_t length; /* the least */
    struct bytes text;
};

/* The parts may be empty. If the result is too short, letters are added between them. */
static bool put_joined(struct string_trial *s, struct slice first, struct slice last)
{
    struct json_writer w;
    size_t start = s->t->out->n;
    bytes_clear(&s->text);
    bytes_add_slice(&s->text, first);
    for (uint64_t n = utf8_length(first) + utf8_length(last); n < s->length; n++)
        bytes_add_u8(&s->text, 'x');
    bytes_add_slice(&s->text, last);
    json_writer_init(&w, s->t->out);
    json_put_string(&w, s->text.n ? bytes_slice(&s->text) : SLICE_LIT(""));
    return trial_keep(s->t, s->rules, start);
}

/* A pattern need not describe the whole string, and a format may demand the rest. */
static bool put_around_sample(struct string_trial *s, struct slice sample, struct slice neutral)
{
    const struct slice none = SLICE_LIT(""),
                       rests[] = {SLICE_LIT("masked"), neutral, SLICE_LIT("example.com")};
    if (put_joined(s, sample, none) || put_joined(s, none, sample))
        return true;
    for (size_t i = 0; i < sizeof rests / sizeof *rests; i++)
        if (put_joined(s, rests[i], sample) || put_joined(s, sample, rests[i]))
            return true;
    return false;
}

static bool put_matching(struct string_trial *s, struct slice neutral, uint32_t variant)
{
    struct value_trial *t = s->t;
    struct bytes sample = {0}, all = {0};
    bool is_found = false;
    for (uint32_t attempt = 0; attempt < FILL_ATTEMPTS && !is_found && t->steps >= 0; attempt++) {
        /* Assertions often demand several kinds of character, and those need room. */
        struct sample_options options = {attempt, variant, attempt == FILL_ATTEMPTS - 1 ? 12 : 0,
                                         0};
        options.length = s->length > options.length ? s->length : options.length;
        bytes_clear(&all);
        for (const struct applied *a = s->rules; a && !is_found; a = a->next) {
            const struct rule_string *r = t->program.rules[a->rule].string;
            if (!r || !r->pattern)
                continue;
            bytes_clear(&sample);
            t->steps -=
                regex_sample(r->pattern->source, options, t->match, t->match_context, &sample);
            is_found = put_around_sample(s, slice_str(bytes_cstr(&sample)), neutral);
            bytes_add_slice(&all, bytes_slice(&sample));
        }
        if (!is_found && all.n > sample.n)
            is_found = put_joined(s, bytes_slice(&all), SLICE_LIT(""));
    }
    bytes_free(&sample);
    bytes_free(&all);
    return is_found;
}

/* The digits replace the last zeros, as in a UUID, or else stand at one of the ends. */
static bool put_numbered(struct string_trial *s, struct slice neutral, uint32_t variant)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%u", variant);
    struct slice digits = slice_str(text), none = SLICE_LIT("");
    if (variant == 0)
        return put_joined(s, neutral, none) || put_joined(s, none, neutral);
    bool ends_in_zero = neutral.n >= digits.n && neutral.p[neutral.n - 1] == '0';
    return (ends_in_zero && put_joined(s, slice_of(neutral.p, neutral.n - digits.n), digits)) ||
           put_joined(s, digits, neutral) || put_joined(s, neutral, digits);
}

static bool put_some_string(struct value_trial *t, const struct applied *rules, uint32_t variant)
{
    struct string_trial s = {.t = t, .rules = rules};
    struct slice neutral = SLICE_LIT("");
    for (const struct applied *a = rules; a; a = a->next) {
        const struct rule_string *r = t->program.rules[a->rule].string;
        struct slice json = t->notes[a->rule].neutral;
        if (r && r->min_length > s.length)
            s.length = r->min_length;
        if (json.n > 0)
            neutral = slice_of(json.p + 1, json.n - 2);
    }
    bool is_found = s.length < MASK_ZERO_MAX_BYTES &&
                    (put_numbered(&s, neutral, variant) || put_matching(&s, neutral, variant) ||
                     put_joined(&s, SLICE_LIT("/"), SLICE_LIT("")) ||
                     put_joined(&s, SLICE_LIT("masked"), SLICE_LIT("")));
    bytes_free(&s.text);
    return is_found;
}

/* ---- any scalar ---- */

static const struct rule_values *constants_of(const struct value_trial *t,
                                              const struct applied *rules)
{
    const struct rule_values *fewest = NULL;
    for (const struct applied *a = rules; a; a = a->next) {
        const struct rule *r = &t->program.rules[a->rule];
        const struct rule_values *values = r->constant ? r->constant : r->values;
        if (values && (!fewest || values->n < fewest->n))
            fewest = values;
    }
    return fewest;
}

static bool put_scalar_variant(struct value_trial *t, const struct applied *rules, uint8_t types,
                               uint32_t variant)
{
    const struct rule_values *values = constants_of(t, rules);
    if (variant == 0 && types & TYPE_NULL && trial_put(t, rules, SLICE_LIT("null")))
        return true;
    for (const struct applied *a = rules; a && variant == 0; a = a->next)
        if (t->notes[a->rule].fallback.n > 0 && trial_put(t, rules, t->notes[a->rule].fallback))
            return true;
    for (uint32_t i = 0; values && i < values->n && t->steps >= 0; i++) {
        uint32_t node = values->list[(i + variant) % values->n].node;
        if (trial_put(t, rules, json_verbatim(&t->program.constants, node)))
            return true;
    }
    if (values)
        return false;
    if (types & (TYPE_INTEGER | TYPE_NUMBER) && put_some_number(t, rules, variant))
        return true;
    if (types & TYPE_STRING && put_some_string(t, rules, variant))
        return true;
    return types & TYPE_BOOLEAN &&
           (trial_put(t, rules, slice_str(variant % 2 ? "true" : "false")) ||
            trial_put(t, rules, SLICE_LIT("true")));
}

bool trial_put_scalar(struct value_trial *t, const struct applied *rules, uint8_t types,
                      uint32_t variant)
{
    return put_scalar_variant(t, rules, types, variant) ||
           (variant > 0 && put_scalar_variant(t, rules, types, 0));
}
