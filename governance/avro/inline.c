/* Writes a schema and its references as one text. Each named type is defined, with all its
 * attributes, where it is first used. */
#include "avro/internal.h"
#include "avro/record_types.h"

#include "base/json_write.h"
#include "base/map.h"

enum { DEPTH_MAX = 512 };

struct inliner {
    const struct avro_schema *schema;
    struct json_writer w;
    struct map defined;          /* the named types so far, by name */
    const struct inliner *newer; /* its named types replace those of `schema`; may be NULL */
    bool too_deep;
};

static void put_type(struct inliner *n, const struct avro_type *t, uint32_t depth);

/* Copies the member whose name is at node i. */
static void put_member(struct inliner *n, const struct json_doc *doc, uint32_t i)
{
    struct arena arena;
    struct bytes value = {0};
    arena_init(&arena, 0);
    json_squeeze(json_verbatim(doc, i + 1), &value);
    json_name_slice(&n->w, json_string(doc, i, &arena));
    json_put_raw(&n->w, bytes_slice(&value));
    bytes_free(&value);
    arena_free(&arena);
}

static void put_fields(struct inliner *n, const struct avro_type *t, uint32_t list, uint32_t depth)
{
    const struct json_doc *doc = &n->schema->documents[t->document];
    uint32_t field = json_first(doc, list);
    json_begin_array(&n->w);
    for (uint32_t k = 0; k < t->n; k++, field = json_sibling(doc, list, field)) {
        json_begin_object(&n->w);
        for (uint32_t i = json_first(doc, field); i != JSON_NONE;
             i = json_sibling(doc, field, i + 1)) {
            if (json_string_is(doc, i, SLICE_LIT("type"))) {
                json_name(&n->w, "type");
                put_type(n, t->part[k], depth + 1);
            } else {
                put_member(n, doc, i);
            }
        }
        json_end_object(&n->w);
    }
    json_end_array(&n->w);
}

/* The namespace is always stated, because the surrounding one may differ from the original's. */
static void put_name(struct inliner *n, const struct avro_type *t)
{
    struct slice space = avro_space_of(t->name);
    size_t skip = space.n ? space.n + 1 : 0;
    json_member_text(&n->w, "name", slice_of(t->name.p + skip, t->name.n - skip));
    json_member_string(&n->w, "namespace", space);
}

static void put_object(struct inliner *n, const struct avro_type *t, uint32_t depth)
{
    const struct json_doc *doc = &n->schema->documents[t->document];
    const char *item = t->kind == AVRO_MAP ? "values" : "items";
    json_begin_object(&n->w);
    for (uint32_t i = json_first(doc, t->node); i != JSON_NONE;
         i = json_sibling(doc, t->node, i + 1)) {
        if (t->name.n && json_string_is(doc, i, SLICE_LIT("name"))) {
            put_name(n, t);
        } else if (t->kind == AVRO_RECORD && json_string_is(doc, i, SLICE_LIT("fields"))) {
            json_name(&n->w, "fields");
            put_fields(n, t, i + 1, depth);
        } else if (t->kind >= AVRO_ARRAY && json_string_is(doc, i, slice_str(item))) {
            json_name(&n->w, item);
            put_type(n, t->part[0], depth + 1);
        } else if (!t->name.n || !json_string_is(doc, i, SLICE_LIT("namespace"))) {
            put_member(n, doc, i);
        }
    }
    json_end_object(&n->w);
}

static void put_type(struct inliner *n, const struct avro_type *t, uint32_t depth)
{
    const struct json_doc *doc = &n->schema->documents[t->document];
    const struct avro_type *other = n->newer && n->schema != n->newer->schema && t->name.n
                                        ? map_get(&n->newer->defined, t->name)
                                        : NULL;
    if (other) {
        const struct avro_schema *own = n->schema;
        n->schema = n->newer->schema;
        put_type(n, other, depth);
        n->schema = own;
        return;
    }
    n->too_deep |= depth == DEPTH_MAX;
    if (n->too_deep || json_type(doc, t->node) == JSON_STRING ||
        (t->name.n && map_put(&n->defined, t->name, (void *)(uintptr_t)t) != NULL)) {
        json_put_string(&n->w, avro_branch_name(t));
    } else if (t->kind == AVRO_UNION) {
        json_begin_array(&n->w);
        for (uint32_t i = 0; i < t->n; i++)
            put_type(n, t->part[i], depth + 1);
        json_end_array(&n->w);
    } else {
        put_object(n, t, depth);
    }
}

bool avro_inline(const struct avro_schema *s, struct bytes *out)
{
    struct inliner n = {.schema = s};
    json_writer_init(&n.w, out);
    put_type(&n, s->root, 0);
    map_free(&n.defined);
    return !n.too_deep;
}

bool avro_inline_replacing(const struct avro_schema *s, const struct avro_schema *newer,
                           struct bytes *out)
{
    struct bytes unused = {0};
    struct inliner first = {.schema = newer}, n = {.schema = s, .newer = &first};
    json_writer_init(&first.w, &unused);
    put_type(&first, newer->root, 0);
    json_writer_init(&n.w, out);
    put_type(&n, s->root, 0);
    map_free(&n.defined);
    map_free(&first.defined);
    bytes_free(&unused);
    return !first.too_deep && !n.too_deep;
}
