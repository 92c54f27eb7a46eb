/* Changes fields of a value in any format. What no edit names keeps its bytes, as far as the
 * schema of the result allows. New values go through the formats' converters. */
#ifndef SCHEMA_EDIT_H
#define SCHEMA_EDIT_H

#include "base/json.h"
#include "base/value_edit.h"
#include "schema/frame.h"
#include "schema/schema.h"

/* Avro and Protobuf print only valid values. Can cursors and schema_edit read this one, although it
 * may violate the schema? False in other formats, which print all that can be read. */
bool schema_is_well_formed(const struct schema *s, struct frame frame, bool is_framed,
                           struct schema_scratch *scratch);

/* How values of one version become values of another. Both are borrowed. */
struct schema_transition {
    const struct schema *writer, *target;
    bool is_same;        /* they have the same encoding */
    const char *problem; /* why no value can; NULL: some can */
};
struct schema_transition schema_transition_of(const struct schema *writer,
                                              const struct schema *target);

/* Working memory. Zero-initialize it. */
struct schema_editor {
    struct json_doc doc;
    struct bytes step[2];
};
void schema_editor_free(struct schema_editor *e);

struct schema_edit_job {
    const struct schema_transition *transition;
    struct frame frame; /* of a value that the writer can decode */
    bool is_framed;
    const struct json_doc *parsed; /* of a payload that is JSON; may be NULL */
    const struct value_edit *edit; /* no path begins with another */
    size_t edits_n;
    struct bytes *index; /* the message index is appended first; may be `out` or NULL */
    struct bytes *out;
};

/* Appends the payload, which has yet to be validated. Returns 0, or ERR_INVALID with a message that
 * does not quote the value. */
int schema_edit(struct schema_editor *e, const struct schema_edit_job *job, struct err *err);

#endif
