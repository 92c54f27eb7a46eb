/* Schemas out of a document. A "$ref" within a schema stays one within it; what it refers to
 * elsewhere in the document is put into the schema's "definitions", once. */
#include "asyncapi/taking.h"

#include "base/mem.h"
#include "base/uri.h"

#include <stdio.h>

enum { PARTS_MAX = 4096 };
enum { AVRO_DEPTH_MAX = 64, AVRO_MAX_BYTES = 1 << 20 }; /* while references are followed */

struct part {
    uint32_t node;
    char name[80]; /* in the container */
};

struct bundle {
    struct taking *t;
    uint32_t root; /* the schema itself; JSON_NONE: all are parts */
    const char *container;
    struct part *part;
    size_t n, cap;
};

static bool name_is_taken(const struct bundle *b, const char *name)
{
    for (size_t i = 0; i < b->n; i++)
        if (strcmp(b->part[i].name, name) == 0)
            return true;
    return false;
}

/* The last word of where it stands, and a number where another part has that. */
static void choose_name(const struct bundle *b, struct slice pointer, char name[80])
{
    char word[64];
    size_t n = 0, from = pointer.n;
    static const struct slice tail = SLICE_LIT("/schema");
    if (pointer.n > tail.n &&
        slice_eq(slice_of(pointer.p + pointer.n - tail.n, tail.n), tail)) /* of a format and it */
        pointer.n -= tail.n;
    from = pointer.n;
    while (from > 0 && pointer.p[from - 1] != '/')
        from--;
    for (size_t i = from; i < pointer.n && n + 1 < sizeof word; i++) {
        uint8_t c = pointer.p[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        word[n++] = (char)(plain || c == '.' || c == '-' ? c : '_');
    }
    word[n] = '\0';
    (void)snprintf(name, 80, "%s", word);
    for (size_t k = 2; name_is_taken(b, name); k++)
        (void)snprintf(name, 80, "%s-%zu", word, k);
}

static const char *part_of(struct bundle *b, uint32_t node)
{
    for (size_t i = 0; i < b->n; i++)
        if (b->part[i].node == node)
            return b->part[i].name;
    struct bytes pointer = {0};
    MEM_ROOM(b->part, b->n, b->cap, 16);
    json_pointer(b->t->doc, node, &pointer);
    choose_name(b, bytes_slice(&pointer), b->part[b->n].name);
    b->part[b->n].node = node;
    bytes_free(&pointer);
    return b->part[b->n++].name;
}

/* The reference in a document's text becomes one in the schema's. */
static void put_reference(struct bundle *b, uint32_t value, struct bytes *out)
{
    const struct json_doc *doc = b->t->doc;
    uint32_t to = JSON_NONE;
    struct slice reference = json_string(doc, value, &b->t->out->arena), decoded;
    if (reference.n > 0 && reference.p[0] == '#' &&
        uri_decode(slice_of(reference.p + 1, reference.n - 1), &b->t->out->arena, &decoded))
        to = json_at(doc, 0, decoded);
    if (to == JSON_NONE) {
        taking_note(b->t, value, true,
                    "\"%.*s\" points outside the document or does not resolve; merge the files "
                    "first, for example with `asyncapi bundle`",
                    (int)(reference.n > 200 ? 200 : reference.n), (const char *)reference.p);
    } else if (b->root != JSON_NONE && to >= b->root && to < doc->node[b->root].next) {
        struct bytes root = {0}, pointer = {0};
        json_pointer(doc, b->root, &root);
        json_pointer(doc, to, &pointer);
        bytes_add_u8(out, '#');
        if (pointer.n > root.n)
            asyncapi_add_fragment(out, slice_of(pointer.p + root.n, pointer.n - root.n));
        bytes_free(&root);
        bytes_free(&pointer);
    } else if (b->n < PARTS_MAX) {
        bytes_printf(out, "#/%s/%s", b->container, part_of(b, to));
    } else {
        taking_note(b->t, value, true, "more than %d schemas refer to each other", PARTS_MAX);
    }
}

/* Copies a value with its references changed. */
static void put_schema(struct bundle *b, uint32_t node, struct bytes *out)
{
    const struct json_doc *doc = b->t->doc;
    struct slice whole = json_raw(doc, node);
    const uint8_t *from = whole.p;
    if (json_type(doc, node) == JSON_STRING) {
        bytes_add(out, whole.p - 1, whole.n + 2);
        return;
    }
    for (uint32_t i = node; i + 1 < doc->node[node].next; i++) {
        if (!asyncapi_is_reference(doc, i) || json_type(doc, i + 1) != JSON_STRING)
            continue;
        struct slice value = json_raw(doc, i + 1);
        bytes_add(out, from, (size_t)(value.p - from));
        put_reference(b, i + 1, out);
        from = slice_end(value);
    }
    bytes_add(out, from, (size_t)(whole.p + whole.n - from));
}

static void put_parts(struct bundle *b, struct json_writer *w)
{
    json_name(w, b->container);
    json_begin_object(w);
    for (size_t i = 0; i < b->n; i++) { /* parts bring others along */
        struct bytes text = {0};
        put_schema(b, b->part[i].node, &text);
        json_name(w, b->part[i].name);
        json_put_raw(w, bytes_slice(&text));
        bytes_free(&text);
    }
    json_end_object(w);
}

/* The members of the one schema, then what it brings along. */
static void put_one(struct bundle *b, const char *dialect, struct bytes *out)
{
    const struct json_doc *doc = b->t->doc;
    struct bytes text = {0};
    struct json_writer w;
    put_schema(b, b->root, &text);
    bool add = dialect && json_get(doc, b->root, "$schema") == JSON_NONE;
    if (json_type(doc, b->root) != JSON_OBJECT || (!add && !b->n)) {
        bytes_add_slice(out, bytes_slice(&text));
        bytes_free(&text);
        return;
    }
    json_writer_init(&w, out);
    json_begin_object(&w);
    if (add)
        json_member_cstr(&w, "$schema", dialect);
    if (b->n)
        put_parts(b, &w);
    if (doc->node[b->root].count) /* without its braces */
        json_put_raw(&w, slice_of(text.p + 1, text.n - 2));
    json_end_object(&w);
    bytes_free(&text);
}

/* One of several: each is a part. */
static void put_choice(struct bundle *b, const uint32_t *node, size_t n, const char *dialect,
                       struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    if (dialect)
        json_member_cstr(&w, "$schema", dialect);
    json_name(&w, "anyOf");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++) {
        char to[120];
        (void)snprintf(to, sizeof to, "#/%s/%s", b->container, part_of(b, node[i]));
        json_begin_object(&w);
        json_member_cstr(&w, "$ref", to);
        json_end_object(&w);
    }
    json_end_array(&w);
    put_parts(b, &w);
    json_end_object(&w);
}

