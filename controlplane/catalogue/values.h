/* pack_NAME and unpack_NAME for each VALUE of state.def and messages.def.
 *
 * Packing appends the fields that the cluster level allows. Unpacking fills a zeroed value, is safe
 * on any bytes, and leaves what follows the value unread. It copies slices into the arena, or
 * borrows them if that is NULL, which is allowed for a value without a LIST. */
#ifndef CATALOGUE_VALUES_H
#define CATALOGUE_VALUES_H

#include "catalogue/features.h"
#include "catalogue/pack.h"

// NOLINTBEGIN(bugprone-macro-parentheses)
#define VALUE(name, type, ...)                                                                     \
    type;                                                                                          \
    void pack_##name(struct bytes *out, const type *v, enum view_level level);                     \
    bool unpack_##name(struct unpack *u, struct arena *a, type *v);
// NOLINTEND(bugprone-macro-parentheses)
#define PART(...)
#include "catalogue/messages.def"
#undef VALUE
#undef PART

#endif
