/* Branches of a union that have the same shape can change places without making any value invalid.
 * avro_takes rejects such a change, although it affects only the values that use those branches. */
#ifndef AVRO_BRANCHES_H
#define AVRO_BRANCHES_H

#include "avro/avro.h"

/* avro_takes, but such branches may have moved. */
bool avro_takes_shape(const struct avro_schema *newer, const struct avro_schema *older);
/* Does the value use no branch that has moved? Requires avro_takes_shape, and a value that is valid
 * under `older`. */
bool avro_keeps_branches(const struct avro_schema *newer, const struct avro_schema *older,
                         struct slice value);

#endif
