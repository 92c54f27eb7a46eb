/* What the formats share when they decide whether a schema has a value at a field path. */
#ifndef BASE_FIELD_MATCH_H
#define BASE_FIELD_MATCH_H

#include "base/field_path.h"

/* An option beside those of the path: any value matches, and not only a string or a number. */
enum { FIELD_MATCH_ANY_VALUE = 1 << 16 };

/* Has the pointer arrived, at a value whose type does not matter? */
static inline bool field_match_is_complete(struct slice pointer, unsigned options)
{
    return pointer.n == 0 && (options & FIELD_MATCH_ANY_VALUE) != 0;
}

/* Can the pointer select something in the items of an array? A filter needs an index for that. */
static inline bool field_match_enters_array(struct slice pointer, unsigned options)
{
    return (options & FIELD_PATH_THROUGH_ARRAYS) != 0 ||
           field_path_read(pointer, options).items != FIELD_ITEMS_NONE;
}

#endif
