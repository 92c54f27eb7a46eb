/* Embeds a schema in the document. AsyncAPI readers resolve each "$ref" from the document's root
 * and ignore any enclosing "$id", whereas JSON Schema resolves it from the schema's own base
 * URI. */
#include "asyncapi/internal.h"
#include "asyncapi/read.h"

#include "base/percent.h"
#include "schema/json_targets.h"

struct embed {
    struct json_doc doc;
    struct arena arena;
    struct json_targets targets;
    struct json_index index;
    struct slice place;
    struct bytes *out;
    size_t copied; /* bytes of the text copied so far */
    bool exact;
};

static void copy_until(struct embed *e, size_t end)
{
    bytes_add(e->out, e->doc.text.p + e->copied, end - e->copied);
    e->copied = end;
}

void asyncapi_add_fragment(struct bytes *out, struct slice pointer)
{
    percent_encode(out, pointer, "/!$&'()*+,;=:@");
}

static void put_reference(struct embed *e, uint32_t name)
{
    uint32_t value = name + 1, to = JSON_NONE;
    struct slice reference = SLICE_NULL;
    if (json_type(&e->doc, value) == JSON_STRING) { /* otherwise a property named "$ref" */
        reference = json_string(&e->doc, value, &e->arena);
        to = json_targets_follow(&e->targets, value);
    }
    if (to == JSON_NONE) {
        copy_until(e, e->doc.node[name].start);
        bytes_add_str(e->out, "x-ref");
        e->copied += e->doc.node[name].length;
        e->exact = false;
        return;
    }
    struct bytes pointer = {0}, simple = {0};
    json_index_pointer(&e->index, to, &pointer);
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
    e.targets = (struct json_targets){.doc = &e.doc};
    e.index = (struct json_index){.doc = &e.doc, .arena = &e.arena};
    for (uint32_t i = 0; i + 1 < e.doc.n; i++) {
        if (asyncapi_is_reference(&e.doc, i))
            put_reference(&e, i);
    }
    copy_until(&e, text.n);
    arena_free(&e.arena);
    json_free(&e.doc);
    json_targets_free(&e.targets);
    return e.exact;
}
