/* Ascending orders for qsort and bsearch. */
#ifndef BASE_COMPARE_H
#define BASE_COMPARE_H

#include "base/slice.h"

#define COMPARE_AS(type, a, b)                                                                     \
    ((*(const type *)(a) > *(const type *)(b)) - (*(const type *)(a) < *(const type *)(b)))

static inline int compare_as_u32(const void *a, const void *b)
{
    return COMPARE_AS(uint32_t, a, b);
}

static inline int compare_as_u64(const void *a, const void *b)
{
    return COMPARE_AS(uint64_t, a, b);
}

static inline int compare_as_slices(const void *a, const void *b)
{
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

#endif
