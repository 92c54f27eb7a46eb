#include "decide/access/access.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "policy/access/ownership.h"
#include "policy/attachments.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/name_list.h"

/* Only administrators change owners, so for everyone else these are the current ones. */
static const struct policy *reserving(struct plan *p, struct slice name)
{
    return p->r->owner_checked && p->v->access ? policy_owning(p->policy, p->policies_n, name)
                                               : NULL;
}

static const char *reservation_text(struct plan *p, const struct policy *policy, struct slice name)
{
    return arena_printf(&p->arena,
                        "the policy %.*s reserves the name %.*s for the team %.*s: choose another "
                        "name, or ask that team or an administrator",
                        SLICE_FMT(policy->name), SLICE_FMT(name), SLICE_FMT(policy->owner));
}

/* The quarantine of a topic "shop" would lie under the prefix "shop.". mark: how the names of one
 * kind of derived topic continue. */
static void check_derived(struct plan *p, int index, const struct contract *k, const char *mark)
{
    struct slice name = slice_str(arena_printf(&p->arena, "%.*s%s", SLICE_FMT(k->name), mark));
    const struct policy *policy = reserving(p, name);
    if (policy && policy->prefix.n > k->name.n && !slice_eq(policy->owner, k->team))
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "/name",
                       "the contract needs a derived topic, but %s",
                       reservation_text(p, policy, name));
}

/* Topics that Kafka clients create are exempt, because they need a permission to create and a
 * Policy or setting that allows topics without a contract. */
static void check_unowned(struct plan *p, int index, const struct contract *k)
{
    if (!p->r->owner_checked || !p->v->access)
        return;
    const struct policy *adopting = view_adopting(p->v, k->name);
    if (!adopting || !slice_eq(adopting->adopt.team, k->team))
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "/name",
                       "no team owns a prefix of %.*s, so only an administrator may create it: ask "
                       "one for a Policy with such a prefix and \"owner: %.*s\"",
                       SLICE_FMT(k->name), SLICE_FMT(k->team));
}

/* The caller checks that the requester is a member of the contract's team. */
void prefix_check_contract(struct plan *p, int index, const struct contract *k,
                           const struct view_topic *old)
{
    const struct contract *was = old ? old->contract : NULL;
    const struct policy *policy = reserving(p, k->name);
    /* The owner of the prefix can give one of its topics away. */
    bool may_stay =
        was && policy &&
        (slice_eq(was->team, k->team) || plan_is_member(p, policy->owner, p->r->principal));
    if (policy && !slice_eq(policy->owner, k->team) && !may_stay)
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "/team", "%s",
                       reservation_text(p, policy, k->name));
    if (!policy && !old)
        check_unowned(p, index, k);
    bool gains_once = k->once.id != ONCE_NONE && !(was && was->once.id != ONCE_NONE);
    if ((k->mode == MODE_QUARANTINE || gains_once) && !(old && view_quarantine(p->v, old)))
        check_derived(p, index, k, QUARANTINE_SUFFIX);
    if (attachments_are_stored(k) && !(old && view_object_store(p->v, old)))
        check_derived(p, index, k, ATTACHMENT_STORE_SUFFIX);
    if (k->retry.n > 0 && !(was && was->retry.n > 0))
        check_derived(p, index, k, LADDER_RUNG_MARK);
}

/* The team's applications act for it: its logins, and the principals of its Producers. */
static bool acts_for_team(struct plan *p, struct slice team, struct slice topic)
{
    struct slice who = p->r->principal;
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_PRODUCER, &from);
    if (plan_is_member(p, team, who) || slice_eq(access_login_team(p->v->access, who), team))
        return true;
    for (size_t i = from; i < from + n; i++) {
        const struct producer *producer = &view_document_at(p->v, i)->document->producer;
        if (!slice_eq(producer->team, team) || !(view_producer_granted(producer, topic) ||
                                                 access_patterns_fit(&producer->internal, topic)))
            continue;
        if (name_list_has(producer->principals, who))
            return true;
    }
    return false;
}

bool prefix_allows_topic(struct plan *p, struct slice name, struct slice team)
{
    const struct policy *policy = reserving(p, name);
    if (!policy || (team.n ? slice_eq(team, policy->owner) : acts_for_team(p, policy->owner, name)))
        return true;
    outcome_set(p->out, ERR_DENIED, "topic.governed", "%s", reservation_text(p, policy, name));
    return false;
}

bool prefix_reaches_other_owner(struct plan *p, struct slice prefix)
{
    const struct policy *around = reserving(p, prefix);
    (void)work_spend(p->work, p->r->owner_checked ? 2 * p->policies_n * WORK_COMPARISON : 0);
    for (size_t i = 0; p->r->owner_checked && i < p->policies_n; i++) {
        const struct policy *policy = p->policy[i];
        if (policy->owner.n && (policy == around || slice_starts(policy->prefix, prefix)) &&
            !plan_is_member(p, policy->owner, p->r->principal))
            return true;
    }
    return false;
}

bool prefix_is_own(struct plan *p, struct slice pattern)
{
    struct slice stem = pattern_stem(pattern);
    return reserving(p, stem) && !prefix_reaches_other_owner(p, stem);
}

static void tell_idle_fields(struct plan *p, const struct policy *policy)
{
    const struct policy *owning = policy_owning(p->policy, p->policies_n, policy->prefix);
    if (!p->v->access && (policy->owner.n || policy->team_logins == 1))
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                    "owner and team_logins have no effect until you run writ access on");
    if (owning && policy->adopt.team.n && !slice_eq(owning->owner, policy->adopt.team))
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                    "the team %.*s owns this prefix, so no topic is adopted for the team %.*s",
                    SLICE_FMT(owning->owner), SLICE_FMT(policy->adopt.team));
}

void prefix_check_policy(struct plan *p, int index, const struct policy *policy)
{
    if (policy->owner.n && !plan_has(p, DOCUMENT_TEAM, policy->owner))
        plan_violation(p, index, VIOLATION_REFERENCE_TEAM_UNKNOWN, "/owner",
                       "there is no team %.*s, neither in the catalogue nor in this set",
                       SLICE_FMT(policy->owner));
    tell_idle_fields(p, policy);
}

void prefix_check_team_deletion(struct plan *p, int index, struct slice team)
{
    for (size_t i = 0; i < p->policies_n; i++)
        if (slice_eq(p->policy[i]->owner, team))
            plan_violation(p, index, VIOLATION_TEAM_IN_USE, "",
                           "the policy %.*s reserves a prefix for the team %.*s: have an "
                           "administrator change its owner, or delete it",
                           SLICE_FMT(p->policy[i]->name), SLICE_FMT(team));
}
