/* Compares two versions of a schema at the fields on which a reader relies.
 *
 * A field is kept if the newer schema describes it under the same name wherever the older one did,
 * and allows no value there that the older one did not, including its absence. A field that is an
 * object, array or map is kept if all its parts are; it may gain members. Other fields are ignored.
 *
 * In a pointer, an asterisk selects every item of an array and every member of an object or map. A
 * number selects every item too. Arrays and the branches of unions need no step. */
#ifndef SCHEMA_FIELD_CHANGE_H
#define SCHEMA_FIELD_CHANGE_H

#include "base/field_change.h"
#include "schema/schema.h"

/* Fills in each item for its pointer. Both schemas have one format, and are NULL for bytes. To ask
 * only whether the fields exist, pass the same schema twice. If the comparison exceeds its work
 * limit, the field counts as changed. */
void schema_compare_fields(const struct schema *older, const struct schema *newer,
                           struct field_change *field, size_t n);
void schema_compare_fields_under(const struct schema *older, const struct schema *newer,
                                 struct field_conditions conditions, struct field_change *field,
                                 size_t n);

#endif
