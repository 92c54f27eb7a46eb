#include "schema/edit.h"

#include "avro/edit.h"
#include "msgpack/edit.h"
#include "protobuf/cursor.h"
#include "protobuf/edit.h"
#include "protobuf/place.h"
#include "protobuf/record_types.h"
#include "schema/compiled.h"
#include "json/edit.h"

enum { EDIT_DEPTH_MAX = 1024, EDIT_CONFLICTS_MAX = 32 };

static const struct json_limits edit_limits = {.max_depth = EDIT_DEPTH_MAX,
                                               .allow_duplicates = true};

bool schema_is_well_formed(const struct schema *s, struct frame frame, bool is_framed,
                           struct schema_scratch *scratch)
{
    if (schema_format_of(s) == SCHEMA_AVRO) {
        struct avro_scratch *own = avro_scratch_new();
        bool is_well_formed = avro_is_well_formed(schema_compiled(s), frame.payload, own);
        avro_scratch_free(own);
        return is_well_formed;
    }
    /* Validation may stop before malformed bytes, but cursors and edits check what they read. */
    struct schema_problem problem;
    return schema_format_of(s) == SCHEMA_PROTOBUF &&
           schema_validate_indexed(s, SLICE_NULL, is_framed ? frame_index(&frame) : NULL,
                                   &frame.payload, scratch, &problem) != SCHEMA_MALFORMED;
}

/* An edit can add a required field, but nothing tells which bytes another conflict affects. */
static bool keeps_field_numbers(const struct schema *target, const struct schema *writer)
{
    struct schema_conflict item[EDIT_CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = EDIT_CONFLICTS_MAX};
    if (schema_reads(target, writer, &found))
        return true;
    for (size_t i = 0; i < found.n; i++)
        if (i == found.cap || strcmp(item[i].rule, "required") != 0)
            return false;
    return !found.unknown;
}

struct schema_transition schema_transition_of(const struct schema *writer,
                                              const struct schema *target)
{
    struct schema_transition t = {.writer = writer, .target = target};
    enum schema_format format = schema_format_of(target);
    t.is_same = writer == target || schema_interchangeable(writer, target);
    if (schema_format_of(writer) != format)
        t.problem = "the record has another format than the contract; set the whole value";
    else if (format == SCHEMA_PROTOBUF && !t.is_same && !keeps_field_numbers(target, writer))
        t.problem = "the current schema reads the fields of the record's version differently; "
                    "set the whole value";
    return t;
}

void schema_editor_free(struct schema_editor *e)
{
    json_free(&e->doc);
    bytes_free(&e->step[0]);
    bytes_free(&e->step[1]);
}

/* ---- formats in which one edit follows another ---- */

struct edit_series {
    struct schema_editor *editor;
    enum schema_format format;
    struct slice value;
    const struct json_doc *parsed; /* of the first value; may be NULL */
    size_t n;                      /* of the edits that were made */
};

static int edit_next(struct edit_series *s, const struct proto_message *m,
                     const struct value_edit *edit, struct err *err)
{
    struct bytes *out = &s->editor->step[s->n++ % 2];
    int rc;
    bytes_clear(out);
    if (s->format == SCHEMA_PROTOBUF)
        rc = proto_edit(m, s->value, edit, out, err);
    else if (s->format == SCHEMA_MSGPACK)
        rc = msgpack_edit(s->value, edit, out, err);
    else if (s->parsed && s->n == 1)
        rc = json_edit(s->parsed, edit, out, err);
    else if (json_parse(&s->editor->doc, s->value, &edit_limits, NULL) == 0)
        rc = json_edit(&s->editor->doc, edit, out, err);
    else
        rc = err_set(err, ERR_INVALID, "the value is not JSON, or nests too deeply");
    s->value = bytes_slice(out);
    return rc;
}

/* Returns the target's version of the written message, or NULL. */
static const struct proto_message *target_message(const struct schema_transition *t,
                                                  const struct proto_message *written)
{
    const struct proto_message *root = schema_compiled(t->target);
    if (!written || t->writer == t->target)
        return written;
    if (proto_has_other_types(root))
        return proto_named_type(root, proto_name_of_type(written));
    return written == proto_counterpart(root, schema_compiled(t->writer)) ? root : NULL;
}

/* A field that only the writer has is removed first, because the target may have given its number
 * another name. */
static int edit_protobuf(struct edit_series *s, const struct schema_edit_job *job, struct err *err)
{
    const struct schema_transition *t = job->transition;
    const struct proto_message *writer = schema_compiled(t->writer);
    struct frame frame = job->frame;
    const struct proto_message *written =
        job->is_framed ? proto_indexed(writer, frame_index(&frame), NULL)
                       : proto_counterpart(schema_compiled(t->target), writer);
    const struct proto_message *m = target_message(t, written);
    if (!m)
        return err_set(err, ERR_INVALID, "the value is not a message that the contract describes");
    for (size_t i = 0; i < job->edits_n; i++)
        for (size_t k = 0; k < i; k++)
            if (proto_edits_conflict(m, &job->edit[k], &job->edit[i]))
                return value_edit_fail(
                    &job->edit[i], "conflicts with another assignment to this field or its oneof",
                    err);
    int rc = 0;
    s->value = frame.payload;
    for (size_t i = 0; i < job->edits_n && rc == 0; i++)
        if (job->edit[i].removes && !proto_find_place(m, job->edit[i].path).kinds)
            rc = edit_next(s, written, &job->edit[i], err);
    for (size_t i = 0; i < job->edits_n && rc == 0; i++)
        rc = edit_next(s, m, &job->edit[i], err);
    if (job->index)
        proto_put_index(m, job->index);
    return rc;
}

static int edit_avro(const struct schema_edit_job *job, struct err *err)
{
    const struct schema_transition *t = job->transition;
    const struct avro_edits edits = {.writer = schema_compiled(t->is_same ? t->target : t->writer),
                                     .target = schema_compiled(t->target),
                                     .item = job->edit,
                                     .n = job->edits_n};
    if (job->is_framed && avro_record_format.unencoded(edits.writer, job->frame.payload, NULL))
        return value_edit_lacks_object(job->edit, err);
    return avro_edit(&edits, job->frame.payload, job->out, err);
}

int schema_edit(struct schema_editor *e, const struct schema_edit_job *job, struct err *err)
{
    struct edit_series s = {e, schema_format_of(job->transition->target), job->frame.payload,
                            job->parsed, 0};
    int rc = 0;
    if (job->transition->problem)
        return err_set(err, ERR_INVALID, "%s", job->transition->problem);
    if (s.format == SCHEMA_AVRO)
        return edit_avro(job, err);
    if (s.format == SCHEMA_PROTOBUF)
        rc = edit_protobuf(&s, job, err);
    else
        for (size_t i = 0; i < job->edits_n && rc == 0; i++)
            rc = edit_next(&s, NULL, &job->edit[i], err);
    bytes_add_slice(job->out, s.value);
    return rc;
}
