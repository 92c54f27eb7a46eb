/* Lists the ways in which a contract checks less than it seems to. Plans and findings report them.
 * They do not block a change, unless they are also mistakes (json/mistakes.h). */
#ifndef POLICY_WEAKNESS_H
#define POLICY_WEAKNESS_H

#include "policy/plan_code.h"

enum { WEAKNESSES_MAX = 12, WEAKNESS_DETAIL_SIZE = 400, WEAKNESS_REMEDY_SIZE = 120 };

struct weakness {
    enum plan_code code; /* WEAKNESS_*, or WARNING_SCHEMA_WARNING for a misspelt keyword */
    bool is_key;         /* it is in the key's schema */
    size_t places;       /* how often the schema has it; the detail names the first place */
    char detail[WEAKNESS_DETAIL_SIZE]; /* a sentence without its full stop */
    char remedy[WEAKNESS_REMEDY_SIZE]; /* likewise, in the imperative */
};

/* Stores at most one weakness for each code and schema, and returns their number. `value` and `key`
 * are the contract's compiled schemas, or NULL. The contract's schema texts are not read. A JSON
 * Schema takes constant time, because its compiler has done the search. A Protobuf schema takes
 * one pass over its fields. */
size_t contract_weaknesses(const struct contract *c, const struct schema *value,
                           const struct schema *key, struct weakness out[WEAKNESSES_MAX]);

#endif
