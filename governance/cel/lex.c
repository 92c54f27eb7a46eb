/* The lexical grammar of CEL's language definition. */
#include "cel/syntax.h"

#include "base/codec.h"

#include <stdarg.h>
#include <stdio.h>

bool cel_report(const struct cel_source *s, enum cel_problem_kind kind, uint32_t offset,
                const char *fmt, ...)
{
    struct cel_problem *p = s->problem;
    *p = (struct cel_problem){.kind = kind, .offset = offset, .line = 1, .column = 1};
    for (uint32_t i = 0; i < offset; i++) {
        p->line += s->text.p[i] == '\n';
        p->column = s->text.p[i] == '\n' ? 1 : p->column + ((s->text.p[i] & 0xc0) != 0x80);
    }
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(p->message, sizeof p->message, fmt, ap);
    va_end(ap);
    for (size_t n = strlen(p->message); !utf8_valid(slice_of(p->message, n));)
        p->message[--n] = '\0';
    return false;
}

struct lexer {
    const struct cel_source *source;
    uint32_t at;
    struct cel_token token;
};

static uint8_t peek(const struct lexer *l, uint32_t ahead)
{
    return l->at + ahead < l->source->text.n ? l->source->text.p[l->at + ahead] : 0;
}

static struct slice remaining(const struct lexer *l)
{
    return slice_from(l->source->text, l->at);
}

static struct slice consumed(const struct lexer *l)
{
    return slice_of(l->source->text.p + l->token.offset, l->at - l->token.offset);
}

static bool one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

static bool in_base(uint8_t c, unsigned base)
{
    return (unsigned)hex_digit(c) < base;
}

