#include "commands/records/accepted_schemas.h"

#include "base/mem.h"
#include "schema/record_types.h"

/* The same limits as in the node: how many versions a first contract adopts, and how many are
 * tried on a value that names no schema. */
enum { TAKEN_OVER_MAX = 16, TRIED_MAX = 32 };

static const struct json_limits limits = {.max_depth = 1024};

static void put_subject(const struct contract *k, bool is_key, struct bytes *path)
{
    struct bytes subject = {0};
    bytes_printf(&subject, "%.*s-%s", SLICE_FMT(k->name), is_key ? "key" : "value");
    bytes_add_str(path, "/subjects");
    path_add(path, bytes_cstr(&subject));
    bytes_free(&subject);
}

/* Requests a version from the registry. The result's schema is NULL if there is none. */
static struct named_schema ask_version(struct named *n, const char *path, const struct bytes *body)
{
    struct named_schema found = {0};
    struct json_doc doc = {0};
    struct arena arena;
    int64_t id;
    arena_init(&arena, 0);
    if (named_ask(n, path, body, &arena, &doc) && json_int64(&doc, json_get(&doc, 0, "id"), &id))
        found = named_find(n, &(struct frame_name){.id = (int32_t)id});
    json_free(&doc);
    arena_free(&arena);
    return found;
}

static void find_own(struct takens *t, const struct contract *k, bool is_key)
{
    enum schema_format format = is_key ? contract_key_schema(k) : k->value.format;
    struct slice text = is_key ? k->key.schema_text : k->value.schema_text;
    struct bytes path = {0}, body = {0};
    struct json_writer w;
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_member_cstr(&w, "schemaType", named_type(format));
    json_member_text(&w, "schema", text);
    json_end_object(&w);
    put_subject(k, is_key, &path);
    t->part[is_key].identity = named_identity(format, text);
    t->part[is_key].registered = ask_version(&t->named, bytes_cstr(&path), &body).identity;
    bytes_free(&path);
    bytes_free(&body);
}

/* ---- older versions ---- */

/* Compiles the schema as in the last contract that used it. Returns NULL if none did. */
static struct schema *of_contract(const struct json_doc *history, int32_t id)
{
    struct document_errors errors = {0};
    struct document *d = NULL;
    struct schema *schema = NULL;
    for (uint32_t i = json_first(history, 0); i != JSON_NONE && !d;
         i = json_sibling(history, 0, i)) {
        int64_t its;
        if (json_int64(history, json_get(history, i, "schema_id"), &its) && its == id)
            d = document_parse_stored(history, json_get(history, i, "contract"), &errors);
    }
    if (d != NULL && document_compile(d, &schema, &errors) != 0)
        schema = NULL;
    document_free(d);
    document_errors_free(&errors);
    return schema;
}

/* lenient: release 0.2.0 may have accepted the step, by rules that were close to a registry's. */
static bool reads(const struct schema *reader, const struct schema *writer, bool lenient)
{
    return schema_reads(reader, writer, NULL) ||
           (lenient && schema_registry_reads(reader, writer, NULL));
}

/* Collects versions from the latest backwards. Stops at the first that cannot be read by this
 * contract or by the contract that followed that version. */
static void walk_versions(struct takens *t, const struct contract *k, bool is_key,
                          const struct json_doc *history)
{
    struct taken *part = &t->part[is_key];
    struct bytes list = {0};
    put_subject(k, is_key, &list);
    bytes_add_str(&list, "/versions");
    const char *versions = bytes_cstr(&list);
    struct schema *reader = schema_ref(part->schema);
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    bool more =
        named_ask(&t->named, versions, NULL, &arena, &doc) && json_type(&doc, 0) == JSON_ARRAY;
    size_t taken_over = 0;
    bool is_legacy = json_type(history, json_at(history, 0, SLICE_LIT("/0/legacy"))) == JSON_TRUE;
    /* The items are numbers, so the i-th is node i. */
    for (uint32_t i = more ? doc.node[0].count : 0; i > 0 && more; i--) {
        const char *path = arena_printf(&arena, "%s/%.*s", versions, SLICE_FMT(json_raw(&doc, i)));
        struct named_schema v = ask_version(&t->named, path, NULL);
        struct schema *had = v.schema && !is_key ? of_contract(history, v.name.id) : NULL;
        bool stays = part->older_n == 0 && v.identity == part->registered;
        bool lenient = is_legacy && part->older_n > 0;
        more = v.schema != NULL && (had != NULL || taken_over++ < TAKEN_OVER_MAX) &&
               (stays || (reads(reader, had ? had : v.schema, lenient) &&
                          reads(part->schema, had ? had : v.schema, lenient)));
        if (more) {
            MEM_ROOM(part->older, part->older_n, part->older_cap, 8);
            part->older[part->older_n++] = v;
        }
        if (had != NULL) {
            schema_unref(reader);
            reader = had;
        }
    }
    schema_unref(reader);
    bytes_free(&list);
    json_free(&doc);
    arena_free(&arena);
}

