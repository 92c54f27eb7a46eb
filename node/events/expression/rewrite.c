#include "events/expression/rewrite.h"

#include "base/check.h"
#include "base/mem.h"
#include "schema/from_json.h"
#include "schema/record_types.h"

enum { REWRITE_VERSIONS_MAX = 256 };

/* What follows from one writer's schema. */
struct rewrite_version {
    struct schema *writer; /* a reference */
    struct schema_transition to_current, to_itself;
    bool may_stay; /* the contract is likely to accept values that name it */
};

struct rewrite_input {
    const struct rewrite_version *version;
    struct rule_payload original;
    const struct json_doc *parsed; /* of its payload; may be NULL */
    const struct value_edit *edit;
    size_t edits_n;
};

static void forget_versions(struct rewrite *w)
{
    while (w->versions_n > 0)
        schema_unref(w->version[--w->versions_n].writer);
}

void rewrite_free(struct rewrite *w)
{
    forget_versions(w);
    mem_free(w->version);
    schema_unref(w->any_json);
    schema_editor_free(&w->editor);
    bytes_free(&w->value);
    bytes_free(&w->header);
}

static const struct rewrite_version *version_of(struct rewrite *w, struct schema *writer)
{
    for (size_t i = 0; i < w->versions_n; i++)
        if (w->version[i].writer == writer)
            return &w->version[i];
    if (w->versions_n == REWRITE_VERSIONS_MAX)
        forget_versions(w);
    MEM_ROOM(w->version, w->versions_n, w->versions_cap, 4);
    struct rewrite_version *v = &w->version[w->versions_n++];
    const struct schema *current = w->current.schema;
    *v = (struct rewrite_version){.writer = schema_ref(writer),
                                  .to_itself = schema_transition_of(writer, writer)};
    if (!current)
        return v;
    v->to_current = schema_transition_of(writer, current);
    v->may_stay =
        w->current.framing != FRAMING_NONE && !v->to_current.is_same &&
        schema_format_of(writer) == schema_format_of(current) &&
        (w->contract->value.subjects == SUBJECTS_RECORD ||
         (w->contract->value.accept != ACCEPT_LATEST && schema_reads(current, writer, NULL)));
    return v;
}

/* ---- frames ---- */

/* Returns where the message index belongs, or NULL. */
static struct bytes *begin_value(struct rewrite *w, const struct rewrite_target *t)
{
    bytes_clear(&w->value);
    bytes_clear(&w->header);
    if (t->framing == FRAMING_NONE)
        return NULL;
    struct bytes *frame = t->framing == FRAMING_HEADER ? &w->header : &w->value;
    /* A header may have an ID in place of the GUID, and then looks like a prefix. */
    bool is_by_id = t != &w->current && t->name.id != 0;
    frame_write(is_by_id ? FRAMING_CONFLUENT : t->framing, &t->name, frame);
    return frame;
}

static void end_value(struct rewrite *w, const struct rewrite_target *t)
{
    w->result = (struct corrected){
        .value = w->value.n > 0 ? bytes_slice(&w->value) : SLICE_LIT(""),
        .schema_header = t->framing == FRAMING_HEADER ? bytes_slice(&w->header) : SLICE_NULL};
    w->payload = (struct rule_payload){t->schema, {.payload = w->result.value}, false};
    if (t->framing != FRAMING_NONE)
        w->payload.is_framed = frame_choose(t->framing, w->result.schema_header, w->result.value,
                                            &w->payload.frame) == t->framing;
}

/* The writer's version, as the original names it. */
static struct rewrite_target target_of_writer(struct rule_payload original)
{
    enum framing framing = original.frame.index.p ? FRAMING_HEADER : FRAMING_CONFLUENT;
    return (struct rewrite_target){original.schema, original.is_framed ? framing : FRAMING_NONE,
                                   original.frame.name};
}

/* ---- fields ---- */

static int edit_as(struct rewrite *w, const struct rewrite_input *in,
                   const struct rewrite_target *t, struct err *err)
{
    const struct schema_edit_job job = {.transition = t == &w->current ? &in->version->to_current
                                                                       : &in->version->to_itself,
                                        .frame = in->original.frame,
                                        .is_framed = in->original.is_framed,
                                        .parsed = in->parsed,
                                        .edit = in->edit,
                                        .edits_n = in->edits_n,
                                        .index = begin_value(w, t),
                                        .out = &w->value};
    int rc = schema_edit(&w->editor, &job, err);
    end_value(w, t);
    return rc;
}

