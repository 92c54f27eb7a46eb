/* Which nodes of the documents are schemas, which URIs and anchors they have, and what a reference
 * means. Only positions that the dialect calls schemas are looked at: an $id inside an enum or an
 * unknown keyword is data. */
#include "json/compile.h"

#include "base/json.h"
#include "base/mem.h"

#include <stdio.h>

enum shape { SHAPE_SCHEMA, SHAPE_LIST, SHAPE_MAP, SHAPE_ITEMS, SHAPE_DEPENDENCIES };

static const struct {
    const char *name;
    enum shape shape;
} positions[] = {
    {"$defs", SHAPE_MAP},
    {"definitions", SHAPE_MAP},
    {"properties", SHAPE_MAP},
    {"patternProperties", SHAPE_MAP},
    {"dependentSchemas", SHAPE_MAP},
    {"dependencies", SHAPE_DEPENDENCIES},
    {"items", SHAPE_ITEMS},
    {"prefixItems", SHAPE_LIST},
    {"allOf", SHAPE_LIST},
    {"anyOf", SHAPE_LIST},
    {"oneOf", SHAPE_LIST},
    {"additionalItems", SHAPE_SCHEMA},
    {"additionalProperties", SHAPE_SCHEMA},
    {"contains", SHAPE_SCHEMA},
    {"contentSchema", SHAPE_SCHEMA},
    {"if", SHAPE_SCHEMA},
    {"then", SHAPE_SCHEMA},
    {"else", SHAPE_SCHEMA},
    {"not", SHAPE_SCHEMA},
    {"propertyNames", SHAPE_SCHEMA},
    {"unevaluatedItems", SHAPE_SCHEMA},
    {"unevaluatedProperties", SHAPE_SCHEMA},
};

struct visit {
    uint32_t node;
    uint32_t resource;
};

struct visits {
    struct visit *list;
    uint32_t n, cap;
};

static void push_visit(struct visits *v, const struct json_doc *doc, uint32_t node,
                       uint32_t resource)
{
    enum json_type type = json_type(doc, node);
    if (type != JSON_OBJECT && type != JSON_TRUE && type != JSON_FALSE)
        return; /* not a schema; the compiler refuses it if it matters */
    v->list = compile_grow(v->list, v->n, &v->cap, sizeof *v->list);
    v->list[v->n++] = (struct visit){node, resource};
}

static void push_children(struct visits *v, const struct json_doc *doc, uint32_t node,
                          uint32_t resource)
{
    bool object = json_type(doc, node) == JSON_OBJECT;
    if (!object && json_type(doc, node) != JSON_ARRAY)
        return;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
        if (!doc->node[i].is_name)
            push_visit(v, doc, i, resource);
}

static void push_subschemas(struct visits *v, const struct json_doc *doc, uint32_t node,
                            uint32_t resource)
{
    for (size_t i = 0; i < sizeof positions / sizeof *positions; i++) {
        uint32_t value = json_get(doc, node, positions[i].name);
        if (value == JSON_NONE)
            continue;
        enum json_type type = json_type(doc, value);
        switch (positions[i].shape) {
        case SHAPE_SCHEMA:
            push_visit(v, doc, value, resource);
            break;
        case SHAPE_LIST:
            if (type == JSON_ARRAY)
                push_children(v, doc, value, resource);
            break;
        case SHAPE_MAP:
        case SHAPE_DEPENDENCIES:
            if (type == JSON_OBJECT)
                push_children(v, doc, value, resource);
            break;
        case SHAPE_ITEMS:
            if (type == JSON_ARRAY)
                push_children(v, doc, value, resource);
            else
                push_visit(v, doc, value, resource);
            break;
        }
    }
}

