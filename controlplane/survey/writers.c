/* The schemas that records name. Their texts are kept for the whole survey, and their compiled
 * forms for one topic. */
#include "base/field_path.h"
#include "base/minmax.h"
#include "policy/masks/redact.h"
#include "schema/bundle.h"
#include "schema/cursor.h"
#include "survey/internal.h"

#include <stdio.h>

static struct slice whole_text(struct analysis *x, const struct survey_schema *found)
{
    struct schema_reference *refs = arena_zalloc(&x->arena, found->refs_n + 1, sizeof *refs);
    struct slice text = found->text;
    struct bytes whole = {0};
    for (size_t i = 0; i < found->refs_n; i++)
        refs[i] = found->refs[i];
    schema_make_readable(found->format, &text, refs, found->refs_n, &x->arena);
    if (found->refs_n > 0 && schema_bundle(found->format, text, refs, found->refs_n, &whole))
        text = bytes_slice(&whole);
    text = arena_copy(&x->arena, text);
    bytes_free(&whole);
    return text;
}

static struct slice key_of(const struct frame_name *name)
{
    return name->id ? slice_of(&name->id, sizeof name->id)
                    : slice_of(name->guid, sizeof name->guid);
}

static struct source_schema *missing_source(struct arena *a, enum survey_lookup status)
{
    struct source_schema *source = arena_zalloc(a, 1, sizeof *source);
    source->status = status;
    return source;
}

/* Topics share the source_schema of an ID, whether they find it by that, its GUID or its subject.
 * Only another text, as in another context of the registry, gets its own. */
static struct source_schema *share_source(struct analysis *x, const struct survey_schema *found)
{
    struct survey *s = x->survey;
    struct slice key = slice_of(&found->id, sizeof found->id), text = whole_text(x, found);
    struct source_schema *known = map_get(&s->schemas, key);
    if (known != NULL && known->format == found->format && slice_eq(known->text, text))
        return known;
    struct source_schema *source = arena_zalloc(&s->arena, 1, sizeof *source);
    *source = (struct source_schema){.status = SURVEY_SCHEMA_FOUND,
                                     .name.id = found->id,
                                     .is_encrypted = found->is_encrypted,
                                     .reuses_id = known != NULL,
                                     .format = found->format,
                                     .text = arena_copy(&s->arena, text)};
    s->highest_id = (int32_t)max_i64(s->highest_id, found->id);
    if (known == NULL && found->id > 0)
        map_put(&s->schemas, key, source);
    return source;
}

static struct source_schema *request_by_guid(struct analysis *x, const struct frame_name *name)
{
    const struct survey_registry *registry = &x->survey->source.registry;
    struct survey_schema found = {0};
    char text[SURVEY_GUID_SIZE];
    writer_guid_text(name, text);
    enum survey_lookup status =
        registry->by_guid ? registry->by_guid(registry->arg, text, &found) : SURVEY_SCHEMA_NOT_SEEN;
    struct source_schema *source = status == SURVEY_SCHEMA_FOUND
                                       ? share_source(x, &found)
                                       : missing_source(&x->survey->arena, status);
    memcpy(source->name.guid, name->guid, sizeof name->guid);
    source->has_guid = true;
    map_put(&x->survey->schemas, key_of(name), source);
    return source;
}

static struct source_schema *request_schema(struct analysis *x, const struct frame_name *name)
{
    const struct survey_registry *registry = &x->survey->source.registry;
    struct survey_schema found = {0};
    if (name->id == 0)
        return request_by_guid(x, name);
    enum survey_lookup status = registry->by_id
                                    ? registry->by_id(registry->arg, name->id, x->subject, &found)
                                    : SURVEY_SCHEMA_NOT_SEEN;
    found.id = name->id;
    struct source_schema *source =
        status == SURVEY_SCHEMA_FOUND ? share_source(x, &found) : missing_source(&x->arena, status);
    map_put(&x->by_id, key_of(name), source);
    return source;
}

