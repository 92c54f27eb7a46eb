/* The steps of a JSON Pointer that names fields of records, as a contract's `index` does. Such a
 * pointer passes through arrays. */
#ifndef BASE_FIELD_PATH_H
#define BASE_FIELD_PATH_H

#include "base/slice.h"

enum { FIELD_PATH_WORK = 1000 }; /* the parts of a schema that are visited for one pointer */

/* The first step of a pointer, with its slash. Empty if the pointer is. */
static inline struct slice field_path_step(struct slice pointer)
{
    size_t n = pointer.n > 0;
    while (n < pointer.n && pointer.p[n] != '/')
        n++;
    return slice_of(pointer.p, n);
}

/* What remains for the elements of an array: a leading index or asterisk is removed. */
static inline struct slice field_path_in_array(struct slice pointer)
{
    struct slice step = field_path_step(pointer), name = slice_from(step, step.n > 0);
    bool selects = slice_eq_str(name, "*") || (name.n && slice_to_int(name, INT32_MAX) >= 0);
    return selects ? slice_from(pointer, step.n) : pointer;
}

static inline int field_name_fold(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

/* Compares names without regard to ASCII case, hyphens and underscores. */
static inline int field_name_compare(struct slice a, struct slice b)
{
    for (size_t i = 0, k = 0;; i++, k++) {
        while (i < a.n && (a.p[i] == '-' || a.p[i] == '_'))
            i++;
        while (k < b.n && (b.p[k] == '-' || b.p[k] == '_'))
            k++;
        if (i == a.n || k == b.n)
            return (i < a.n) - (k < b.n);
        int order = field_name_fold(a.p[i]) - field_name_fold(b.p[k]);
        if (order != 0)
            return order;
    }
}

static inline bool field_names_alike(struct slice a, struct slice b)
{
    return field_name_compare(a, b) == 0;
}

#endif
