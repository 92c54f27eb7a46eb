/* Chooses the schema of a draft. Each candidate is checked as a node would check it, and the format
 * `bytes` remains if none accepts all valid records. */
#include "base/json_read.h"
#include "base/minmax.h"
#include "schema/bundle.h"
#include "schema/files.h"
#include "schema/pydantic.h"
#include "schema/record_types.h"
#include "survey/internal.h"

#include <stdlib.h>

enum {
    VERSIONS_MAX = 16, /* of its subject that a topic's first contract takes over */
    FILES_MAX = 256,
};

#define IDS_COMMENT                                                                                \
    "# Records name their schemas by the IDs of the source's registry. writ dev reads them\n"      \
    "# from " SURVEY_SCHEMAS_FILE                                                                  \
    ". A cluster needs them first, from a Link or writ registry import.\n"

static struct schema *compile(const struct contract_choice *c)
{
    const struct schema_options options = {.bounded = true, .lists_types = c->lists_types};
    struct schema *s = NULL;
    int rc = schema_compile(c->format, c->text, NULL, 0, &options, &s, &(struct schema_problem){0},
                            &(struct err){0});
    return rc == 0 ? s : NULL;
}

static struct contract_choice no_schema(const char *comment)
{
    return (struct contract_choice){.format = SCHEMA_BYTES, .comment = comment};
}

/* ---- Plain JSON ---- */

static bool accepts_values(struct analysis *x, const struct contract_choice *c)
{
    struct schema *s = compile(c);
    bool accepts = s != NULL;
    for (size_t i = 0; i < x->records_n && accepts; i++)
        accepts = x->record[i].value.p == NULL || x->state[i] == RECORD_INVALID ||
                  x->state[i] == RECORD_UNUSUAL ||
                  (x->state[i] == RECORD_UNCHECKED && x->reason[i] == UNCHECKED_FORMER) ||
                  schema_validate(s, x->record[i].value, x->survey->scratch, NULL) == SCHEMA_VALID;
    schema_unref(s);
    return accepts;
}

static struct contract_choice choose_inferred(struct analysis *x)
{
    struct contract_choice c = {
        .format = SCHEMA_JSON,
        .text = bytes_slice(&x->inferred),
        .comment =
            "# The schema describes the sample without its unusual records. Fields that were\n"
            "# always present are required. Rare names are left out, as they may be data.\n"};
    if (c.text.n > 0 && accepts_values(x, &c))
        return c;
    c.text = SLICE_LIT("{\"type\":[\"object\",\"array\"]}");
    c.comment = "# TODO: The values were too large to compare them all. Describe their fields.\n";
    if (accepts_values(x, &c))
        return c;
    return no_schema("# TODO: Most values are JSON, but too many are not. Choose a format.\n");
}

/* ---- Registered schemas ---- */

static int compare_age(const void *a, const void *b)
{
    const struct writer *v = ((const struct written_type *)a)->writer;
    const struct writer *w = ((const struct written_type *)b)->writer;
    if (v->source->name.id != w->source->name.id)
        return v->source->name.id < w->source->name.id ? -1 : 1;
    return (v->newest_ms > w->newest_ms) - (v->newest_ms < w->newest_ms);
}

static bool accepts_type(const struct contract_choice *c, const struct schema *s,
                         const struct written_type *t)
{
    const struct schema *writer = t->writer->compiled;
    if (t->writer->source->format != c->format)
        return false;
    if (!c->lists_types)
        return slice_eq(c->text, t->writer->source->text) || schema_reads(s, writer, NULL);
    return t->name.n > 0 && !slice_find(t->name, '/') && !slice_find(t->name, ':') &&
           (schema_type_relates(s, writer, t->name, TYPE_IS_SAME) ||
            schema_type_relates(s, writer, t->name, TYPE_IS_READ));
}

static bool accepts_types(const struct analysis *x, const struct contract_choice *c)
{
    struct schema *s = compile(c);
    bool accepts = s != NULL;
    size_t writers_n = 0;
    for (size_t i = 0; i < x->types_n && accepts; i++)
        accepts = accepts_type(c, s, &x->type[i]);
    for (size_t i = 0; i < x->writers_n; i++)
        writers_n += x->writer[i].valid_n > 0;
    schema_unref(s);
    return accepts && (c->lists_types || writers_n <= VERSIONS_MAX);
}

static bool is_newest_of_type(const struct analysis *x, size_t i)
{
    for (size_t k = i + 1; k < x->types_n; k++)
        if (slice_eq(x->type[k].name, x->type[i].name))
            return false;
    return true;
}

static void join_avro(const struct analysis *x, struct bytes *out)
{
    struct bytes all = {0};
    for (size_t i = 0; i < x->types_n; i++)
        if (is_newest_of_type(x, i))
            bytes_printf(&all, "%c%.*s", all.n ? ',' : '[',
                         SLICE_FMT(x->type[i].writer->source->text));
    bytes_add_u8(&all, ']');
    avro_bundle_references(bytes_slice(&all), NULL, 0, out, NULL);
    bytes_free(&all);
}