enum json_dialect dialect_of(struct slice uri)
{
    static const struct {
        const char *tail;
        enum json_dialect dialect;
    } known[] = {
        {"json-schema.org/draft-04/schema", JSON_DRAFT_4},
        {"json-schema.org/draft-06/schema", JSON_DRAFT_6},
        {"json-schema.org/draft-07/schema", JSON_DRAFT_7},
        {"json-schema.org/draft/2019-09/schema", JSON_DRAFT_2019},
        {"json-schema.org/draft/2020-12/schema", JSON_DRAFT_2020},
    };
    if (slice_starts(uri, SLICE_LIT("https://")))
        uri = slice_of(uri.p + 8, uri.n - 8);
    else if (slice_starts(uri, SLICE_LIT("http://")))
        uri = slice_of(uri.p + 7, uri.n - 7);
    else
        return JSON_DIALECT_DEFAULT;
    if (uri.n > 0 && uri.p[uri.n - 1] == '#')
        uri.n--;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (slice_eq_str(uri, known[i].tail))
            return known[i].dialect;
    return JSON_DIALECT_DEFAULT;
}

/* Metaschemas that are not those of a draft, but validate as one. */
static enum json_dialect derived_dialect_of(struct slice uri)
{
    static const struct {
        const char *start;
        enum json_dialect dialect;
    } known[] = {
        {"iglucentral.com/schemas/com.snowplowanalytics.self-desc/schema/", JSON_DRAFT_4},
        {"iglu:com.snowplowanalytics.self-desc/schema/", JSON_DRAFT_4},
        {"json-schema.org/draft-04/", JSON_DRAFT_4},
        {"json-schema.org/draft-06/", JSON_DRAFT_6},
        {"json-schema.org/draft-07/", JSON_DRAFT_7},
        {"json-schema.org/schema", JSON_DRAFT_7}, /* the latest draft, when this was in use */
        {"json-schema.org/draft/2019-09/", JSON_DRAFT_2019},
        {"json-schema.org/draft/2020-12/", JSON_DRAFT_2020},
        {"spec.openapis.org/oas/3.1/dialect/", JSON_DRAFT_2020},
    };
    if (!slice_take(&uri, "https://"))
        (void)slice_take(&uri, "http://");
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (slice_starts(uri, slice_str(known[i].start)))
            return known[i].dialect;
    return JSON_DIALECT_DEFAULT;
}

/* Whether the vocabulary of that name, of whichever draft, is listed. */
static bool has_vocabulary(const struct json_doc *doc, uint32_t list, const char *name)
{
    static const char *const bases[] = {"https://json-schema.org/draft/2019-09/vocab/",
                                        "https://json-schema.org/draft/2020-12/vocab/"};
    for (size_t i = 0; i < sizeof bases / sizeof *bases; i++) {
        char uri[128];
        snprintf(uri, sizeof uri, "%s%s", bases[i], name);
        if (json_get(doc, list, uri) != JSON_NONE)
            return true;
    }
    return false;
}

/* A metaschema among the references: its dialect, and whether it has the assertions. */
static bool custom_dialect(struct compiler *c, struct slice uri, struct resource *r)
{
    struct slice without, fragment;
    uri_split(uri, &without, &fragment);
    for (uint32_t i = 1; i < c->documents_n; i++) {
        const struct document *d = &c->documents[i];
        uint32_t id = json_get(&d->doc, 0, "$id");
        c->steps += 4 * d->doc.node[0].count + (id == JSON_NONE ? 0 : d->doc.node[id].length);
        if (!slice_eq(d->name, without) && !json_string_is(&d->doc, id, without))
            continue;
        uint32_t schema = json_get(&d->doc, 0, "$schema");
        enum json_dialect dialect = dialect_of(json_string(&d->doc, schema, &c->arena));
        if (dialect == JSON_DIALECT_DEFAULT)
            return false;
        r->dialect = dialect;
        uint32_t vocabulary = json_get(&d->doc, 0, "$vocabulary");
        if (json_type(&d->doc, vocabulary) == JSON_OBJECT) {
            c->steps += 4 * d->doc.node[vocabulary].count;
            r->validation = has_vocabulary(&d->doc, vocabulary, "validation");
            r->formats |= has_vocabulary(&d->doc, vocabulary, "format-assertion");
        }
        return true;
    }
    return false;
}

