/* A node without oauth-groups-claim cannot tell to which groups the holder of a token belongs. It
 * gives the caller one placeholder instead, which every Grant that denies to groups applies to. */
#ifndef POLICY_UNKNOWN_GROUPS_H
#define POLICY_UNKNOWN_GROUPS_H

#include "policy/access/issuer_groups.h"
#include "policy/contract.h"

/* It is not UTF-8, so neither a token nor a Grant can list it. */
#define ISSUER_GROUPS_UNKNOWN SLICE_LIT("\xff")

static inline bool grant_denies_issuer_groups(const struct grant *g)
{
    return g->deny && g->issuer_groups.n > 0;
}

/* Does the Grant apply to a caller whose groups have these digests? */
static inline bool grant_applies_to_issuer_groups(const struct grant *g, struct slice digests)
{
    for (size_t i = 0; i < g->issuer_groups.n; i++)
        if (issuer_groups_have(digests, g->issuer_groups.item[i]))
            return true;
    return grant_denies_issuer_groups(g) && issuer_groups_have(digests, ISSUER_GROUPS_UNKNOWN);
}

#endif
