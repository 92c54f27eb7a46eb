/* An Avro schema must define a type before it refers to it. An external type is therefore
 * inlined at its first use, and referred to by name after that. */
#include "base/json.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/outline.h"
#include "schema/bundle.h"

/* The limit on type nesting across all texts. The compilers' limits are lower, and threads have
 * small stacks. */
enum { DEPTH_MAX = 256 };

struct walk {
    struct arena arena;
    size_t max_bytes; /* of the arena; the walk ends beyond it */
    uint32_t depth;
    const struct avro_source *from; /* NULL: expand names, but inline nothing */
    struct map defined;             /* names of types -> struct definition */
};

struct definition {
    struct slice text, space; /* the namespace that applies in it */
};

/* A text that is being added to the bundle. */
struct text {
    const struct json_doc *doc;
    struct slice pointer; /* its location in the bundle */
    struct splice *edit;
    size_t n, cap;
};

static struct slice member(struct walk *b, const struct json_doc *doc, uint32_t object,
                           const char *name)
{
    uint32_t i = json_type(doc, object) == JSON_OBJECT ? json_get(doc, object, name) : JSON_NONE;
    return json_string_or_null(doc, i, &b->arena);
}

static struct slice space_of(struct slice name)
{
    while (name.n && name.p[name.n - 1] != '.')
        name.n--;
    return slice_of(name.p, name.n ? name.n - 1 : 0);
}

static struct slice full_name(struct walk *b, struct slice name, struct slice space)
{
    if (!space.n || slice_find(name, '.'))
        return name;
    return slice_str(arena_printf(&b->arena, "%.*s.%.*s", SLICE_FMT(space), SLICE_FMT(name)));
}

