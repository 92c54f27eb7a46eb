#include "commands/survey/properties.h"

#include "base/bytes.h"
#include "base/codec.h"

static bool is_one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

static struct slice skip_all(struct slice s, const char *set)
{
    while (s.n > 0 && is_one_of(s.p[0], set))
        s = slice_from(s, 1);
    return s;
}

static uint8_t escaped_character(uint8_t c)
{
    return c == 't' ? '\t' : c == 'n' ? '\n' : c == 'r' ? '\r' : c == 'f' ? '\f' : c;
}

static void add_property(const struct property **last, struct property p, struct arena *a)
{
    struct property *kept = arena_alloc(a, sizeof *kept);
    *kept = p;
    kept->earlier = *last;
    *last = kept;
}

const struct property *properties_find(const struct property *last, const char *name)
{
    while (last != NULL && strcmp(last->name, name) != 0)
        last = last->earlier;
    return last;
}

/* ---- properties ---- */

#define BLANKS " \t\f"

/* Removes a line and its end from *text, and returns it without its leading blanks. */
static struct slice take_natural_line(struct slice *text)
{
    struct slice line = skip_all(*text, BLANKS);
    size_t n = 0;
    while (n < line.n && !is_one_of(line.p[n], "\r\n"))
        n++;
    *text = slice_from(line, n);
    (void)(slice_take(text, "\r\n") || slice_take(text, "\r") || slice_take(text, "\n"));
    return slice_of(line.p, n);
}

/* A line that ends with an odd number of backslashes continues, unless it is a comment. Returns the
 * number of natural lines. */
static size_t take_logical_line(struct slice *text, struct bytes *line)
{
    size_t lines_n = 0;
    bytes_clear(line);
    for (bool continues = true; continues && text->n > 0; lines_n++) {
        struct slice part = take_natural_line(text);
        size_t backslashes_n = 0;
        if (line->n == 0 && part.n > 0 && is_one_of(part.p[0], "#!"))
            part.n = 0;
        while (backslashes_n < part.n && part.p[part.n - 1 - backslashes_n] == '\\')
            backslashes_n++;
        continues = backslashes_n % 2 == 1;
        bytes_add(line, part.p, part.n - continues);
    }
    return lines_n;
}

/* Removes \uXXXX. Returns -1 if *s does not begin with that. */
static int32_t take_code_unit(struct slice *s)
{
    int32_t unit = 0;
    if (s->n < 6 || !slice_starts(*s, SLICE_LIT("\\u")))
        return -1;
    for (size_t i = 2; i < 6; i++) {
        if (hex_digit(s->p[i]) < 0)
            return -1;
        unit = unit * 16 + hex_digit(s->p[i]);
    }
    *s = slice_from(*s, 6);
    return unit;
}

/* Like Java's encoder, it replaces a lone surrogate by a question mark. -1: a malformed escape. */
static int32_t take_code_point(struct slice *s)
{
    int32_t high = take_code_unit(s);
    if (high < 0xD800 || high > 0xDFFF)
        return high;
    struct slice rest = *s;
    int32_t low = take_code_unit(&rest);
    if (high > 0xDBFF || low < 0xDC00 || low > 0xDFFF)
        return '?';
    *s = rest;
    return 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00);
}

/* NULL: it has a malformed escape or a NUL. */
static const char *unescape(struct slice s, struct arena *a)
{
    uint8_t *out = arena_alloc(a, s.n + 1);
    size_t n = 0;
    while (s.n > 0) {
        if (!slice_starts(s, SLICE_LIT("\\u"))) {
            bool is_escaped = s.n > 1 && slice_take(&s, "\\");
            out[n++] = is_escaped ? escaped_character(s.p[0]) : s.p[0];
            s = slice_from(s, 1);
            continue;
        }
        int32_t code_point = take_code_point(&s);
        if (code_point <= 0)
            return NULL;
        n += utf8_put(out + n, (uint32_t)code_point);
    }
    out[n] = 0;
    return (const char *)out;
}

