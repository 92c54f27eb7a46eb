/* Schema lookup by ID or GUID, as deserializers use it. */
#include "registry/internal.h"

#include "base/codec.h"
#include "base/json_write.h"

/* The context comes from the path or from the `subject` parameter, which clients send for this
 * purpose. */
static struct slice context_of(struct registry_ctx *x)
{
    struct slice subject = registry_query(x, "subject", 0);
    return registry_name_parse(x->call->context, subject.p ? subject : SLICE_LIT("")).context;
}

static const struct view_schema *by_id(struct registry_ctx *x)
{
    int32_t id = 0;
    const struct view_schema *s = NULL;
    if (registry_number(x->call->param[0], 0, &id))
        s = view_schema_by_id(x->view, context_of(x), id);
    if (!s)
        registry_fail(x, SCHEMA_UNKNOWN, "Schema %.*s not found", SLICE_FMT(x->call->param[0]));
    return s;
}

static int32_t last_id(struct registry_ctx *x, struct slice context)
{
    for (size_t i = view_schemas_n(x->view); i--;) {
        const struct view_schema *s = view_schema_at(x->view, i);
        if (s && slice_eq(s->context, context)) /* NULL: no version uses it any more */
            return s->id;
    }
    return 0;
}

static void put(struct registry_ctx *x, const struct view_schema *s)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    registry_put_schema(x, &w, NULL, NULL, s);
    if (registry_flag(x, "fetchMaxId"))
        json_member_int(&w, "maxId", last_id(x, s->context));
    json_end_object(&w);
}

void registry_get_schema(struct registry_ctx *x)
{
    const struct view_schema *s = by_id(x);
    if (s)
        put(x, s);
}

/* Stored records may contain IDs from another registry, whether or not their schemas are
 * imported. */
void registry_reserve_ids(struct registry_ctx *x)
{
    struct registry_name name;
    struct json_doc doc = {0};
    int64_t id = 0;
    bool good = registry_subject(x, &name) && registry_body(x, &doc);
    if (good && (!json_int64(&doc, json_get(&doc, 0, "maxId"), &id) || id < 1 || id >= INT32_MAX)) {
        registry_fail(x, ID_WRONG, "maxId must be a whole number from 1 to %d", INT32_MAX - 1);
    } else if (good) {
        registry_change(x, SUBJECT_RESERVE, name, NULL, NULL);
        x->out->change->id = (int32_t)id;
        x->out->done = slice_str(arena_printf(x->arena, "{\"maxId\":%d}", (int)id));
    }
    json_free(&doc);
}

/* Responds with the raw schema text, which is JSON for Avro and JSON Schema. */
void registry_put_text(struct registry_ctx *x, const struct view_schema *s)
{
    struct registry_files files;
    x->out->status = 200;
    bytes_add_slice(&x->out->body, registry_schema_text(x, s, NULL, &files));
}

void registry_get_schema_text(struct registry_ctx *x)
{
    const struct view_schema *s = by_id(x);
    if (s)
        registry_put_text(x, s);
}

bool registry_guid_parse(struct slice text, uint8_t out[16])
{
    uint8_t hex[32];
    size_t n = 0, got = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '-')
            continue;
        if (n == sizeof hex)
            return false;
        hex[n++] = text.p[i];
    }
    return hex_get(slice_of(hex, n), out, 16, &got) && got == 16;
}

static const struct view_schema *by_guid(struct registry_ctx *x)
{
    uint8_t guid[16];
    const struct view_schema *s =
        registry_guid_parse(x->call->param[0], guid) ? view_schema_by_guid(x->view, guid, 0) : NULL;
    if (!s)
        registry_fail(x, SCHEMA_UNKNOWN, "Schema %.*s not found", SLICE_FMT(x->call->param[0]));
    return s;
}

void registry_get_schema_by_guid(struct registry_ctx *x)
{
    const struct view_schema *s = by_guid(x);
    if (s)
        put(x, s);
}

void registry_list_guid_ids(struct registry_ctx *x)
{
    const struct view_schema *s = by_guid(x);
    if (!s)
        return;
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    for (size_t i = 1; s; i++) {
        json_begin_object(&w);
        json_member_cstr(&w, "context", arena_printf(x->arena, ".%.*s", SLICE_FMT(s->context)));
        json_member_int(&w, "id", s->id);
        json_end_object(&w);
        s = view_schema_by_guid(x->view, s->guid, i);
    }
    json_end_array(&w);
}

static void put_uses(struct registry_ctx *x, bool with_version)
{
    const struct view_schema *schema = by_id(x);
    if (!schema)
        return;
    bool deleted = registry_flag(x, "deleted");
    struct registry_page page = registry_page(x, REGISTRY_NAMES_MAX);
    const struct view_version *v;
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    unsigned counted = VIEW_LIVING_VERSIONS | (deleted ? VIEW_DELETED_VERSIONS : 0U);
    size_t i = page.skip && !x->call->sees
                   ? view_schema_use_skip(x->view, schema, counted, &page.skip)
                   : 0;
    for (; page.left && (v = view_schema_use(x->view, schema, i)); i++) {
        if ((v->deleted && !deleted) || !registry_sees(x, v->subject) || !registry_page_take(&page))
            continue;
        struct slice name = registry_name_text(v->subject->context, v->subject->name, x->arena);
        if (with_version) {
            json_begin_object(&w);
            json_member_string(&w, "subject", name);
            json_member_int(&w, "version", v->version);
            json_end_object(&w);
        } else {
            json_put_string(&w, name);
        }
    }
    json_end_array(&w);
}

void registry_list_schema_subjects(struct registry_ctx *x)
{
    put_uses(x, false);
}

void registry_list_schema_versions(struct registry_ctx *x)
{
    put_uses(x, true);
}
