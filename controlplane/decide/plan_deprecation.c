#include "decide/plan_steps.h"

#include "catalogue/readers/topic_uses.h"
#include "decide/access/owners.h"
#include "decide/plan_caller.h"
#include "policy/deprecation.h"

enum { DEPRECATED_USERS_MAX = 50, DEPRECATED_NEW_USES_MAX = 20 }; /* listed for one document */

/* The topic's contract after the plan. NULL if it has none, or if the caller may not see it. */
static const struct contract *visible_contract_after(struct plan *p, struct slice topic)
{
    const struct request_document *d = plan_document(p, DOCUMENT_TOPIC, topic);
    if (d)
        return &d->document->topic;
    const struct view_topic *t = view_topic_live(p->v, topic);
    return t && !plan_goes(p, DOCUMENT_TOPIC, topic) && plan_shows_topic(p, topic) ? t->contract
                                                                                   : NULL;
}

/* A hidden successor gets the same warning as a missing one. */
static void tell_successor(struct plan *p, const struct contract *k)
{
    struct slice name = k->deprecated.successor;
    if (name.n == 0)
        return;
    const struct contract *next = visible_contract_after(p, name);
    if (contract_is_deprecated(next))
        plan_impact(p, WARNING_DEPRECATED_SUCCESSOR, DOCUMENT_TOPIC, k->name, -1,
                    "the successor %.*s is itself %s", SLICE_FMT(name),
                    deprecation_text(next, &p->arena));
    else if (!next && !(plan_has(p, DOCUMENT_TOPIC, name) && plan_shows_topic(p, name)))
        plan_impact(p, WARNING_DEPRECATED_SUCCESSOR, DOCUMENT_TOPIC, k->name, -1,
                    "the successor %.*s does not exist, or you may not view it", SLICE_FMT(name));
}

/* Uses that the request adds are reported with their own documents. */
static void tell_remaining_users(struct plan *p, struct slice topic)
{
    size_t listed = 0, hidden = 0;
    (void)work_spend(p->work, p->v->documents_n * WORK_LOOKUP);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        struct topic_use use;
        if (!topic_use_find(d, topic, &use) || plan_goes(p, d->kind, d->name))
            continue;
        const struct request_document *after = plan_document(p, d->kind, d->name);
        if (!viewer_sees_user(plan_viewer(p), d))
            hidden++;
        else if ((!after || topic_use_find(after->document, topic, &use)) &&
                 plan_lists(p, IMPACT_DEPRECATED_USER, topic, &listed, DEPRECATED_USERS_MAX))
            plan_impact(p, IMPACT_DEPRECATED_USER, DOCUMENT_TOPIC, topic, -1, "%s",
                        topic_use_text(after ? after->document : d, &use, &p->arena));
    }
    if (hidden > 0)
        plan_impact(p, IMPACT_DEPRECATED_USER, DOCUMENT_TOPIC, topic, -1,
                    "it is used by %zu document%s that you may not view", hidden,
                    hidden == 1 ? "" : "s");
}

static void tell_deprecated_topic(struct plan *p, const struct contract *k)
{
    plan_impact(p, IMPACT_TOPIC_DEPRECATED, DOCUMENT_TOPIC, k->name, -1, "the topic is %s; %s",
                deprecation_text(k, &p->arena),
                contract_is_past_sunset(k, p->r->now_ms)
                    ? "its sunset has passed, but it works until it is deleted"
                    : "it works until it is deleted");
    tell_successor(p, k);
    if (viewer_sees_topic(plan_viewer(p), k->name))
        tell_remaining_users(p, k->name);
}

/* Did the document already use all topics of the pattern in this way? */
static bool had_use(const struct view_document *old, const struct topic_use *use)
{
    struct topic_use was;
    for (size_t at = 0; old && topic_use_next(old->document, &at, &was);)
        if (access_pattern_fits(was.pattern, use->pattern) && (was.writes || !use->writes) &&
            (was.reads || !use->reads))
            return true;
    return false;
}

struct new_uses {
    struct plan *p;
    const struct document *now;
    const struct view_document *old; /* NULL: the document is new */
    size_t listed;
};

static void tell_new_use(struct new_uses *u, const struct topic_use *use, struct slice topic)
{
    struct plan *p = u->p;
    const struct contract *k = visible_contract_after(p, topic);
    if (!contract_is_deprecated(k) ||
        had_use(u->old, &(struct topic_use){topic, use->writes, use->reads}) ||
        !plan_lists(p, IMPACT_DEPRECATED_NEW_USE, topic, &u->listed, DEPRECATED_NEW_USES_MAX))
        return;
    plan_impact(p, IMPACT_DEPRECATED_NEW_USE, u->now->kind, u->now->name, -1,
                "the topic %.*s is %s, and %s", SLICE_FMT(topic), deprecation_text(k, &p->arena),
                topic_use_text(u->now, use, &p->arena));
}

static void tell_new_uses_by_prefix(struct new_uses *u, const struct topic_use *use)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(u->p, u->p->v, use->pattern, &at));)
        if (contract_is_deprecated(t->contract))
            tell_new_use(u, use, t->name);
}

void plan_tell_deprecations(struct plan *p, const struct document *d)
{
    if (d->kind == DOCUMENT_TOPIC) {
        if (contract_is_deprecated(&d->topic))
            tell_deprecated_topic(p, &d->topic);
        return;
    }
    struct new_uses u = {.p = p, .now = d, .old = view_document_by_name(p->v, d->kind, d->name)};
    struct topic_use use;
    for (size_t at = 0; topic_use_next(d, &at, &use);) {
        if (!topic_use_is_by_prefix(&use))
            tell_new_use(&u, &use, use.pattern);
        else if (!had_use(u.old, &use))
            tell_new_uses_by_prefix(&u, &use);
    }
}