void writer_guid_text(const struct frame_name *name, char out[SURVEY_GUID_SIZE])
{
    size_t n = 0;
    for (size_t i = 0; i < sizeof name->guid; i++)
        n += (size_t)snprintf(out + n, SURVEY_GUID_SIZE - n, "%s%02x",
                              i >= 4 && i <= 10 && i % 2 == 0 ? "-" : "", name->guid[i]);
}

static struct writer *writer_of(struct analysis *x, struct source_schema *source)
{
    for (size_t i = 0; i < x->writers_n; i++)
        if (x->writer[i].source == source)
            return &x->writer[i];
    if (x->writers_n == SURVEY_WRITERS_MAX)
        return NULL;
    struct writer *w = &x->writer[x->writers_n++];
    w->source = source;
    /* JSON Schema's `format` is an annotation by its specification, so it makes no record invalid.
     */
    const struct schema_options options = {.bounded = true, .lenient = true};
    if (source->status != SURVEY_SCHEMA_FOUND)
        x->misses_n++;
    else if (schema_compile(source->format, source->text, NULL, 0, &options, &w->compiled,
                            &(struct schema_problem){0}, &(struct err){0}) != 0)
        w->compiled = NULL;
    return w;
}

struct writer *writers_find(struct analysis *x, const struct frame_name *name)
{
    struct source_schema *source =
        map_get(name->id ? &x->by_id : &x->survey->schemas, key_of(name));
    bool may_request =
        x->writers_n < SURVEY_WRITERS_MAX && (x->latest != NULL || x->misses_n < SURVEY_MISSES_MAX);
    if (source == NULL && !may_request)
        return NULL;
    return writer_of(x, source ? source : request_schema(x, name));
}

void writers_begin(struct analysis *x, const char *part)
{
    x->subject = arena_printf(&x->arena, "%s-%s", x->topic->name, part);
    map_free(&x->by_id);
    x->by_id = (struct map){0};
}

void writers_find_latest(struct analysis *x)
{
    const struct survey_registry *registry = &x->survey->source.registry;
    struct survey_schema found = {0};
    enum survey_lookup status = registry->latest
                                    ? registry->latest(registry->arg, x->subject, &found)
                                    : SURVEY_SCHEMA_NOT_SEEN;
    x->lacks_subject = status == SURVEY_SCHEMA_UNKNOWN;
    if (status != SURVEY_SCHEMA_FOUND)
        return;
    struct source_schema *source = share_source(x, &found);
    map_put(&x->by_id, slice_of(&found.id, sizeof found.id), source);
    x->latest = writer_of(x, source);
    x->latest_version = found.version;
}

struct writer *writers_find_version(struct analysis *x, int32_t version)
{
    const struct survey_registry *registry = &x->survey->source.registry;
    struct survey_schema found = {0};
    enum survey_lookup status =
        registry->by_version ? registry->by_version(registry->arg, x->subject, version, &found)
                             : SURVEY_SCHEMA_NOT_SEEN;
    return writer_of(x, status == SURVEY_SCHEMA_FOUND ? share_source(x, &found)
                                                      : missing_source(&x->arena, status));
}

/* The declared fields of a message type; NULL if they are not known. */
static const struct cel_type *fields_of(const struct written_type *t)
{
    struct writer *w = t->writer;
    struct slice name = w->source->format == SCHEMA_PROTOBUF ? t->name : SLICE_NULL;
    struct schema_types *types = map_get(&w->types, name);
    struct schema *message = NULL;
    if (types != NULL)
        return schema_types_root(types);
    if (name.n > 0 && schema_compile(SCHEMA_PROTOBUF, w->source->text, NULL, 0,
                                     &(struct schema_options){.type = name}, &message,
                                     &(struct schema_problem){0}, &(struct err){0}) != 0)
        message = NULL;
    types = schema_types_new(message ? message : w->compiled, false);
    schema_unref(message);
    map_put(&w->types, name, types);
    return schema_types_root(types);
}

