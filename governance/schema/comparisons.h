/* Lets one thread compare schemas in advance for another that must not pause. */
#ifndef SCHEMA_COMPARISONS_H
#define SCHEMA_COMPARISONS_H

#include "schema/schema.h"

/* Remembered conflicts are used for an empty list of this capacity. */
enum { COMPARISON_CONFLICTS_MAX = 10 };

/* Exchanges the caller's reference to `s` for one to an equal schema that remembers the results of
 * schema_reads and schema_takes with `older`. The call
 * may be repeated until the result is shared. Either argument may be NULL. */
struct schema *schema_with_comparisons(struct schema *s, struct schema *older);
/* Adds the results of schema_keeps_meaning to a schema from schema_with_comparisons, and returns
 * it.
 */
struct schema *schema_with_meaning_compared(struct schema *s, struct schema *previous);
/* The original, which does not keep the older schemas in memory. It is not a new reference. */
struct schema *schema_without_comparisons(struct schema *s);

#endif
