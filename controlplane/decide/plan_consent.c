/* Finds changes that one person cannot make alone, because they lose records where a policy
 * requires a second person (deletion.approval). Such a change waits for approval (plan_waiting.h).
 * Also reports the impacts of a Grant or Producer on other teams. */
#include "decide/plan_consent.h"

#include "catalogue/access/authors.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"
#include "decide/access/owners.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "decide/plan_waiting.h"
#include "policy/access/approval.h"
#include "policy/access/ownership.h"

/* Uses the stricter of the current and new policies, so that a request cannot exempt itself. */
static int32_t approval_for(struct plan *p, struct slice topic)
{
    int32_t was = policy_resolve(p->v->policy, p->v->policies_n, topic).deletion_approval;
    int32_t now = policy_resolve(p->policy, p->policies_n, topic).deletion_approval;
    plan_note_policies_checked(p);
    if (view_internal_topic(p->v, topic).team.n > 0) /* its application may delete it at any time */
        return 0;
    return was > now ? was : now;
}

bool consent_for_loss(struct plan *p, struct slice topic)
{
    return approval_for(p, topic) >= APPROVAL_SECOND;
}

static void ask_second(struct plan *p, const struct need *n)
{
    if (plan_by_developer(p))
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, n->kind, n->name, -1,
                "a policy requires a second person: this change waits for approval");
    waiting_need(p, n);
}

void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what)
{
    struct slice name = view_topic_name(t);
    int32_t approval = approval_for(p, name);
    if (approval >= APPROVAL_SECOND)
        ask_second(p,
                   &(struct need){.kind = DOCUMENT_TOPIC,
                                  .name = name,
                                  .team = t->contract ? t->contract->team : SLICE_NULL,
                                  .topic = t,
                                  .what = arena_printf(&p->arena, "%s %.*s", what, SLICE_FMT(name)),
                                  .strict = approval == APPROVAL_INDEPENDENT});
}

/* Does any topic, including a soft-deleted one, have this prefix? */
static bool has_topics(const struct view *v, struct slice prefix)
{
    size_t first = view_topic_find(v, prefix);
    bool found = first < v->topics_n && slice_starts(view_topic_at(v, first)->name, prefix);
    for (size_t i = v->topics_n; i < v->topics_all_n && !found; i++)
        found = slice_starts(view_topic_name(view_topic_at(v, i)), prefix);
    return found;
}

/* Where a second person is required, weakening the protection of this policy's prefix needs
 * approval. */
static void ask_weakened(struct plan *p, const struct policy *at)
{
    struct policy was = policy_resolve(p->v->policy, p->v->policies_n, at->prefix);
    if (was.deletion_approval < APPROVAL_SECOND)
        return;
    struct policy now = policy_resolve(p->policy, p->policies_n, at->prefix);
    bool shorter = policy_deletion_grace_ms(&now, true) < policy_deletion_grace_ms(&was, true) ||
                   policy_deletion_grace_ms(&now, false) < policy_deletion_grace_ms(&was, false);
    bool weaker = now.deletion_approval < was.deletion_approval;
    if (!(weaker || shorter) || !has_topics(p->v, at->prefix))
        return;
    const char *what = now.deletion_approval < APPROVAL_SECOND
                           ? "remove the second-person requirement"
                       : weaker ? "no longer require an independent second person"
                                : "shorten the grace period";
    ask_second(p, &(struct need){.kind = DOCUMENT_POLICY,
                                 .name = at->name,
                                 .what = arena_printf(&p->arena, "%s for the topics %.*s*", what,
                                                      SLICE_FMT(at->prefix)),
                                 .strict = was.deletion_approval == APPROVAL_INDEPENDENT});
}

/* Where a second person is required, removing that requirement or shortening the grace period also
 * needs a second person. The rules for a name are those of its longest prefix among the old and new
 * policies, so checking these prefixes covers all names. */
void consent_ask_policies(struct plan *p)
{
    if (!p->policies_moved || p->out->violations.n)
        return;
    for (size_t i = 0; i < p->v->policies_n; i++)
        ask_weakened(p, p->v->policy[i]);
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct view_document *old =
            view_document_by_name(p->v, DOCUMENT_POLICY, p->policy[i]->name);
        if (!old || !slice_eq(old->document->policy.prefix, p->policy[i]->prefix))
            ask_weakened(p, p->policy[i]);
    }
}

struct opening {
    struct plan *p;
    enum document_kind kind;
    struct slice name, team; /* of the document */
    const struct name_list *was;
    const char *verb; /* "opens", or "closes" for a deny */
    bool denies;
};