/* Avro's JSON wraps the value of a union in the name of its branch. */
static bool is_avro_branch(const struct cel_type *t, struct slice name)
{
    return t != NULL && (t->kind == CEL_MESSAGE ? t->name && slice_eq_str(name, t->name)
                         : t->kind == CEL_LIST  ? slice_eq_str(name, "array")
                         : t->kind == CEL_MAP   ? slice_eq_str(name, "map")
                                                : slice_eq_str(name, "string"));
}

void writer_put_pointer(const struct written_type *of, struct slice pointer, struct bytes *out)
{
    const struct cel_type *t = fields_of(of);
    size_t before = out->n;
    for (struct slice step; pointer.n > 0; pointer = slice_from(pointer, step.n)) {
        const char *ambiguity;
        step = field_path_step(pointer);
        struct slice name = slice_from(step, 1);
        const struct cel_field *f =
            t && t->kind == CEL_MESSAGE ? cel_type_visible_field(t, name, &ambiguity) : NULL;
        if (f == NULL && of->writer->source->format == SCHEMA_AVRO && is_avro_branch(t, name))
            continue;
        bytes_printf(out, "/%.*s", SLICE_FMT(f ? f->name : SLICE_LIT("*")));
        t = f ? f->type : t && (t->kind == CEL_LIST || t->kind == CEL_MAP) ? t->element : NULL;
    }
    bytes_add_str(out, out->n == before ? "the value" : "");
}

static void describe_problem(const struct written_type *of, const struct schema_problem *problem,
                             struct bytes *out)
{
    struct verdict v = {.code = VERDICT_PAYLOAD_INVALID};
    struct slice rule = slice_str(problem->rule);
    writer_put_pointer(of, slice_str(problem->path), out);
    if (of->writer->source->format == SCHEMA_PROTOBUF && slice_eq_str(rule, "unknown")) {
        bytes_add_str(out, " has a field that its schema does not declare");
        return;
    }
    /* Other messages quote the schema's constants, which are the values of other records. */
    if (of->writer->source->format != SCHEMA_JSON ||
        (!slice_eq_str(rule, "type") && !slice_eq_str(rule, "required"))) {
        bytes_printf(out, " fails the check \"%s\"", problem->rule);
        return;
    }
    (void)snprintf(v.rule, sizeof v.rule, "value.schema#%s", problem->rule);
    (void)snprintf(v.detail, sizeof v.detail, "%s", problem->message);
    verdict_redact(&v, SCHEMA_JSON, NULL);
    bytes_printf(out, " %s", v.detail);
}

void writer_mark_invalid(struct analysis *x, size_t i, enum survey_code code,
                         const struct written_type *of, const struct schema_problem *problem)
{
    enum schema_format format = of->writer->source->format;
    struct bytes detail = {0};
    struct json_doc doc = {0};
    if (problem != NULL)
        describe_problem(of, problem, &detail);
    else if (format == SCHEMA_JSON && code != FOUND_KEY_INVALID &&
             json_parse(&doc, x->payload[i], NULL, NULL) != 0)
        bytes_add_str(&detail, syntax_fault(&doc, x->payload[i]));
    else
        bytes_printf(&detail, "malformed %s", schema_format_name(format));
    analysis_mark(x, i, code);
    analysis_detail(x, code, bytes_cstr(&detail));
    json_free(&doc);
    bytes_free(&detail);
}

void writers_free(struct analysis *x)
{
    map_free(&x->by_id);
    for (size_t i = 0; i < x->writers_n; i++) {
        for (struct map_iter it = {0}; map_next(&x->writer[i].types, &it);)
            schema_types_free(it.value);
        map_free(&x->writer[i].types);
        schema_unref(x->writer[i].compiled);
    }
}
