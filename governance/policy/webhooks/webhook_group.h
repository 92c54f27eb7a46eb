/* The name of the share group as which a webhook reads. */
#ifndef POLICY_WEBHOOK_GROUP_H
#define POLICY_WEBHOOK_GROUP_H

#include "base/slice.h"

#define WEBHOOK_GROUP_PREFIX "webhook."

/* Returns the name of the webhook that would read as this group. It is empty if none can. */
static inline struct slice webhook_name_of_group(struct slice group)
{
    struct slice prefix = SLICE_LIT(WEBHOOK_GROUP_PREFIX);
    return slice_starts(group, prefix) ? slice_of(group.p + prefix.n, group.n - prefix.n)
                                       : SLICE_LIT("");
}

#endif
