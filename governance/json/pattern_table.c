/* Builds the table of a pattern. Functions remove what they read from `rest`. They fail on any
 * syntax whose meaning differs between dialects, which leaves the pattern to PCRE2. */
#include "json/pattern_table.h"

enum { TABLE_ASCII_N = 128, TABLE_NO_CHARACTER = -1 };

struct ascii_set {
    bool has[TABLE_ASCII_N];
};

static void ascii_set_add(struct ascii_set *set, int first, int last)
{
    for (int c = first; c <= last; c++)
        set->has[c] = true;
}

static void ascii_set_invert(struct ascii_set *set)
{
    for (size_t c = 0; c < TABLE_ASCII_N; c++)
        set->has[c] = !set->has[c];
}

/* A printable character that is not among `special`, or an escaped punctuation mark. */
static int table_take_character(struct slice *rest, const char *special)
{
    bool is_escaped = slice_take(rest, "\\");
    if (rest->n == 0 || rest->p[0] < ' ' || rest->p[0] > '~')
        return TABLE_NO_CHARACTER;
    int c = rest->p[0];
    *rest = slice_from(*rest, 1);
    bool is_literal =
        is_escaped ? strchr("^$\\.*+?()[]{}|/-", c) != NULL : strchr(special, c) == NULL;
    return is_literal ? c : TABLE_NO_CHARACTER;
}

/* Removes nothing if it fails. */
static bool table_take_shorthand(struct slice *rest, struct ascii_set *set)
{
    static const struct {
        const char *name, *ranges; /* the first and last character of each */
    } shorthands[] = {{"\\d", "09"}, {"\\w", "09AZ__az"}, {"\\s", "\t\r  "}};
    for (size_t i = 0; i < sizeof shorthands / sizeof *shorthands; i++) {
        if (!slice_take(rest, shorthands[i].name))
            continue;
        for (const char *range = shorthands[i].ranges; *range; range += 2)
            ascii_set_add(set, range[0], range[1]);
        return true;
    }
    return false;
}

static bool table_take_range(struct slice *rest, struct ascii_set *set)
{
    int first = table_take_character(rest, "[]-"), last = first;
    if (!slice_starts(*rest, SLICE_LIT("-]")) && slice_take(rest, "-"))
        last = table_take_character(rest, "[]-");
    if (first == TABLE_NO_CHARACTER || last < first)
        return false;
    ascii_set_add(set, first, last);
    return true;
}

/* After the opening bracket. A hyphen stands for itself at either end. */
static bool table_take_class(struct slice *rest, struct ascii_set *set)
{
    bool is_negated = slice_take(rest, "^");
    set->has['-'] = slice_take(rest, "-");
    do {
        if (!table_take_shorthand(rest, set) && !table_take_range(rest, set))
            return false;
        if (slice_starts(*rest, SLICE_LIT("-]")))
            set->has['-'] = slice_take(rest, "-");
    } while (!slice_take(rest, "]"));
    if (is_negated)
        ascii_set_invert(set);
    return true;
}

static bool table_take_atom(struct slice *rest, struct ascii_set *set)
{
    if (slice_take(rest, "["))
        return table_take_class(rest, set);
    if (slice_take(rest, ".")) {
        set->has['\n'] = set->has['\r'] = true;
        ascii_set_invert(set);
        return true;
    }
    if (table_take_shorthand(rest, set))
        return true;
    int c = table_take_character(rest, "^$*+?()]{}|");
    if (c == TABLE_NO_CHARACTER)
        return false;
    set->has[c] = true;
    return true;
}

/* After the opening brace. */
static bool table_take_count(struct slice *rest, struct pattern_term *term)
{
    int64_t min = slice_take_int(rest, UINT16_MAX), max = min;
    if (slice_take(rest, ","))
        max = slice_starts(*rest, SLICE_LIT("}")) ? UINT32_MAX : slice_take_int(rest, UINT16_MAX);
    *term = (struct pattern_term){(uint32_t)min, (uint32_t)max};
    return min >= 0 && max >= min && slice_take(rest, "}");
}

static bool table_take_quantifier(struct slice *rest, struct pattern_term *term)
{
    if (slice_take(rest, "{"))
        return table_take_count(rest, term);
    if (slice_take(rest, "*"))
        *term = (struct pattern_term){0, UINT32_MAX};
    else if (slice_take(rest, "+"))
        *term = (struct pattern_term){1, UINT32_MAX};
    else
        *term = (struct pattern_term){slice_take(rest, "?") ? 0 : 1, 1};
    return true;
}

/* False: no character matches the term. With only one range, both are the same. */
static bool table_set_ranges(struct pattern_table *t, uint32_t term, size_t position)
{
    int c = 0;
    for (int range = 0; range < PATTERN_FIXED_RANGES; range++) {
        while (c < TABLE_ASCII_N && (t->terms_of[c] >> term & 1) == 0)
            c++;
        int first = c;
        while ((t->terms_of[c] >> term & 1) != 0)
            c++;
        if (c == first)
            return range > 0;
        for (int i = range; i < PATTERN_FIXED_RANGES; i++) {
            t->first[i][position] = (uint8_t)first;
            t->further[i][position] = (uint8_t)(c - 1 - first);
        }
    }
    return true;
}

static uint32_t table_fill_fixed(struct pattern_table *t)
{
    uint32_t n = 0;
    memset(t->further, UINT8_MAX, sizeof t->further); /* any byte may follow the text */
    for (uint32_t i = 0; i < t->terms_n; i++) {
        if (t->term[i].min != t->term[i].max || t->term[i].min > PATTERN_FIXED_BYTES_MAX - n)
            return UINT32_MAX;
        for (uint32_t k = 0; k < t->term[i].min; k++)
            if (!table_set_ranges(t, i, n++))
                return UINT32_MAX;
    }
    return n;
}

const struct pattern_table *pattern_table_new(struct slice source, struct arena *arena)
{
    struct pattern_table t = {0};
    if (!slice_take(&source, "^"))
        return NULL;
    for (; source.n > 0 && !slice_eq_str(source, "$"); t.terms_n++) {
        struct ascii_set set = {0};
        if (t.terms_n == PATTERN_TABLE_TERMS_MAX || !table_take_atom(&source, &set) ||
            !table_take_quantifier(&source, &t.term[t.terms_n]))
            return NULL;
        for (size_t c = 0; c < TABLE_ASCII_N; c++)
            t.terms_of[c] |= (uint16_t)((unsigned)set.has[c] << t.terms_n);
    }
    t.must_end = source.n > 0;
    t.fixed_bytes = table_fill_fixed(&t);
    return memcpy(arena_alloc(arena, sizeof t), &t, sizeof t);
}
