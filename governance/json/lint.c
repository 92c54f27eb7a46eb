/* Warns about parts of a schema that have no effect. JSON Schema ignores unknown keywords, so a
 * misspelled keyword silently checks nothing. */
#include "json/compile.h"

#include "base/codec.h"

#include <stdarg.h>
#include <stdio.h>

static void warn(struct compiler *c, const struct place *at, uint32_t node, const char *fmt, ...)
{
    struct json_program *p = c->program;
    char message[200];
    if (at->document != 0)
        return; /* references are checked when they are registered */
    if (p->warnings_n == JSON_WARNINGS_MAX) {
        p->warnings_omitted += p->warnings_omitted < JSON_WARNINGS_COUNTED_MAX;
        return;
    }
    if (p->warnings == NULL)
        p->warnings = arena_zalloc(&p->arena, JSON_WARNINGS_MAX, sizeof *p->warnings);
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    bytes_clear(&c->text);
    json_pointer(at->doc, node, &c->text);
    p->warnings[p->warnings_n++] = (struct json_warning){
        .path = arena_copy(&p->arena, bytes_slice(&c->text)),
        .message = arena_copy(&p->arena, slice_str(message)),
    };
}

/* Keeps only letters and digits, in lower case, so that min_length, minlength and min-length all
 * match minLength. */
static struct slice bare(struct slice s, uint8_t out[64])
{
    size_t n = 0;
    for (size_t i = 0; i < s.n && n < 64; i++) {
        uint8_t c = s.p[i], lower = c | 0x20;
        if (c >= '0' && c <= '9')
            out[n++] = c;
        else if (lower >= 'a' && lower <= 'z')
            out[n++] = lower;
    }
    return slice_of(out, n);
}

/* Do the texts differ only in the order of two adjacent characters? */
static bool is_transposed(struct slice x, struct slice y)
{
    size_t i = 0;
    while (x.n == y.n && i < x.n && x.p[i] == y.p[i])
        i++;
    return x.n == y.n && i + 1 < x.n && x.p[i] == y.p[i + 1] && x.p[i + 1] == y.p[i] &&
           slice_eq(slice_from(x, i + 2), slice_from(y, i + 2));
}

/* How many edits a misspelling `x` of `y` can have. Short words and words with another first letter
 * resemble each other by chance. */
static unsigned edits_allowed(struct slice x, struct slice y)
{
    size_t shorter = x.n < y.n ? x.n : y.n;
    if (shorter < 3 || y.n < 4)
        return 0;
    if (x.p[0] != y.p[0])
        return shorter < 6 ? 0 : 1;
    if (shorter < 6)
        return 1;
    return shorter < 8 ? 2 : 3;
}

/* Returns the edit distance if `name` is probably a misspelling of `known`, else UINT32_MAX. */
static unsigned slip(struct slice name, const char *known)
{
    uint8_t a[64], b[64];
    struct slice x = bare(name, a), y = bare(slice_str(known), b);
    if (slice_eq(x, y))
        return 0;
    if (y.n >= 4 && is_transposed(x, y))
        return 1;
    unsigned most = edits_allowed(x, y);
    if (most == 0 && known[0] == '$' && name.n > 3 && name.p[0] == '$')
        most = 1;
    if (most == 0 || x.n > y.n + most || y.n > x.n + most)
        return UINT32_MAX;
    unsigned distance = text_distance(x, y);
    return distance <= most ? distance : UINT32_MAX;
}

bool lint_is_customary(struct slice name)
{
    static const char *const names[] = {"example",  "comment",  "comments",      "note",
                                        "notes",    "nullable", "discriminator", "externalDocs",
                                        "xml",      "cost",     "container",     "containers",
                                        "contents", "self"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (slice_eq_str(name, names[i]))
            return true;
    /* $$description is for documentation tools. */
    return slice_starts(name, SLICE_LIT("x-")) || slice_starts(name, SLICE_LIT("$$"));
}

static void lint_unknown(struct compiler *c, const struct place *at, uint32_t node,
                         struct slice name)
{
    const char *nearest = NULL, *known;
    unsigned least = UINT32_MAX;
    if (slice_eq_str(name, "nullable")) {
        warn(c, at, node,
             "is an OpenAPI keyword and has no effect here; write \"type\": [..., \"null\"]");
        return;
    }
    if (lint_is_customary(name))
        return;
    for (size_t i = 0; (known = keyword_name(i)) != NULL; i++) {
        unsigned d = slip(name, known);
        if (d < least) {
            least = d;
            nearest = known;
        }
    }
    if (nearest == NULL)
        return;
    warn(c, at, node, "is not a keyword and has no effect; did you mean \"%s\"?", nearest);
    mistakes_check_member(c, at, node, nearest, least);
}

static void lint_format(struct compiler *c, const struct place *at, uint32_t node)
{
    struct slice name = json_string(at->doc, node, &c->arena);
    const char *nearest = NULL, *known;
    unsigned least = UINT32_MAX;
    for (size_t i = 0; (known = format_name(i)) != NULL; i++) {
        if (slice_eq_str(name, known))
            return;
        unsigned d = slice_eq_str(name, "url") && strcmp(known, "uri") == 0 ? 0 : slip(name, known);
        if (d < least) {
            least = d;
            nearest = known;
        }
    }
    if (nearest != NULL)
        warn(c, at, node, "\"%.*s\" is not known; did you mean \"%s\"?",
             (int)(name.n < 60 ? name.n : 60), (const char *)name.p, nearest);
}

/* Warns about a constant that the type excludes, such as enum: [1.10, 1.20] with type: string,
 * which results from unquoted version numbers in YAML. */
static void lint_value(struct compiler *c, const struct place *at, uint8_t types, uint32_t node)
{
    uint8_t bit = node_type_bit(&at->doc->node[node]);
    if (types & bit || (bit == TYPE_NUMBER && types & TYPE_INTEGER))
        return;
    struct slice text = json_raw(at->doc, node);
    bool string = bit == TYPE_STRING;
    warn(c, at, node, "%s%.*s%s can never match: the adjacent \"type\" excludes it%s",
         string ? "\"" : "", (int)(text.n < 40 ? text.n : 40), (const char *)text.p,
         string ? "\"" : "", types & TYPE_STRING ? "; put it in quotes if it is a string" : "");
}

void lint_schema(struct compiler *c, const struct place *at, const struct rule *r)
{
    const struct json_doc *doc = at->doc;
    if (at->document != 0)
        return;
    for (uint32_t i = json_first(doc, at->node); i != JSON_NONE;
         i = json_sibling(doc, at->node, i + 1)) {
        struct slice name = json_string(doc, i, &c->arena);
        enum json_dialect newer = JSON_DIALECT_DEFAULT;
        if (!keyword_known(name, at->resource->dialect, &newer))
            lint_unknown(c, at, i + 1, name);
        else if (newer != JSON_DIALECT_DEFAULT)
            warn(c, at, i + 1,
                 "belongs to a newer draft than the one that \"$schema\" names, and has no effect");
        else if (slice_eq_str(name, "format") && json_type(doc, i + 1) == JSON_STRING)
            lint_format(c, at, i + 1);
        else if (slice_eq_str(name, "const") && r->constant != NULL)
            lint_value(c, at, r->types, i + 1);
        if (!slice_eq_str(name, "enum") || r->values == NULL)
            continue;
        for (uint32_t k = json_first(doc, i + 1); k != JSON_NONE; k = json_sibling(doc, i + 1, k))
            if (json_type(doc, k) != JSON_NULL) /* enum: [a, null] with type: string is common */
                lint_value(c, at, r->types, k);
    }
}
