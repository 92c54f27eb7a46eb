/* Records the offsets at which a new schema version begins (catalogue/schemas/schema_history.h). */
#ifndef DECIDE_SCHEMA_STARTS_H
#define DECIDE_SCHEMA_STARTS_H

#include "decide/plan.h"

/* The plan gives an existing topic the contract k, possibly with new versions of values and keys.
 */
void schema_starts_put(struct plan *p, const struct view_topic *t, const struct contract *k,
                       bool of_value, bool of_key);

#endif
