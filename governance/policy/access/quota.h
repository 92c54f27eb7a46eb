/* Quota documents for a team. */
#ifndef POLICY_QUOTA_H
#define POLICY_QUOTA_H

#include "policy/contract.h"

/* The NAME of the principal `team:NAME`; empty for any other Quota. */
static inline struct slice quota_team(const struct quota *q)
{
    struct slice name = q->principal;
    return slice_take(&name, "team:") ? name : SLICE_NULL;
}

/* Does it limit what the team's topics hold, as opposed to rates? */
static inline bool quota_limits_holdings(const struct quota *q)
{
    return q->storage > 0 || q->partitions > 0;
}

#endif
