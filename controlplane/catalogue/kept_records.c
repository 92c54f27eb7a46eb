#include "catalogue/kept_records.h"

#include "base/check.h"
#include "base/minmax.h"
#include "catalogue/access/team_quotas.h"
#include "catalogue/internal.h"
#include "policy/masks/personal.h"
#include "policy/policy.h"

int64_t kept_records_contract_limit_ms(const struct contract *k,
                                       const struct policy *const *policies, size_t policies_n)
{
    int64_t limit_ms = policy_resolve(policies, policies_n, k->name).retention_max_ms;
    if (contract_has_personal_data(k))
        limit_ms = quota_lower_limit(limit_ms, k->retention.time_ms);
    return limit_ms;
}

int64_t kept_records_limit_ms(const struct view_topic *t, const struct contract *parent,
                              const struct policy *const *policies, size_t policies_n)
{
    ASSERT(view_keeps_records(t) && parent);
    int64_t limit_ms = kept_records_contract_limit_ms(parent, policies, policies_n);
    if (limit_ms < 0 || t->retention_ms < 0)
        return -1;
    if (view_is_quarantine(t))
        return limit_ms;

    /* A waiting retry never goes before a processed one would, whose time includes the delay. */
    return max_i64(limit_ms, t->retention_ms);
}

int64_t view_longest_retention_ms(const struct view *v, const struct view_topic *t)
{
    if (!view_keeps_records(t))
        return t->retention_ms;

    /* A deleted topic loses nothing while it can be brought back. */
    const struct view_topic *parent = view_parent(v, t);
    return parent ? kept_records_limit_ms(t, parent->contract, v->policy, v->policies_n) : -1;
}

int64_t view_kept_since_ms(const struct view *v)
{
    return full_of(v)->kept_since_ms;
}

int64_t view_retention_in_force_ms(const struct view *v, const struct view_topic *t,
                                   int64_t limit_ms, int64_t now_ms)
{
    if (!view_is_quarantine(t) || limit_ms < 0 || limit_ms >= t->retention_ms)
        return limit_ms;
    if (v->level < VIEW_LEVEL_EIGHTH)
        return t->retention_ms;
    int64_t since_ms = view_kept_since_ms(v);
    bool has_earlier_records = t->created_ms < since_ms && now_ms - since_ms <= t->retention_ms;
    return has_earlier_records ? t->retention_ms : limit_ms;
}
