/* The record_format implementation for Avro. */
#include "avro/internal.h"

#include "avro/meaning.h"
#include "base/codec.h"

static int compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err)
{
    struct avro_schema *s = NULL;
    int rc = avro_compile_with(text, refs, refs_n, options, &s, problem, err);
    *compiled = s;
    return rc;
}

static void release(void *compiled)
{
    avro_free(compiled);
}

static size_t size_bytes(const void *compiled)
{
    const struct avro_schema *s = compiled;
    size_t size = sizeof *s + s->arena.used_bytes;
    for (uint32_t i = 0; i < s->documents_n; i++)
        size += sizeof s->documents[i] + s->documents[i].cap * sizeof(struct json_node);
    return size;
}

static bool warning(const void *compiled, size_t i, struct slice *path, struct slice *message)
{
    const struct avro_schema *s = compiled;
    if (i >= s->warnings_n || i >= AVRO_WARNINGS_MAX)
        return false;
    *path = s->warnings[i].path;
    *message = s->warnings[i].message;
    return true;
}

static size_t warnings_omitted(const void *compiled, bool *is_exact)
{
    const struct avro_schema *s = compiled;
    *is_exact = true;
    return s->warnings_n > AVRO_WARNINGS_MAX ? s->warnings_n - AVRO_WARNINGS_MAX : 0;
}

/* Copies the text from *from on, replacing each type of the form {"type":"int"} under node `at`
 * with "int". The caller copies the text after the last replacement. */
static void shorten(const struct json_doc *doc, uint32_t at, size_t *from, struct bytes *out)
{
    bool object = json_type(doc, at) == JSON_OBJECT;
    if (!object && json_type(doc, at) != JSON_ARRAY)
        return;
    uint32_t type = object ? json_get(doc, at, "type") : JSON_NONE;
    if (doc->node[at].count == 1 && json_type(doc, type) == JSON_STRING) {
        bytes_add(out, doc->text.p + *from, doc->node[at].start - *from);
        bytes_printf(out, "\"%.*s\"", SLICE_FMT(json_raw(doc, type)));
        *from = doc->node[at].start + doc->node[at].length;
        return;
    }
    for (uint32_t i = json_first(doc, at); i != JSON_NONE; i = json_sibling(doc, at, i)) {
        bool has_types = !object || json_string_is(doc, i, SLICE_LIT("type")) ||
                         json_string_is(doc, i, SLICE_LIT("fields")) ||
                         json_string_is(doc, i, SLICE_LIT("items")) ||
                         json_string_is(doc, i, SLICE_LIT("values"));
        if (object)
            i = json_sibling(doc, at, i);
        if (has_types)
            shorten(doc, i, from, out);
    }
}

static void normal(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out)
{
    (void)refs;
    (void)refs_n;
    static const struct json_limits limits = {.max_depth = AVRO_SCHEMA_DEPTH_MAX};
    struct bytes sorted = {0};
    struct json_doc doc = {0};
    size_t from = 0;
    json_text_canonical(text, &limits, &sorted);
    if (sorted.n && memmem(sorted.p, sorted.n, "{\"type\":\"", 9) &&
        json_parse(&doc, bytes_slice(&sorted), &limits, NULL) == 0)
        shorten(&doc, 0, &from, out);
    if (from < sorted.n)
        bytes_add(out, sorted.p + from, sorted.n - from);
    json_free(&doc);
    bytes_free(&sorted);
}

static bool same_text(struct slice a, struct slice b)
{
    struct bytes one = {0}, other = {0};
    normal(a, NULL, 0, &one);
    normal(b, NULL, 0, &other);
    bool same = one.n && slice_eq(bytes_slice(&one), bytes_slice(&other));
    bytes_free(&one);
    bytes_free(&other);
    return same;
}

static bool reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return avro_preserves(reader, writer, found);
}

static bool registry_reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return avro_reads(reader, writer, found);
}

static bool resolves(const void *reader, const void *writer)
{
    return avro_resolves(reader, writer);
}

static enum schema_likeness likeness(const void *writer, const void *known)
{
    return avro_likeness(writer, known);
}

static bool convert(struct slice text, const struct schema_reference *refs, size_t refs_n,
                    enum schema_form form, struct bytes *out)
{
    struct avro_schema *s = NULL;
    if (form != SCHEMA_AS_RESOLVED || refs_n == 0) {
        bytes_add_slice(out, text);
        return true;
    }
    bool ok = avro_compile_lenient(text, refs, refs_n, &s, NULL, NULL) == 0 && avro_inline(s, out);
    avro_free(s);
    return ok;
}

/* With the schema "bytes", Confluent's serializers write the value without its length. */
static bool unencoded(const void *compiled, struct slice payload, struct bytes *encoded)
{
    const struct avro_type *root = ((const struct avro_schema *)compiled)->root;
    uint8_t length[10];
    if (root->kind != AVRO_BYTES || logical_check(root, 0, payload) != NULL)
        return false;
    if (encoded) {
        bytes_add(encoded, length, varint_put(length, zigzag_encode((int64_t)payload.n)));
        bytes_add_slice(encoded, payload);
    }
    return true;
}

static bool takes(const void *newer, const void *older, struct schema_conflicts *found)
{
    return avro_takes(newer, older, found);
}

static void *scratch_new(void)
{
    return avro_scratch_new();
}

static void scratch_free(void *scratch)
{
    avro_scratch_free(scratch);
}

static enum schema_verdict judge(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found)
{
    enum schema_verdict verdict = avro_judge(compiled, payload, scratch, max > 0 ? problems : NULL);
    if (found)
        *found = max > 0 && verdict != SCHEMA_VALID;
    return verdict;
}

static bool print(const void *compiled, struct slice payload, void *scratch, struct bytes *out)
{
    return avro_print(compiled, payload, scratch, out);
}

static bool print_readable(const void *compiled, struct slice payload, void *scratch,
                           struct bytes *out)
{
    return avro_print_readable(compiled, payload, scratch, out);
}

static enum schema_verdict encode(const void *compiled, struct slice json, struct bytes *out,
                                  struct schema_problem *problem)
{
    return avro_encode(compiled, json, out, problem);
}

static bool keeps_meaning(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return avro_keeps_meaning(reader, writer, found);
}

const struct record_format avro_record_format = {
    .compile = compile,
    .free = release,
    .size_bytes = size_bytes,
    .warning = warning,
    .warnings_omitted = warnings_omitted,
    .same_text = same_text,
    .normal = normal,
    .convert = convert,
    .reads = reads,
    .registry_reads = registry_reads,
    .resolves = resolves,
    .likeness = likeness,
    .unencoded = unencoded,
    .takes = takes,
    .keeps_meaning = keeps_meaning,
    .scratch_new = scratch_new,
    .scratch_free = scratch_free,
    .judge = judge,
    .print = print,
    .print_readable = print_readable,
    .encode = encode,
};
