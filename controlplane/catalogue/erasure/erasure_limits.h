/* How many finished erasures a cluster keeps in full (docs/internals/erasure.md). */
#ifndef CATALOGUE_ERASURE_LIMITS_H
#define CATALOGUE_ERASURE_LIMITS_H

#include <stddef.h>

/* The sum of erasure_weight above which the oldest are summarized. It is a function in a file of
 * its own so that tests can lower it. */
size_t erasure_recent_weight_max(void);

#endif
