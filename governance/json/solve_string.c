/* Finds strings, by trying the texts that lengths, formats and patterns suggest. */
#include "json/solver.h"

#include "base/codec.h"
#include "base/random.h"
#include "json/mask_internal.h"

enum {
    FORMAT_SAMPLES = 4,
    RANDOM_SAMPLES = 160,   /* of patterns, after the systematic ones have failed */
    EDGE_LENGTH_MAX = 1024, /* a larger maxLength is not tried as an edge case */
    LENGTHS_MAX = 8,
};

/* The first sample is the simplest. The others are those that related formats reject. */
static const struct {
    const char *name, *sample[FORMAT_SAMPLES];
} format_samples[] = {
    {"date", {"2026-01-31", "2024-02-29", "1970-01-01", "9999-12-31"}},
    {"time", {"09:30:00Z", "23:59:59.999+14:00", "00:00:00-08:00", "12:00:00.5Z"}},
    {"date-time",
     {"2026-01-31T09:30:00Z", "2024-02-29T23:59:59.999+14:00", "1970-01-01T00:00:00.000000Z",
      "9999-12-31T23:59:59-08:00"}},
    {"duration", {"P1D", "PT0S", "P1Y2M3DT4H5M6S", "P2W"}},
    {"email", {"a@example.com", "first.last+tag@mail.example.org", "0@example.net", "a@b.example"}},
    {"hostname", {"example.com", "a", "a-1.example.org", "EXAMPLE.NET"}},
    {"ipv4", {"192.0.2.1", "0.0.0.0", "255.255.255.255", "198.51.100.10"}},
    {"ipv6", {"2001:db8::1", "::", "::ffff:192.0.2.1", "2001:db8:0:1:2:3:4:5"}},
    {"uri", {"https://example.com/", "urn:example:a", "http://example.org:8080/a?b=c#d", "a:b"}},
    {"uri-reference", {"/a", "https://example.com/", "", "../a?b#c"}},
    {"uri-template", {"/a/{b}", "https://example.com/{a}{?b}", "", "a"}},
    {"uuid",
     {"00000000-0000-4000-8000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff",
      "00000000-0000-0000-0000-000000000000", "ABCDEF01-2345-4789-ABCD-EF0123456789"}},
    {"regex", {"a", "^[a-z]+$", "", "(a|b)*"}},
    {"json-pointer", {"/a", "", "/a/0", "/~0~1"}},
    {"relative-json-pointer", {"0", "1/a", "0#", "2/0"}},
};

/* One of each kind of character that patterns tend to tell apart. */
static const char *const fillers[] = {"a",        "0", "A", "-", " ", "_", ".", "!",
                                      "\xc3\xa9", "z", "9", "/", ":", "@", "\n"};
enum { FILLERS = sizeof fillers / sizeof *fillers };

struct text_trial {
    struct solver *s;
    const struct demand *list;
    const struct hints *hints;
    uint64_t min, max;         /* code points */
    const char *const *format; /* the samples of a format that the text must have, or NULL */
    bool is_uuid;
    const struct pattern *pattern[SOLVER_HINTS_MAX];
    uint32_t patterns_n, required_n; /* the first ones are those that the text must match */
    struct bytes text, sample, json;
};

void solver_sample(struct solver *s, const struct pattern *pattern, uint32_t attempt,
                   uint64_t length, struct bytes *out)
{
    struct sample_options options = {.attempt = attempt, .length = length};
    size_t before = out->n;
    if (attempt >= FILL_ATTEMPTS)
        options.seed = random_next(&s->g->random) | 1;
    if (s->g->steps < 0)
        return;
    int64_t work =
        regex_sample(pattern->source, options, s->scratch->match, s->scratch->context, out);
    generation_charge(s->g, (size_t)work + (out->n - before) / SOLVER_BYTES_PER_STEP);
}

