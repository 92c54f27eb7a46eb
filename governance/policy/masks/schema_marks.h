/* Translates a contract's `personal` into the terms of schema/mask.h. */
#ifndef POLICY_SCHEMA_MARKS_H
#define POLICY_SCHEMA_MARKS_H

#include "policy/contract.h"
#include "schema/mask.h"

/* For the keys or the values. The result is in `a`, and borrows from the contract. */
struct schema_marks personal_schema_marks(const struct contract *c, bool is_key, struct arena *a);

/* Finds a part of the values of `schema` that the contract hides only because the schema does not
 * declare it. Returns its pointer in `a`, in which `*` is any member, or SLICE_NULL. The pointer is
 * empty if the schema is too complex to tell. */
struct slice personal_find_undeclared(const struct contract *c, struct schema *schema,
                                      struct arena *a);

#endif
