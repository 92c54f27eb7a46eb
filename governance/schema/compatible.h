/* What a new version of a schema must keep, by the levels that schema registries know. */
#ifndef SCHEMA_COMPATIBLE_H
#define SCHEMA_COMPATIBLE_H

#include "schema/schema.h"

enum schema_level {
    LEVEL_NONE,
    LEVEL_BACKWARD, /* who has the new version reads what was written under the one before */
    LEVEL_BACKWARD_TRANSITIVE, /* ... under any before */
    LEVEL_FORWARD,             /* who has the one before reads what is written under the new one */
    LEVEL_FORWARD_TRANSITIVE,
    LEVEL_FULL, /* both */
    LEVEL_FULL_TRANSITIVE,
};

bool schema_level_parse(struct slice name, enum schema_level *out);
const char *schema_level_name(enum schema_level level); /* "BACKWARD_TRANSITIVE" */

bool schema_level_is_transitive(enum schema_level level);
bool schema_level_is_backward(enum schema_level level);
bool schema_level_is_forward(enum schema_level level);
/* What asks as much as either. */
enum schema_level schema_level_both(enum schema_level a, enum schema_level b);

/* Does `newer` keep what the level asks, beside the versions before it (the latest first)? If not,
 * *found, which may be NULL, has the reasons, and *against, which may be NULL, the version that the
 * first of them is about. `newer` is the reader in conflicts of BACKWARD, the writer in those of
 * FORWARD. A comparison that takes too much work is a no (found->unknown). */
bool schema_compatible(enum schema_level level, const struct schema *newer,
                       const struct schema *const *older, size_t n, struct schema_conflicts *found,
                       size_t *against);

#endif
