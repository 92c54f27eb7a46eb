/* The compatibility that a new version of a schema must maintain, in the levels of schema
 * registries. */
#ifndef SCHEMA_COMPATIBLE_H
#define SCHEMA_COMPATIBLE_H

#include "schema/schema.h"

enum schema_level {
    LEVEL_NONE,
    LEVEL_BACKWARD,            /* the new version reads data of the previous one */
    LEVEL_BACKWARD_TRANSITIVE, /* the new version reads data of all earlier ones */
    LEVEL_FORWARD,             /* the previous version reads data of the new one */
    LEVEL_FORWARD_TRANSITIVE,
    LEVEL_FULL, /* both */
    LEVEL_FULL_TRANSITIVE,
};

bool schema_level_parse(struct slice name, enum schema_level *out);
const char *schema_level_name(enum schema_level level); /* "BACKWARD_TRANSITIVE" */

bool schema_level_is_transitive(enum schema_level level);
bool schema_level_is_backward(enum schema_level level);
bool schema_level_is_forward(enum schema_level level);
/* Returns the weakest level that is at least as strict as both. */
enum schema_level schema_level_both(enum schema_level a, enum schema_level b);

/* Is `newer` compatible at this level with the earlier versions in `older` (latest first)? If
 * not, *found receives the conflicts and *against the index of the version that the first
 * conflict concerns; both may be NULL. `newer` is the reader in BACKWARD conflicts, and the
 * writer in FORWARD conflicts. A comparison that takes too much work counts as incompatible
 * (found->unknown). */
bool schema_compatible(enum schema_level level, const struct schema *newer,
                       const struct schema *const *older, size_t n, struct schema_conflicts *found,
                       size_t *against);

#endif
