/* Extracts JSON Schemas from an AsyncAPI document. A "$ref" within a schema stays internal.
 * Targets elsewhere in the document are copied once into the schema's "definitions". The text is
 * changed only where JSON Schema would interpret it differently from AsyncAPI or OpenAPI. */
#include "asyncapi/import.h"

#include "base/mem.h"

#include <stdio.h>

enum { PARTS_MAX = 4096 };
enum { SEARCH_DEPTH_MAX = 16, SEARCH_STEPS_MAX = 200 * 1000 }; /* for subtypes, in one bundle */
enum { COPY_DEPTH_MAX = 200, BUNDLE_MAX_BYTES = 64 << 20 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))
#define DRAFT_7  "http://json-schema.org/draft-07/schema#"

struct part {
    uint32_t node;
    bool openapi;
    bool base;     /* omit its list of subtypes, which extend it */
    char name[80]; /* its name in the container */
};

struct bundle {
    struct taking *t;
    uint32_t root; /* the schema itself; JSON_NONE: all are parts */
    bool is_exported;
    bool moves_schemas; /* a pointer into the root may not lead to the same schema afterwards */
    const char *container;
    struct part *part;
    size_t n, cap;
    struct slice dialect; /* empty: 2020-12 */
    bool declared;        /* dialect is fixed by the root or its file */
    struct map ids;       /* IDs already in the bundle */
    unsigned steps, depth;
};

/* The state of copying one schema into the bundle. */
struct copy {
    struct bundle *b;
    struct part of;
    struct bytes *out;
    uint32_t at; /* offset in the document; all before it is done */
};

static bool name_is_taken(const struct bundle *b, const char *name)
{
    for (size_t i = 0; i < b->n; i++)
        if (strcmp(b->part[i].name, name) == 0)
            return true;
    return false;
}

