/* In pydantic's patterns, \w and \d cover all of Unicode, a dot excludes only \n, and flags apply.
 * The translation is exact for ASCII. Where a class depends on Unicode's tables, it admits the
 * other characters wholesale: \p{L} would be closer, but the deserializers of Python clients
 * validate with the contract's schema, and their library rejects that syntax. */
#include "schema/pydantic_internal.h"

#include "base/codec.h"
#include "schema/schema.h"

#define UNICODE_SPACES       "\\x85\\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000"
#define BELOW_UNICODE_DIGITS "\\x80-\\u065f"

enum { ASCII_N = 128, NO_CHARACTER = -1, BEYOND_ASCII = ASCII_N };

struct pattern_reader {
    struct slice rest;
    struct bytes *out;
    bool is_python, ignores_case, dot_matches_all, is_ascii;
    bool is_wider, has_negation;
};

/* The members of a class, before any negation. */
struct class_members {
    bool ascii[ASCII_N];
    struct bytes others; /* those beyond ASCII that are known, in the syntax of a class */
    bool has_digits;     /* those of Unicode */
    bool has_unknown;    /* further ones beyond ASCII */
    bool has_property;   /* \p, whose ASCII members are unknown too */
    unsigned shorthands; /* a bit for each letter of SHORTHANDS */
};

#define SHORTHANDS "dDwWsS"

static bool begins_with_one_of(struct slice s, const char *list)
{
    return s.n > 0 && s.p[0] != 0 && strchr(list, s.p[0]) != NULL;
}

