/* Lists the files that a .proto text embeds and imports. */
#include "schema/files.h"

#include "protobuf/standard.h"

static const char mark[] = "\n//// file ";

static struct slice line_of(struct slice *rest)
{
    const uint8_t *end = slice_find(*rest, '\n');
    struct slice line = slice_of(rest->p, end ? (size_t)(end - rest->p) : rest->n);
    size_t taken = line.n + (end != NULL);
    *rest = slice_of(rest->p + taken, rest->n - taken);
    while (line.n && line.p[line.n - 1] <= ' ')
        line.n--;
    return line;
}

size_t schema_files(struct slice text, struct schema_file *out, size_t max)
{
    size_t n = 0;
    struct slice name = SLICE_NULL;
    for (;;) {
        const uint8_t *at = text.n ? memmem(text.p, text.n, mark, sizeof mark - 1) : NULL;
        size_t own = at ? (size_t)(at - text.p) : text.n;
        if (n < max)
            out[n] = (struct schema_file){name, slice_of(text.p, own)};
        n++;
        if (!at)
            return n;
        text = slice_of(at + sizeof mark - 1, text.n - own - (sizeof mark - 1));
        name = line_of(&text);
    }
}

bool schema_file_is_known(struct slice name)
{
    return slice_starts(name, SLICE_LIT("google/protobuf/")) || proto_standard_file(name).p;
}

/* Reads the next word, string (without its quotes) or punctuation mark, skipping comments. */
static bool next_token(struct slice *s, struct slice *token, bool *quoted)
{
    const uint8_t *p = s->p, *end = slice_end(*s);
    for (;;) {
        while (p < end && *p <= ' ')
            p++;
        bool line = end - p > 1 && p[0] == '/' && p[1] == '/';
        if (!line && !(end - p > 1 && p[0] == '/' && p[1] == '*'))
            break;
        const char *close = line ? "\n" : "*/";
        const uint8_t *at = memmem(p + 2, (size_t)(end - p) - 2, close, strlen(close));
        p = at ? at + strlen(close) : end;
    }
    const uint8_t *from = p;
    *quoted = p < end && (*p == '"' || *p == '\'');
    if (*quoted) {
        for (p++; p < end && *p != *from && *p != '\n'; p++)
            p += *p == '\\' && end - p > 1;
        *token = slice_of(from + 1, (size_t)(p - from) - 1);
        p += p < end;
    } else {
        while (p < end && ((*p | 0x20) >= 'a' ? (*p | 0x20) <= 'z' : *p == '_'))
            p++;
        p += p == from && p < end;
        *token = slice_of(from, (size_t)(p - from));
    }
    *s = slice_of(p, (size_t)(end - p));
    return token->n > 0 || *quoted;
}

bool schema_import_next(struct schema_imports *i, struct slice *name)
{
    struct slice token;
    bool quoted, import = false;
    while (next_token(&i->rest, &token, &quoted)) {
        bool ends = !quoted && (slice_eq_str(token, ";") || slice_eq_str(token, "}"));
        if (import && quoted) {
            *name = token;
            i->within = true;
            return true;
        }
        import = !ends && (import || (!i->within && !quoted && slice_eq_str(token, "import")));
        i->within = !ends; /* "public" or "weak" may precede the name */
    }
    return false;
}
