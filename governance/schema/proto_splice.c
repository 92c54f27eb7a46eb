#include "schema/proto_splice.h"

#include "base/map.h"
#include "base/mem.h"
#include "schema/bundle.h"
#include "schema/files.h"

/* A top-level message or enum. The slices point into the schema's text, except `full_name`. */
struct definition {
    struct slice full_name, text;
    size_t file;
};

struct definitions {
    struct schema_file *file;
    size_t files_n;
    struct definition *item;
    size_t n, cap;
};

static bool is_word_byte(uint8_t c)
{
    return c == '_' || c == '.' || (c >= '0' && c <= '9') ||
           ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* The length of the comment, string, word or other character at the start of a non-empty text. */
static size_t token_length(struct slice s)
{
    size_t n = 1;
    if (slice_starts(s, SLICE_LIT("//")) || slice_starts(s, SLICE_LIT("/*"))) {
        const char *end = s.p[1] == '/' ? "\n" : "*/";
        const uint8_t *at = memmem(s.p + 2, s.n - 2, end, strlen(end));
        return at != NULL ? (size_t)(at - s.p) + strlen(end) : s.n;
    }
    if (s.p[0] == '"' || s.p[0] == '\'') {
        while (n < s.n && s.p[n] != s.p[0])
            n += s.p[n] == '\\' ? 2 : 1;
        return n < s.n ? n + 1 : s.n;
    }
    while (is_word_byte(s.p[0]) && n < s.n && is_word_byte(s.p[n]))
        n++;
    return n;
}

/* Skips white space and comments. Returns an empty slice at the end. */
static struct slice take_token(struct slice *rest)
{
    while (rest->n > 0) {
        struct slice token = slice_of(rest->p, token_length(*rest));
        *rest = slice_from(*rest, token.n);
        if (token.p[0] > ' ' && !(token.p[0] == '/' && token.n > 1))
            return token;
    }
    return *rest;
}

/* Skips the rest of a statement, which ends with a semicolon or with its block. */
static void skip_statement(struct slice *rest)
{
    size_t depth = 0;
    for (struct slice token; (token = take_token(rest)).n > 0;) {
        depth += token.p[0] == '{';
        if ((token.p[0] == '}' && depth-- <= 1) || (token.p[0] == ';' && depth == 0))
            return;
    }
}

static void find_in_file(struct definitions *d, size_t file, struct arena *a)
{
    struct slice rest = d->file[file].text, package = SLICE_LIT("");
    size_t first = d->n;
    for (struct slice word; (word = take_token(&rest)).n > 0;) {
        if (word.p[0] == ';')
            continue;
        struct slice name = take_token(&rest);
        skip_statement(&rest);
        if (slice_eq_str(word, "package"))
            package = name;
        if (!slice_eq_str(word, "message") && !slice_eq_str(word, "enum"))
            continue;
        MEM_ROOM(d->item, d->n, d->cap, 16);
        size_t length = (size_t)(slice_end(d->file[file].text) - word.p) - rest.n;
        d->item[d->n++] = (struct definition){name, slice_of(word.p, length), file};
    }
    for (size_t i = first; i < d->n; i++)
        d->item[i].full_name = slice_str(
            arena_printf(a, "%.*s.%.*s", SLICE_FMT(package), SLICE_FMT(d->item[i].full_name)));
}

static struct definitions find_definitions(struct slice text, struct arena *a)
{
    struct definitions d = {.files_n = schema_files(text, NULL, 0)};
    d.file = arena_zalloc(a, d.files_n + 1, sizeof *d.file);
    (void)schema_files(text, d.file, d.files_n);
    for (size_t i = 0; i < d.files_n; i++)
        find_in_file(&d, i, a);
    return d;
}

static bool file_imports(struct slice file, struct slice name)
{
    struct schema_imports imports = {.rest = file};
    for (struct slice its; schema_import_next(&imports, &its);)
        if (slice_eq(its, name))
            return true;
    return false;
}

/* What the main file of `newer` has besides the definitions that the older schema knows. */
static void add_further(const struct definitions *newer, const struct map *known, struct slice file,
                        struct bytes *out)
{
    struct schema_imports imports = {.rest = newer->file[0].text};
    for (size_t i = 0; i < newer->n && newer->item[i].file == 0; i++)
        if (map_get(known, newer->item[i].full_name) == NULL)
            bytes_printf(out, "\n\n%.*s", SLICE_FMT(newer->item[i].text));
    for (struct slice name; schema_import_next(&imports, &name);)
        if (schema_file_is_known(name) && !file_imports(file, name))
            bytes_printf(out, "\n\nimport \"%.*s\";", SLICE_FMT(name));
}

bool proto_splice_definitions(struct slice text, struct slice newer, struct bytes *out)
{
    struct arena a = {0};
    struct map known = {0};
    struct bytes first = {0};
    struct definitions was = find_definitions(text, &a), now = find_definitions(newer, &a);
    struct splice *edit = arena_zalloc(&a, now.n + 1, sizeof *edit);
    size_t n = 0;
    for (size_t i = 0; i < was.n; i++)
        (void)map_put(&known, was.item[i].full_name, &was.item[i]);
    for (size_t i = 0; i < now.n; i++) {
        const struct definition *old = map_get(&known, now.item[i].full_name);
        struct slice with = now.item[i].text;
        if (old == NULL)
            continue;
        if (n == 0) {
            bytes_add_slice(&first, with);
            add_further(&now, &known, was.file[old->file].text, &first);
            with = bytes_slice(&first);
        }
        edit[n++] = (struct splice){(size_t)(old->text.p - text.p), old->text.n, with};
        (void)map_remove(&known, now.item[i].full_name); /* edits must not overlap */
    }
    if (n > 0) {
        splice_apply(text, edit, n, out);
        bytes_add_u8(out, '\n');
    }
    bytes_free(&first);
    map_free(&known);
    mem_free(was.item);
    mem_free(now.item);
    arena_free(&a);
    return n > 0;
}
