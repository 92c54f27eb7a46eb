#include "decide/access/plan_internal.h"

#include "access/rules.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"
#include "decide/access/internal_rivals.h"
#include "decide/access/owners.h"
#include "decide/placing.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/plan_waiting.h"
#include "policy/access/ownership.h"
#include "policy/frameworks.h"
#include "policy/name_list.h"

/* One entry of `internal` that is new to its team. */
struct entry {
    const struct producer *producer;
    struct slice pattern;
    int index; /* of the document */
    const char *pointer;
};

static bool is_by_member(const struct plan *p)
{
    return p->r->owner_checked && p->v->access;
}

/* ---- which names may be listed ---- */

/* A Policy that reserves some of the entry's names for another team, or NULL. */
static const struct policy *rival_policy(struct plan *p, const struct entry *e)
{
    struct slice stem = pattern_stem(e->pattern);
    (void)work_spend(p->work, 2 * p->policies_n * WORK_COMPARISON);
    const struct policy *around = policy_owning(p->policy, p->policies_n, stem);
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct policy *policy = p->policy[i];
        bool is_within = pattern_is_prefix(e->pattern) && slice_starts(policy->prefix, stem);
        if ((policy == around || is_within) && policy->owner.n > 0 &&
            !slice_eq(policy->owner, e->producer->team))
            return policy;
    }
    return NULL;
}

static bool check_owner(struct plan *p, const struct entry *e)
{
    const struct policy *rival = rival_policy(p, e);
    struct slice team = e->producer->team;
    plan_note_policies_checked(p);
    if (rival)
        plan_violation(p, e->index, VIOLATION_OWNER_REQUIRED, e->pointer,
                       "the policy %.*s reserves the prefix \"%.*s\" for the team %.*s: choose a "
                       "name under a prefix of the team %.*s",
                       SLICE_FMT(rival->name), SLICE_FMT(rival->prefix), SLICE_FMT(rival->owner),
                       SLICE_FMT(team));
    else if (is_by_member(p) && !policy_owning(p->policy, p->policies_n, pattern_stem(e->pattern)))
        plan_violation(p, e->index, VIOLATION_OWNER_REQUIRED, e->pointer,
                       "%.*s is under no prefix that the team %.*s owns: choose a name under its "
                       "prefix, or ask an administrator for a Policy with \"owner: %.*s\"",
                       SLICE_FMT(e->pattern), SLICE_FMT(team), SLICE_FMT(team));
    else
        return true;
    return false;
}

static bool check_unlisted(struct plan *p, const struct entry *e)
{
    const struct producer *rival = internal_find_rival(p, e->producer, e->pattern);
    if (!rival)
        return true;
    bool is_visible = !is_by_member(p) || owners_has_team(p, rival->team);
    plan_violation(p, e->index, VIOLATION_VALUE_INVALID, e->pointer,
                   "%s of the team %.*s also lists these topics: remove them from one of the two",
                   is_visible ? arena_printf(&p->arena, "the Producer %.*s", SLICE_FMT(rival->name))
                              : "a Producer",
                   SLICE_FMT(rival->team));
    return false;
}

/* ---- what exists already ---- */

static void require_approval(struct plan *p, const struct entry *e, const struct view_topic *t,
                             const char *what)
{
    struct slice name = e->producer->name;
    const char *head = arena_printf(&p->arena, "Producer %.*s takes over", SLICE_FMT(name));
    const char *hidden = owners_hidden_name(p, e->pattern, t);
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_PRODUCER, name, -1,
                "takes over %s: this change waits for approval", hidden ? hidden : what);
    waiting_need(
        p, &(struct need){.kind = DOCUMENT_PRODUCER,
                          .name = name,
                          .team = t ? view_topic_team(p->v, t) : SLICE_NULL,
                          .topic = t,
                          .what = arena_printf(&p->arena, "%s %s", head, what),
                          .shown = hidden ? arena_printf(&p->arena, "%s %s", head, hidden) : NULL});
}

/* The team gains the topic's records, and its present users lose them. */
static void take_over_topic(struct plan *p, const struct entry *e, const struct view_topic *t)
{
    struct slice team = e->producer->team, was = view_topic_team(p->v, t);
    if (is_by_member(p) && !owners_has_team(p, was))
        require_approval(p, e, t,
                         arena_printf(&p->arena, "%.*s%s%.*s", SLICE_FMT(t->name),
                                      was.n ? " of the team " : ", which no team owns",
                                      SLICE_FMT(was)));
    else if (t->internal_team.n == 0) /* an internal topic can be deleted without an approval */
        consent_ask_second(p, t, "make an internal topic of");
    if (plan_shows_topic(p, t->name))
        plan_impact(p, IMPACT_INTERNAL_BEGINS, DOCUMENT_TOPIC, t->name, -1,
                    "it becomes an internal topic of the Producer %.*s: only the team %.*s and "
                    "administrators can use it from now on",
                    SLICE_FMT(e->producer->name), SLICE_FMT(team));
    placing_state(p, t, TOPIC_STATE_INTERNAL_TEAM, arena_strdup(&p->arena, team));
    placing_touch(p, t);
}