/* Names a part after the last segment of its pointer, adding a number if that name is taken. */
static void choose_name(const struct bundle *b, struct slice pointer, char name[80])
{
    char word[64];
    size_t n = 0;
    static const struct slice tail = SLICE_LIT("/schema");
    if (pointer.n > tail.n && slice_eq(slice_of(pointer.p + pointer.n - tail.n, tail.n),
                                       tail)) /* {schemaFormat, schema} */
        pointer.n -= tail.n;
    size_t from = pointer.n;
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

static const char *part_of(struct bundle *b, struct part wanted)
{
    for (size_t i = 0; i < b->n; i++)
        if (b->part[i].node == wanted.node && b->part[i].base == wanted.base &&
            b->part[i].openapi == wanted.openapi)
            return b->part[i].name;
    struct bytes pointer = {0};
    json_index_pointer(&b->t->index, wanted.node, &pointer);
    bytes_add_str(&pointer, wanted.base ? "-base" : "");
    choose_name(b, bytes_slice(&pointer), wanted.name);
    MEM_ROOM(b->part, b->n, b->cap, 16);
    b->part[b->n] = wanted;
    bytes_free(&pointer);
    return b->part[b->n++].name;
}

/* ---- Base types that list their subtypes ---- */

static const char *const choices[] = {"oneOf", "anyOf"};

static uint32_t schema_referred(struct taking *t, uint32_t node)
{
    uint32_t to = taking_target(t, node), inner = taking_wrapped(t, to);
    return inner != JSON_NONE ? inner : to;
}

/* Does validation reach a reference to `base` from `node` without descending into the value?
 * `by` is the object that must hold the reference, or JSON_NONE for any. */
static bool leads_back(struct bundle *b, uint32_t node, uint32_t base, uint32_t by, unsigned depth)
{
    static const char *const lists[] = {"allOf", "oneOf", "anyOf"};
    const struct json_doc *doc = b->t->doc;
    if (node == JSON_NONE || depth == SEARCH_DEPTH_MAX || b->steps == SEARCH_STEPS_MAX)
        return false;
    b->steps++;
    if (json_type(doc, node) == JSON_ARRAY) {
        for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
            if (leads_back(b, i, base, by, depth + 1))
                return true;
        return false;
    }
    uint32_t to = schema_referred(b->t, node);
    if (to == base ? by == JSON_NONE || by == node : leads_back(b, to, base, by, depth + 1))
        return true;
    for (size_t i = 0; i < COUNT(lists); i++)
        if (leads_back(b, json_get(doc, node, lists[i]), base, by, depth + 1))
            return true;
    return false;
}

/* Is `by` the reference with which a subtype extends the base type that lists it? */
static bool extends(struct bundle *b, uint32_t by, uint32_t base)
{
    for (size_t i = 0; i < COUNT(choices); i++)
        if (leads_back(b, json_get(b->t->doc, base, choices[i]), base, by, 0))
            return true;
    return false;
}

/* ---- Copying ---- */

static uint32_t start_of(const struct json_doc *doc, uint32_t node)
{
    return doc->node[node].start - (json_type(doc, node) == JSON_STRING);
}

static uint32_t end_of(const struct json_doc *doc, uint32_t node)
{
    return doc->node[node].start + doc->node[node].length + (json_type(doc, node) == JSON_STRING);
}

static void copy_until(struct copy *c, uint32_t end)
{
    bytes_add(c->out, c->b->t->doc->text.p + c->at, end - c->at);
    c->at = end;
}

/* Replaces the node with `with` and whatever the caller appends next. */
static void replace(struct copy *c, uint32_t node, const char *with)
{
    copy_until(c, start_of(c->b->t->doc, node));
    bytes_add_str(c->out, with);
    c->at = end_of(c->b->t->doc, node);
}

static void add_node(struct copy *c, uint32_t node)
{
    const struct json_doc *doc = c->b->t->doc;
    bytes_add(c->out, doc->text.p + start_of(doc, node), end_of(doc, node) - start_of(doc, node));
}

static bool is_within(const struct json_doc *doc, uint32_t node, uint32_t outer)
{
    return outer != JSON_NONE && node >= outer && node < doc->node[outer].next;
}

/* Rewrites a reference relative to the document into one relative to the schema. */
static void put_reference(struct copy *c, uint32_t object, uint32_t value, bool may_extend)
{
    struct bundle *b = c->b;
    const struct json_doc *doc = b->t->doc;
    uint32_t to = taking_target(b->t, object), inner = taking_wrapped(b->t, to);
    bool inside = is_within(doc, to, b->root), verbatim = b->is_exported && inside;
    bool base = may_extend && !verbatim && extends(b, object, inner != JSON_NONE ? inner : to);
    replace(c, value, "\"");
    if (to == JSON_NONE) {
        taking_note_unresolved(b->t, object);
    } else if (inside && !base && (to == b->root || !b->moves_schemas)) {
        struct bytes root = {0}, pointer = {0};
        json_index_pointer(&b->t->index, b->root, &root);
        json_index_pointer(&b->t->index, to, &pointer);
        bytes_add_u8(c->out, '#');
        if (pointer.n > root.n)
            asyncapi_add_fragment(c->out, slice_of(pointer.p + root.n, pointer.n - root.n));
        bytes_free(&root);
        bytes_free(&pointer);
    } else if (b->n < PARTS_MAX) {
        const struct part part = {.node = to, .openapi = c->of.openapi, .base = base};
        bytes_printf(c->out, "#/%s/%s", b->container, part_of(b, part));
    } else {
        taking_note(b->t, value, true, "more than %d schemas refer to each other", PARTS_MAX);
    }
    bytes_add_u8(c->out, '"');
}

/* Copies a value that is not a schema. AsyncAPI readers follow references there too. */
static void copy_data(struct copy *c, uint32_t node)
{
    const struct json_doc *doc = c->b->t->doc;
    for (uint32_t i = node; i + 1 < doc->node[node].next; i++) {
        if (!asyncapi_is_reference(doc, i) || json_type(doc, i + 1) != JSON_STRING)
            continue;
        uint32_t object = i - 1;
        while (json_type(doc, object) != JSON_OBJECT || doc->node[object].next <= i)
            object--;
        put_reference(c, object, i + 1, false);
    }
}

static void copy_schema(struct copy *c, uint32_t node, bool is_choice);

static void put_schema(struct bundle *b, struct part of, bool is_choice, struct bytes *out)
{
    struct copy c = {.b = b, .of = of, .out = out, .at = start_of(b->t->doc, of.node)};
    copy_schema(&c, of.node, is_choice);
    copy_until(&c, end_of(b->t->doc, of.node));
}

/* Writes the discriminator values that select the branch: those in the mapping, or else the
 * branch's name. */
static void put_selectors(struct taking *t, uint32_t mapping, uint32_t branch, struct bytes *out)
{
    struct slice name = taking_after(taking_text(t, branch, "$ref"), '/');
    struct json_writer w;
    bool mapped = false;
    json_writer_init(&w, out);
    json_begin_array(&w);
    mapping = json_type(t->doc, mapping) == JSON_OBJECT ? mapping : JSON_NONE;
    for (uint32_t i = json_first(t->doc, mapping); i != JSON_NONE;
         i = json_sibling(t->doc, mapping, i + 1)) {
        if (json_type(t->doc, i + 1) != JSON_STRING ||
            !slice_eq(taking_after(json_string(t->doc, i + 1, &t->out->arena), '/'), name))
            continue;
        json_put_string(&w, json_string(t->doc, i, &t->out->arena));
        mapped = true;
    }
    if (!mapped)
        json_put_string(&w, name);
    json_end_array(&w);
}

static uint32_t discriminator_of(struct taking *t, uint32_t schema)
{
    uint32_t node = json_get(t->doc, schema, "discriminator");
    if (json_type(t->doc, node) == JSON_OBJECT)
        node = json_get(t->doc, node, "propertyName");
    return json_type(t->doc, node) == JSON_STRING ? node : JSON_NONE;
}

/* Subtypes seldom exclude each other, so a value could never match exactly one. It has to match
 * the one that its discriminator names, and at least one in any case. */
static void put_discriminated(struct copy *c, uint32_t schema, uint32_t list)
{
    struct taking *t = c->b->t;
    uint32_t property = discriminator_of(t, schema);
    uint32_t mapping = json_get(t->doc, json_get(t->doc, schema, "discriminator"), "mapping");
    replace(c, list, "[{\"anyOf\":");
    put_schema(c->b, (struct part){.node = list, .openapi = c->of.openapi}, true, c->out);
    bytes_add_str(c->out, ",\"allOf\":[{}");
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i)) {
        if (!taking_text(t, i, "$ref").n)
            continue;
        bytes_add_str(c->out, ",{\"if\":{\"required\":[");
        add_node(c, property);
        bytes_add_str(c->out, "],\"properties\":{");
        add_node(c, property);
        bytes_add_str(c->out, ":{\"enum\":");
        put_selectors(t, mapping, i, c->out);
        bytes_add_str(c->out, "}}},\"then\":");
        put_schema(c->b, (struct part){.node = i, .openapi = c->of.openapi}, true, c->out);
        bytes_add_u8(c->out, '}');
    }
    bytes_add_str(c->out, "]}]");
    taking_note(
        t, property, false,
        "a value whose discriminator names no subtype is accepted if it matches any of them");
}

