/* Hashes that agree with cel_equal. Internal to the module. */
#ifndef CEL_HASH_H
#define CEL_HASH_H

#include "cel/value.h"

/* Gives equal items the same hash. Hashes of different calls cannot be compared.
 * False: an item contains an error or is nested too deeply, or the budget is exhausted. */
bool cel_hash_values(struct cel_run *run, const struct cel_value *items, size_t n, uint32_t *out);

#endif