static bool is_primitive(struct slice name)
{
    static const char *const names[] = {"null",  "boolean", "int",   "long",
                                        "float", "double",  "bytes", "string"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (slice_eq_str(name, names[i]))
            return true;
    return false;
}

/* ---- types ---- */

static void add_edit(struct text *t, size_t from, size_t n, struct slice with)
{
    MEM_ROOM(t->edit, t->n, t->cap, 8);
    t->edit[t->n++] = (struct splice){from, n, with};
}

static void walk(struct walk *b, struct text *t, uint32_t at, struct slice space);

/* Handles a reference to a type by name. An unknown type is rejected later, when the schema is
 * compiled. `whole` is the node that the definition replaces: the name or {"type": name}. */
static void take_name(struct walk *b, struct text *t, uint32_t at, uint32_t whole,
                      struct slice space)
{
    struct slice name = json_string(t->doc, at, &b->arena), found;
    if (is_primitive(name))
        return;
    struct slice full = full_name(b, name, space);
    if (!b->from)
        add_edit(t, t->doc->node[at].start - 1, t->doc->node[at].length + 2,
                 slice_str(arena_printf(&b->arena, "\"%.*s\"", SLICE_FMT(full))));
    if (!b->from || map_get(&b->defined, full) || !b->from->find(b->from->arg, full, &found))
        return;
    struct json_doc doc = {0};
    struct bytes out = {0}, pointer = {0};
    bytes_add_slice(&pointer, t->pointer);
    json_pointer(t->doc, whole, &pointer);
    if (json_parse(&doc, found, NULL, NULL) == 0) {
        struct text inner = {.doc = &doc, .pointer = arena_copy(&b->arena, bytes_slice(&pointer))};
        if (b->from->placed)
            b->from->placed(b->from->arg, full, inner.pointer);
        walk(b, &inner, 0, SLICE_LIT(""));
        splice_apply(found, inner.edit, inner.n, &out);
        const struct json_node *node = &t->doc->node[whole];
        size_t quote = whole == at;
        if (b->from->drops_tags && !quote &&
            outline_next_tags(t->doc, whole, JSON_NONE) != JSON_NONE)
            *b->from->drops_tags = true;
        add_edit(t, node->start - quote, node->length + 2 * quote,
                 arena_copy(&b->arena, bytes_slice(&out)));
        mem_free(inner.edit);
    }
    json_free(&doc);
    bytes_free(&pointer);
    bytes_free(&out);
}

/* Appends a definition with all names in full, and deducts their size from the budget. */
static bool spell_out(const struct definition *d, size_t *budget_bytes, struct bytes *out)
{
    struct walk b = {.max_bytes = *budget_bytes};
    struct json_doc doc = {0};
    struct text t = {.doc = &doc};
    arena_init(&b.arena, 0);
    if (json_parse(&doc, d->text, NULL, NULL) == 0)
        walk(&b, &t, 0, d->space);
    bool fits = b.arena.used_bytes <= b.max_bytes;
    *budget_bytes = fits ? b.max_bytes - b.arena.used_bytes : 0;
    if (fits)
        splice_apply(d->text, t.edit, t.n, out);
    mem_free(t.edit);
    json_free(&doc);
    arena_free(&b.arena);
    return fits;
}

/* Texts that were written separately may each contain the same type. If they differ, the compiler
 * reports the second definition. */
static bool is_repeated(struct walk *b, struct slice name, const struct definition *now)
{
    const struct definition *first = b->from ? map_get(&b->defined, name) : NULL;
    struct bytes one = {0}, other = {0};
    if (first == NULL)
        return false;
    bool same = spell_out(first, &b->max_bytes, &one) && spell_out(now, &b->max_bytes, &other) &&
                json_texts_equal(bytes_slice(&one), bytes_slice(&other), NULL);
    bytes_free(&one);
    bytes_free(&other);
    return same;
}

static void walk_object(struct walk *b, struct text *t, uint32_t at, struct slice space)
{
    const struct json_doc *doc = t->doc;
    struct slice type = member(b, doc, at, "type"), name = member(b, doc, at, "name");
    if (slice_eq_str(type, "array") || slice_eq_str(type, "map")) {
        walk(b, t, json_get(doc, at, slice_eq_str(type, "map") ? "values" : "items"), space);
        return;
    }
    bool record = slice_eq_str(type, "record") || slice_eq_str(type, "error");
    if (!record && !slice_eq_str(type, "enum") && !slice_eq_str(type, "fixed")) {
        if (type.p)
            take_name(b, t, json_get(doc, at, "type"), at, space);
        else
            walk(b, t, json_get(doc, at, "type"), space);
        return;
    }
    if (json_get(doc, at, "namespace") != JSON_NONE)
        space = member(b, doc, at, "namespace");
    else if (!b->from && space.n && !slice_find(name, '.'))
        add_edit(t, doc->node[at].start + 1, 0,
                 slice_str(arena_printf(&b->arena, "\"namespace\":\"%.*s\",", SLICE_FMT(space))));
    struct slice full = full_name(b, name, space);
    struct definition *d = arena_alloc(&b->arena, sizeof *d);
    *d = (struct definition){json_raw(doc, at), space};
    if (is_repeated(b, full, d)) {
        add_edit(t, doc->node[at].start, doc->node[at].length,
                 slice_str(arena_printf(&b->arena, "\"%.*s\"", SLICE_FMT(full))));
        return;
    }
    if (b->from)
        map_put(&b->defined, full, d);
    space = space_of(full);
    uint32_t fields = record ? json_get(doc, at, "fields") : JSON_NONE;
    JSON_EACH (i, doc, fields)
        if (json_type(doc, i) == JSON_OBJECT)
            walk(b, t, json_get(doc, i, "type"), space);
}

/* Visits types in text order, as a compiler does. Each type is inlined once. */
static void walk(struct walk *b, struct text *t, uint32_t at, struct slice space)
{
    if (at == JSON_NONE || b->depth == DEPTH_MAX || b->arena.used_bytes > b->max_bytes)
        return;
    b->depth++;
    if (json_type(t->doc, at) == JSON_STRING)
        take_name(b, t, at, at, space);
    else if (json_type(t->doc, at) == JSON_OBJECT)
        walk_object(b, t, at, space);
    else if (json_type(t->doc, at) == JSON_ARRAY)
        for (uint32_t i = json_first(t->doc, at); i != JSON_NONE; i = json_sibling(t->doc, at, i))
            walk(b, t, i, space);
    b->depth--;
}

bool avro_bundle(struct slice text, const struct avro_source *from, struct bytes *out)
{
    struct walk b = {.from = from, .max_bytes = AVRO_EXPANSION_MAX_BYTES};
    struct json_doc doc = {0};
    struct text t = {.doc = &doc};
    arena_init(&b.arena, 0);
    if (json_parse(&doc, text, NULL, NULL) == 0)
        walk(&b, &t, 0, SLICE_LIT(""));
    bool more = t.n > 0 && b.arena.used_bytes <= b.max_bytes;
    if (more)
        splice_apply(text, t.edit, t.n, out);
    map_free(&b.defined);
    mem_free(t.edit);
    json_free(&doc);
    arena_free(&b.arena);
    return more;
}

void avro_spell_out(struct slice text, struct bytes *out)
{
    if (!avro_bundle(text, NULL, out))
        bytes_add_slice(out, text);
}

bool avro_spell_out_within(struct slice text, size_t max_bytes, struct bytes *out)
{
    return spell_out(&(struct definition){text, SLICE_LIT("")}, &max_bytes, out);
}

void avro_blank_comments(uint8_t *text, size_t n)
{
    bool quoted = false;
    for (size_t i = 0; i + 1 < n; i++) {
        if (text[i] == '"')
            quoted = !quoted;
        else if (quoted && text[i] == '\\')
            i++;
        if (quoted || text[i] != '/' || (text[i + 1] != '/' && text[i + 1] != '*'))
            continue;
        bool line = text[i + 1] == '/';
        const uint8_t *close = memmem(text + i + 2, n - i - 2, line ? "\n" : "*/", line ? 1 : 2);
        if (close == NULL && !line)
            return; /* the parser reports it */
        size_t end = close == NULL ? n : (size_t)(close - text) + (line ? 0 : 2);
        for (size_t k = i; k < end; k++)
            text[k] = text[k] == '\n' ? '\n' : ' ';
        i = end - 1;
    }
}

bool avro_defines_type(const struct json_doc *doc, uint32_t node)
{
    static const char *const kinds[][2] = {
        {"record", "fields"}, {"error", "fields"}, {"enum", "symbols"}, {"fixed", "size"}};
    if (json_type(doc, node) != JSON_OBJECT ||
        json_type(doc, json_get(doc, node, "name")) != JSON_STRING)
        return false;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (json_string_is(doc, json_get(doc, node, "type"), slice_str(kinds[i][0])))
            return json_get(doc, node, kinds[i][1]) != JSON_NONE;
    return false;
}

bool avro_type_name(struct slice text, struct bytes *out)
{
    struct walk b = {0};
    struct json_doc doc = {0};
    arena_init(&b.arena, 0);
    if (json_parse(&doc, text, NULL, NULL) == 0) {
        struct slice name = member(&b, &doc, 0, "name");
        if (name.n)
            bytes_add_slice(out, full_name(&b, name, member(&b, &doc, 0, "namespace")));
    }
    json_free(&doc);
    arena_free(&b.arena);
    return out->n > 0;
}
