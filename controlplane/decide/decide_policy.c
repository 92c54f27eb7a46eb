/* Teams, policies, grants and quotas. */
#include "access/rules.h"
#include "catalogue/document_row.h"
#include "catalogue/findings/risks.h"
#include "decide/access/access.h"
#include "decide/access/approval.h"
#include "decide/access/owners.h"
#include "decide/access/plan_team_policies.h"
#include "decide/decisions.h"
#include "decide/links/link_rules.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/sponsors.h"
#include "policy/access/approval.h"
#include "policy/access/host.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

static bool same_text(const struct document *a, const struct document *b, struct plan *p,
                      struct slice *text)
{
    struct bytes x = {0}, y = {0};
    document_write(a, &x);
    if (b)
        document_write(b, &y);
    bool same = b && slice_eq(bytes_slice(&x), bytes_slice(&y));
    *text = arena_copy(&p->arena, bytes_slice(&x));
    bytes_free(&x);
    bytes_free(&y);
    return same;
}

/* Writes the document's row, which has the same form for all kinds. Returns false if unchanged. */
bool plan_put_document(struct plan *p, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    struct slice text;
    if (same_text(d, old ? old->document : NULL, p, &text)) {
        plan_change(p, "unchanged", d->kind, d->name, NULL, NULL);
        return false;
    }
    if (!document_fits_release_0_7(d) && !plan_needs(p, FEATURE_TOPIC_ACCESS))
        return false;
    struct row row = document_row(d->kind, d->name);
    document_row_updated(&row)->i = p->r->now_ms;
    document_row_text(&row)->b = text;
    plan_check_stored(p, -1, text, false);
    if (row.table->id == TABLE_DOCUMENT)
        row.cell[DOCUMENT_ROW_UNCHECKED].b = plan_unchecked(p);
    facts_put(&p->facts, &row, old ? old->version : 0);
    plan_change(p, old ? "update" : "create", d->kind, d->name, old ? old->document : NULL, d);
    return true;
}

void plan_team(struct plan *p, int index, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_TEAM, d->name);
    bool exists = old != NULL;
    if (!plan_put_document(p, d))
        return;
    sponsors_note_team(p, old ? &old->document->team : NULL, &d->team);
    team_tokens_follow(p, index, old ? &old->document->team : NULL, &d->team);
    approval_note(p, old ? old->document : NULL, d);
    clearance_report_team(p, old ? &old->document->team : NULL, &d->team);
    if (!exists)
        consent_tell_new_team(p, d->name);
    plan_note_grants_moved(p); /* the team's grants now apply to other members */
    plan_owner(p, index, exists ? d->name : SLICE_NULL);
    if (!exists && plan_count(p, DOCUMENT_TEAM) > CATALOGUE_TEAMS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_TEAMS, "", "more than %d teams",
                       CATALOGUE_TEAMS_MAX);
}

/* Reports the impact of the new policies on an existing topic. A contract or topic that they
 * would no longer accept is left unchanged. */
void plan_policy_topic(struct plan *p, const struct policy *policy, const struct view_topic *t)
{
    if (!slice_starts(t->name, policy->prefix) || plan_document(p, DOCUMENT_TOPIC, t->name) ||
        plan_goes(p, DOCUMENT_TOPIC, t->name))
        return;
    enum governance now = policy_governance(p->policy, p->policies_n, t->name, p->v->governance);
    if (!t->contract) {
        if (risk_lacks_contract(t, now))
            plan_impact(p, IMPACT_TOPIC_UNGOVERNED, DOCUMENT_TOPIC, t->name, -1,
                        "has no contract: writes to it are rejected until it has one (writ adopt "
                        "prints one)");
        return;
    }
    if (t->governed && now == GOVERNANCE_OFF)
        plan_impact(p, IMPACT_TOPIC_UNCHECKED, DOCUMENT_TOPIC, t->name, -1,
                    "its contract is no longer enforced");
    if (!t->governed && t->contract->mode != MODE_OFF && now != GOVERNANCE_OFF) {
        plan_impact(p, IMPACT_TOPIC_CHECKED, DOCUMENT_TOPIC, t->name, -1, "%s",
                    t->contract->mode == MODE_SHADOW
                        ? "its records are validated from now on; in the mode shadow, violations "
                          "are only recorded"
                        : "its contract was not enforced, and is enforced from now on");
        topic_tell_nobody(p, t->contract);
    }
    plan_kept_records(p, -1, t->contract);
    struct document_errors errors = {0};
    risk_check_policies(p->policy, p->policies_n, t, &errors);
    for (size_t k = 0; k < errors.n; k++)
        plan_impact(p, IMPACT_POLICY_EXISTING, DOCUMENT_TOPIC, t->name, -1,
                    "would not be accepted now: %s %s (%s)", errors.item[k].pointer,
                    errors.item[k].detail, errors.item[k].code);
    document_errors_free(&errors);
}

static void note_moved(struct plan *p, const struct policy *policy)
{
    if (!p->moved)
        p->moved = arena_zalloc(&p->arena, p->apply->documents_n, sizeof(void *));
    p->moved[p->moved_n++] = policy;
}