static bool choose_dialect(struct compiler *c, const struct document *d, uint32_t node,
                           struct resource *r)
{
    uint32_t schema = json_get(&d->doc, node, "$schema");
    if (schema == JSON_NONE)
        return true;
    struct slice uri = json_string(&d->doc, schema, &c->arena);
    enum json_dialect dialect = dialect_of(uri);
    if (dialect == JSON_DIALECT_DEFAULT && c->published)
        dialect = derived_dialect_of(uri);
    r->guessed = false;
    r->validation = true;
    if (dialect != JSON_DIALECT_DEFAULT)
        r->dialect = dialect;
    else if (!custom_dialect(c, uri, r))
        return compile_fail(c, ERR_INVALID, r->document, schema, "$schema",
                            "is not a supported dialect; use draft-07 or 2020-12");
    return compile_charge(c, 0);
}

/* Tools that inline a file at each use also repeat its $id and anchors. That matters only if the
 * copies differ and a reference names them. */
static bool copies_differ(struct compiler *c, uint32_t document, uint32_t a, uint32_t b)
{
    const struct json_doc *doc = &c->documents[document].doc;
    c->steps += doc->node[b].length;
    return !slice_eq(json_raw(doc, a), json_raw(doc, b)) && !json_equal(doc, a, doc, b);
}

static bool register_uri(struct compiler *c, struct slice uri, uint32_t resource)
{
    uintptr_t number = (uintptr_t)map_get(&c->by_uri, uri);
    if (number != 0) {
        struct resource *old = c->resources[number - 1];
        const struct resource *r = c->resources[resource];
        if (old->document != r->document || old->node == r->node)
            return true; /* the schema's own come first, then references in their order */
        if (!c->published)
            return compile_fail(c, ERR_INVALID, r->document, r->node, "$id",
                                "two subschemas have the same $id");
        old->is_ambiguous = old->is_ambiguous || copies_differ(c, r->document, old->node, r->node);
        return compile_charge(c, 0);
    }
    map_put(&c->by_uri, uri, (void *)(uintptr_t)(resource + 1));
    return true;
}

static bool new_resource(struct compiler *c, struct resource r, uint32_t *out)
{
    c->resources = compile_grow(c->resources, c->resources_n, &c->resources_cap, sizeof(void *));
    struct resource *copy = arena_alloc(&c->arena, sizeof *copy);
    *copy = r;
    copy->index = *out = c->resources_n;
    c->resources[c->resources_n++] = copy;
    return register_uri(c, r.uri, *out);
}

static struct slice anchor_key(struct compiler *c, uint32_t resource, struct slice name)
{
    uint8_t *p = arena_alloc(&c->arena, 4 + name.n);
    memcpy(p, &resource, 4);
    memcpy(p + 4, name.p, name.n);
    return slice_of(p, 4 + name.n);
}

static uint32_t dynamic_name(struct compiler *c, struct slice name)
{
    uintptr_t number = (uintptr_t)map_get(&c->dynamic_names, name);
    if (number == 0) {
        number = c->dynamic_names.n + 1;
        map_put(&c->dynamic_names, name, (void *)number);
    }
    return (uint32_t)number - 1;
}

