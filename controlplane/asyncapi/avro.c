/* Extracts Avro schemas from an AsyncAPI document. */
#include "asyncapi/import.h"

#include "base/json_value.h"
#include "schema/bundle.h"

enum { AVRO_TYPES_MAX = 4096 };
enum { AVRO_DEPTH_MAX = 64, AVRO_MAX_BYTES = 1 << 20 }; /* limits for expanding references */

struct avro {
    struct taking *t;
    struct bytes text;
    uint32_t defined[AVRO_TYPES_MAX]; /* record, enum and fixed types already in text */
    size_t defined_n, followed;
    bool failed;
};

/* Avro defines a named type once and then refers to it by name. Returns that name if the node is
 * a type that is already defined, otherwise a null slice. */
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
    if (a->defined_n < AVRO_TYPES_MAX)
        a->defined[a->defined_n++] = node;
    return SLICE_NULL;
}

static void put_avro(struct avro *a, uint32_t node, unsigned depth)
{
    const struct json_doc *doc = a->t->doc;
    if (node != JSON_NONE && !a->failed && depth &&
        (depth > AVRO_DEPTH_MAX || ++a->followed > AVRO_TYPES_MAX || a->text.n > AVRO_MAX_BYTES)) {
        taking_note(a->t, node, true,
                    "this Avro schema expands without end or is too large with its references");
        a->failed = true;
    }
    if (node == JSON_NONE || a->failed) {
        bytes_add_str(&a->text, "null");
        return;
    }
    struct slice whole = json_verbatim(doc, node);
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
            put_avro(a, taking_unwrap(a->t, i, NULL), depth + 1);
        }
        from = slice_end(raw);
        i = doc->node[i].next - 1;
    }
    bytes_add(&a->text, from, (size_t)(slice_end(whole) - from));
}

/* A type that a schema names may be defined in another message or component. */
static bool find_type(void *arg, struct slice name, struct slice *text)
{
    struct taking *t = arg;
    const uint8_t *dot = name.n > 0 ? memrchr(name.p, '.', name.n) : NULL;
    struct slice space = slice_of(name.p, dot ? (size_t)(dot - name.p) : 0);
    struct slice last = dot ? slice_of(dot + 1, name.n - space.n - 1) : name;
    for (uint32_t i = 0; i < t->doc->n; i++) {
        if (!avro_defines_type(t->doc, i))
            continue;
        struct slice own = taking_text(t, i, "name"), own_space = taking_text(t, i, "namespace");
        bool inherits = json_get(t->doc, i, "namespace") == JSON_NONE;
        if (!(dot && slice_eq(own, name)) &&
            !(slice_eq(own, last) && (inherits || slice_eq(own_space, space))))
            continue;
        struct avro a = {.t = t};
        struct bytes whole = {0};
        struct json_writer w;
        put_avro(&a, i, 0);
        if (a.text.p[0] != '{') { /* it has a "$ref" too */
            bytes_free(&a.text);
            continue;
        }
        json_writer_init(&w, &whole);
        json_begin_object(&w);
        if (inherits && dot && !slice_find(own, '.'))
            json_member_text(&w, "namespace", space);
        json_put_raw(&w, slice_of(a.text.p + 1, a.text.n - 2));
        json_end_object(&w);
        *text = arena_copy(&t->out->arena, bytes_slice(&whole));
        bytes_free(&whole);
        bytes_free(&a.text);
        return !a.failed;
    }
    return false;
}

struct branches {
    uint32_t node[TAKING_MESSAGES_MAX * 4];
    size_t n;
};

static void add_branch(struct taking *t, struct branches *b, uint32_t node)
{
    for (size_t i = 0; i < b->n; i++)
        if (b->node[i] == node || (node != JSON_NONE && b->node[i] != JSON_NONE &&
                                   json_equal(t->doc, b->node[i], t->doc, node)))
            return;
    if (b->n < sizeof b->node / sizeof *b->node)
        b->node[b->n++] = node;
    else
        taking_note(t, node, true, "the messages have more than %zu types", b->n);
}

/* A schema may also be given as the text of an .avsc file. */
static void put_branch(struct avro *a, uint32_t node)
{
    const struct json_doc *doc = a->t->doc;
    struct slice text = json_string_or_null(doc, node, &a->t->out->arena);
    if (slice_find(text, '{') || slice_find(text, '['))
        bytes_add_slice(&a->text, text);
    else
        put_avro(a, node, 0);
}

struct slice taking_avro(struct taking *t, const struct taking_schema *schema, size_t n)
{
    const struct avro_source source = {.find = find_type, .arg = t};
    struct avro a = {.t = t};
    struct branches different = {.n = 0}, b = {.n = 0};
    struct bytes whole = {0};
    for (size_t i = 0; i < n; i++)
        add_branch(t, &different, taking_unwrap(t, schema[i].node, NULL));
    for (size_t i = 0; i < different.n; i++) {
        uint32_t node = different.node[i];
        if (different.n == 1 || json_type(t->doc, node) != JSON_ARRAY) {
            add_branch(t, &b, node);
            continue;
        }
        for (uint32_t k = json_first(t->doc, node); k != JSON_NONE;
             k = json_sibling(t->doc, node, k))
            add_branch(t, &b, taking_unwrap(t, k, NULL)); /* a union cannot contain another */
    }
    bytes_add_str(&a.text, different.n > 1 ? "[" : "");
    for (size_t i = 0; i < b.n; i++) {
        bytes_add_str(&a.text, i > 0 ? "," : "");
        put_branch(&a, b.node[i]);
    }
    bytes_add_str(&a.text, different.n > 1 ? "]" : "");
    if (different.n > 1)
        taking_note(t, schema[0].node, false,
                    "the Avro messages of this channel become one union; a value that is written "
                    "with it begins with the index of its branch");
    bool changed = !a.failed && avro_bundle(bytes_slice(&a.text), &source, &whole);
    struct slice found = arena_copy(&t->out->arena, bytes_slice(changed ? &whole : &a.text));
    bytes_free(&a.text);
    bytes_free(&whole);
    return found;
}

struct slice taking_avro_named(struct taking *t, struct slice name)
{
    const struct avro_source source = {.find = find_type, .arg = t};
    struct bytes whole = {0};
    struct slice text;
    if (!find_type(t, name, &text))
        return SLICE_NULL;
    if (avro_bundle(text, &source, &whole))
        text = arena_copy(&t->out->arena, bytes_slice(&whole));
    bytes_free(&whole);
    return text;
}