/* Tries the two parts, with the filler between them as often as is needed to reach the length. */
static bool try_filled(struct text_trial *t, struct slice first, const char *filler,
                       struct slice last, uint64_t length)
{
    struct json_writer w;
    uint64_t n = utf8_length(first) + utf8_length(last);
    if (n > t->max || length > GENERATION_BYTES_MAX || t->s->g->steps < 0)
        return false;
    bytes_clear(&t->text);
    bytes_clear(&t->json);
    bytes_add_slice(&t->text, first);
    for (; n < length; n++)
        bytes_add_str(&t->text, filler);
    bytes_add_slice(&t->text, last);
    json_writer_init(&w, &t->json);
    json_put_string(&w, t->text.n ? bytes_slice(&t->text) : SLICE_LIT(""));
    return solver_try(t->s, t->list, bytes_slice(&t->json));
}

static bool try_padded(struct text_trial *t, struct slice text, uint64_t length)
{
    return try_filled(t, text, "a", SLICE_NULL, length) ||
           (utf8_length(text) < length && try_filled(t, SLICE_NULL, "a", text, length));
}

/* A pattern need not describe the whole text, and a format may demand the rest. */
static bool try_sample(struct text_trial *t, uint64_t length)
{
    struct slice sample = bytes_slice(&t->sample);
    if (try_padded(t, sample, length))
        return true;
    const char *const rests[] = {t->format ? t->format[0] : NULL, "a", "example.com"};
    for (size_t i = 0; t->format && i < sizeof rests / sizeof *rests; i++)
        if (try_filled(t, sample, "a", slice_str(rests[i]), length) ||
            try_filled(t, slice_str(rests[i]), "a", sample, length))
            return true;
    return false;
}

/* Several patterns may each describe a part of the text. */
static bool try_joined_samples(struct text_trial *t, uint32_t attempt, uint64_t length)
{
    bytes_clear(&t->sample);
    for (uint32_t i = 0; i < t->required_n; i++)
        solver_sample(t->s, t->pattern[attempt % 2 ? i : t->required_n - 1 - i], attempt / 2, 0,
                      &t->sample);
    return try_sample(t, length);
}

static bool try_length(struct text_trial *t, uint64_t length)
{
    for (size_t i = 0; t->format && i < FORMAT_SAMPLES; i++)
        if (try_padded(t, slice_str(t->format[i]), length))
            return true;
    for (uint32_t attempt = 0; attempt < FILL_ATTEMPTS; attempt++) {
        for (uint32_t i = 0; i < t->required_n; i++) {
            bytes_clear(&t->sample);
            solver_sample(t->s, t->pattern[i], attempt, length, &t->sample);
            if (try_sample(t, length))
                return true;
        }
        if (t->required_n > 1 && try_joined_samples(t, attempt, length))
            return true;
    }
    if (length == 0 && try_padded(t, SLICE_NULL, 0))
        return true;
    /* Only a pattern or a format can distinguish long texts of the same length. */
    size_t fillers_n = length > EDGE_LENGTH_MAX && t->patterns_n == 0 ? 1 : FILLERS;
    for (size_t i = 0; i < fillers_n && t->max > 0; i++)
        if (try_filled(t, SLICE_NULL, fillers[i], SLICE_NULL, length > 0 ? length : 1))
            return true;
    return false;
}

/* Tries the lengths that are just outside the bounds of the rules that the text may violate. */
static bool try_other_lengths(struct text_trial *t)
{
    uint32_t tried = 0;
    for (uint32_t i = t->hints->valid_n; i < t->hints->n && tried < LENGTHS_MAX; i++) {
        const struct rule_string *r = t->hints->rule[i]->string;
        if (!r)
            continue;
        const uint64_t lengths[] = {r->max_length + 1, r->min_length - 1, r->min_length};
        for (size_t k = 0; k < sizeof lengths / sizeof *lengths; k++) {
            if (lengths[k] <= t->min || lengths[k] > t->max || lengths[k] > GENERATION_BYTES_MAX)
                continue;
            tried++;
            if (try_length(t, lengths[k]))
                return true;
        }
    }
    return false;
}

/* Tries the sample with a filler added at either end, or in place of one character. */
static bool try_mutations(struct text_trial *t, const char *filler)
{
    struct slice sample = bytes_slice(&t->sample);
    uint64_t length = utf8_length(sample);
    size_t at = sample.n ? random_below(&t->s->g->random, sample.n) : 0;
    return try_filled(t, sample, filler, SLICE_NULL, length + 1) ||
           try_filled(t, SLICE_NULL, filler, sample, length + 1) ||
           (sample.n > 0 && sample.p[at] < 0x80 &&
            try_filled(t, slice_of(sample.p, at), filler, slice_from(sample, at + 1), length));
}

