/* schema_takes in two parts, for callers that have a payload (see avro/branches.h). */
#ifndef SCHEMA_BRANCHES_H
#define SCHEMA_BRANCHES_H

#include "schema/schema.h"

/* schema_takes_typed, but Avro branches of the same shape may have changed places. */
bool schema_takes_shape(const struct schema *newer, const struct schema *older, struct slice type);
/* Does the payload use none of those? True for other formats. Requires schema_takes_shape, and a
 * payload that is valid under `older`. */
bool schema_keeps_branches(const struct schema *newer, const struct schema *older,
                           struct slice payload);

#endif