/* Does each branch list its own values of the discriminator, as those of pydantic do? */
static bool is_tagged(struct taking *t, uint32_t schema, uint32_t list)
{
    uint32_t property = discriminator_of(t, schema), i = json_first_item(t->doc, list);
    if (property == JSON_NONE || i == JSON_NONE)
        return false;
    while (i != JSON_NONE && taking_lists_member(t, i, property))
        i = json_sibling(t->doc, list, i);
    return i == JSON_NONE;
}

/* Does a discriminator select from this list? Not where plain JSON Schema semantics work. */
static bool is_discriminated(struct copy *c, uint32_t schema, uint32_t list)
{
    struct taking *t = c->b->t;
    return list != JSON_NONE && discriminator_of(t, schema) != JSON_NONE &&
           (c->of.openapi || leads_back(c->b, list, schema, JSON_NONE, 0) ||
            (list == json_get(t->doc, schema, "oneOf") && !is_tagged(t, schema, list)));
}

static bool has_reference(const struct json_doc *doc, uint32_t node)
{
    for (uint32_t i = node; i < doc->node[node].next; i++)
        if (asyncapi_is_reference(doc, i))
            return true;
    return false;
}

/* AsyncAPI resolves references from the root, whatever $id is around them, and may repeat an $id.
 */
static bool is_id_harmful(struct copy *c, uint32_t schema, uint32_t value)
{
    struct bundle *b = c->b;
    struct slice id = json_string(b->t->doc, value, &b->t->out->arena);
    bool repeated = map_put(&b->ids, id, b) != NULL;
    return repeated || (id.n > 0 && id.p[0] != '#' && (schema != b->root || c->of.base) &&
                        has_reference(b->t->doc, schema));
}

