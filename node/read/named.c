#include "read/named.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/mem.h"

enum {
    NAMED_MAX = 1000, /* those that come after are not looked for */
    REFERENCES_MAX = 256,
};

struct texts {
    const struct cli *c;
    struct arena arena;
    struct schema_reference ref[REFERENCES_MAX];
    size_t n;
};

/* A schema's document, whose texts go into the arena. NULL: there is none. */
static struct json_doc *get(struct texts *t, const char *path, struct json_doc *doc)
{
    struct answer a = {0};
    bool ok = answer_any(t->c, "GET", path, NULL, &a) == 0 && a.status == 200 &&
              json_parse(doc, arena_copy(&t->arena, bytes_slice(&a.body)), NULL, NULL) == 0;
    answer_free(&a);
    return ok ? doc : NULL;
}

static bool has(const struct texts *t, struct slice name)
{
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->ref[i].name, name))
            return true;
    return false;
}

/* What a schema refers to, with what that refers to before it. */
static bool take_references(struct texts *t, const struct json_doc *doc, unsigned depth)
{
    uint32_t list = json_get(doc, 0, "references");
    bool ok = depth > 0;
    for (uint32_t i = json_type(doc, list) == JSON_ARRAY ? json_first(doc, list) : JSON_NONE;
         i != JSON_NONE && ok; i = json_sibling(doc, list, i)) {
        struct slice name = json_string(doc, json_get(doc, i, "name"), &t->arena);
        struct json_doc other = {0};
        struct bytes path = {0};
        int64_t version;
        if (has(t, name))
            continue;
        ok = json_int64(doc, json_get(doc, i, "version"), &version);
        bytes_add_str(&path, "/subjects");
        path_add(&path, json_cstr(doc, json_get(doc, i, "subject"), &t->arena));
        bytes_printf(&path, "/versions/%lld", (long long)version);
        ok = ok && get(t, bytes_cstr(&path), &other) != NULL &&
             take_references(t, &other, depth - 1) && t->n < REFERENCES_MAX;
        if (ok)
            t->ref[t->n++] = (struct schema_reference){
                name, json_string(&other, json_get(&other, 0, "schema"), &t->arena)};
        json_free(&other);
        bytes_free(&path);
    }
    return ok;
}

static struct schema *ask(const struct cli *c, const struct frame_name *name)
{
    enum { DEPTH_MAX = 16 };
    struct texts t = {.c = c};
    struct json_doc doc = {0};
    struct bytes path = {0};
    struct schema *schema = NULL;
    const uint8_t *g = name->guid;
    arena_init(&t.arena, 0);
    if (name->id != 0)
        bytes_printf(&path, "/schemas/ids/%d", name->id);
    else
        bytes_printf(&path, "/schemas/guids/%08x-%04x-%04x-%04x-%04x%08x", be32_get(g),
                     be16_get(g + 4), be16_get(g + 6), be16_get(g + 8), be16_get(g + 10),
                     be32_get(g + 12));
    if (get(&t, bytes_cstr(&path), &doc) != NULL && take_references(&t, &doc, DEPTH_MAX)) {
        uint32_t type = json_get(&doc, 0, "schemaType");
        enum schema_format format = json_string_is(&doc, type, SLICE_LIT("JSON")) ? SCHEMA_JSON
                                    : json_string_is(&doc, type, SLICE_LIT("PROTOBUF"))
                                        ? SCHEMA_PROTOBUF
                                        : SCHEMA_AVRO;
        struct slice text = json_string(&doc, json_get(&doc, 0, "schema"), &t.arena);
        if (schema_compile(format, text, t.ref, t.n, NULL, &schema, NULL, NULL) != 0)
            schema = NULL;
    }
    json_free(&doc);
    bytes_free(&path);
    arena_free(&t.arena);
    return schema;
}

struct schema *named_find(struct named *n, const struct frame_name *name)
{
    for (size_t i = 0; i < n->n; i++)
        if (n->item[i].name.id == name->id &&
            (name->id != 0 || memcmp(n->item[i].name.guid, name->guid, sizeof name->guid) == 0))
            return n->item[i].schema;
    if (n->n == NAMED_MAX)
        return NULL;
    MEM_ROOM(n->item, n->n, n->cap, 8);
    n->item[n->n++] = (struct named_schema){*name, ask(n->c, name)};
    return n->item[n->n - 1].schema;
}

void named_free(struct named *n)
{
    for (size_t i = 0; i < n->n; i++)
        schema_unref(n->item[i].schema);
    mem_free(n->item);
}
