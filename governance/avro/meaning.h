/* Finds the changes that schema resolution allows, although consumers then read something else: a
 * field's default differs, or a field has another name and gets its default in place of its value.
 */
#ifndef AVRO_MEANING_H
#define AVRO_MEANING_H

#include "base/record_format.h"

struct avro_schema;
struct avro_type;

/* See schema_keeps_meaning. */
bool avro_keeps_meaning(const struct avro_schema *reader, const struct avro_schema *writer,
                        struct schema_conflicts *found);

/* For the module. Two records of which the first reads the second; all is borrowed. */
struct record_pair {
    const struct avro_schema *reader, *writer;
    const struct avro_type *r, *w;
};

/* The positions of a field that is misread. */
struct misread_field {
    uint32_t read, written;
};

/* Finds the field that a conflict of these records is about. */
bool avro_find_misread_field(const struct record_pair *in, const struct schema_conflict *conflict,
                             struct misread_field *out);

#endif
