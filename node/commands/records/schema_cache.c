#include "commands/records/schema_cache.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "schema/bundle.h"

enum {
    NAMED_MAX = 1000, /* further schemas are not looked up */
    REFERENCES_MAX = 256,
    DEPTH_MAX = 16,
};

struct texts {
    struct named *named;
    struct arena arena;
    struct schema_reference ref[REFERENCES_MAX];
    size_t n;
};

bool named_ask(struct named *n, const char *path, const struct bytes *body, struct arena *arena,
               struct json_doc *doc)
{
    struct answer a = {0};
    int rc = answer_any(n->c, body ? "POST" : "GET", path, body, &a);
    bool ok = rc == 0 && a.status == 200 &&
              json_parse(doc, arena_copy(arena, bytes_slice(&a.body)), NULL, NULL) == 0;
    n->unanswered |= !ok && (rc != 0 || (a.status != 404 && a.status != 422));
    answer_free(&a);
    return ok;
}

static bool has(const struct texts *t, struct slice name)
{
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->ref[i].name, name))
            return true;
    return false;
}

static bool take_references(struct texts *t, const struct json_doc *doc, unsigned depth);

/* Adds one version of a subject, preceded by the schemas that it references. */
static bool take_reference(struct texts *t, struct slice name, const char *subject,
                           const char *version, unsigned depth)
{
    struct json_doc doc = {0};
    struct bytes path = {0};
    if (has(t, name))
        return true;
    bytes_add_str(&path, "/subjects");
    path_add(&path, subject);
    bytes_printf(&path, "/versions/%s?deleted=%s", version,
                 cli_is_number(version) ? "true" : "false");
    bool ok = named_ask(t->named, bytes_cstr(&path), NULL, &t->arena, &doc) &&
              take_references(t, &doc, depth - 1) && t->n < REFERENCES_MAX;
    if (ok)
        t->ref[t->n++] = (struct schema_reference){
            name, json_string(&doc, json_get(&doc, 0, "schema"), &t->arena)};
    json_free(&doc);
    bytes_free(&path);
    return ok;
}

static bool take_references(struct texts *t, const struct json_doc *doc, unsigned depth)
{
    uint32_t list = json_get(doc, 0, "references");
    bool ok = depth > 0;
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE && ok;
         i = json_sibling(doc, list, i)) {
        int64_t version;
        ok = json_int64(doc, json_get(doc, i, "version"), &version) &&
             take_reference(t, json_string(doc, json_get(doc, i, "name"), &t->arena),
                            json_cstr(doc, json_get(doc, i, "subject"), &t->arena),
                            arena_printf(&t->arena, "%lld", (long long)version), depth);
    }
    return ok;
}

bool named_put_references(struct named *n, struct document *d)
{
    struct contract *k = &d->topic;
    struct texts t = {.named = n};
    struct bytes whole = {0};
    bool ok = true;
    if (k->value.references.n == 0)
        return true;
    arena_init(&t.arena, 0);
    for (size_t i = 0; i < k->value.references.n && ok; i++) {
        const char *text = arena_printf(&t.arena, "%.*s", SLICE_FMT(k->value.references.item[i]));
        const char *at = strrchr(text, '@');
        bool numbered = at != NULL && at > text && cli_is_number(at + 1);
        ok =
            take_reference(&t, k->value.reference_names.item[i],
                           numbered ? arena_printf(&t.arena, "%.*s", (int)(at - text), text) : text,
                           numbered ? at + 1 : "latest", DEPTH_MAX);
    }
    ok = ok && schema_bundle(k->value.format, k->value.schema_text, t.ref, t.n, &whole);
    if (ok)
        k->value.schema_text = arena_copy(&d->arena, bytes_slice(&whole));
    bytes_free(&whole);
    arena_free(&t.arena);
    return ok;
}

uint64_t named_identity(enum schema_format format, struct slice text)
{
    struct bytes normal = {0};
    schema_normal(format, text, NULL, 0, &normal);
    uint64_t identity = hash_bytes(normal.n > 0 ? bytes_slice(&normal) : text, format);
    bytes_free(&normal);
    return identity;
}

/* Inlines the references first, because a contract has in one text what applications register
 * with references. */
static uint64_t identity_of(const struct texts *t, enum schema_format format, struct slice text)
{
    struct bytes whole = {0};
    bool bundled = t->n > 0 && schema_bundle(format, text, t->ref, t->n, &whole);
    uint64_t identity = named_identity(format, bundled ? bytes_slice(&whole) : text);
    bytes_free(&whole);
    return identity;
}

const char *named_type(enum schema_format format)
{
    static const char *const types[] = {[SCHEMA_JSON] = "JSON",
                                        [SCHEMA_AVRO] = "AVRO",
                                        [SCHEMA_PROTOBUF] = "PROTOBUF",
                                        [SCHEMA_MSGPACK] = "MSGPACK"};
    return types[format];
}

/* The default is Avro. */
static enum schema_format format_of(const struct json_doc *doc)
{
    for (enum schema_format f = SCHEMA_JSON; f <= SCHEMA_MSGPACK; f++)
        if (json_string_is(doc, json_get(doc, 0, "schemaType"), slice_str(named_type(f))))
            return f;
    return SCHEMA_AVRO;
}

static struct named_schema ask(struct named *n, const struct frame_name *name)
{
    struct texts t = {.named = n};
    struct json_doc doc = {0};
    struct bytes path = {0};
    struct named_schema found = {.name = *name};
    const uint8_t *g = name->guid;
    arena_init(&t.arena, 0);
    if (name->id != 0)
        bytes_printf(&path, "/schemas/ids/%d", name->id);
    else
        bytes_printf(&path, "/schemas/guids/%08x-%04x-%04x-%04x-%04x%08x", be32_get(g),
                     be16_get(g + 4), be16_get(g + 6), be16_get(g + 8), be16_get(g + 10),
                     be32_get(g + 12));
    if (named_ask(n, bytes_cstr(&path), NULL, &t.arena, &doc) &&
        take_references(&t, &doc, DEPTH_MAX)) {
        enum schema_format format = format_of(&doc);
        struct slice text = json_string(&doc, json_get(&doc, 0, "schema"), &t.arena);
        struct schema_options options = n->options;
        options.lenient = true; /* it may have been imported */
        if (schema_compile(format, text, t.ref, t.n, &options, &found.schema, NULL, NULL) == 0)
            found.identity = identity_of(&t, format, text);
        else
            found.schema = NULL;
    }
    json_free(&doc);
    bytes_free(&path);
    arena_free(&t.arena);
    return found;
}

struct named_schema named_find(struct named *n, const struct frame_name *name)
{
    for (size_t i = 0; i < n->n; i++)
        if (n->item[i].name.id == name->id &&
            (name->id != 0 || memcmp(n->item[i].name.guid, name->guid, sizeof name->guid) == 0))
            return n->item[i];
    if (n->n == NAMED_MAX)
        return (struct named_schema){.name = *name};
    MEM_ROOM(n->item, n->n, n->cap, 8);
    n->item[n->n++] = ask(n, name);
    return n->item[n->n - 1];
}

void named_free(struct named *n)
{
    for (size_t i = 0; i < n->n; i++)
        schema_unref(n->item[i].schema);
    mem_free(n->item);
}
