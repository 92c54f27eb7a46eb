#include "catalogue/schemas/parsed_schemas.h"

#include "base/map.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "schema/files.h"

struct parsed_schemas {
    struct arena arena;
    struct map texts; /* schema_key to struct protobuf_summary */
};

struct parsed_schemas *parsed_schemas_new(uint64_t seed)
{
    struct parsed_schemas *p = MEM_NEW(struct parsed_schemas);
    arena_init(&p->arena, 0);
    map_init(&p->texts, seed);
    return p;
}

void parsed_schemas_free(struct parsed_schemas *p)
{
    if (!p)
        return;
    map_free(&p->texts);
    arena_free(&p->arena);
    mem_free(p);
}

static void add_text(struct parsed_schemas *p, const struct view *v, struct slice text)
{
    uint8_t key[DIGEST_BYTES];
    schema_key(SCHEMA_PROTOBUF, text, key);
    if (map_get(&p->texts, slice_of(key, sizeof key)))
        return;
    struct protobuf_summary *t = schema_summarize_protobuf(text, &p->arena);
    map_put(&p->texts, slice_of(key, sizeof key), t);
    /* The search parses the stored schemas that have this identity, and they keep the result. */
    uint8_t identity[DIGEST_BYTES];
    parsed_identity(p, SCHEMA_PROTOBUF, text, NULL, 0, SLICE_NULL, SLICE_NULL, identity);
    (void)schema_leaf_find(v, SLICE_NULL, identity, t->options);
}

static void add_schema(struct parsed_schemas *p, const struct view *v, enum schema_format format,
                       struct slice text)
{
    if (format != SCHEMA_PROTOBUF || !text.n)
        return;
    struct schema_file file[CATALOGUE_REFERENCES_MAX];
    size_t n = schema_files(text, file, CATALOGUE_REFERENCES_MAX);
    add_text(p, v, text);
    for (size_t i = 1; i < n && n <= CATALOGUE_REFERENCES_MAX; i++)
        add_text(p, v, file[i].text);
}

void parsed_schemas_add(struct parsed_schemas *p, const struct view *v, const struct contract *k)
{
    add_schema(p, v, k->value.format, k->value.schema_text);
    add_schema(p, v, contract_key_schema(k), k->key.schema_text);
}

const struct protobuf_summary *parsed_find(const struct parsed_schemas *p,
                                           enum schema_format format, struct slice text)
{
    uint8_t key[DIGEST_BYTES];
    if (!p || format != SCHEMA_PROTOBUF)
        return NULL;
    schema_key(format, text, key);
    return map_get(&p->texts, slice_of(key, sizeof key));
}

void parsed_identity(const struct parsed_schemas *p, enum schema_format format, struct slice text,
                     const struct view_reference *refs, size_t refs_n, struct slice metadata,
                     struct slice rules, uint8_t out[32])
{
    const struct protobuf_summary *t = parsed_find(p, format, text);
    if (t)
        schema_identity_normal(format, t->normal.n ? t->normal : text, refs, refs_n, metadata,
                               rules, out);
    else
        schema_identity(format, text, refs, refs_n, metadata, rules, out);
}

uint64_t parsed_options(const struct parsed_schemas *p, enum schema_format format,
                        struct slice text)
{
    const struct protobuf_summary *t = parsed_find(p, format, text);
    return t ? t->options : schema_custom_options(format, text, NULL, 0);
}

bool parsed_same_text(const struct parsed_schemas *p, enum schema_format format, struct slice a,
                      struct slice b)
{
    const struct protobuf_summary *one = parsed_find(p, format, a),
                                  *other = parsed_find(p, format, b);
    if (!one || !other)
        return schema_same_text(format, a, b);
    return slice_eq(one->normal, other->normal) && one->options == other->options;
}