static int find_older(struct takens *t, const struct contract *k)
{
    char *name = mem_strndup((const char *)k->name.p, k->name.n);
    struct bytes path = {0}, list = {0};
    struct json_doc history = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, name);
    bytes_add_str(&path, "/history");
    int rc = answer_list(t->named.c, bytes_cstr(&path), &list);
    if (rc == 0 && json_parse(&history, bytes_slice(&list), &limits, NULL) != 0)
        rc = cli_fail(CLI_UNREACHABLE, "the history of %s cannot be read", name);
    for (int is_key = 0; rc == 0 && is_key < 2; is_key++)
        if (t->part[is_key].schema)
            walk_versions(t, k, is_key, &history);
    json_free(&history);
    bytes_free(&list);
    bytes_free(&path);
    mem_free(name);
    return rc;
}

int takens_open(struct takens *t, const struct cli *c, struct document *now)
{
    const struct contract *k = &now->topic;
    struct document_errors errors = {0};
    *t = (struct takens){.named = {.c = c, .options = contract_schema_options(k, true)}};
    bool ok = named_put_references(&t->named, now) &&
              document_compile(now, &t->part[0].schema, &errors) == 0 &&
              document_compile_key(now, &t->part[1].schema, &errors) == 0;
    int rc =
        ok ? 0
           : cli_fail(CLI_REFUSED, "no sample of %.*s: %s", SLICE_FMT(k->name),
                      errors.n > 0 ? errors.item[0].detail
                                   : "the registry did not return the references of its schema");
    document_errors_free(&errors);
    bool older = k->value.accept != ACCEPT_LATEST;
    t->part[0].lists_types = k->value.subjects == SUBJECTS_RECORD;
    t->part[0].accepts_older = older;
    t->part[0].resolvable = t->part[1].resolvable = k->value.accept == ACCEPT_RESOLVABLE;
    if (ok && t->part[1].schema && (older || k->key.framing != FRAMING_NONE))
        find_own(t, k, true);
    if (ok && t->part[0].schema && (older || k->value.framing != FRAMING_NONE))
        find_own(t, k, false);
    return ok && older ? find_older(t, k) : rc;
}

void takens_close(struct takens *t)
{
    for (size_t i = 0; i < 2; i++) {
        schema_unref(t->part[i].schema);
        mem_free(t->part[i].older);
    }
    named_free(&t->named);
}

/* ---- validator callbacks ---- */

/* The registry's order of versions is not consulted, so any readable one counts as older. */
static bool takes_type(const struct taken *part, const struct schema *writer, struct slice type)
{
    return schema_lists_type(part->schema, type) &&
           (schema_type_relates(part->schema, writer, type, TYPE_IS_SAME) ||
            (part->accepts_older &&
             schema_type_relates(part->schema, writer, type, TYPE_IS_READ)) ||
            (part->resolvable && schema_type_relates(part->schema, writer, type, TYPE_RESOLVES)));
}

void takens_find(void *arg, bool is_key, const struct frame_name *name, struct judge_named *out)
{
    struct takens *t = arg;
    const struct taken *part = &t->part[is_key];
    struct named_schema its = named_find(&t->named, name);
    bool own = its.identity == part->identity || its.identity == part->registered;
    bool taken = own;
    char id[16] = "";
    for (size_t i = 0; i < part->older_n && !taken; i++) {
        taken = part->older[i].identity == its.identity;
        if (taken && part->older[i].schema) /* the same object for a schema's ID and its GUID */
            its.schema = part->older[i].schema;
    }
    if (!taken && its.schema)
        taken = schema_interchangeable(its.schema, part->schema) ||
                (part->resolvable && schema_resolves(part->schema, its.schema));
    struct slice type =
        part->lists_types && its.schema ? schema_value_type(its.schema, out->index) : SLICE_NULL;
    if (type.p && !(own && schema_format_of(its.schema) == SCHEMA_JSON))
        taken = takes_type(part, its.schema, type);
    out->schema = own ? part->schema : its.schema;
    out->code = !its.schema ? VERDICT_SCHEMA_UNKNOWN
                : taken     ? VERDICT_ACCEPTED
                            : VERDICT_SCHEMA_RETIRED;
    if (name->id != 0)
        (void)snprintf(id, sizeof id, " (%d)", name->id);
    (void)snprintf(out->detail, sizeof out->detail, "the %s names a schema%s that %s",
                   is_key ? "key" : "value", id,
                   its.schema ? "the contract would not accept" : "this cluster does not know");
}

struct schema *takens_older(void *arg, bool is_key, size_t i)
{
    const struct taken *part = &((const struct takens *)arg)->part[is_key];
    return i < part->older_n && i <= TRIED_MAX ? part->older[i].schema : NULL;
}
