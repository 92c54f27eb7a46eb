/* Searches a list for an exact name. Patterns are not expanded. */
#ifndef POLICY_NAME_LIST_H
#define POLICY_NAME_LIST_H

#include "policy/contract.h"

static inline bool name_list_has(struct name_list list, struct slice name)
{
    for (size_t i = 0; i < list.n; i++)
        if (slice_eq(list.item[i], name))
            return true;
    return false;
}

static inline bool name_list_has_str(struct name_list list, const char *name)
{
    return name_list_has(list, slice_str(name));
}

#endif