static bool in_name(uint8_t c)
{
    return c == '_' || in_base(c, 10) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

static bool bad_token(const struct lexer *l, const char *why)
{
    return cel_report(l->source, CEL_PROBLEM_SYNTAX, l->token.offset, "%s", why);
}

/* Skips a prefix and the digits after it, if there are any. */
static bool skip_digits_after(struct lexer *l, uint32_t prefix)
{
    if (!in_base(peek(l, prefix), 10))
        return false;
    l->at += prefix;
    while (in_base(peek(l, 0), 10))
        l->at++;
    return true;
}

static bool lex_number(struct lexer *l)
{
    unsigned base = 10;
    if (peek(l, 0) == '0' && peek(l, 1) == 'x' && in_base(peek(l, 2), 16)) {
        base = 16;
        l->at += 2;
    }
    uint64_t u = 0;
    bool overflow = false;
    for (; in_base(peek(l, 0), base); l->at++) {
        overflow |= __builtin_mul_overflow(u, base, &u);
        overflow |= __builtin_add_overflow(u, hex_digit(peek(l, 0)), &u);
    }
    bool fraction = base == 10 && peek(l, 0) == '.' && skip_digits_after(l, 1);
    bool exponent = one_of(peek(l, 0), "eE") && skip_digits_after(l, 1U + one_of(peek(l, 1), "+-"));
    if (fraction || exponent) {
        l->token.value = cel_double(0);
        return cel_double_parse(consumed(l), &l->token.value.d) ||
               bad_token(l, "the number is out of range");
    }
    l->token.value = cel_uint(u);
    if (one_of(peek(l, 0), "uU"))
        l->at++;
    else
        l->token.value.kind = CEL_INT;
    return !overflow || bad_token(l, "the integer is out of range");
}

/* Reads what follows a backslash. */
static bool lex_escape(struct lexer *l, bool bytes, uint32_t *code)
{
    static const char letters[] = "abfnrtv\\?\"'`", values[] = "\a\b\f\n\r\t\v\\?\"'`";
    uint8_t c = peek(l, 0);
    unsigned base = in_base(c, 4) ? 8 : 16;
    l->at += base == 16;
    if (one_of(c, letters)) {
        *code = (uint8_t)values[strchr(letters, c) - letters];
        return true;
    }
    if (base == 16 && !one_of(c, bytes ? "xX" : "xXuU"))
        return false;
    *code = 0;
    for (int n = base == 8 ? 3 : c == 'u' ? 4 : c == 'U' ? 8 : 2; n > 0; n--, l->at++) {
        if (!in_base(peek(l, 0), base))
            return false;
        *code = *code * base + (unsigned)hex_digit(peek(l, 0));
    }
    return *code <= 0x10ffff && (*code < 0xd800 || *code > 0xdfff);
}

static bool lex_string(struct lexer *l, bool bytes, bool raw)
{
    uint32_t quotes = peek(l, 1) == peek(l, 0) && peek(l, 2) == peek(l, 0) ? 3 : 1;
    struct slice quote = slice_of(remaining(l).p, quotes);
    uint32_t start = l->at += quotes;
    while (!slice_starts(remaining(l), quote)) {
        if (remaining(l).n < 2 || (quotes == 1 && one_of(peek(l, 0), "\r\n")))
            return bad_token(l, "the string has no closing quote");
        l->at += !raw && peek(l, 0) == '\\' ? 2 : 1;
    }
    uint32_t end = l->at;
    uint8_t *out = arena_alloc(l->source->kept, end - start); /* no escape grows */
    size_t n = 0;
    for (l->at = start; l->at < end;) {
        uint32_t code = peek(l, 0), offset = l->at++;
        bool escaped = !raw && code == '\\';
        if (escaped && !lex_escape(l, bytes, &code))
            return cel_report(l->source, CEL_PROBLEM_SYNTAX, offset,
                              "invalid escape; double the backslash, or use a raw string: r'...'");
        if (escaped && !bytes)
            n += utf8_put(out + n, code);
        else
            out[n++] = (uint8_t)code;
    }
    l->at += quotes;
    l->token.value = bytes ? cel_bytes(slice_of(out, n)) : cel_string(slice_of(out, n));
    return true;
}

static bool lex_word(struct lexer *l)
{
    while (in_name(peek(l, 0)))
        l->at++;
    struct slice word = consumed(l);
    if (slice_eq_str(word, "true") || slice_eq_str(word, "false"))
        l->token.value = cel_bool(word.p[0] == 't');
    else if (slice_eq_str(word, "null"))
        l->token.value = cel_null();
    else
        l->token.kind = slice_eq_str(word, "in") ? TOKEN_SYMBOL : TOKEN_NAME;
    return true;
}

static bool lex_quoted_name(struct lexer *l)
{
    l->token.kind = TOKEN_QUOTED_NAME;
    l->at++;
    while (in_name(peek(l, 0)) || one_of(peek(l, 0), ".-/ "))
        l->at++;
    if (peek(l, 0) != '`' || consumed(l).n == 1)
        return bad_token(l, "a name in backquotes consists of letters, digits, spaces and _.-/");
    l->at++;
    return true;
}

/* Such a character is often invisible, or looks like one that is valid. */
static bool report_non_ascii(const struct lexer *l)
{
    struct slice s = remaining(l);
    size_t n = utf8_sequence(s.p, slice_end(s));
    unsigned code = s.p[0] & (0x7fU >> n);
    for (size_t i = 1; i < n; i++)
        code = code << 6 | (s.p[i] & 0x3fU);
    return cel_report(l->source, CEL_PROBLEM_SYNTAX, l->at,
                      "unexpected character U+%04X; outside a string, use only ASCII", code);
}

static bool lex_symbol(struct lexer *l)
{
    uint8_t c = peek(l, 0);
    l->token.kind = TOKEN_SYMBOL;
    if ((one_of(c, "<>=!") && peek(l, 1) == '=') || (one_of(c, "&|") && peek(l, 1) == c))
        l->at++;
    else if (one_of(c, "=&|"))
        return cel_report(l->source, CEL_PROBLEM_SYNTAX, l->at,
                          "unexpected \"%c\"; did you mean \"%c%c\"?", c, c, c);
    else if (c >= 0x80)
        return report_non_ascii(l);
    else if (!one_of(c, "()[]{}.,?:+-*/%<>!"))
        return bad_token(l, "unexpected character");
    l->at++;
    return true;
}

static bool lex_token(struct lexer *l)
{
    uint8_t c = peek(l, 0);
    bool bytes = one_of(c, "bB"), raw = one_of(peek(l, bytes), "rR");
    uint32_t prefix = (uint32_t)bytes + raw;
    if (one_of(peek(l, prefix), "\"'")) {
        l->at += prefix;
        return lex_string(l, bytes, raw);
    }
    if (in_base(peek(l, c == '.'), 10))
        return lex_number(l);
    if (in_name(c))
        return lex_word(l);
    return c == '`' ? lex_quoted_name(l) : lex_symbol(l);
}

struct cel_token cel_lex(const struct cel_source *s, uint32_t offset)
{
    struct lexer l = {.source = s, .at = offset};
    for (bool comment = false; l.at < s->text.n; l.at++) {
        comment = comment ? peek(&l, 0) != '\n' : peek(&l, 0) == '/' && peek(&l, 1) == '/';
        if (!comment && !one_of(peek(&l, 0), " \t\r\n\f"))
            break;
    }
    if (l.at == s->text.n)
        return (struct cel_token){.kind = TOKEN_END, .offset = offset};
    l.token = (struct cel_token){.kind = TOKEN_LITERAL, .offset = l.at};
    if (!lex_token(&l))
        return (struct cel_token){.kind = TOKEN_INVALID, .offset = l.token.offset};
    l.token.text = consumed(&l);
    return l.token;
}

struct slice cel_without_comments(struct slice source, struct arena *a)
{
    if (!slice_find(source, '/'))
        return source;
    struct arena literals;
    struct cel_problem ignored;
    const struct cel_source s = {source, &literals, &literals, &ignored};
    uint8_t *out = arena_alloc(a, source.n);
    size_t n = 0;
    arena_init(&literals, 0);
    for (uint32_t at = 0; at < source.n;) {
        struct cel_token t = cel_lex(&s, at);
        if (t.kind == TOKEN_END)
            break;
        /* Such as the semicolon after a guard of Confluent's. */
        uint32_t size = t.kind == TOKEN_INVALID ? 1 : (uint32_t)t.text.n;
        if (t.offset > at && n > 0)
            out[n++] = ' ';
        memcpy(out + n, source.p + t.offset, size);
        n += size;
        at = t.offset + size;
    }
    arena_free(&literals);
    return slice_of(out, n);
}