static bool add_anchor(struct compiler *c, uint32_t resource, uint32_t node, struct slice name,
                       bool dynamic)
{
    struct slice key = anchor_key(c, resource, name);
    struct anchor *a = map_get(&c->by_anchor, key);
    uint32_t document = c->resources[resource]->document;
    if (a != NULL && a->node != node) {
        if (!c->published || dynamic || a->dynamic)
            return compile_fail(c, ERR_INVALID, document, node, "$anchor",
                                "two subschemas have the same anchor");
        a->is_ambiguous = a->is_ambiguous || copies_differ(c, document, a->node, node);
        return compile_charge(c, 0);
    }
    if (a == NULL) {
        a = arena_zalloc(&c->arena, 1, sizeof *a);
        *a = (struct anchor){.resource = resource, .node = node};
        map_put(&c->by_anchor, key, a);
    }
    if (dynamic && !a->dynamic) {
        a->dynamic = true;
        a->name = dynamic_name(c, name);
        c->dynamic = compile_grow(c->dynamic, c->dynamic_n, &c->dynamic_cap, sizeof(void *));
        c->dynamic[c->dynamic_n++] = a;
        const uint32_t place[2] = {document, node};
        map_put(&c->dynamic_at, slice_of(place, sizeof place), a);
    }
    return true;
}

struct anchor *dynamic_anchor_at(const struct compiler *c, uint32_t document, uint32_t node)
{
    const uint32_t place[2] = {document, node};
    return map_get(&c->dynamic_at, slice_of(place, sizeof place));
}

static bool read_anchor(struct compiler *c, uint32_t document, uint32_t node, uint32_t resource,
                        const char *name, bool dynamic)
{
    const struct json_doc *doc = &c->documents[document].doc;
    uint32_t value = json_get(doc, node, name);
    if (value == JSON_NONE)
        return true;
    struct slice text = json_string(doc, value, &c->arena);
    if (text.n == 0 || slice_find(text, '#') || text.p[0] == '/')
        return compile_fail(c, ERR_INVALID, document, value, name, "must be a plain name");
    return add_anchor(c, resource, node, text, dynamic);
}

/* A bundle of files from several drafts may have the other draft's keyword. */
static const char *id_keyword(const struct compiler *c, const struct json_doc *doc, uint32_t node,
                              enum json_dialect dialect)
{
    bool is_file = json_get(doc, node, "$schema") != JSON_NONE;
    if (c->published && json_type(doc, json_get(doc, node, "$id")) == JSON_STRING)
        return "$id";
    if (c->published && is_file && json_type(doc, json_get(doc, node, "id")) == JSON_STRING)
        return "id";
    return dialect == JSON_DRAFT_4 ? "id" : "$id";
}

/* Collections give their files IDs that are relative to the collection's root, such as
 * common/user.json. Validators then know a file under its ID as written. */
static bool place_id(struct compiler *c, struct resource *r, uint32_t node, struct slice id,
                     uint32_t *resource)
{
    bool is_root = r->node == node;
    if (!compile_uri(c, c->published && is_root && slice_eq(r->uri, id) ? SLICE_LIT("") : r->uri,
                     id, &r->uri))
        return false;
    r->node = node;
    r->is_ambiguous = false;
    if (is_root) /* of a document: its name stays valid too */
        c->resources[*resource]->uri = r->uri;
    if (is_root ? !register_uri(c, r->uri, *resource) : !new_resource(c, *r, resource))
        return false;
    if (c->published && map_get(&c->by_text, id) == NULL)
        map_put(&c->by_text, id, map_get(&c->by_uri, r->uri));
    return true;
}

