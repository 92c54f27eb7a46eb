/* The record format for Protobuf. */
#include "protobuf/internal.h"
#include "protobuf/text.h"

static int compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err)
{
    struct proto_message *root = NULL;
    int rc = proto_compile(text, refs, refs_n, options, &root, problem, err);
    *compiled = root;
    return rc;
}

static void release(void *compiled)
{
    proto_free(compiled);
}

static size_t size_bytes(const void *compiled)
{
    const struct proto_message *root = compiled;
    return sizeof *root->schema + root->schema->arena.used_bytes;
}

static bool warning(const void *compiled, size_t i, struct slice *path, struct slice *message)
{
    const struct proto_message *root = compiled;
    *path = SLICE_LIT("");
    *message = root->schema->warning;
    return i == 0 && message->n > 0;
}

static void normal(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out)
{
    (void)refs; /* the normal form does not depend on references */
    (void)refs_n;
    const struct proto_text t = {.text = text};
    struct proto_text_error error;
    if (!proto_text_read(&t, PROTO_TEXT_NORMAL, out, &error))
        bytes_add_slice(out, text);
}

static uint64_t custom_options(struct slice text, const struct schema_reference *refs,
                               size_t refs_n)
{
    static const struct schema_options options = {.no_values = true};
    struct proto_message *root = NULL;
    bool may_have = slice_find(text, '(') || !slice_find(text, ';') || refs_n > 0;
    static const char *const newer[] = {"debug_redact", "retention", "targets"};
    for (size_t i = 0; i < sizeof newer / sizeof *newer && !may_have; i++)
        may_have = memmem(text.p, text.n, newer[i], strlen(newer[i])) != NULL;
    if (!may_have || proto_compile(text, refs, refs_n, &options, &root, NULL, NULL) != 0)
        return 0;
    uint64_t digest = root->schema->custom_options;
    proto_free(root);
    return digest;
}

static bool same_text(struct slice a, struct slice b)
{
    struct bytes one = {0}, other = {0};
    normal(a, NULL, 0, &one);
    normal(b, NULL, 0, &other);
    bool same = slice_eq(bytes_slice(&one), bytes_slice(&other));
    bytes_free(&one);
    bytes_free(&other);
    return same && custom_options(a, NULL, 0) == custom_options(b, NULL, 0);
}

static bool reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return proto_reads(reader, writer, found);
}

static bool registry_reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return proto_registry_reads(reader, writer, found);
}

static enum schema_likeness likeness(const void *writer, const void *known)
{
    return proto_likeness(writer, known);
}

static bool takes(const void *newer, const void *older, struct schema_conflicts *found)
{
    return proto_takes(newer, older, found);
}

static bool convert(struct slice text, const struct schema_reference *refs, size_t refs_n,
                    enum schema_form form, struct bytes *out)
{
    const struct proto_text t = {.text = text, .refs = refs, .refs_n = refs_n};
    struct proto_text_error error;
    return proto_text_read(&t, form == SCHEMA_AS_SERIALIZED ? PROTO_TEXT_BASE64 : PROTO_TEXT_PROTO,
                           out, &error);
}

static const void *indexed(const void *compiled, struct slice *index,
                           struct schema_problem *problem)
{
    return proto_indexed(compiled, index, problem);
}

static const void *typed(const void *compiled, struct slice type)
{
    return proto_typed(compiled, type);
}

static void put_index(const void *compiled, struct bytes *out)
{
    proto_put_index(compiled, out);
}

static void *scratch_new(void)
{
    return proto_scratch_new();
}

static void scratch_free(void *scratch)
{
    proto_scratch_free(scratch);
}

static enum schema_verdict judge(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found)
{
    return proto_judge(compiled, payload, scratch, problems, max, found);
}

static bool print(const void *compiled, struct slice payload, void *scratch, struct bytes *out)
{
    return proto_print(compiled, payload, scratch, out);
}

static bool print_readable(const void *compiled, struct slice payload, void *scratch,
                           struct bytes *out)
{
    return proto_print_readable(compiled, payload, scratch, out);
}

static enum schema_verdict encode(const void *compiled, struct slice json, struct bytes *out,
                                  struct schema_problem *problem)
{
    return proto_encode(compiled, json, out, problem);
}

static bool keeps_meaning(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return proto_keeps_meaning(reader, writer, found);
}

const struct record_format proto_record_format = {
    .compile = compile,
    .free = release,
    .size_bytes = size_bytes,
    .warning = warning,
    .same_text = same_text,
    .normal = normal,
    .convert = convert,
    .reads = reads,
    .registry_reads = registry_reads,
    .likeness = likeness,
    .custom_options = custom_options,
    .takes = takes,
    .indexed = indexed,
    .typed = typed,
    .put_index = put_index,
    .keeps_meaning = keeps_meaning,
    .scratch_new = scratch_new,
    .scratch_free = scratch_free,
    .judge = judge,
    .print = print,
    .print_readable = print_readable,
    .encode = encode,
};
