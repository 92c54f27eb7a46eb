/* Compares two regular expressions that have the same structure, and differ only in their sets of
 * characters, such as \d and [0-9]. A larger set only adds matches, unless a pattern has flags,
 * lookarounds or backreferences, which are not understood here. */
#include "json/compare.h"

enum { ASCII_CHARACTERS = 128 };

/* An element of a pattern: either a set of characters, or text that must stay as it is. */
struct pattern_token {
    struct slice text; /* empty for a set */
    uint64_t ascii[2];
    bool has_others; /* the set has all characters beyond ASCII */
};

static bool is_one_of(uint8_t c, const char *list)
{
    return c != 0 && strchr(list, c) != NULL;
}

static void token_add_range(struct pattern_token *t, unsigned first, unsigned last)
{
    for (unsigned c = first; c <= last; c++)
        t->ascii[c / 64] |= UINT64_C(1) << (c % 64);
}

static bool take_class_escape(struct slice *s, struct pattern_token *t)
{
    if (slice_take(s, "\\w")) {
        token_add_range(t, 'a', 'z');
        token_add_range(t, 'A', 'Z');
        token_add_range(t, '_', '_');
    } else if (!slice_take(s, "\\d")) {
        return false;
    }
    token_add_range(t, '0', '9');
    return true;
}

/* Takes an ASCII character, which must be escaped if it is one of `special`. */
static bool take_literal(struct slice *s, const char *special, uint8_t *out)
{
    size_t n = s->n > 1 && s->p[0] == '\\' ? 2 : 1;
    if (s->n == 0)
        return false;
    *out = s->p[n - 1];
    if (n == 2 ? !is_one_of(*out, "^$\\.*+?()[]{}|/-")
               : *out >= ASCII_CHARACTERS || is_one_of(*out, special))
        return false;
    *s = slice_from(*s, n);
    return true;
}

/* *s begins after the opening bracket. */
static bool take_bracketed_set(struct slice *s, struct pattern_token *t)
{
    bool is_negated = slice_take(s, "^");
    do {
        uint8_t first = 0;
        bool is_class = take_class_escape(s, t);
        if (!is_class && !take_literal(s, "\\[]", &first))
            return false;
        uint8_t last = first;
        if (s->n > 1 && s->p[0] == '-' && s->p[1] != ']') {
            *s = slice_from(*s, 1);
            if (is_class || !take_literal(s, "\\[]", &last))
                return false;
        }
        if (!is_class)
            token_add_range(t, first, last);
    } while (!slice_take(s, "]"));
    if (is_negated)
        *t = (struct pattern_token){.ascii = {~t->ascii[0], ~t->ascii[1]}, .has_others = true};
    return true;
}

/* The size of the token that is no set, or 0 if it is not understood. s is not empty. */
static size_t fixed_token_size(struct slice s)
{
    size_t n = 1;
    if (s.p[0] == '\\')
        return s.n > 1 && is_one_of(s.p[1], "bBDWsSnrt") ? 2 : 0;
    if (s.p[0] != '{')
        return s.p[0] >= ASCII_CHARACTERS || is_one_of(s.p[0], "^$.*+?)|") ? 1 : 0;
    while (n < s.n && is_one_of(s.p[n], "0123456789,"))
        n++;
    return n < s.n && s.p[n] == '}' ? n + 1 : 0;
}

/* s is not empty. Returns false for anything that is not understood. */
static bool take_pattern_token(struct slice *s, struct pattern_token *t)
{
    uint8_t c = 0;
    *t = (struct pattern_token){0};
    if (slice_take(s, "(")) {
        t->text = SLICE_LIT("(");
        return slice_take(s, "?:") || (s->n > 0 && !is_one_of(s->p[0], "?*"));
    }
    if (slice_take(s, "["))
        return take_bracketed_set(s, t);
    if (take_class_escape(s, t))
        return true;
    if (take_literal(s, "^$\\.*+?()[]{}|", &c)) {
        token_add_range(t, c, c);
        return true;
    }
    t->text = slice_of(s->p, fixed_token_size(*s));
    *s = slice_from(*s, t->text.n);
    return t->text.n > 0;
}

