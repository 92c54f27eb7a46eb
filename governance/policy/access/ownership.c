#include "policy/access/ownership.h"

#include "policy/limits.h"
#include "policy/policy.h"

static bool is_separator(uint8_t c)
{
    return c == '.' || c == '_';
}

static bool starts_alike(struct slice name, struct slice prefix)
{
    if (name.n < prefix.n)
        return false;
    for (size_t i = 0; i < prefix.n; i++)
        if (name.p[i] != prefix.p[i] && !(is_separator(name.p[i]) && is_separator(prefix.p[i])))
            return false;
    return true;
}

const struct policy *policy_owning(const struct policy *const *policies, size_t n,
                                   struct slice topic)
{
    const struct policy *of = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if (p->owner.n == 0 || !starts_alike(topic, p->prefix))
            continue;
        bool is_exact = slice_starts(topic, p->prefix);
        bool is_rival = of != NULL && of->prefix.n == p->prefix.n &&
                        is_exact != slice_starts(topic, of->prefix);
        if (is_rival ? is_exact : policy_precedes(p, of))
            of = p;
    }
    return of;
}

bool policy_is_discoverable(const struct policy *const *policies, size_t n, struct slice topic)
{
    const struct policy *of = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if (p->discoverable >= 0 && slice_starts(topic, p->prefix) && policy_precedes(p, of))
            of = p;
    }
    return of != NULL && of->discoverable == 1;
}

bool policy_allows_logins(const struct policy *const *policies, size_t n, struct slice team)
{
    for (size_t i = 0; i < n && team.n > 0; i++) {
        if (!slice_eq(policies[i]->owner, team) && policies[i]->team_logins != 1)
            continue;
        struct policy resolved = policy_resolve(policies, n, policies[i]->prefix);
        if (resolved.team_logins == 1 && slice_eq(resolved.owner, team))
            return true;
    }
    return false;
}

struct slice team_login_team(struct slice principal)
{
    const uint8_t *end =
        slice_take(&principal, TEAM_LOGIN_PREFIX) ? slice_find(principal, '/') : NULL;
    size_t n = end != NULL ? (size_t)(end - principal.p) : 0;
    return n > 0 && n <= POLICY_NAME_MAX ? slice_of(principal.p, n) : SLICE_NULL;
}

bool grant_is_requested(const struct grant *g)
{
    return slice_starts(g->name, SLICE_LIT("access.")) && g->role == ACCESS_ROLE_CONSUMER &&
           !g->deny && g->principals.n == 1 && g->issuer_groups.n == 0 && g->topics.n == 1;
}
