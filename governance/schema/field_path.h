/* What a schema says about the fields that a pointer names (base/field_path.h). */
#ifndef SCHEMA_FIELD_PATH_H
#define SCHEMA_FIELD_PATH_H

#include "base/field_match.h"
#include "schema/schema.h"

/* False only if no valid value has what `match` describes at the pointer. `text` is the schema's.
 */
bool schema_may_match(const struct schema *s, struct slice text, struct slice pointer,
                      const struct field_match *match);

/* For any string or number. `options` is FIELD_PATH_AS_SUBJECTS, or FIELD_PATH_AS_INDEX, with which
 * an asterisk is taken to match no key of a map. */
static inline bool schema_path_may_match(const struct schema *s, struct slice text,
                                         struct slice pointer, unsigned options)
{
    return schema_may_match(s, text, pointer, &(struct field_match){options, SLICE_NULL});
}

/* For the filter POINTER=WANTED. */
static inline bool schema_filter_may_match(const struct schema *s, struct slice text,
                                           struct slice pointer, struct slice wanted)
{
    return schema_may_match(s, text, pointer, &(struct field_match){FIELD_PATH_AS_FILTER, wanted});
}

/* Can this be the name that an Avro union gives to a record, a map or an array? s may be NULL. */
bool schema_names_container(const struct schema *s, struct slice name);
/* The i-th alias of the Avro fields with this name, borrowed, or SLICE_NULL. */
struct slice schema_field_alias(const struct schema *s, struct slice name, size_t i);

/* A place in the JSON form of a Protobuf value. An array has the place of its elements. */
struct schema_place {
    const struct proto_message *message; /* borrowed; NULL: no fields are known here */
};
struct schema_place schema_place_root(const struct schema *s); /* s may be NULL, or of any format */
/* Moves to the member `name` of an object. Returns true if it is a field, by its declared or its
 * JSON name, and false if it is a key of a map or a Struct, or unknown. *shown is its name in JSON.
 */
bool schema_place_step(struct schema_place *at, struct slice name, struct slice *shown);

#endif
