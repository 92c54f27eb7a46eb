/* The strings that replace a masked value which readers parse. */
#ifndef BASE_NEUTRAL_H
#define BASE_NEUTRAL_H

#include "base/slice.h"

/* A valid value of a JSON Schema `format`, as a JSON string without escapes. SLICE_NULL: the format
 * is unknown. */
struct slice neutral_json(struct slice format);

#endif
