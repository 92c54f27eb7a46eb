/* The record types that a schema lists (value.subjects: record). Serializers that name their
 * subject after the record's type register one schema for each type:
 *
 *   Avro         The branches of a union, or the schema's one record. The name is the full name.
 *   Protobuf     The message that the contract's `type` selects; else the alternatives of the first
 *                message, if it is only a oneof of messages; else all top-level messages.
 *   JSON Schema  The branches of a schema that is only a oneOf or anyOf, or else the schema itself.
 *                The name is the title.
 *
 * `list` is a contract's compiled schema, and `writer` a serializer's. Names belong to the schema.
 */
#ifndef SCHEMA_RECORD_TYPES_H
#define SCHEMA_RECORD_TYPES_H

#include "schema/schema.h"

/* The name of the i-th listed type; SLICE_NULL past the end. */
struct slice schema_listed_type(const struct schema *list, size_t i);
bool schema_lists_type(const struct schema *list, struct slice name);

/* The type of a value, or SLICE_NULL if it has no name. `index` begins with Protobuf's index. */
struct slice schema_value_type(const struct schema *writer, struct slice index);
/* Can a value of the writer have this type? */
bool schema_writes_type(const struct schema *writer, struct slice name);

enum type_relation {
    TYPE_IS_SAME,  /* both allow the same values, in the same encoding */
    TYPE_IS_READ,  /* the list's type can read the writer's, as for schema_reads */
    TYPE_RESOLVES, /* as for schema_resolves */
};
/* Compares the types of this name. False if either schema lacks it. */
bool schema_type_relates(const struct schema *list, const struct schema *writer, struct slice name,
                         enum type_relation relation);

/* Does this first step of a pointer select a type of the list, instead of a field of a type? */
bool schema_step_names_type(const struct schema *list, struct slice step);

/* Appends `text`, of which `list` was compiled, with the listed types that the self-contained
 * schema `newer` defines replaced by these definitions. False: it defines none, or is itself such a
 * list. The result may not compile. */
bool schema_replace_types(const struct schema *list, struct slice text, struct slice newer,
                          struct bytes *out);

#endif