static bool covered(const struct name_list *patterns, struct slice topic)
{
    for (size_t i = 0; patterns && i < patterns->n; i++)
        if (policy_grant_covers(patterns->item[i], topic))
            return true;
    return false;
}

static void report_opened_topic(const struct opening *o, struct slice pattern,
                                const struct view_topic *t)
{
    struct plan *p = o->p;
    struct slice team = view_topic_team(p->v, t);
    if (!o->denies && view_is_of_application(t)) /* only a deny has an effect on it */
        return;
    (void)work_spend(p->work, (o->was ? o->was->n : 0) * WORK_COMPARISON);
    if (!team.n || slice_eq(team, o->team) || covered(o->was, t->name))
        return;
    const char *hidden = owners_hidden_name(p, pattern, t);
    if (!hidden)
        plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1,
                    "%s %.*s, a topic of the team %.*s", o->verb, SLICE_FMT(t->name),
                    SLICE_FMT(team));
    else if (marks_add(&p->marks, MARK_HIDDEN_OPENING,
                       slice_str(arena_printf(&p->arena, "%d %.*s %s", o->kind, SLICE_FMT(o->name),
                                              hidden))))
        plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1, "%s %s",
                    o->verb, hidden);
}

static void report_opened_topics(const struct opening *o, const struct name_list *topics)
{
    struct plan *p = o->p;
    for (size_t i = 0; i < topics->n; i++) {
        struct slice pattern = topics->item[i], begin = pattern_stem(pattern);
        size_t at = 0;
        for (const struct view_topic *t; (t = owners_next_topic(p, p->v, pattern, &at));)
            report_opened_topic(o, pattern, t);
        if (pattern_is_prefix(pattern) && !covered(o->was, pattern) &&
            !owners_has_future_topics(p, pattern, o->team))
            plan_impact(p, o->denies ? IMPACT_CLOSES_LATER : IMPACT_OPENS_LATER, o->kind, o->name,
                        -1, "%s every future topic%s", o->verb,
                        begin.n ? arena_printf(&p->arena, " whose name begins with \"%.*s\"",
                                               SLICE_FMT(begin))
                                : "");
    }
}

void consent_report_producer(struct plan *p, const struct producer *was, const struct producer *now)
{
    report_opened_topics(&(struct opening){p, DOCUMENT_PRODUCER, now->name, now->team,
                                           was ? &was->topics : NULL, "opens", false},
                         &now->topics);
}

static void report_opened_names(const struct opening *o, const char *noun,
                                const struct name_list *names)
{
    struct plan *p = o->p;
    for (size_t i = 0; p->r->owner_checked && i < names->n; i++) {
        const struct team *t = owners_team_at(p->v, names->item[i], 0);
        for (size_t k = 1; t; t = owners_team_at(p->v, names->item[i], k++))
            if (!owners_has_team(p, t->name))
                plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1,
                            "%s %s of the team %.*s, named %.*s", o->verb, noun, SLICE_FMT(t->name),
                            SLICE_FMT(names->item[i]));
    }
}

void consent_report_grant(struct plan *p, const struct grant *g)
{
    const struct opening o = {.p = p,
                              .kind = DOCUMENT_GRANT,
                              .name = g->name,
                              .verb = g->deny ? "closes" : "opens",
                              .denies = g->deny};
    report_opened_topics(&o, &g->topics);
    if (!p->apply->requests_access)
        report_opened_names(&o, "groups", &g->groups);
    report_opened_names(&o, "transactional ids", &g->transactional_ids);
}

void consent_tell_new_team(struct plan *p, struct slice team)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    const struct team *former = team_of_name(p->v, team);
    for (size_t i = from; former && i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        const struct name_list lists[] = {view_grant_is_requested(p->v, g) ? (struct name_list){0}
                                                                           : g->groups,
                                          g->transactional_ids};
        (void)work_spend(p->work, (2 + lists[0].n + lists[1].n) * WORK_COMPARISON);
        bool reaches = false;
        for (size_t l = 0; l < sizeof lists / sizeof *lists; l++)
            for (size_t k = 0; k < lists[l].n; k++) {
                struct slice pattern = lists[l].item[k];
                reaches |= slice_starts(pattern, former->name) &&
                           (slice_starts(pattern, team) || policy_grant_covers(pattern, team));
            }
        if (reaches)
            plan_impact(p, IMPACT_TEAM_COVERED, DOCUMENT_TEAM, team, -1,
                        "the Grant %.*s covers groups or transactional ids that pass from the team "
                        "%.*s to this team",
                        SLICE_FMT(g->name), SLICE_FMT(former->name));
    }
}