static void take_over_topics(struct plan *p, const struct entry *e)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(p, p->v, e->pattern, &at));) {
        /* Two entries of the team can match one topic. */
        if (t->contract || t->kind != TOPIC_PLAIN ||
            slice_eq(t->internal_team, e->producer->team) ||
            plan_document(p, DOCUMENT_TOPIC, t->name) ||
            !marks_add(&p->marks, MARK_INTERNAL, t->name))
            continue;
        take_over_topic(p, e, t);
    }
}

static bool reaches_subjects_under(struct plan *p, struct slice pattern, struct slice prefix)
{
    size_t at = 0;
    for (const struct view_subject *s; (s = subjects_next_under(p, prefix, &at));) {
        struct slice topic = access_topic_of_subject(s->name);
        if (s->living_n > 0 && access_pattern_fits(pattern, topic) &&
            !view_topic_live(p->v, topic) &&
            !viewer_may(plan_viewer(p), (struct access_need){ACCESS_DELETE, ACCESS_SUBJECT},
                        s->name))
            return true;
    }
    return false;
}

/* Would the team gain a subject? Those of an existing topic go with that topic. A subject's name
 * begins with that of its topic, or with a qualifier between colons. */
static bool reaches_subjects(struct plan *p, struct slice pattern)
{
    return reaches_subjects_under(p, pattern, pattern_stem(pattern)) ||
           reaches_subjects_under(p, pattern, SLICE_LIT(":"));
}

static void check_entry(struct plan *p, const struct entry *e)
{
    if (!check_owner(p, e) || !check_unlisted(p, e))
        return;
    take_over_topics(p, e);
    if (is_by_member(p) && reaches_subjects(p, e->pattern))
        require_approval(p, e, NULL,
                         arena_printf(&p->arena, "the subjects of %.*s, which no team owns",
                                      SLICE_FMT(e->pattern)));
}

/* ---- impacts ---- */

static void report_abandoned(struct plan *p, const struct producer *was, struct slice pattern,
                             const struct producer *now)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(p, p->v, pattern, &at));)
        if (view_internal_topic(p->v, t->name).producer == was &&
            !(now && access_patterns_fit(&now->internal, t->name)) && plan_shows_topic(p, t->name))
            plan_impact(p, IMPACT_INTERNAL_ENDS, DOCUMENT_PRODUCER, was->name, -1,
                        "may no longer use %.*s, which keeps its records and stays private to the "
                        "team %.*s; to remove it, run writ delete topic %.*s",
                        SLICE_FMT(t->name), SLICE_FMT(was->team), SLICE_FMT(t->name));
}

static bool will_include(struct plan *p, struct slice team, struct slice principal)
{
    const struct request_document *d = plan_document(p, DOCUMENT_TEAM, team);
    return slice_eq(team_login_team(principal), team) ||
           (d ? team_has_member(&d->document->team, principal)
              : view_team_has_member(p->v, team, principal));
}

static void report_foreign_principals(struct plan *p, const struct producer *now)
{
    for (size_t i = 0; p->v->access && now->internal.n > 0 && i < now->principals.n; i++) {
        struct slice who = now->principals.item[i];
        if (!will_include(p, now->team, who) &&
            !(p->v->development && slice_eq_str(who, "anonymous")))
            plan_impact(p, IMPACT_INTERNAL_FOREIGN, DOCUMENT_PRODUCER, now->name, -1,
                        "%.*s can use the internal topics only with a Grant for their names or the "
                        "same prefix, unlike a member or a login named team/%.*s/NAME",
                        SLICE_FMT(who), SLICE_FMT(now->team));
    }
}

void internal_check_producer(struct plan *p, int index, const struct producer *was,
                             const struct producer *now)
{
    for (size_t i = 0; was && i < was->internal.n; i++)
        if (!now || !name_list_has(now->internal, was->internal.item[i]))
            report_abandoned(p, was, was->internal.item[i], now);
    if (!now)
        return;
    (void)work_spend(p->work, (was ? was->internal.n : 0) * now->internal.n * WORK_COMPARISON);
    bool keeps_team = was && slice_eq(was->team, now->team);
    for (size_t i = 0; i < now->internal.n; i++)
        if (!keeps_team || !name_list_has(was->internal, now->internal.item[i]))
            check_entry(p, &(struct entry){now, now->internal.item[i], index,
                                           arena_printf(&p->arena, "/internal/%zu", i)});
    report_foreign_principals(p, now);
}

/* ---- topics ---- */

void internal_check_contract(struct plan *p, int index, const struct contract *k,
                             const struct view_topic *old)
{
    if (!view_is_of_application(old))
        return;
    if (!slice_eq(old->internal_team, k->team))
        plan_owner(p, index, old->internal_team);
    plan_impact(p, IMPACT_INTERNAL_ENDS, DOCUMENT_TOPIC, k->name, -1,
                "it is no longer an internal topic: Grants apply to all its records, and its "
                "application can no longer %sdelete it",
                frameworks_trims_topic(k->name, k->retention.cleanup, k->retention.time_ms)
                    ? ""
                    : "trim or ");
}

void internal_mark_topic(struct plan *p, struct slice name, struct slice id)
{
    struct slice team = view_internal_topic(p->v, name).team;
    if (team.n == 0)
        return;
    struct row r = topic_state_row(id, TOPIC_STATE_INTERNAL_TEAM, arena_copy(&p->arena, team));
    facts_put_any(&p->facts, &r);
}