/* The schema's $id; *resource becomes its own when it has one. */
static bool read_id(struct compiler *c, uint32_t document, uint32_t node, uint32_t *resource)
{
    const struct document *d = &c->documents[document];
    struct resource r = *c->resources[*resource];
    if (r.node != node && !choose_dialect(c, d, node, &r))
        return false;
    const char *name = id_keyword(c, &d->doc, node, r.dialect);
    uint32_t id = json_get(&d->doc, node, name);
    if (id == JSON_NONE)
        return true;
    /* Siblings of $ref are ignored, but validators do read the $id of a file. */
    bool is_file = r.node == node || json_get(&d->doc, node, "$schema") != JSON_NONE ||
                   json_get(&d->doc, node, "definitions") != JSON_NONE;
    if (r.dialect <= JSON_DRAFT_7 && json_get(&d->doc, node, "$ref") != JSON_NONE &&
        !(c->published && is_file))
        return true;
    if (json_type(&d->doc, id) != JSON_STRING)
        return compile_fail(c, ERR_INVALID, document, id, name, "must be a string");
    struct slice text = json_string(&d->doc, id, &c->arena);
    struct slice without, fragment;
    uri_split(text, &without, &fragment);
    if (fragment.n > 0 && r.dialect > JSON_DRAFT_7)
        return compile_fail(c, ERR_INVALID, document, id, name, "must not have a fragment");
    if (without.n > 0 && !place_id(c, &r, node, without, resource))
        return false;
    if (fragment.n > 0 && fragment.p[0] != '/')
        return add_anchor(c, *resource, node, fragment, false);
    return true;
}

static bool discover_one(struct compiler *c, uint32_t document, uint32_t node, uint32_t *resource)
{
    const struct json_doc *doc = &c->documents[document].doc;
    if (!read_id(c, document, node, resource))
        return false;
    const struct resource *r = c->resources[*resource];
    if (r->dialect <= JSON_DRAFT_7)
        return true;
    if (!read_anchor(c, document, node, *resource, "$anchor", false))
        return false;
    if (r->dialect == JSON_DRAFT_2020)
        return read_anchor(c, document, node, *resource, "$dynamicAnchor", true);
    /* 2019-09: a resource's root may let itself be replaced; its anchor has no name. */
    if (r->node == node && json_type(doc, json_get(doc, node, "$recursiveAnchor")) == JSON_TRUE)
        return add_anchor(c, *resource, node, SLICE_LIT(""), true);
    return true;
}

static bool root_resource(struct compiler *c, uint32_t document, uint32_t *resource)
{
    struct document *d = &c->documents[document];
    struct resource r = {.document = document,
                         .uri = d->name,
                         .validation = true,
                         .formats = c->options->check_formats};
    if (document > 0) { /* a reference without $schema speaks as the schema that names it */
        r.dialect = c->resources[0]->dialect;
        r.guessed = c->resources[0]->guessed;
    } else {
        r.dialect = c->options->dialect ? c->options->dialect : JSON_DRAFT_2020;
        r.guessed = c->options->dialect == JSON_DIALECT_DEFAULT;
    }
    if (json_type(&d->doc, 0) == JSON_OBJECT && !choose_dialect(c, d, 0, &r) && !c->skips_faults)
        return false;
    return new_resource(c, r, resource);
}

bool discover(struct compiler *c, uint32_t document, uint32_t node, uint32_t resource)
{
    struct document *d = &c->documents[document];
    struct visits v = {0};
    bool ok = resource != RULE_NONE || root_resource(c, document, &resource);
    if (ok)
        push_visit(&v, &d->doc, node, resource);
    while (ok && v.n > 0) {
        struct visit at = v.list[--v.n];
        if (d->resource_of[at.node] != RULE_NONE)
            continue;
        if (json_type(&d->doc, at.node) == JSON_OBJECT) {
            ok = discover_one(c, document, at.node, &at.resource) || c->skips_faults;
            push_subschemas(&v, &d->doc, at.node, at.resource);
        }
        d->resource_of[at.node] = at.resource;
    }
    mem_free(v.list);
    return ok;
}

/* The node at a JSON Pointer, or JSON_NONE. *resource: that of the nearest schema above it. */
static uint32_t follow_pointer(struct compiler *c, const struct resource *r, struct slice pointer,
                               uint32_t *resource)
{
    struct document *d = &c->documents[r->document];
    uint32_t at = r->node;
    d->index.doc = &d->doc; /* the documents can move */
    d->index.arena = &c->arena;
    for (size_t from = 0, to; from < pointer.n && at != JSON_NONE; from = to) {
        for (to = from + 1; to < pointer.n && pointer.p[to] != '/';)
            to++;
        if (d->resource_of[at] != RULE_NONE)
            *resource = d->resource_of[at];
        at = json_index_at(&d->index, at, slice_of(pointer.p + from, to - from));
    }
    return at;
}

