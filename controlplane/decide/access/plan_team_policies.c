#include "decide/access/plan_team_policies.h"

#include "catalogue/access/authors.h"
#include "catalogue/access/team_policies.h"
#include "catalogue/document_row.h"
#include "catalogue/schemas/adoption.h"
#include "decide/access/approval.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"
#include "policy/access/ownership.h"
#include "policy/policy.h"

enum {
    TEAM_POLICIES_MAX = 20,
    POLICIES_RESERVED = CATALOGUE_POLICIES_MAX / 10, /* for administrators */
};

static void check_limits(struct plan *p, int index, struct slice team)
{
    size_t n = 0;
    (void)work_spend(p->work, p->policies_n * 2 * WORK_LOOKUP);
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct policy *policy = p->policy[i];
        bool is_new = !view_document_by_name(p->v, DOCUMENT_POLICY, policy->name);
        n += is_new || slice_eq(team_policy_team(p->v, policy), team);
    }
    if (n > TEAM_POLICIES_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_POLICIES, "",
                       "a team can have %d policies of its own", TEAM_POLICIES_MAX);
    else if (p->policies_n > CATALOGUE_POLICIES_MAX - POLICIES_RESERVED)
        plan_violation(p, index, VIOLATION_LIMIT_POLICIES, "",
                       "the last %d of the cluster's %d policies are for administrators",
                       POLICIES_RESERVED, CATALOGUE_POLICIES_MAX);
}

/* Does adoption for the team begin for this name? */
static bool begins_to_adopt(struct plan *p, const struct policy *policy, struct slice name)
{
    if (!slice_starts(name, policy->prefix) ||
        policy_adopting(p->policy, p->policies_n, name, p->v->governance) != policy)
        return false;
    const struct policy *was = view_adopting(p->v, name);
    return !was || !slice_eq(was->adopt.team, policy->adopt.team);
}

/* Is there a topic or subject without a team that the Policy would give to its team? */
static bool takes_unowned(struct plan *p, const struct policy *policy)
{
    (void)work_spend(p->work, (p->v->topics_all_n + view_subjects_n(p->v)) * WORK_LOOKUP);
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (slice_starts(view_topic_name(t), policy->prefix) && !view_topic_team(p->v, t).n &&
            (!t->deleted || t->kept_until_ms) && begins_to_adopt(p, policy, view_topic_name(t)))
            return true;
    }
    for (size_t i = 0; i < view_subjects_n(p->v); i++) {
        const struct view_subject *s = view_subject_at(p->v, i);
        struct slice name;
        bool is_key;
        if (adoption_topic_of(s->context, s->name, &name, &is_key) &&
            begins_to_adopt(p, policy, name) && !view_topic_live(p->v, name) &&
            !view_topic_kept(p->v, name) && adoption_version(p->v, name, is_key))
            return true;
    }
    return false;
}

static void require_for_unowned(struct plan *p, const struct policy *policy)
{
    plan_set_pending_note(p, "a prefix without such topics and subjects needs no approval");
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_POLICY, policy->name, -1,
                "it adopts existing topics or subjects that belong to no team, so it waits for an "
                "administrator; %s",
                p->pending_note);
    const char *what = arena_printf(
        &p->arena, "Policy %.*s gives the team %.*s existing topics or subjects under %.*s",
        SLICE_FMT(policy->name), SLICE_FMT(policy->adopt.team), SLICE_FMT(policy->prefix));
    waiting_need(p, &(struct need){.kind = DOCUMENT_POLICY, .name = policy->name, .what = what});
}

/* `proposals` lets applications change contracts, which would bypass a deny of the requester. */
static bool covers_denied_topic(struct plan *p, const struct policy *policy)
{
    struct access_question q = plan_viewer(p)->caller;
    q.need = (struct access_need){ACCESS_ALTER, ACCESS_TOPIC};
    for (size_t i = view_topic_find(p->v, policy->prefix); i < p->v->topics_n; i++) {
        q.name = view_topic_at(p->v, i)->name;
        if (!slice_starts(q.name, policy->prefix))
            break;
        if (!work_spend(p->work, WORK_CHECK) || access_denies(&q))
            return true;
    }
    return false;
}

static void check_member(struct plan *p, int index, const struct document *was,
                         const struct document *now)
{
    const char *why = team_policy_refusal(&plan_viewer(p)->caller, now ? now->name : was->name,
                                          now ? &now->policy : NULL, &p->arena);
    if (!why && now && now->policy.proposals && covers_denied_topic(p, &now->policy))
        why = "a Grant denies you changes of a topic under this prefix, so you may not set "
              "\"proposals\" for it";
    if (why) {
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "", "%s", why);
        return;
    }
    if (now && !was)
        check_limits(p, index,
                     policy_owning(p->v->policy, p->v->policies_n, now->policy.prefix)->owner);
    if (now && now->policy.adopt.team.n && takes_unowned(p, &now->policy))
        require_for_unowned(p, &now->policy);
}

/* A Policy that an administrator changes becomes an administrator's. */
void team_policies_check(struct plan *p, int index, const struct document *was,
                         const struct document *now)
{
    if (p->r->owner_checked)
        check_member(p, index, was, now);
    approval_note_author(p, now ? now : was, now && p->r->owner_checked);
}

static bool only_adds_to(struct plan *p, const struct policy *a, const struct policy *b)
{
    return (a->adopt.team.n || a->proposals) && !(a->adopt.team.n && b->adopt.team.n) &&
           !(a->proposals && b->proposals) && !team_policy_foreign_field(a, &p->arena);
}

/* This depends on the fields and not on the authors, so that an export can be applied. */
bool team_policies_may_share(struct plan *p, const struct policy *a, const struct policy *b)
{
    return only_adds_to(p, a, b) || only_adds_to(p, b, a);
}

static bool loses_owner(struct plan *p, const struct policy *policy)
{
    struct slice team = team_policy_team(p->v, policy);
    const struct policy *owning =
        team.n ? policy_owning(p->policy, p->policies_n, policy->prefix) : NULL;
    return team.n && (!owning || !slice_eq(owning->owner, team));
}

static bool is_unchanged(const struct document *was, const struct policy *now)
{
    struct bytes a = {0}, b = {0};
    document_write(was, &a);
    document_write(&(struct document){.kind = DOCUMENT_POLICY, .policy = *now}, &b);
    bool is_same = slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    return is_same;
}

static void delete_policy(struct plan *p, const struct view_document *d)
{
    struct row row = document_row(d->kind, d->name);
    facts_delete(&p->facts, &row, d->version);
    plan_change(p, "delete", d->kind, d->name, d->document, NULL);
    approval_note_author(p, d->document, false);
}

void team_policies_follow_owners(struct plan *p)
{
    if (p->r->owner_checked) /* only administrators change an owner */
        return;
    const struct policy **kept =
        (const struct policy **)arena_zalloc(&p->arena, p->policies_n + 1, sizeof(void *));
    size_t n = 0;
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct policy *policy = p->policy[i];
        const struct view_document *old =
            view_document_by_name(p->v, DOCUMENT_POLICY, policy->name);
        bool ends = old && loses_owner(p, &old->document->policy);
        if (ends && policy == &old->document->policy) {
            delete_policy(p, old);
            continue;
        }
        if (ends && is_unchanged(old->document, policy))
            plan_violation(p, -1, VIOLATION_OWNER_REQUIRED, "",
                           "the policy %.*s is that of a team which no longer owns its prefix: "
                           "remove it from the documents",
                           SLICE_FMT(policy->name));
        kept[n++] = policy;
    }
    plan_set_policies(p, kept, n);
}