static bool token_includes(const struct pattern_token *wide, const struct pattern_token *narrow)
{
    return slice_eq(wide->text, narrow->text) && (narrow->ascii[0] & ~wide->ascii[0]) == 0 &&
           (narrow->ascii[1] & ~wide->ascii[1]) == 0 && (wide->has_others || !narrow->has_others);
}

bool pattern_matches_all(const struct pattern *pattern)
{
    /* Not ^.*$, because a dot does not match a line break. */
    static const char *const sources[] = {"", "^", "$", ".*", "^.*", ".*$", "(.*)", "^[\\s\\S]*$"};
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
        if (slice_eq_str(pattern->source, sources[i]))
            return true;
    return false;
}

bool pattern_includes(struct compare *v, const struct pattern *wide, const struct pattern *narrow)
{
    struct slice a = wide->source;
    struct slice b = narrow->source;
    if (slice_eq(a, b) || pattern_matches_all(wide))
        return true;
    bool includes = true;
    while (includes && a.n > 0 && b.n > 0) {
        struct pattern_token of_wide;
        struct pattern_token of_narrow;
        includes = take_pattern_token(&a, &of_wide) && take_pattern_token(&b, &of_narrow) &&
                   token_includes(&of_wide, &of_narrow);
    }
    (void)compare_charge(v, (int64_t)(wide->source.n - a.n) / 8);
    return includes && a.n == 0 && b.n == 0;
}

/* ---- Patterns that match few texts ---- */

enum { PATTERN_TEXTS_MAX = 256, PATTERN_TEXT_MAX_BYTES = 64 };

struct text_enumeration {
    struct compare *v;
    struct part reader;
    uint8_t text[PATTERN_TEXT_MAX_BYTES];
    uint32_t texts;
};

/* Does the reader accept each text that continues the first n bytes as the sets in `rest` allow? */
static bool continuations_fit(struct text_enumeration *e, struct slice rest, size_t n)
{
    struct pattern_token t;
    if (rest.n == 0)
        return ++e->texts <= PATTERN_TEXTS_MAX &&
               string_is_valid(e->v, slice_of(e->text, n), e->reader);
    if (n == sizeof e->text || !take_pattern_token(&rest, &t) || t.text.n > 0 || t.has_others ||
        (t.ascii[0] | t.ascii[1]) == 0 || !compare_charge(e->v, 4))
        return false;
    for (unsigned c = 0; c < ASCII_CHARACTERS; c++) {
        e->text[n] = (uint8_t)c;
        if ((t.ascii[c / 64] >> (c % 64) & 1U) != 0 && !continuations_fit(e, rest, n + 1))
            return false;
    }
    return true;
}

/* Understands ^SETS$ and ^(SETS|SETS)$, in which SETS is a sequence of characters and sets. */
bool pattern_texts_fit(struct compare *v, const struct pattern *pattern, struct part r)
{
    struct text_enumeration e = {.v = v, .reader = r};
    struct slice s = pattern->source;
    if (!slice_take(&s, "^"))
        return false;
    bool is_group = slice_take(&s, "(?:") || slice_take(&s, "(");
    for (;;) {
        struct pattern_token t = {0};
        struct slice sets = {s.p, 0};
        while (t.text.n == 0) {
            sets.n = (size_t)(s.p - sets.p);
            if (s.n == 0 || !take_pattern_token(&s, &t))
                return false;
        }
        if (!continuations_fit(&e, sets, 0))
            return false;
        if (!is_group)
            return slice_eq_str(t.text, "$") && s.n == 0;
        if (!slice_eq_str(t.text, "|"))
            return slice_eq_str(t.text, ")") && slice_eq_str(s, "$");
    }
}