/* Draft 4 and OpenAPI make a bound exclusive with a boolean. */
static void copy_bound(struct copy *c, uint32_t schema, uint32_t name, const char *bound)
{
    const struct json_doc *doc = c->b->t->doc;
    uint32_t number = json_get(doc, schema, bound);
    enum json_type type = json_type(doc, name + 1);
    if ((type != JSON_TRUE && type != JSON_FALSE) || taking_has(c->b->dialect, "/draft-04"))
        return;
    if (type == JSON_TRUE && json_type(doc, number) == JSON_NUMBER) {
        replace(c, name + 1, "");
        add_node(c, number);
    } else {
        replace(c, name, bound[1] == 'i' ? "\"x-exclusive-low\"" : "\"x-exclusive-high\"");
    }
}

/* Only OpenAPI has the keyword, but its authors mean the same in every dialect. */
static bool is_nullable(const struct json_doc *doc, uint32_t schema)
{
    return json_type(doc, json_get(doc, schema, "nullable")) == JSON_TRUE;
}

/* Is "type" the only keyword that excludes null? */
static bool is_simply_typed(struct taking *t, uint32_t schema)
{
    static const char *const others[] = {"enum", "const", "$ref", "allOf", "anyOf", "oneOf", "not"};
    for (size_t i = 0; i < COUNT(others); i++)
        if (json_get(t->doc, schema, others[i]) != JSON_NONE)
            return false;
    struct slice type = taking_text(t, schema, "type");
    return type.n > 0 && !slice_eq_str(type, "null");
}

/* Does the schema become the second branch of an anyOf, after null? */
static bool needs_null_branch(struct taking *t, uint32_t schema)
{
    return is_nullable(t->doc, schema) && !is_simply_typed(t, schema);
}

/* Does the translation put any schema within this one into another place? */
static bool moves_schemas(struct taking *t, uint32_t root)
{
    for (uint32_t i = root; root != JSON_NONE && i < t->doc->node[root].next; i++)
        if (needs_null_branch(t, i) ||
            (json_get(t->doc, i, "oneOf") != JSON_NONE && discriminator_of(t, i) != JSON_NONE))
            return true;
    return false;
}

/* Translates the keyword if it needs translation. Returns false if it does not. */
static bool translate(struct copy *c, uint32_t schema, uint32_t name, struct slice word)
{
    struct taking *t = c->b->t;
    uint32_t value = name + 1;
    bool text = json_type(t->doc, value) == JSON_STRING;
    bool filed = taking_file_of(t, schema) != JSON_NONE;
    bool choice = slice_eq_str(word, "oneOf") || slice_eq_str(word, "anyOf");
    if (text && (slice_eq_str(word, "$id") || (filed && slice_eq_str(word, "id")))) {
        if (is_id_harmful(c, schema, value))
            replace(c, name, word.n == 2 ? "\"x-former-id\"" : "\"x-id\"");
    } else if (slice_eq_str(word, "$schema") && filed && (schema != c->b->root || c->of.base)) {
        replace(c, name, "\"x-dialect\"");
    } else if (slice_eq_str(word, "exclusiveMinimum") || slice_eq_str(word, "exclusiveMaximum")) {
        copy_bound(c, schema, name, word.p[10] == 'i' ? "minimum" : "maximum");
    } else if (slice_eq_str(word, "nullable")) {
        replace(c, name, "\"x-was-nullable\"");
    } else if (slice_eq_str(word, "type") && is_nullable(t->doc, schema) &&
               is_simply_typed(t, schema)) {
        replace(c, value, "[");
        add_node(c, value);
        bytes_add_str(c->out, ",\"null\"]");
    } else if (choice && c->of.base && schema == c->of.node &&
               leads_back(c->b, value, schema, JSON_NONE, 0)) {
        replace(c, value, "[{}]");
    } else if (choice && is_discriminated(c, schema, value)) {
        put_discriminated(c, schema, value);
    } else if (slice_eq_str(word, "discriminator") &&
               !is_tagged(t, schema, json_get(t->doc, schema, "oneOf")) &&
               !is_discriminated(c, schema, json_get(t->doc, schema, "oneOf")) &&
               !is_discriminated(c, schema, json_get(t->doc, schema, "anyOf"))) {
        taking_note(t, name, false,
                    "discriminator is not enforced: it does not select the schema of a value");
        return false;
    } else {
        return false;
    }
    return true;
}