static bool is_ascii_letter(int c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

static bool is_ascii_digit(int c)
{
    return c >= '0' && c <= '9';
}

static bool take_up_to(struct slice *s, char last)
{
    const uint8_t *end = slice_find(*s, last);
    if (end != NULL)
        *s = slice_from(*s, (size_t)(end - s->p) + 1);
    return end != NULL;
}

static int take_hex_character(struct slice *s, size_t digits_n)
{
    static const char digits[] = "0123456789abcdef";
    int value = 0;
    for (size_t i = 0; i < digits_n; i++) {
        if (!begins_with_one_of(*s, "0123456789abcdefABCDEF"))
            return NO_CHARACTER;
        value = value * 16 + (int)(strchr(digits, s->p[0] | 0x20) - digits);
        *s = slice_from(*s, 1);
    }
    return value < ASCII_N ? value : BEYOND_ASCII;
}

/* Returns an ASCII character, BEYOND_ASCII or NO_CHARACTER. */
static int take_one_character(struct slice *s)
{
    static const char letters[] = "tnvfr"; /* in the order of their codes */
    bool is_escaped = slice_take(s, "\\");
    size_t size_bytes = s->n > 0 ? utf8_sequence(s->p, slice_end(*s)) : 0;
    if (size_bytes == 0)
        return NO_CHARACTER;
    int c = size_bytes == 1 ? s->p[0] : BEYOND_ASCII;
    *s = slice_from(*s, size_bytes);
    if (!is_escaped || c == 0)
        return c;
    if (c == 'x' || c == 'u')
        return take_hex_character(s, c == 'x' ? 2 : 4);
    if (is_ascii_letter(c) && strchr(letters, c) != NULL)
        return '\t' + (int)(strchr(letters, c) - letters);
    bool is_boundary = c == '<' || c == '>'; /* of a word, in Rust */
    return is_ascii_letter(c) || is_ascii_digit(c) || is_boundary ? NO_CHARACTER : c;
}

static bool shorthand_has(const struct pattern_reader *r, int lower, int c)
{
    if (lower == 's')
        return c == ' ' || (c >= '\t' && c <= '\r') ||
               (r->is_python && !r->is_ascii && c >= 0x1c && c <= 0x1f);
    return is_ascii_digit(c) || (lower == 'w' && (is_ascii_letter(c) || c == '_'));
}

static void add_shorthand(const struct pattern_reader *r, int letter, struct class_members *m)
{
    int lower = letter | 0x20;
    bool is_negated = letter != lower;
    m->shorthands |= 1U << (strchr(SHORTHANDS, letter) - SHORTHANDS);
    for (int c = 0; c < ASCII_N; c++)
        m->ascii[c] |= shorthand_has(r, lower, c) != is_negated;
    m->has_unknown |= is_negated || (lower == 'w' && !r->is_ascii);
    m->has_digits |= letter == 'd' && !r->is_ascii;
    if (letter == 's' && !r->is_ascii)
        bytes_add_str(&m->others, UNICODE_SPACES);
}

/* Returns the letter, or 0. */
static int take_shorthand(struct slice *s)
{
    if (!begins_with_one_of(*s, "\\") || !begins_with_one_of(slice_from(*s, 1), SHORTHANDS))
        return 0;
    int letter = s->p[1];
    *s = slice_from(*s, 2);
    return letter;
}

/* A character, a shorthand, a property or, within brackets, a range. */
static bool take_member(struct pattern_reader *r, bool in_brackets, struct class_members *m)
{
    struct slice *s = &r->rest, text = *s;
    int letter = take_shorthand(s);
    if (letter != 0) {
        add_shorthand(r, letter, m);
        return true;
    }
    if (slice_take(s, "\\p{") || slice_take(s, "\\P{")) {
        m->has_property = true;
        return take_up_to(s, '}');
    }
    int first = take_one_character(s), last = first;
    if (in_brackets && !slice_starts(*s, SLICE_LIT("-]")) && slice_take(s, "-"))
        last = take_one_character(s);
    for (int c = first; c >= 0 && c <= last && c < ASCII_N; c++)
        m->ascii[c] = true;
    if (first == BEYOND_ASCII)
        bytes_add(&m->others, text.p, text.n - s->n);
    m->has_unknown |= last == BEYOND_ASCII && (first != last || r->ignores_case);
    return first != NO_CHARACTER && last >= first;
}

/* After the opening bracket and any ^. Rust reads nested classes and operations on sets. */
static bool take_members(struct pattern_reader *r, struct class_members *m)
{
    struct slice *s = &r->rest;
    do {
        if (begins_with_one_of(*s, "[]") || slice_starts(*s, SLICE_LIT("&&")) ||
            slice_starts(*s, SLICE_LIT("--")) || slice_starts(*s, SLICE_LIT("~~")) ||
            (s->n > 2 && s->p[0] != '\\' && slice_starts(slice_from(*s, 1), SLICE_LIT("--"))) ||
            !take_member(r, true, m))
            return false;
    } while (!slice_take(s, "]"));
    return true;
}

/* Returns whether it has added a member. Four letters beyond ASCII fold to i, k and s. */
static bool add_other_case(const struct pattern_reader *r, struct class_members *m)
{
    bool has_letter = false;
    for (int c = 'a'; c <= 'z'; c++) {
        m->ascii[c] = m->ascii[c - 0x20] = m->ascii[c] || m->ascii[c - 0x20];
        has_letter |= m->ascii[c];
    }
    if (!r->is_ascii)
        bytes_printf(&m->others, "%s%s%s", m->ascii['i'] && r->is_python ? "\\u0130\\u0131" : "",
                     m->ascii['s'] ? "\\u017f" : "", m->ascii['k'] ? "\\u212a" : "");
    return has_letter || m->has_unknown || m->has_property;
}

static void put_class_character(int c, struct bytes *out)
{
    if (c < ' ' || c > '~')
        bytes_printf(out, "\\x%02x", c);
    else
        bytes_printf(out, "%s%c", strchr("\\[]^-", c) != NULL ? "\\" : "", c);
}

/* Writes the ASCII characters that are members, or those that are not. */
static void put_ascii_ranges(const struct class_members *m, bool of_members, struct bytes *out)
{
    for (int first = 0; first < ASCII_N; first++) {
        int last = first;
        if (m->ascii[first] != of_members)
            continue;
        while (last + 1 < ASCII_N && m->ascii[last + 1] == of_members)
            last++;
        put_class_character(first, out);
        bytes_add_str(out, last > first + 1 ? "-" : "");
        if (last > first)
            put_class_character(last, out);
        first = last;
    }
}

static void put_class(struct pattern_reader *r, const struct class_members *m, bool is_negated)
{
    size_t start = r->out->n;
    bool is_open = m->has_unknown || m->has_digits;
    r->is_wider |= is_open;
    bytes_add_str(r->out, is_negated || is_open ? "[^" : "[");
    put_ascii_ranges(m, is_negated || !is_open, r->out);
    if (is_negated || !is_open)
        bytes_add_slice(r->out, bytes_slice(&m->others));
    else if (!m->has_unknown && m->others.n == 0)
        bytes_add_str(r->out, BELOW_UNICODE_DIGITS);
    if (slice_eq_str(slice_from(bytes_slice(r->out), start), "[^")) {
        r->out->n = start;
        bytes_add_str(r->out, "[\\s\\S");
    }
    bytes_add_u8(r->out, ']');
}

/* Translates what matches one character. Most mean the same in each dialect, and are copied. */
static bool translate_class(struct pattern_reader *r)
{
    enum { LOWERCASE_SHORTHANDS = 0x15 };
    struct class_members m = {0};
    struct slice text = r->rest;
    bool is_negated = slice_take(&r->rest, "[^"), is_read = true;
    if (is_negated || slice_take(&r->rest, "[")) {
        is_read = take_members(r, &m);
    } else if (slice_starts(text, SLICE_LIT("\\S")) || slice_starts(text, SLICE_LIT("\\W")) ||
               slice_starts(text, SLICE_LIT("\\D"))) {
        is_negated = true;
        add_shorthand(r, take_shorthand(&r->rest) | 0x20, &m);
    } else {
        is_read = take_member(r, false, &m);
    }
    bool has_all = (m.shorthands & m.shorthands >> 1 & LOWERCASE_SHORTHANDS) != 0; /* [\s\S] */
    bool is_folded = r->ignores_case && add_other_case(r, &m);
    bool is_same = has_all || (m.shorthands == 0 && !is_folded);
    if (is_same)
        bytes_add(r->out, text.p, text.n - r->rest.n);
    else
        put_class(r, &m, is_negated);
    bytes_free(&m.others);
    return is_read && (is_same || !m.has_property);
}

/* After the opening parenthesis. */
static bool translate_group_start(struct pattern_reader *r)
{
    struct slice *s = &r->rest, text = *s;
    bool is_negation = slice_take(s, "?!") || slice_take(s, "?<!");
    bool is_known = is_negation || slice_take(s, "?:") || slice_take(s, "?=") ||
                    slice_take(s, "?<=") || !begins_with_one_of(*s, "?");
    r->has_negation |= is_negation;
    bytes_add_u8(r->out, '(');
    bytes_add(r->out, text.p, text.n - s->n);
    /* Each dialect names groups in its own way, and a group needs no name. */
    return is_known || ((slice_take(s, "?P<") || slice_take(s, "?<")) && take_up_to(s, '>'));
}

static bool translate_term(struct pattern_reader *r)
{
    struct slice *s = &r->rest;
    if (slice_take(s, "("))
        return translate_group_start(r);
    if (slice_take(s, ".")) {
        bytes_add_str(r->out, r->dot_matches_all ? "[\\s\\S]" : "[^\\n]");
    } else if (slice_take(s, "$")) {
        bytes_add_str(r->out, !r->is_python ? "$" : s->n == 0 ? "\\n?$" : "(?=\\n?$)");
    } else if (slice_take(s, "\\A")) {
        bytes_add_u8(r->out, '^');
    } else if (slice_take(s, "\\z") || slice_take(s, "\\Z")) {
        bytes_add_u8(r->out, '$');
    } else if (slice_take(s, "\\b") || slice_take(s, "\\B")) {
        r->is_wider = true;
        return !begins_with_one_of(*s, "*+?{");
    } else if (slice_take(s, "{,")) {
        bytes_add_str(r->out, "{0,");
    } else if (begins_with_one_of(*s, "{") && begins_with_one_of(slice_from(*s, 1), " ")) {
        return false; /* Rust allows spaces in a count */
    } else {
        return translate_class(r); /* which also copies the remaining operators */
    }
    return true;
}

/* Any other flag stays, and fails as a group that is not known. */
static void take_leading_flags(struct pattern_reader *r)
{
    for (struct slice s = r->rest; slice_take(&s, "(?"); r->rest = s) {
        struct slice flags = s;
        while (begins_with_one_of(s, "isau"))
            s = slice_from(s, 1);
        flags.n -= s.n;
        if (!slice_take(&s, ")"))
            return;
        r->ignores_case |= slice_find(flags, 'i') != NULL;
        r->dot_matches_all |= slice_find(flags, 's') != NULL;
        r->is_ascii |= slice_find(flags, 'a') != NULL;
    }
}

/* Only Python's library has these. */
static bool has_lookaround(struct slice source)
{
    static const char *const starts[] = {"(?=", "(?!", "(?<=", "(?<!"};
    for (size_t i = 0; i < sizeof starts / sizeof *starts && source.n > 0; i++)
        if (memmem(source.p, source.n, starts[i], strlen(starts[i])) != NULL)
            return true;
    return false;
}

static bool is_valid_pattern(struct slice pattern)
{
    struct schema *compiled = NULL;
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_name(&w, "pattern");
    json_put_string(&w, pattern);
    json_end_object(&w);
    int rc = schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0,
                            &(struct schema_options){.bounded = true, .no_values = true}, &compiled,
                            NULL, NULL);
    schema_unref(compiled);
    bytes_free(&text);
    return rc == 0;
}

enum pattern_translation pydantic_translate_pattern(struct slice source, bool is_python,
                                                    struct bytes *out)
{
    struct pattern_reader r = {
        .rest = source, .out = out, .is_python = is_python || has_lookaround(source)};
    take_leading_flags(&r);
    while (r.rest.n > 0)
        if (!translate_term(&r))
            return TRANSLATION_NONE;
    /* Within a negation, a wider class would match fewer texts. */
    if ((r.is_wider && r.has_negation) || !is_valid_pattern(bytes_slice(out)))
        return TRANSLATION_NONE;
    return r.is_wider ? TRANSLATION_WIDER : TRANSLATION_EXACT;
}