struct slice taking_schema(struct taking *t, const uint32_t *node, size_t n, const char *dialect)
{
    struct bundle b = {.t = t, .root = n == 1 ? node[0] : JSON_NONE, .container = "definitions"};
    struct bytes text = {0};
    if (b.root != JSON_NONE && json_get(t->doc, b.root, "definitions") != JSON_NONE)
        b.container = json_get(t->doc, b.root, "$defs") == JSON_NONE ? "$defs" : "x-definitions";
    if (n == 1)
        put_one(&b, dialect, &text);
    else
        put_choice(&b, node, n, dialect, &text);
    struct slice found = arena_copy(&t->out->arena, bytes_slice(&text));
    mem_free(b.part);
    bytes_free(&text);
    return found;
}

uint32_t taking_foreign(struct taking *t, uint32_t node)
{
    node = taking_follow(t, node);
    uint32_t inner = json_get(t->doc, node, "schema");
    return inner != JSON_NONE && taking_text(t, node, "schemaFormat").n ? taking_follow(t, inner)
                                                                        : node;
}

/* ---- Avro ---- */

struct avro {
    struct taking *t;
    struct bytes text;
    uint32_t defined[PARTS_MAX]; /* records, enums and fixed that the text has */
    size_t defined_n, followed;
    bool failed;
};

/* Avro defines a named type once and calls it by its name from then on. NULL: not that case. */
static struct slice known_name(struct avro *a, uint32_t node)
{
    struct slice kind = taking_text(a->t, node, "type"), name = taking_text(a->t, node, "name");
    struct slice space = taking_text(a->t, node, "namespace");
    if (!name.n || !(slice_eq_str(kind, "record") || slice_eq_str(kind, "enum") ||
                     slice_eq_str(kind, "fixed")))
        return SLICE_NULL;
    for (size_t i = 0; i < a->defined_n; i++)
        if (a->defined[i] == node)
            return !space.n || slice_find(name, '.')
                       ? name
                       : slice_str(arena_printf(&a->t->out->arena, "%.*s.%.*s", SLICE_FMT(space),
                                                SLICE_FMT(name)));
    if (a->defined_n < PARTS_MAX)
        a->defined[a->defined_n++] = node;
    return SLICE_NULL;
}

static void put_avro(struct avro *a, uint32_t node, unsigned depth)
{
    const struct json_doc *doc = a->t->doc;
    if (node != JSON_NONE && !a->failed && depth &&
        (depth > AVRO_DEPTH_MAX || ++a->followed > PARTS_MAX || a->text.n > AVRO_MAX_BYTES)) {
        taking_note(a->t, node, true,
                    "this Avro schema expands without end or is too large with its references");
        a->failed = true;
    }
    if (node == JSON_NONE || a->failed) {
        bytes_add_str(&a->text, "null");
        return;
    }
    struct slice whole = json_raw(doc, node);
    if (json_type(doc, node) == JSON_STRING)
        whole = slice_of(whole.p - 1, whole.n + 2);
    const uint8_t *from = whole.p;
    for (uint32_t i = node; i < doc->node[node].next; i++) {
        if (json_type(doc, i) != JSON_OBJECT)
            continue;
        struct slice name = known_name(a, i), raw = json_raw(doc, i);
        if (!name.p && !taking_text(a->t, i, "$ref").p)
            continue;
        bytes_add(&a->text, from, (size_t)(raw.p - from));
        if (name.p) {
            struct json_writer w;
            json_writer_init(&w, &a->text);
            json_put_string(&w, name);
        } else {
            put_avro(a, taking_foreign(a->t, i), depth + 1);
        }
        from = slice_end(raw);
        i = doc->node[i].next - 1;
    }
    bytes_add(&a->text, from, (size_t)(slice_end(whole) - from));
}

struct slice taking_avro(struct taking *t, const uint32_t *node, size_t n)
{
    struct avro a = {.t = t};
    for (size_t i = 0; i < n; i++) {
        bytes_add_str(&a.text, n == 1 ? "" : i == 0 ? "[" : ",");
        put_avro(&a, node[i], 0);
    }
    bytes_add_str(&a.text, n == 1 ? "" : "]");
    struct slice found = arena_copy(&t->out->arena, bytes_slice(&a.text));
    bytes_free(&a.text);
    return found;
}