static bool is_one_of(struct slice word, const char *const *list)
{
    for (; *list; list++)
        if (slice_eq_str(word, *list))
            return true;
    return false;
}

static bool is_verbatim(const struct copy *c)
{
    return c->b->is_exported && c->of.node == c->b->root;
}

static void copy_member(struct copy *c, uint32_t schema, uint32_t name, bool is_choice)
{
    static const char *const maps[] = {"properties",   "patternProperties", "definitions", "$defs",
                                       "dependencies", "dependentSchemas",  NULL};
    static const char *const schemas[] = {"allOf",
                                          "anyOf",
                                          "oneOf",
                                          "not",
                                          "if",
                                          "then",
                                          "else",
                                          "items",
                                          "prefixItems",
                                          "additionalItems",
                                          "contains",
                                          "additionalProperties",
                                          "propertyNames",
                                          "unevaluatedItems",
                                          "unevaluatedProperties",
                                          NULL};
    const struct json_doc *doc = c->b->t->doc;
    struct slice word = json_string(doc, name, &c->b->t->out->arena);
    uint32_t value = name + 1;
    if (slice_eq_str(word, "$ref") && json_type(doc, value) == JSON_STRING) {
        put_reference(c, schema, value, !is_choice);
    } else if (!is_verbatim(c) && translate(c, schema, name, word)) {
        return;
    } else if (is_one_of(word, maps) && json_type(doc, value) == JSON_OBJECT &&
               !taking_text(c->b->t, value, "$ref").p) {
        for (uint32_t i = json_first(doc, value); i != JSON_NONE;
             i = json_sibling(doc, value, i + 1))
            copy_schema(c, i + 1, false);
    } else if (is_one_of(word, schemas)) {
        copy_schema(c, value, slice_eq_str(word, "oneOf") || slice_eq_str(word, "anyOf"));
    } else {
        copy_data(c, value);
    }
}

/* {schemaFormat, schema} is replaced by its schema. */
static void copy_wrapped(struct copy *c, uint32_t node, uint32_t inner, bool is_choice)
{
    struct slice format = taking_text(c->b->t, node, "schemaFormat");
    const struct part of = {.node = inner,
                            .openapi = format.n ? taking_has(format, "openapi") : c->of.openapi,
                            .base = c->of.base && node == c->of.node};
    replace(c, node, taking_is_json_format(format) ? "" : "{}");
    if (taking_is_json_format(format))
        put_schema(c->b, of, is_choice, c->out);
    else
        taking_note(c->b->t, node, false,
                    "this schema is not enforced: %.*s cannot be part of a JSON Schema, so any "
                    "value is accepted in its place",
                    (int)(format.n > 100 ? 100 : format.n), (const char *)format.p);
}

/* Copies a schema or a list of schemas. is_choice: it is a branch of oneOf or anyOf. */
static void copy_schema(struct copy *c, uint32_t node, bool is_choice)
{
    struct bundle *b = c->b;
    const struct json_doc *doc = b->t->doc;
    uint32_t inner = is_verbatim(c) ? JSON_NONE : taking_wrapped(b->t, node);
    if (b->depth == COPY_DEPTH_MAX || c->out->n > BUNDLE_MAX_BYTES) {
        taking_note(b->t, c->of.node, true, "this schema is too large or nested too deeply");
        return;
    }
    b->depth++;
    if (inner != JSON_NONE) {
        copy_wrapped(c, node, inner, is_choice);
    } else if (json_type(doc, node) == JSON_ARRAY) {
        for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
            copy_schema(c, i, is_choice);
    } else if (json_type(doc, node) == JSON_OBJECT) {
        bool or_null = !is_verbatim(c) && needs_null_branch(b->t, node);
        copy_until(c, start_of(doc, node));
        bytes_add_str(c->out, or_null ? "{\"anyOf\":[{\"type\":\"null\"}," : "");
        for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1))
            copy_member(c, node, i, is_choice);
        copy_until(c, end_of(doc, node));
        bytes_add_str(c->out, or_null ? "]}" : "");
    }
    b->depth--;
}

/* ---- Assembling the bundle ---- */