static bool find_resource(struct compiler *c, const struct place *at, struct slice without,
                          uint32_t *resource)
{
    if (without.n == 0) {
        *resource = at->resource->index;
        return true;
    }
    c->steps += at->resource->uri.n;
    struct slice uri = uri_resolve(at->resource->uri, without, &c->arena);
    uintptr_t number = (uintptr_t)map_get(&c->by_uri, uri);
    if (number == 0) /* a reference's name as it was registered */
        number = (uintptr_t)map_get(&c->by_uri, without);
    if (!slice_starts(without, SLICE_LIT("/"))) /* "../b" against "a/x" has become "/b" */
        (void)slice_take(&uri, "/");
    if (number == 0 && c->published)
        number = (uintptr_t)map_get(&c->by_uri, uri);
    if (number == 0)
        number = (uintptr_t)map_get(&c->by_text, uri);
    if (number == 0)
        number = (uintptr_t)map_get(&c->by_text, without);
    *resource = (uint32_t)number - 1;
    return number != 0;
}

bool resolve_reference(struct compiler *c, const struct place *at, uint32_t value,
                       uint32_t *document, uint32_t *node, struct anchor **anchor)
{
    if (json_type(at->doc, value) != JSON_STRING)
        return compile_fail(c, ERR_INVALID, at->document, value, "$ref", "must be a string");
    return resolve_text(c, at, value, json_string(at->doc, value, &c->arena), document, node,
                        anchor);
}

bool resolve_text(struct compiler *c, const struct place *at, uint32_t value, struct slice text,
                  uint32_t *document, uint32_t *node, struct anchor **anchor)
{
    *anchor = NULL;
    struct slice without, fragment, decoded;
    uint32_t resource;
    uri_split(text, &without, &fragment);
    if (!find_resource(c, at, without, &resource))
        return compile_fail(c, ERR_INVALID, at->document, value, "$ref",
                            "'%.*s' is neither in the schema nor a registered reference",
                            SLICE_FMT(text));
    if (!compile_charge(c, 0))
        return false;
    if (!uri_decode(fragment, &c->arena, &decoded))
        return compile_fail(c, ERR_INVALID, at->document, value, "$ref",
                            "has an invalid %% escape");
    const struct resource *r = c->resources[resource];
    *document = r->document;
    if (decoded.n > 0 && decoded.p[0] != '/') {
        *anchor = map_get(&c->by_anchor, anchor_key(c, resource, decoded));
        *node = *anchor ? (*anchor)->node : JSON_NONE;
    } else {
        *node = follow_pointer(c, r, decoded, &resource);
    }
    if (*node == JSON_NONE)
        return compile_fail(c, ERR_INVALID, at->document, value, "$ref", "'%.*s' does not resolve",
                            SLICE_FMT(text));
    if ((without.n > 0 && r->is_ambiguous) || (*anchor != NULL && (*anchor)->is_ambiguous))
        return compile_fail(c, ERR_INVALID, at->document, value, "$ref",
                            "'%.*s' names several subschemas, which differ", SLICE_FMT(text));
    /* A pointer may lead into an unknown keyword: then what it means is a schema all the same. */
    return c->documents[*document].resource_of[*node] != RULE_NONE ||
           discover(c, *document, *node, resource);
}

void discover_free(struct compiler *c)
{
    map_free(&c->by_uri);
    map_free(&c->by_text);
    map_free(&c->by_anchor);
    map_free(&c->dynamic_names);
    map_free(&c->dynamic_at);
    mem_free((void *)c->resources);
    mem_free((void *)c->dynamic);
}
