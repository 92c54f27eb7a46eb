#include "catalogue/schemas/parsed_schemas.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "schema/comparisons.h"
#include "schema/files.h"

enum { PAIR_KEY_BYTES = DIGEST_BYTES + sizeof(struct slice) };
enum { VERSIONS_MAX = 128 }; /* compared in advance; their results are searched one by one */

struct parsed_schemas {
    struct arena arena;
    struct map
        texts; /* schema_key to struct protobuf_summary, whose options are 0 in other formats */
    struct map pairs;     /* pair_key to the bool result of schema_same_text */
    struct map keys;      /* a contract's name to its compiled key schema, which is a reference */
    struct map documents; /* the address of a topic's leaf_body to its view_topic_document */
    const struct view *view; /* a reference, which keeps those bodies; NULL: there are none */
    struct slice request_digest;
};

struct parsed_schemas *parsed_schemas_new(uint64_t seed)
{
    struct parsed_schemas *p = MEM_NEW(struct parsed_schemas);
    arena_init(&p->arena, 0);
    map_init(&p->texts, seed);
    map_init(&p->pairs, seed);
    map_init(&p->keys, seed);
    map_init(&p->documents, seed);
    return p;
}

void parsed_schemas_free(struct parsed_schemas *p)
{
    if (!p)
        return;
    map_free(&p->texts);
    map_free(&p->pairs);
    for (struct map_iter it = {0}; map_next(&p->keys, &it);)
        schema_unref(it.value);
    map_free(&p->keys);
    map_free(&p->documents);
    if (p->view)
        view_unref(p->view);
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

static void add_contract(struct parsed_schemas *p, const struct view *v, const struct contract *k)
{
    add_schema(p, v, k->value.format, k->value.schema_text);
    add_schema(p, v, contract_key_schema(k), k->key.schema_text);
}

static void add_normal(struct parsed_schemas *p, enum schema_format format, struct slice text)
{
    if (parsed_find(p, format, text))
        return;
    uint8_t key[DIGEST_BYTES];
    struct bytes normal = {0};
    struct protobuf_summary *t = arena_zalloc(&p->arena, 1, sizeof *t);
    schema_normal(format, text, NULL, 0, &normal);
    t->normal = arena_copy(&p->arena, bytes_slice(&normal));
    bytes_free(&normal);
    schema_key(format, text, key);
    map_put(&p->texts, slice_of(key, sizeof key), t);
}

/* `a` is compared with many texts, and lives as long as the request, so its address stands for it.
 */
static struct slice pair_key(enum schema_format format, struct slice a, struct slice b,
                             uint8_t key[PAIR_KEY_BYTES])
{
    schema_key(format, b, key);
    memcpy(key + DIGEST_BYTES, &a, sizeof a);
    return slice_of(key, PAIR_KEY_BYTES);
}

static void add_pair(struct parsed_schemas *p, const struct contract *k, struct slice older)
{
    uint8_t key[PAIR_KEY_BYTES];
    bool *same = arena_alloc(&p->arena, sizeof *same);
    *same = parsed_same_text(p, k->value.format, k->value.schema_text, older);
    map_put(&p->pairs, pair_key(k->value.format, k->value.schema_text, older, key), same);
}

/* For the version that a schema replaces. */
static struct schema *compare_previous(struct schema *s, struct schema *previous)
{
    return schema_with_meaning_compared(schema_with_comparisons(s, previous), previous);
}

/* The versions before the contract's, as far back as a decision goes. Only those that are still
 * readable are compiled. */
static void compare_history(struct parsed_schemas *p, const struct view *v,
                            const struct view_topic *old, const struct contract *k,
                            struct schema **compiled)
{
    const struct view_subject *s = view_topic_subject(v, old, false);
    const struct view_version *version = view_contract_version(s);
    int32_t since = version ? version->since : 0;
    for (size_t bytes = 0, n = 0; version && version > s->version && n < VERSIONS_MAX &&
                                  bytes <= CATALOGUE_COMPARED_MAX_BYTES;) {
        version--;
        if (version->deleted || version->schema->format != k->value.format)
            continue;
        const struct leaf_schema *leaf = (const struct leaf_schema *)version->schema;
        struct schema *older = NULL;
        struct arena a;
        arena_init(&a, 0);
        add_pair(p, k, view_schema_text(version->schema, &a));
        arena_free(&a);
        bytes += leaf->text.n;
        n++;
        if (version->version < since || !*compiled ||
            !schema_leaf_compiled(v, leaf, contract_variant(k, version->schema), &older) || !older)
            continue;
        *compiled = schema_with_comparisons(*compiled, older);
        if (!schema_reads(*compiled, older, NULL))
            since = version->version;
    }
}

/* A first contract is compared with the latest schema that applications have registered. */
static struct schema *registered_schema(const struct view *v, const struct contract *k, bool is_key)
{
    const struct view_subject *s =
        view_topic_subject(v, &(struct view_topic){.name = k->name}, is_key);
    const struct view_version *latest = s && s->versions_n ? &s->version[s->versions_n - 1] : NULL;
    struct schema *compiled = NULL;
    if (latest && !latest->deleted)
        (void)schema_leaf_compiled(v, (const struct leaf_schema *)latest->schema,
                                   contract_variant(k, latest->schema), &compiled);
    return compiled;
}

static void add_key_schema(struct parsed_schemas *p, const struct view *v,
                           const struct view_topic *old, const struct contract *k)
{
    bool had_schema = old && contract_key_schema(old->contract) != SCHEMA_BYTES;
    if (contract_key_schema(k) == SCHEMA_BYTES || map_get(&p->keys, k->name) ||
        (had_schema && slice_eq(old->contract->key.schema_text, k->key.schema_text)))
        return;
    struct schema *older = had_schema ? NULL : registered_schema(v, k, true);
    if (had_schema)
        (void)view_topic_key_schema(old, &older);
    if (older)
        map_put(&p->keys, k->name, compare_previous(parsed_key_schema(NULL, k), older));
}

struct schema *parsed_key_schema(const struct parsed_schemas *p, const struct contract *k)
{
    struct schema *compiled = p && p->keys.n ? map_get(&p->keys, k->name) : NULL;
    if (compiled)
        return schema_ref(compiled);
    struct schema_options options = contract_schema_options(k, true);
    (void)schema_compile(contract_key_schema(k), k->key.schema_text, NULL, 0, &options, &compiled,
                         NULL, NULL);
    return compiled;
}

static struct slice body_key(const struct view_topic *t)
{
    return slice_of(&leaf_of(t)->body, sizeof(void *));
}

const struct document *parsed_document(const struct parsed_schemas *p, const struct view_topic *t,
                                       struct arena *a)
{
    const struct document *d = p && p->documents.n ? map_get(&p->documents, body_key(t)) : NULL;
    return d ? d : view_topic_document(t, a);
}

static void add_document(struct parsed_schemas *p, const struct view *v, const struct view_topic *t)
{
    if (leaf_of(t)->body->schema_text.n < PARSED_LARGE_BYTES)
        return;
    if (!p->view)
        p->view = view_ref(v);
    ASSERT(p->view == v);
    map_put(&p->documents, body_key(t), (void *)(uintptr_t)view_topic_document(t, &p->arena));
}

void parsed_schemas_add_change(struct parsed_schemas *p, const struct view *v,
                               const struct view_topic *old, const struct contract *k,
                               struct schema **compiled)
{
    struct arena a;
    arena_init(&a, 0);
    if (old)
        add_document(p, v, old);
    const struct contract *was = old ? &parsed_document(p, old, &a)->topic : NULL;
    struct slice before = was ? was->value.schema_text : SLICE_NULL;
    bool is_large = k->value.schema_text.n + before.n >= PARSED_LARGE_BYTES;
    struct schema *older = NULL;
    add_contract(p, v, k);
    if (was)
        add_contract(p, v, was);
    if (is_large)
        add_normal(p, k->value.format, k->value.schema_text);
    add_key_schema(p, v, old, k);
    /* The size of two schemas says little about the cost of comparing them. */
    if (!was)
        *compiled = compare_previous(*compiled, registered_schema(v, k, false));
    if (was && was->value.format == k->value.format && !slice_eq(before, k->value.schema_text) &&
        view_topic_schema(old, &older)) {
        add_pair(p, k, before);
        *compiled = compare_previous(*compiled, older);
        compare_history(p, v, old, k, compiled);
    }
    arena_free(&a);
}

struct slice parsed_request_digest(const struct parsed_schemas *p)
{
    return p ? p->request_digest : SLICE_NULL;
}

void parsed_keep_request_digest(struct parsed_schemas *p, struct slice digest)
{
    p->request_digest = arena_copy(&p->arena, digest);
}

const struct protobuf_summary *parsed_find(const struct parsed_schemas *p,
                                           enum schema_format format, struct slice text)
{
    uint8_t key[DIGEST_BYTES];
    if (!p || p->texts.n == 0)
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
    const struct protobuf_summary *t =
        format == SCHEMA_PROTOBUF ? parsed_find(p, format, text) : NULL;
    return t ? t->options : schema_custom_options(format, text, NULL, 0);
}

bool parsed_same_text(const struct parsed_schemas *p, enum schema_format format, struct slice a,
                      struct slice b)
{
    uint8_t key[PAIR_KEY_BYTES];
    const bool *same = p && p->pairs.n ? map_get(&p->pairs, pair_key(format, a, b, key)) : NULL;
    if (same)
        return *same;
    const struct protobuf_summary *one = parsed_find(p, format, a),
                                  *other = parsed_find(p, format, b);
    if (format != SCHEMA_PROTOBUF || !one || !other)
        return schema_same_text(format, a, b);
    return slice_eq(one->normal, other->normal) && one->options == other->options;
}
