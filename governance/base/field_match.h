/* What the formats share when they decide whether a schema has a value at a field path. */
#ifndef BASE_FIELD_MATCH_H
#define BASE_FIELD_MATCH_H

#include "base/field_path.h"

struct field_match {
    unsigned options;  /* of the path */
    struct slice text; /* that a filter compares the value with; SLICE_NULL: any string or number */
};

/* Can the text stand for a value other than a string or a number? */
static inline bool field_match_may_be_other_type(struct slice text)
{
    return slice_eq_str(text, "true") || slice_eq_str(text, "false") ||
           slice_eq_str(text, "null") || slice_starts(text, SLICE_LIT("{")) ||
           slice_starts(text, SLICE_LIT("["));
}

/* Has the pointer arrived, at a value whose type does not matter? */
static inline bool field_match_is_complete(struct slice pointer, const struct field_match *m)
{
    return pointer.n == 0 && field_match_may_be_other_type(m->text);
}

/* Every spelling of a finite number or a time has a digit. */
static inline bool field_match_takes_number(const struct field_match *m)
{
    for (size_t i = 0; i < m->text.n; i++)
        if (m->text.p[i] >= '0' && m->text.p[i] <= '9')
            return true;
    return m->text.p == NULL;
}

static inline bool field_match_takes_symbol(const struct field_match *m, struct slice symbol)
{
    return m->text.p == NULL || slice_eq(m->text, symbol);
}

/* Can the pointer select something in the items of an array? A filter needs an index for that. */
static inline bool field_match_enters_array(struct slice pointer, const struct field_match *m)
{
    return (m->options & FIELD_PATH_THROUGH_ARRAYS) != 0 ||
           field_path_read(pointer, m->options).items != FIELD_ITEMS_NONE;
}

#endif