static void join_json(struct analysis *x, bool lists_types, struct bytes *out)
{
    struct schema_reference *refs = arena_zalloc(&x->arena, x->types_n, sizeof *refs);
    struct bytes root = {0};
    struct json_doc doc = {0};
    size_t n = 0;
    bytes_add_u8(&root, '{');
    if (json_parse(&doc, x->type[x->types_n - 1].writer->source->text, NULL, NULL) == 0 &&
        json_find(&doc, 0, "$schema") != JSON_NONE)
        bytes_printf(&root, "\"$schema\":%.*s,",
                     SLICE_FMT(json_verbatim(&doc, json_find(&doc, 0, "$schema"))));
    bytes_add_str(&root, "\"anyOf\":[");
    for (size_t i = 0; i < x->types_n; i++) {
        if (lists_types && !is_newest_of_type(x, i))
            continue;
        const char *name = arena_printf(&x->arena, "schema-%zu.json", n + 1);
        bytes_printf(&root, "%s{\"$ref\":\"%s\"}", n > 0 ? "," : "", name);
        refs[n++] = (struct schema_reference){slice_str(name), x->type[i].writer->source->text};
    }
    bytes_add_str(&root, "]}");
    (void)schema_bundle(SCHEMA_JSON, bytes_slice(&root), refs, n, out);
    json_free(&doc);
    bytes_free(&root);
}

static void join_protobuf(struct analysis *x, struct bytes *out)
{
    struct schema_reference *refs = arena_zalloc(&x->arena, FILES_MAX, sizeof *refs);
    struct schema_file *file = arena_zalloc(&x->arena, FILES_MAX, sizeof *file);
    struct bytes root = {0}, fields = {0};
    size_t n = 0;
    bytes_add_str(&root, "syntax = \"proto3\";\n");
    for (size_t i = x->types_n; i-- > 0;) {
        if (!is_newest_of_type(x, i))
            continue;
        size_t files_n = schema_files(x->type[i].writer->source->text, file, FILES_MAX);
        file[0].name = slice_str(arena_printf(&x->arena, "schema-%zu.proto", i + 1));
        for (size_t f = 0; f < min_u64(files_n, FILES_MAX) && n < FILES_MAX; f++) {
            size_t k = 0;
            while (k < n && !slice_eq(refs[k].name, file[f].name) &&
                   !slice_eq(refs[k].text, file[f].text))
                k++;
            if (k == n && f == 0)
                bytes_printf(&root, "import \"%.*s\";\n", SLICE_FMT(file[0].name));
            if (k == n)
                refs[n++] = (struct schema_reference){file[f].name, file[f].text};
        }
        bytes_printf(&fields, "    .%.*s type_%zu = %zu;\n", SLICE_FMT(x->type[i].name), i + 1,
                     i + 1);
    }
    bytes_printf(&root, "message ListedTypes {\n  oneof type {\n%s  }\n}\n", bytes_cstr(&fields));
    (void)schema_bundle(SCHEMA_PROTOBUF, bytes_slice(&root), refs, n, out);
    bytes_free(&root);
    bytes_free(&fields);
}

/* One schema of the registry if that will do, the newest first, and otherwise all in one. */
static bool find_schema(struct analysis *x, struct contract_choice *c)
{
    for (size_t i = x->types_n + 1, tried = 0; i-- > 0 && tried++ <= VERSIONS_MAX;) {
        const struct writer *w = i == x->types_n ? x->latest : x->type[i].writer;
        if (w == NULL)
            continue;
        c->format = w->source->format;
        c->text = w->source->text;
        if (accepts_types(x, c))
            return true;
    }
    struct bytes joined = {0};
    if (x->types_n > 1 && c->format == SCHEMA_AVRO)
        join_avro(x, &joined);
    else if (x->types_n > 1 && c->format == SCHEMA_JSON)
        join_json(x, c->lists_types, &joined);
    else if (x->types_n > 1 && c->lists_types)
        join_protobuf(x, &joined);
    c->text = arena_copy(&x->arena, bytes_slice(&joined));
    bytes_free(&joined);
    return c->text.n > 0 && accepts_types(x, c);
}

static void add_version(struct analysis *x, const struct contract_choice *c,
                        const struct written_type *t, struct survey_result *result)
{
    struct slice suffix = c->lists_types ? t->name : SLICE_LIT("value");
    const char *subject =
        arena_printf(&x->survey->arena, "%s-%.*s", x->topic->name, SLICE_FMT(suffix));
    for (size_t i = 0; i < result->versions_n; i++)
        if (result->version[i].schema == t->writer->source &&
            strcmp(result->version[i].subject, subject) == 0)
            return;
    result->version[result->versions_n++] = (struct source_version){subject, t->writer->source};
}

/* The version that the contract has comes last, because a contract takes over the earlier ones. */
static void list_versions(struct analysis *x, const struct contract_choice *c,
                          struct survey_result *result)
{
    for (int is_own = 0; is_own < 2; is_own++)
        for (size_t i = 0; i < x->types_n; i++)
            if (slice_eq(x->type[i].writer->source->text, c->text) == is_own)
                add_version(x, c, &x->type[i], result);
    if (!c->lists_types && x->latest != NULL && slice_eq(x->latest->source->text, c->text))
        add_version(x, c, &(struct written_type){.writer = x->latest}, result);
}

