/* The record format for MessagePack. All operations on schemas are delegated to the json module. */
#include "msgpack/internal.h"

#include "base/mem.h"
#include "json/program.h"

#include <stdio.h>

struct scratch {
    struct reader reader;
    struct json_scratch_run *run;
};

static int compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err)
{
    return json_record_format.compile(text, refs, refs_n, options, compiled, problem, err);
}

static void release(void *compiled)
{
    json_record_format.free(compiled);
}

static size_t size_bytes(const void *compiled)
{
    return json_record_format.size_bytes(compiled);
}

static bool warning(const void *compiled, size_t i, struct slice *path, struct slice *message)
{
    return json_record_format.warning(compiled, i, path, message);
}

static size_t warnings_omitted(const void *compiled, bool *is_exact)
{
    return json_record_format.warnings_omitted(compiled, is_exact);
}

static bool same_text(struct slice a, struct slice b)
{
    return json_record_format.same_text(a, b);
}

static void normal(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out)
{
    json_record_format.normal(text, refs, refs_n, out);
}

static bool reads(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return json_record_format.reads(reader, writer, found);
}

static bool same_values(const void *a, const void *b)
{
    return json_record_format.same_values(a, b);
}

static void *scratch_new(void)
{
    struct scratch *s = MEM_NEW(struct scratch);
    reader_init(&s->reader);
    s->run = json_scratch_new();
    return s;
}

static void scratch_free(void *scratch)
{
    struct scratch *s = scratch;
    if (s == NULL)
        return;
    reader_free(&s->reader);
    json_scratch_free(s->run);
    mem_free(s);
}

static void describe(const struct reader *r, struct slice payload, struct schema_problem *out)
{
    *out = (struct schema_problem){.rule = "malformed"};
    if (payload.n > 1 && (payload.p[0] == '{' || payload.p[0] == '['))
        (void)snprintf(out->message, sizeof out->message,
                       "begins with \"%c\", as JSON does; the contract expects MessagePack",
                       payload.p[0]);
    else
        (void)snprintf(out->message, sizeof out->message, "%s (byte %zu)", r->error,
                       r->error_offset);
}

static enum schema_verdict judge(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found)
{
    struct scratch *s = scratch;
    if (found)
        *found = 0;
    if (quick_is_valid(compiled, payload, &s->reader, s->run))
        return SCHEMA_VALID;
    if (reader_read(&s->reader, payload, json_scratch_tape(s->run)))
        return json_program_run_tape(compiled, s->run, problems, max, found);
    if (max > 0)
        describe(&s->reader, payload, &problems[0]);
    if (found)
        *found = max > 0;
    return SCHEMA_MALFORMED;
}

/* ---- conversion to and from JSON ---- */

static uint32_t print_node(const struct json_doc *doc, uint32_t i, struct json_writer *w)
{
    const struct json_node *node = &doc->node[i];
    uint32_t at = i + 1;
    switch ((enum json_type)node->type) {
    case JSON_NULL:
        json_put_null(w);
        break;
    case JSON_FALSE:
    case JSON_TRUE:
        json_put_bool(w, node->type == JSON_TRUE);
        break;
    case JSON_NUMBER:
        json_put_raw(w, json_raw(doc, i));
        break;
    case JSON_STRING:
        json_put_string(w, json_raw(doc, i));
        break;
    case JSON_ARRAY:
        json_begin_array(w);
        while (at < node->next)
            at = print_node(doc, at, w);
        json_end_array(w);
        break;
    case JSON_OBJECT:
        json_begin_object(w);
        while (at < node->next) {
            json_name_slice(w, json_raw(doc, at));
            at = print_node(doc, at + 1, w);
        }
        json_end_object(w);
        break;
    }
    return node->next;
}

static bool print(const void *compiled, struct slice payload, void *scratch, struct bytes *out)
{
    struct scratch *s = scratch;
    struct json_doc *tape = json_scratch_tape(s->run);
    struct json_writer w;
    (void)compiled;
    if (!reader_read(&s->reader, payload, tape))
        return false;
    json_writer_init(&w, out);
    (void)print_node(tape, 0, &w);
    return true;
}

static enum schema_verdict encode(const void *compiled, struct slice json, struct bytes *out,
                                  struct schema_problem *problem)
{
    return msgpack_from_json(compiled,
                             &(struct conversion){.json = json, .out = out, .problem = problem});
}

static bool keeps_meaning(const void *reader, const void *writer, struct schema_conflicts *found)
{
    return json_record_format.keeps_meaning(reader, writer, found);
}

const struct record_format msgpack_record_format = {
    .compile = compile,
    .free = release,
    .size_bytes = size_bytes,
    .warning = warning,
    .warnings_omitted = warnings_omitted,
    .same_text = same_text,
    .normal = normal,
    .reads = reads,
    .takes = reads,
    .same_values = same_values,
    .keeps_meaning = keeps_meaning,
    .scratch_new = scratch_new,
    .scratch_free = scratch_free,
    .judge = judge,
    .print = print,
    .encode = encode,
};