static bool is_result_valid(struct rewrite *w)
{
    struct frame frame = w->payload.frame;
    return schema_validate_indexed(w->payload.schema, SLICE_NULL,
                                   w->payload.is_framed ? frame_index(&frame) : NULL,
                                   &frame.payload, w->scratch, NULL) == SCHEMA_VALID;
}

static bool is_valid_as(struct rewrite *w, const struct rewrite_input *in,
                        const struct rewrite_target *t)
{
    return edit_as(w, in, t, NULL) == 0 && is_result_valid(w);
}

static struct schema *any_json(struct rewrite *w)
{
    static const struct schema_options defaults;
    if (!w->any_json)
        (void)schema_compile(SCHEMA_JSON, SLICE_LIT("{}"), NULL, 0, &defaults, &w->any_json, NULL,
                             NULL);
    ASSERT(w->any_json);
    return w->any_json;
}

/* A corrected value names the current version. It keeps its own only if the contract accepts that,
 * and it is one of several record types or has a field that the current version lacks. */
int rewrite_fields(struct rewrite *w, struct slice stored, struct rule_payload original,
                   const struct json_doc *last_parsed, const struct value_edit *edit, size_t n,
                   struct err *err)
{
    /* Decoding JSON has parsed it, so an equal address is not that of an earlier record. */
    bool is_parsed = original.schema && schema_format_of(original.schema) == SCHEMA_JSON &&
                     last_parsed->text.p == original.frame.payload.p &&
                     last_parsed->text.n == original.frame.payload.n;
    if (!original.schema && w->current.schema)
        return err_set(err, ERR_INVALID, "the value cannot be decoded; set the whole value");
    if (!original.schema)
        original = (struct rule_payload){any_json(w), {.payload = stored}, false};
    const struct rewrite_input in = {version_of(w, original.schema), original,
                                     is_parsed ? last_parsed : NULL, edit, n};
    const struct rewrite_target own = target_of_writer(original);
    if (!w->current.schema)
        return edit_as(w, &in, &own, err);
    if (in.version->may_stay && own.framing == w->current.framing) {
        if (w->contract->value.subjects != SUBJECTS_RECORD && is_valid_as(w, &in, &w->current))
            return 0;
        if (is_valid_as(w, &in, &own))
            return 0;
    }
    return edit_as(w, &in, &w->current, err);
}

/* ---- whole values ---- */

/* Without a schema, text and bytes are stored as they are, as a reader is shown them. */
static void write_plain(struct rewrite *w, const struct value_edit *edit)
{
    struct json_doc *doc = &w->editor.doc;
    struct arena a = {0};
    struct slice value = edit->json;
    if (edit->binary.p)
        value = edit->binary;
    else if (value.p[0] == '"' && json_parse(doc, value, NULL, NULL) == 0)
        value = json_string(doc, 0, &a);
    bytes_add_slice(&w->value, value);
    arena_free(&a);
}

/* SLICE_NULL unless the value is one of the record types that the contract lists. */
static struct slice listed_type_of(const struct rewrite *w, struct rule_payload p)
{
    if (!p.schema || !p.is_framed || w->contract->value.subjects != SUBJECTS_RECORD ||
        schema_format_of(p.schema) != schema_format_of(w->current.schema))
        return SLICE_NULL;
    struct slice type = schema_value_type(p.schema, *frame_index(&p.frame));
    return type.p && schema_lists_type(w->current.schema, type) ? type : SLICE_NULL;
}

static int convert_as(struct rewrite *w, const struct rewrite_target *t, struct slice type,
                      struct slice json, struct err *err)
{
    struct schema_problem problem;
    const struct conversion c = {.json = json, .out = &w->value, .problem = &problem};
    if (schema_from_json(t->schema, type, begin_value(w, t), &c) != SCHEMA_VALID)
        return err_set(err, ERR_INVALID, "the new value does not fit the schema: a part of it %s",
                       problem.message);
    end_value(w, t);
    return 0;
}

/* One of several record types is tried as the same type first, because its JSON may also fit
 * another. */
int rewrite_whole(struct rewrite *w, struct rule_payload original, const struct value_edit *edit,
                  struct err *err)
{
    if (slice_eq_str(edit->json, "null"))
        return err_set(err, ERR_INVALID, "the whole value cannot be set to null");
    if (!w->current.schema) {
        (void)begin_value(w, &w->current);
        write_plain(w, edit);
        end_value(w, &w->current);
        return 0;
    }
    const struct rewrite_target own = target_of_writer(original);
    struct slice type = listed_type_of(w, original);
    if (type.p && own.framing == w->current.framing &&
        convert_as(w, &own, type, edit->json, NULL) == 0 && is_result_valid(w))
        return 0;
    return convert_as(w, &w->current, type, edit->json, err);
}