/* The first level that the registry has for a subject of the values, or else its own. */
static void find_level(struct analysis *x, struct contract_choice *c)
{
    const struct survey_registry *registry = &x->survey->source.registry;
    struct slice type = x->types_n > 0 ? x->type[x->types_n - 1].name : SLICE_NULL;
    const char *subject[3] = {arena_printf(&x->arena, "%s-value", x->topic->name)};
    enum survey_lookup status = SURVEY_SCHEMA_UNKNOWN;
    size_t n = 1;
    if (c->lists_types && type.n > 0) {
        subject[0] = arena_printf(&x->arena, "%s-%.*s", x->topic->name, SLICE_FMT(type));
        subject[n++] = arena_strdup(&x->arena, type);
    }
    for (size_t i = 0; i <= n && registry->level && status == SURVEY_SCHEMA_UNKNOWN; i++)
        status = registry->level(registry->arg, subject[i], &c->level);
    if (status == SURVEY_SCHEMA_FOUND)
        return;
    c->level = LEVEL_BACKWARD;
    c->comment = arena_printf(&x->arena,
                              "%s# TODO: The compatibility level was not seen. BACKWARD is the "
                              "default of registries.\n",
                              c->comment);
}

/* A record is validated by the version whose ID it has, so the repaired schema must be a later one.
 */
static void note_pydantic(struct analysis *x, struct contract_choice *c)
{
    if (c->format == SCHEMA_JSON && pydantic_needs_repair(c->text))
        c->comment = arena_printf(
            &x->arena,
            "%s# TODO: pydantic wrote this schema, which can reject what its model writes. "
            "Records\n"
            "# name it by its ID, so apply it as it is. Then update it from the model with\n"
            "# writ new topic --from FILE.py:CLASS -f, before you assert its formats.\n",
            c->comment);
}

static bool reuses_ids(const struct analysis *x)
{
    for (size_t i = 0; i < x->types_n; i++)
        if (x->type[i].writer->source->reuses_id)
            return true;
    return x->latest != NULL && x->latest->source->reuses_id;
}

static struct contract_choice choose_registered(struct analysis *x, struct survey_result *result)
{
    if (reuses_ids(x))
        return no_schema(
            "# TODO: Other topics name other schemas by the same IDs, as in another context of\n"
            "# the registry. All contracts share one set of IDs.\n");
    if (x->mixes_framings)
        return no_schema(
            "# TODO: Some records name their schema in a prefix, and some in a header.\n"
            "# A contract accepts one of the two.\n");
    if (x->types_n == 0 && x->latest == NULL)
        return no_schema(
            "# TODO: The records name schemas that the survey has not seen. Repeat it\n"
            "# with the registry that has them.\n");
    qsort(x->type, x->types_n, sizeof *x->type, compare_age);
    for (int attempt = 0; attempt < 2; attempt++) {
        struct contract_choice c = {.lists_types = x->lacks_subject != (attempt == 1),
                                    .comment = IDS_COMMENT};
        if (find_schema(x, &c)) {
            if (x->latest != NULL && !slice_eq(x->latest->source->text, c.text))
                c.comment = IDS_COMMENT "# This is not the subject's latest schema, which does not "
                                        "accept all versions in use.\n";
            note_pydantic(x, &c);
            list_versions(x, &c, result);
            find_level(x, &c);
            return c;
        }
    }
    return no_schema(
        "# TODO: No schema that a contract can have reads all versions that are in use.\n"
        "# Move the producers to compatible versions, and then add the schema.\n");
}

struct contract_choice contract_choose_schema(struct analysis *x, struct survey_result *result)
{
    result->version = arena_zalloc(&x->survey->arena, x->types_n + 2, sizeof *result->version);
    if (x->key != NULL)
        result->version[result->versions_n++] = (struct source_version){
            arena_printf(&x->survey->arena, "%s-key", x->topic->name), x->key->source};
    if (x->use == USE_FAILURES)
        return no_schema(
            "# This topic seems to hold retries or dead letters. It must accept every\n"
            "# record that fails, or the consumer that hands it over is blocked.\n");
    if (x->has_foreign_prefix)
        return no_schema("# TODO: The values have the framing of AWS Glue or Apicurio, which a\n"
                         "# contract cannot validate.\n");
    if (x->has_ciphertext)
        return no_schema(
            "# The values seem to be encrypted, so a contract cannot validate them.\n");
    if (x->framing != FRAMING_NONE)
        return choose_registered(x, result);
    if (x->follows_subject) {
        struct contract_choice c = {
            .format = x->latest->source->format,
            .text = x->latest->source->text,
            .comment =
                "# The schema is the latest of the topic's subject. Records do not name it.\n"};
        if (accepts_values(x, &c))
            return c;
    }
    if (x->is_internal)
        return no_schema("# A framework chooses the encoding of this topic's records.\n");
    return strcmp(x->format, "json") == 0 ? choose_inferred(x) : no_schema("");
}
