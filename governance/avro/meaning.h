/* Finds the changes that schema resolution allows, although consumers then read something else: a
 * field's default differs, a field has another name or place and gets its default in place of its
 * value, or a symbol is read as its enum's default. */
#ifndef AVRO_MEANING_H
#define AVRO_MEANING_H

#include "base/record_format.h"

#define AVRO_RULE_SYMBOL "read-as-default"

struct avro_schema;
struct avro_type;

/* See schema_keeps_meaning. */
bool avro_keeps_meaning(const struct avro_schema *reader, const struct avro_schema *writer,
                        struct schema_conflicts *found);

/* See schema_changes_enum_default and schema_keeps_removed_symbols. */
bool avro_changes_enum_default(const struct avro_schema *newer, const struct avro_schema *previous);
bool avro_keeps_removed_symbols(const struct avro_schema *newer, const struct avro_schema *previous,
                                const struct avro_schema *older, struct schema_conflicts *found);

/* For the module. Two records of which the first reads the second; all is borrowed. */
struct record_pair {
    const struct avro_schema *reader, *writer;
    const struct avro_type *r, *w;
};

/* The positions of a field that is misread. If it has moved, one of them is that of the field with
 * the nested record, in which it has the position `inner`. */
struct misread_field {
    uint32_t read, written;
    const struct avro_type *read_nested, *written_nested; /* at most one is set */
    uint32_t inner;
};

/* Finds the field that a conflict of these records is about. */
bool avro_find_misread_field(const struct record_pair *in, const struct schema_conflict *conflict,
                             struct misread_field *out);

#endif
