/* Embeds a schema in the document. AsyncAPI readers resolve each "$ref" from the document's root
 * and ignore any enclosing "$id", whereas JSON Schema resolves it from the schema's own base
 * URI. */
#include "asyncapi/internal.h"
#include "asyncapi/read.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "base/uri.h"

/* A reference target, identified by `uri` and, unless it is empty, `anchor`. */
struct target {
    struct slice uri, anchor;
    uint32_t node;
};

struct embed {
    struct json_doc doc;
    struct arena arena;
    struct slice *base; /* base URI of each node, by index */
    struct target *target;
    size_t n, cap;
    struct slice place;
    struct bytes *out;
    size_t copied; /* bytes of the text copied so far */
    bool exact;
};

static void add_target(struct embed *e, struct slice uri, struct slice anchor, uint32_t node)
{
    MEM_ROOM(e->target, e->n, e->cap, 16);
    e->target[e->n++] = (struct target){uri, anchor, node};
}

static struct slice text_of(struct embed *e, uint32_t object, const char *name)
{
    return json_get_string(&e->doc, object, name, &e->arena);
}

/* Returns an object's base URI, and registers its "$id" and anchors as targets. */
static struct slice enter(struct embed *e, uint32_t object, struct slice base)
{
    struct slice id = text_of(e, object, "$id"), uri, fragment;
    if (id.n > 0) {
        uri_split(id, &uri, &fragment);
        if (uri.n > 0) {
            base = uri_resolve(base, uri, &e->arena);
            add_target(e, base, SLICE_NULL, object);
        }
        if (fragment.n > 0) /* a draft 7 anchor */
            add_target(e, base, fragment, object);
    }
    static const char *const anchors[] = {"$anchor", "$dynamicAnchor"};
    for (size_t i = 0; i < 2; i++) {
        struct slice anchor = text_of(e, object, anchors[i]);
        if (anchor.n > 0)
            add_target(e, base, anchor, object);
    }
    return base;
}

/* Computes the base URI of every node: its parent's, unless it has an "$id". Parents precede
 * their children. */
static void find_targets(struct embed *e)
{
    const struct json_doc *doc = &e->doc;
    e->base = mem_alloc(doc->n * sizeof *e->base);
    for (uint32_t i = 0; i < doc->n; i++)
        e->base[i] = SLICE_NULL;
    add_target(e, SLICE_NULL, SLICE_NULL, 0);
    for (uint32_t i = 0; i < doc->n; i++) {
        enum json_type type = json_type(doc, i);
        if (type == JSON_OBJECT)
            e->base[i] = enter(e, i, e->base[i]);
        if (type != JSON_OBJECT && type != JSON_ARRAY)
            continue;
        for (uint32_t k = json_first(doc, i); k != JSON_NONE; k = json_sibling(doc, i, k))
            e->base[k] = e->base[i];
    }
}

static uint32_t find(const struct embed *e, struct slice uri, struct slice anchor)
{
    for (size_t i = 0; i < e->n; i++)
        if (slice_eq(e->target[i].uri, uri) && slice_eq(e->target[i].anchor, anchor))
            return e->target[i].node;
    return JSON_NONE;
}

/* Returns the target of a reference, or JSON_NONE. */
static uint32_t follow(struct embed *e, struct slice base, struct slice reference)
{
    struct slice uri, fragment, decoded;
    uri_split(reference, &uri, &fragment);
    if (!uri_decode(fragment, &e->arena, &decoded))
        return JSON_NONE;
    base = uri_resolve(base, reference, &e->arena);
    if (decoded.n > 0 && decoded.p[0] != '/')
        return find(e, base, decoded);
    uint32_t resource = find(e, base, SLICE_NULL);
    return resource == JSON_NONE || decoded.n == 0 ? resource : json_at(&e->doc, resource, decoded);
}

static void copy_until(struct embed *e, size_t end)
{
    bytes_add(e->out, e->doc.text.p + e->copied, end - e->copied);
    e->copied = end;
}

void asyncapi_add_fragment(struct bytes *out, struct slice pointer)
{
    for (size_t i = 0; i < pointer.n; i++) {
        uint8_t c = pointer.p[i];
        bool word = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (word || (c != 0 && strchr("/-._~!$&'()*+,;=:@", c) != NULL))
            bytes_add_u8(out, c);
        else
            bytes_printf(out, "%%%02X", c);
    }
}

static void put_reference(struct embed *e, uint32_t name)
{
    uint32_t value = name + 1, to = JSON_NONE;
    struct slice reference = SLICE_NULL;
    if (json_type(&e->doc, value) == JSON_STRING) { /* otherwise a property named "$ref" */
        reference = json_string(&e->doc, value, &e->arena);
        to = follow(e, e->base[value], reference);
    }
    if (to == JSON_NONE) {
        copy_until(e, e->doc.node[name].start);
        bytes_add_str(e->out, "x-ref");
        e->copied += e->doc.node[name].length;
        e->exact = false;
        return;
    }
    struct bytes pointer = {0}, simple = {0};
    json_pointer(&e->doc, to, &pointer);
    bytes_add_u8(&simple, '#');
    asyncapi_add_fragment(&simple, bytes_slice(&pointer));
    e->exact &= slice_eq(reference, bytes_slice(&simple));
    copy_until(e, e->doc.node[value].start);
    bytes_add_u8(e->out, '#');
    bytes_add_slice(e->out, e->place);
    bytes_add(e->out, simple.p + 1, simple.n - 1);
    e->copied += e->doc.node[value].length;
    bytes_free(&pointer);
    bytes_free(&simple);
}

static const struct json_limits limits = {.max_depth = ASYNCAPI_DEPTH_MAX};

bool asyncapi_is_reference(const struct json_doc *doc, uint32_t name)
{
    return doc->node[name].is_name && json_string_is(doc, name, SLICE_LIT("$ref"));
}

bool asyncapi_has_reference(struct slice text)
{
    struct json_doc doc = {0};
    bool found = false;
    if (!memmem(text.p, text.n, "$ref\"", 5) && !memmem(text.p, text.n, "\\u00", 4))
        return false;
    if (!json_parse(&doc, text, &limits, NULL))
        for (uint32_t i = 0; i + 1 < doc.n && !found; i++)
            found = asyncapi_is_reference(&doc, i);
    json_free(&doc);
    return found;
}

bool asyncapi_embed(struct slice text, struct slice place, struct bytes *out)
{
    struct embed e = {.place = place, .out = out, .exact = true};
    if (!asyncapi_has_reference(text)) {
        bytes_add_slice(out, text);
        return true;
    }
    if (json_parse(&e.doc, text, &limits, NULL)) { /* cannot fail: it was parsed before */
        json_free(&e.doc);
        bytes_add_str(out, "true");
        return false;
    }
    arena_init(&e.arena, 0);
    find_targets(&e);
    for (uint32_t i = 0; i + 1 < e.doc.n; i++) {
        if (asyncapi_is_reference(&e.doc, i))
            put_reference(&e, i);
    }
    copy_until(&e, text.n);
    arena_free(&e.arena);
    json_free(&e.doc);
    mem_free(e.base);
    mem_free(e.target);
    return e.exact;
}
