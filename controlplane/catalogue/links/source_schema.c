#include "catalogue/links/source_schema.h"

#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/schemas/subject.h"
#include "policy/limits.h"
#include "schema/bundle.h"

void source_subject_split(struct slice qualified, struct slice *context, struct slice *name)
{
    struct slice rest = qualified;
    const uint8_t *end = slice_take(&rest, ":.") ? slice_find(rest, ':') : NULL;
    *context = end ? slice_of(rest.p, (size_t)(end - rest.p)) : SLICE_LIT("");
    *name = end ? slice_from(rest, context->n + 1) : qualified;
}

struct slice source_reference_subject(struct slice context, const struct view_reference *r,
                                      struct arena *a)
{
    if (context.n == 0 || slice_starts(r->subject, SLICE_LIT(":.")))
        return r->subject;
    return slice_str(arena_printf(a, ":.%.*s:%.*s", SLICE_FMT(context), SLICE_FMT(r->subject)));
}

static bool read_source_format(struct slice type, enum schema_format *out)
{
    static const struct {
        const char *name;
        enum schema_format format;
    } types[] = {{"", SCHEMA_AVRO},
                 {"AVRO", SCHEMA_AVRO},
                 {"JSON", SCHEMA_JSON},
                 {"PROTOBUF", SCHEMA_PROTOBUF},
                 {"MSGPACK", SCHEMA_MSGPACK}};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        *out = types[i].format;
        if (slice_eq_nocase(type, slice_str(types[i].name)))
            return true;
    }
    return false;
}

/* In the form in which the registry's API stores it, so that identities agree. */
static struct slice read_source_object(const struct json_doc *doc, uint32_t node, struct arena *a)
{
    struct bytes text = {0};
    if (json_type(doc, node) != JSON_OBJECT || doc->node[node].count == 0)
        return SLICE_NULL;
    json_canonical(doc, node, &text);
    struct slice copy = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

static void read_source_guid(struct slice text, uint8_t out[16])
{
    uint8_t hex[32], guid[16];
    size_t n = 0, got = 0;
    for (size_t i = 0; i < text.n && n < sizeof hex; i++)
        if (text.p[i] != '-')
            hex[n++] = text.p[i];
    if (hex_get(slice_of(hex, n), guid, sizeof guid, &got) && got == sizeof guid)
        memcpy(out, guid, sizeof guid);
}

static bool read_source_references(const struct json_doc *doc, uint32_t list, struct slice context,
                                   struct arena *a, struct source_schema *out)
{
    if (json_type(doc, list) != JSON_ARRAY)
        return json_type(doc, list) == JSON_NULL;
    if (doc->node[list].count > CATALOGUE_REFERENCES_MAX)
        return false;
    out->reference = arena_zalloc(a, doc->node[list].count + 1, sizeof *out->reference);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice its_context, name;
        int64_t version;
        if (json_type(doc, i) != JSON_OBJECT ||
            !json_int64(doc, json_get(doc, i, "version"), &version) || version < 1 ||
            version > INT32_MAX)
            return false;
        struct view_reference r = {json_get_text(doc, i, "name", a),
                                   json_get_text(doc, i, "subject", a), (int32_t)version};
        source_subject_split(r.subject, &its_context, &name);
        if (slice_eq(its_context, context))
            r.subject = name;
        if (r.name.n == 0 || r.subject.n == 0 || r.subject.n > CATALOGUE_SUBJECT_NAME_MAX_BYTES)
            return false;
        out->reference[out->references_n++] = r;
    }
    return true;
}

const char *source_schema_read(const struct json_doc *doc, uint32_t node, struct slice context,
                               struct arena *a, struct source_schema *out)
{
    *out = (struct source_schema){0};
    if (json_type(doc, node) != JSON_OBJECT)
        return "it is not a JSON object";
    out->text = json_get_text(doc, node, "schema", a);
    if (out->text.n == 0 || out->text.n > POLICY_SCHEMA_MAX_BYTES)
        return "its text is empty or too large";
    if (!read_source_format(json_get_text(doc, node, "schemaType", a), &out->format))
        return "its type is not supported";
    if (!read_source_references(doc, json_get(doc, node, "references"), context, a, out))
        return "its references are not valid";
    if (out->format == SCHEMA_AVRO && slice_find(out->text, '/')) {
        char *plain = arena_strdup(a, out->text);
        avro_blank_comments((uint8_t *)plain, out->text.n);
        out->text = slice_of(plain, out->text.n);
    }
    out->metadata = read_source_object(doc, json_get(doc, node, "metadata"), a);
    out->rules = read_source_object(doc, json_get(doc, node, "ruleSet"), a);
    read_source_guid(json_get_text(doc, node, "guid", a), out->guid);
    schema_identity(out->format, out->text, out->reference, out->references_n, out->metadata,
                    out->rules, out->identity);
    return NULL;
}

enum schema_presence view_schema_presence(const struct view *v, struct slice context, int32_t id,
                                          const uint8_t identity[32])
{
    const struct leaf_schema *known = schema_leaf(v, context, id);
    if (known && memcmp(known->identity, identity, sizeof known->identity) != 0)
        return SCHEMA_COLLIDES;
    return known && known->text.n > 0 ? SCHEMA_PRESENT : SCHEMA_ABSENT;
}