/* Most samples come from the patterns that the text must match. A text that another pattern almost
 * matches is a good candidate too. */
static bool try_random_samples(struct text_trial *t)
{
    static const uint64_t lengths[] = {0, 0, 0, 12, 0, 0, 40, 0, 0, 0, 300};
    for (uint32_t i = 0; i < RANDOM_SAMPLES && t->patterns_n > 0 && t->s->g->steps >= 0; i++) {
        uint32_t among =
            t->required_n > 0 && i < RANDOM_SAMPLES * 3 / 4 ? t->required_n : t->patterns_n;
        uint64_t length = lengths[i % (sizeof lengths / sizeof *lengths)];
        length = length < t->min ? t->min : length > t->max ? t->max : length;
        bytes_clear(&t->sample);
        solver_sample(t->s, t->pattern[random_below(&t->s->g->random, among)], FILL_ATTEMPTS + i,
                      length, &t->sample);
        if (try_sample(t, t->min) || try_mutations(t, fillers[i % FILLERS]))
            return true;
    }
    return false;
}

static void put_random_uuid(struct generation *g, struct bytes *out)
{
    for (const char *c = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx"; *c; c++)
        bytes_add_u8(out, (uint8_t)(*c == 'x' ? "0123456789abcdef"[generation_pick(g, 16)] : *c));
}

/* Tries the text that the style of the record asks for. */
static bool try_styled(struct text_trial *t)
{
    struct generation *g = t->s->g;
    bool is_longest = g->style == GENERATION_HIGHEST && t->max <= EDGE_LENGTH_MAX;
    uint64_t length = is_longest ? t->max : t->min;
    bytes_clear(&t->sample);
    if (t->required_n > 0)
        solver_sample(t->s, t->pattern[0], FILL_ATTEMPTS + generation_pick(g, RANDOM_SAMPLES),
                      length, &t->sample);
    else if (t->format && g->style == GENERATION_RANDOM && t->is_uuid)
        put_random_uuid(g, &t->sample);
    else if (t->format)
        bytes_add_str(&t->sample, t->format[generation_pick(g, FORMAT_SAMPLES)]);
    else
        generation_text(g, &t->sample);
    if (g->style == GENERATION_RANDOM && t->sample.n > t->max &&
        utf8_length(bytes_slice(&t->sample)) == t->sample.n)
        t->sample.n = t->max;
    return try_sample(t, length);
}

static void read_hints(struct text_trial *t)
{
    for (uint32_t i = 0; i < t->hints->n; i++) {
        const struct rule_string *r = t->hints->rule[i]->string;
        if (r && r->pattern)
            t->pattern[t->patterns_n++] = r->pattern;
        if (!r || i >= t->hints->valid_n)
            continue;
        t->required_n = t->patterns_n;
        t->is_uuid |= r->format && strcmp(r->format_name, "uuid") == 0;
        t->min = r->min_length > t->min ? r->min_length : t->min;
        t->max = r->max_length < t->max ? r->max_length : t->max;
        for (size_t k = 0; r->format && k < sizeof format_samples / sizeof *format_samples; k++)
            if (strcmp(format_samples[k].name, r->format_name) == 0)
                t->format = format_samples[k].sample;
    }
}

bool solve_string(struct solver *s, const struct demand *list, const struct hints *hints)
{
    struct text_trial t = {.s = s, .list = list, .hints = hints, .max = UINT64_MAX};
    read_hints(&t);
    bool is_found = t.min <= t.max && t.min <= GENERATION_BYTES_MAX &&
                    ((s->g->style != GENERATION_SMALLEST && try_styled(&t)) ||
                     try_length(&t, t.min) || try_other_lengths(&t) || try_random_samples(&t));
    bytes_free(&t.text);
    bytes_free(&t.sample);
    bytes_free(&t.json);
    return is_found;
}