/* A number that is higher for later drafts. */
static int rank_of(struct slice dialect)
{
    static const char *const drafts[] = {"/draft-04", "/draft-06", "/draft-07", "/2019-09"};
    int rank = 0;
    while (rank < (int)COUNT(drafts) && !taking_has(dialect, drafts[rank]))
        rank++;
    return rank;
}

/* A bundle has one dialect: that of its root, or else the latest of its files. */
static void meet_dialect(struct bundle *b, uint32_t node)
{
    uint32_t file = taking_file_of(b->t, node);
    struct slice dialect = taking_text(b->t, file, "$schema");
    if (!dialect.n || rank_of(dialect) == rank_of(b->dialect))
        return;
    if (!b->declared && rank_of(dialect) > rank_of(b->dialect))
        b->dialect = dialect;
    else
        taking_note(b->t, file, false,
                    "this file is validated by the draft of the schema that uses it");
}

/* Writes the members of the container. */
static void put_parts(struct bundle *b, struct bytes *out)
{
    for (size_t i = 0; i < b->n; i++) { /* writing a part may add more parts */
        bytes_printf(out, "%s\"%s\":", i > 0 ? "," : "", b->part[i].name);
        meet_dialect(b, b->part[i].node);
        put_schema(b, b->part[i], false, out);
    }
}

/* Writes the schema: "$schema" if it needs one, its members, and the parts that they refer to. */
static void put_whole(struct bundle *b, struct slice own, struct bytes *out)
{
    struct bytes parts = {0};
    struct json_writer w;
    put_parts(b, &parts);
    bool add = b->dialect.n && (json_get(b->t->doc, b->root, "$schema") == JSON_NONE ||
                                (!b->is_exported && needs_null_branch(b->t, b->root)));
    if (own.p[0] != '{' || (!add && !b->n)) {
        bytes_add_slice(out, own);
        bytes_free(&parts);
        return;
    }
    struct slice members = slice_of(own.p + 1, own.n - 2);
    json_writer_init(&w, out);
    json_begin_object(&w);
    if (add)
        json_member_text(&w, "$schema", b->dialect);
    if (b->root == JSON_NONE)
        json_put_raw(&w, members);
    if (b->n) {
        json_name(&w, b->container);
        json_begin_object(&w);
        json_put_raw(&w, bytes_slice(&parts));
        json_end_object(&w);
    }
    if (b->root != JSON_NONE && slice_find(members, '"'))
        json_put_raw(&w, members);
    json_end_object(&w);
    bytes_free(&parts);
}

struct slice taking_json(struct taking *t, struct taking_schema *schema, size_t n, bool own)
{
    struct bundle b = {.t = t,
                       .root = n == 1 ? schema->node : JSON_NONE,
                       .is_exported = taking_is_exported(schema, own),
                       .container = "definitions"};
    struct bytes root = {0}, text = {0};
    b.moves_schemas =
        !b.is_exported && (taking_has(schema->format, "openapi") || moves_schemas(t, b.root));
    b.dialect = taking_text(t, b.root, "$schema");
    if (!b.dialect.n)
        b.dialect = taking_text(t, taking_file_of(t, b.root), "$schema");
    b.declared = b.dialect.n > 0;
    if (!b.declared && !own && !taking_has(schema->format, "2020-12"))
        b.dialect = SLICE_LIT(DRAFT_7);
    if (json_get(t->doc, b.root, "definitions") != JSON_NONE)
        b.container = json_get(t->doc, b.root, "$defs") == JSON_NONE ? "$defs" : "x-definitions";
    for (size_t i = 0; i < n; i++) {
        const struct part part = {.node = schema[i].node,
                                  .openapi = taking_has(schema[i].format, "openapi")};
        if (n == 1) {
            put_schema(&b, part, false, &root);
            break;
        }
        const char *place = arena_printf(&t->out->arena, "#/%s/%s", b.container, part_of(&b, part));
        schema[i].place = slice_str(place);
        bytes_printf(&root, "%s{\"$ref\":\"%s\"}%s", i == 0 ? "{\"anyOf\":[" : ",", place,
                     i + 1 == n ? "]}" : "");
    }
    put_whole(&b, bytes_slice(&root), &text);
    struct slice found = arena_copy(&t->out->arena, bytes_slice(&text));
    mem_free(b.part);
    map_free(&b.ids);
    bytes_free(&root);
    bytes_free(&text);
    return found;
}