static bool take_property(struct slice line, struct arena *a, const struct property **last)
{
    size_t n = 0;
    while (n < line.n && !is_one_of(line.p[n], "=:" BLANKS))
        n += line.p[n] == '\\' && n + 1 < line.n ? 2 : 1;
    struct slice value = skip_all(slice_from(line, n), BLANKS);
    if (slice_take(&value, "=") || slice_take(&value, ":"))
        value = skip_all(value, BLANKS);
    struct property p = {.name = unescape(slice_of(line.p, n), a),
                         .value = unescape(value, a),
                         .raw = arena_strdup(a, value)};
    if (p.name == NULL || p.value == NULL)
        return false;
    add_property(last, p, a);
    return true;
}

int properties_parse(struct slice text, struct arena *a, const struct property **last,
                     struct err *err)
{
    struct bytes line = {0};
    int rc = 0;
    *last = NULL;
    for (size_t number = 1; text.n > 0 && rc == 0;) {
        size_t lines_n = take_logical_line(&text, &line);
        if (line.n > 0 && !take_property(bytes_slice(&line), a, last))
            rc = err_set(err, ERR_INVALID,
                         "line %zu has an invalid \\uXXXX escape; write a backslash as \\\\",
                         number);
        number += lines_n;
    }
    bytes_free(&line);
    return rc;
}

/* ---- JAAS, which Kafka reads with java.io.StreamTokenizer ---- */

static const char *skip_jaas_comments(const char *p)
{
    for (;;) {
        p += strspn(p, "\r\n" BLANKS);
        if (*p != '/')
            return p;
        const char *end = p[1] == '*' ? strstr(p + 2, "*/") : NULL;
        p = end != NULL ? end + 2 : p + strcspn(p, "\r\n");
    }
}

/* Removes a word or a quoted text, and the comments after it. NULL: there is neither. */
static const char *take_jaas_word(const char **text, struct arena *a)
{
    const char *p = *text;
    struct bytes word = {0};
    bool is_quoted = *p == '"' || *p == '\'';
    if (is_quoted) {
        for (p++; *p != '\0' && *p != **text; p++) {
            bool is_escaped = *p == '\\' && p[1] != '\0';
            p += is_escaped;
            bytes_add_u8(&word, is_escaped ? escaped_character((uint8_t)*p) : (uint8_t)*p);
        }
    } else {
        bytes_add(&word, p, strcspn(p, "=;\"'\r\n" BLANKS));
        p += word.n;
    }
    bool is_valid = is_quoted ? *p != '\0' : word.n > 0;
    const char *kept = is_valid ? arena_strdup(a, bytes_slice(&word)) : NULL;
    if (is_valid)
        *text = skip_jaas_comments(p + is_quoted);
    bytes_free(&word);
    return kept;
}

int properties_parse_jaas(const char *text, struct arena *a, const struct property **last,
                          struct err *err)
{
    const char *p = skip_jaas_comments(text);
    const char *module = take_jaas_word(&p, a), *flag = take_jaas_word(&p, a);
    bool is_valid = module != NULL && flag != NULL;
    *last = NULL;
    while (is_valid && *p != ';' && *p != '\0') {
        struct property option = {.name = take_jaas_word(&p, a)};
        if (option.name != NULL && *p == '=') {
            p = skip_jaas_comments(p + 1);
            option.raw = option.value = take_jaas_word(&p, a);
        }
        is_valid = option.value != NULL;
        if (is_valid)
            add_property(last, option, a);
    }
    if (is_valid && (*p == '\0' || *skip_jaas_comments(p + 1) == '\0'))
        return 0;
    return err_set(err, ERR_INVALID,
                   "sasl.jaas.config must have the form MODULE required NAME=\"VALUE\" ...; with a "
                   "backslash at the end of each line but the last");
}