/* Rules apply to contracts, and a derived topic has none of its own. */
static void tell_derived_prefix(struct plan *p, const struct policy *policy)
{
    struct slice prefix = policy->prefix;
    for (size_t i = 1; policy->rules.n > 0 && i < prefix.n; i++) {
        struct slice topic = slice_of(prefix.p, i), rest = slice_of(prefix.p + i, prefix.n - i);
        if ((slice_starts(rest, SLICE_LIT(LADDER_RUNG_MARK)) ||
             slice_starts(rest, SLICE_LIT(LADDER_DEAD_MARK)) ||
             slice_eq_str(rest, QUARANTINE_SUFFIX)) &&
            plan_shows_topic(p, topic) && plan_has(p, DOCUMENT_TOPIC, topic))
            plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                        "its rules do not apply to the retry topics, dead letters or quarantine of "
                        "%.*s; retry topics have the rules of that topic",
                        SLICE_FMT(topic));
    }
}

void plan_policy(struct plan *p, int index, const struct document *d)
{
    for (size_t i = 0; i < p->policies_n; i++)
        if (slice_eq(p->policy[i]->prefix, d->policy.prefix) &&
            !slice_eq(p->policy[i]->name, d->policy.name) &&
            !team_policies_may_share(p, p->policy[i], &d->policy)) {
            plan_violation(p, index, VIOLATION_POLICY_PREFIX_TAKEN, "/prefix",
                           "the policy %.*s already has this prefix",
                           SLICE_FMT(p->policy[i]->name));
            break;
        }
    if (!plan_put_document(p, d))
        return;
    const struct view_document *previous = view_document_by_name(p->v, DOCUMENT_POLICY, d->name);
    team_policies_check(p, index, previous ? previous->document : NULL, d);
    plan_note_policies_moved(p);
    plan_rules_end(p, previous);
    plan_rules_policy(p, &d->policy, previous);
    tell_derived_prefix(p, &d->policy);
    prefix_check_policy(p, index, &d->policy);
    if (d->policy.adopt.team.n)
        adoption_check_policy(p, index, &d->policy);
    if (plan_count(p, DOCUMENT_POLICY) > CATALOGUE_POLICIES_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_POLICIES, "", "more than %d policies",
                       CATALOGUE_POLICIES_MAX);
    note_moved(p, &d->policy);
}

/* An unknown team may be created later, but is usually a typo. */
static void tell_unknown_teams(struct plan *p, const struct grant *g)
{
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice who = g->principals.item[i], prefix = SLICE_LIT("team:");
        struct slice team =
            slice_starts(who, prefix) ? slice_of(who.p + prefix.n, who.n - prefix.n) : SLICE_NULL;
        if (team.n && !plan_has(p, DOCUMENT_TEAM, team))
            plan_impact(p, IMPACT_GRANT_NOBODY, DOCUMENT_GRANT, g->name, -1,
                        "there is no team %.*s: it grants no permissions to anyone",
                        SLICE_FMT(team));
    }
}

/* Only a warning: earlier releases stored such values, and they must remain applicable. */
static void tell_unmatched_host(struct plan *p, const struct document *d, struct slice host)
{
    const char *why = host_why_unmatched(host);
    struct host h;
    bool is_range = !why && host_parse(host, &h) && h.bits < HOST_BITS;
    if (is_range && d->kind == DOCUMENT_QUOTA)
        why = "a quota applies to one address, or to each address with \"*\"";
    if (why)
        plan_impact(p, WARNING_HOST_UNMATCHED, d->kind, d->name, -1,
                    "the host %.*s can match no client: %s", SLICE_FMT(host), why);
}

/* Could this change remove an administrator? Only then must all Grants be searched for one. */
static bool may_end_administrator(const struct grant *was, const struct grant *now)
{
    size_t names = now->topics.n + now->groups.n + now->transactional_ids.n;
    return (was && access_makes_administrators(was)) || (now->deny && (now->cluster || !names));
}

void plan_grant(struct plan *p, int index, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    if (d->kind == DOCUMENT_QUOTA)
        team_quota_tell_idle(p, &d->quota);
    if (!plan_put_document(p, d)) {
        link_rule_repeats(p, d);
        return;
    }
    link_rule_changes(p, index, d);
    if (d->kind == DOCUMENT_GRANT) { /* quotas only need the permission to set them */
        const struct grant *was = old ? &old->document->grant : NULL;
        tell_unknown_teams(p, &d->grant);
        if (may_end_administrator(was, &d->grant))
            plan_note_grants_moved(p);
        if (was || d->grant.deny)
            plan_note_grants_narrowed(p);
        clearance_report_grant(p, was, &d->grant);
        const struct grant *wide = was && grant_is_narrow(&d->grant) ? was : &d->grant;
        if (p->r->owner_checked && !grant_is_narrow(wide)) {
            owners_refuse_grant(p, index,
                                wide); /* an approval does not widen what one may ask for */
        } else {
            consent_report_grant(p, &d->grant);
            approval_note(p, old ? old->document : NULL, d);
        }
        sponsors_note_grant(p, &d->grant);
        former_access_check_document(p, index, d);
    }
    for (size_t i = 0; d->kind == DOCUMENT_GRANT && i < d->grant.hosts.n; i++)
        tell_unmatched_host(p, d, d->grant.hosts.item[i]);
    if (d->kind == DOCUMENT_QUOTA && d->quota.address.n)
        tell_unmatched_host(p, d, d->quota.address);
    if (plan_count(p, d->kind) > CATALOGUE_GRANTS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_GRANTS, "", "more than %d %ss",
                       CATALOGUE_GRANTS_MAX, document_kind_name(d->kind));
}
