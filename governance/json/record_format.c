/* The record format for JSON with a JSON Schema. */
#include "json/program.h"

#include "json/extensible.h"
#include "json/limits.h"
#include "json/meaning.h"

static int compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err)
{
    struct json_compile_options own = {.check_formats = options && options->check_formats,
                                       .bounded = options && options->bounded,
                                       .brief = options && options->brief};
    struct json_program *program = NULL;
    int rc = json_program_compile(text, refs, refs_n, &own, &program, problem, err);
    *compiled = program;
    return rc;
}

static void release(void *compiled)
{
    json_program_free(compiled);
}

static size_t size_bytes(const void *compiled)
{
    return json_program_size(compiled);
}

static bool warning(const void *compiled, size_t i, struct slice *path, struct slice *message)
{
    const struct json_warning *list = NULL;
    if (i >= json_program_warnings(compiled, &list))
        return false;
    *path = list[i].path;
    *message = list[i].message;
    return true;
}

static size_t warnings_omitted(const void *compiled, bool *is_exact)
{
    return json_program_warnings_omitted(compiled, is_exact);
}

static bool same_text(struct slice a, struct slice b)
{
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    return json_texts_equal(a, b, &limits);
}

static void normal(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out)
{
    (void)refs;
    (void)refs_n;
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    json_text_canonical(text, &limits, out);
}

/* JSON values are read exactly as they were written, so this also serves as `takes`. */
static bool reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return json_program_takes(reader, writer, false, found);
}

/* Other registries do not know x-extensible-enum. */
static bool registry_reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return json_program_consumes(reader, writer, found);
}

static bool same_values(const void *a, const void *b)
{
    return json_program_takes(a, b, true, NULL) && json_program_takes(b, a, true, NULL);
}

static void *scratch_new(void)
{
    return json_scratch_new();
}

static void scratch_free(void *scratch)
{
    json_scratch_free(scratch);
}

static enum schema_verdict judge(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found)
{
    return json_program_run(compiled, payload, scratch, problems, max, found);
}

static bool keeps_meaning(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return json_keeps_meaning(reader, writer, found);
}

const struct record_format json_record_format = {
    .compile = compile,
    .free = release,
    .size_bytes = size_bytes,
    .warning = warning,
    .warnings_omitted = warnings_omitted,
    .same_text = same_text,
    .normal = normal,
    .reads = reads,
    .registry_reads = registry_reads,
    .takes = reads,
    .same_values = same_values,
    .keeps_meaning = keeps_meaning,
    .scratch_new = scratch_new,
    .scratch_free = scratch_free,
    .judge = judge,
};
