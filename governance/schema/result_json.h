/* Writes the result of an expression as the JSON that a sender would write for one field. */
#ifndef SCHEMA_RESULT_JSON_H
#define SCHEMA_RESULT_JSON_H

#include "cel/value.h"
#include "schema/place.h"

/* The field says how bytes, times and decimals are written. `places` may be NULL: there is no
 * schema. Charges for the result. Returns a bool, or a CEL_ERROR after appending anything. */
struct cel_value schema_result_json(const struct schema_places *places, struct place_path field,
                                    const struct cel_value *result, struct cel_run *run,
                                    struct bytes *out);

#endif
