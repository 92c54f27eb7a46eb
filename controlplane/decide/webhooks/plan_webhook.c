/* Plans a Webhook document. */
#include "access/rules.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/access/approval.h"
#include "decide/links/plan_link.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "decide/webhooks/decide_webhook.h"
#include "policy/name_list.h"
#include "policy/webhooks/webhook_condition.h"

/* The caller chooses where the records go, so a deny that applies to the caller counts too. */
static bool is_denied_to_caller(struct plan *p, struct slice topic)
{
    struct access_question q = plan_viewer(p)->caller;
    struct access_answer answer;
    q.need = (struct access_need){ACCESS_READ, ACCESS_TOPIC};
    q.name = topic;
    if (plan_token_team(p).n) /* it reads nothing itself, but applies its team's webhooks */
        q.bounds = NULL;
    access_decide(&q, &answer);
    return !answer.allowed && answer.why != ACCESS_BY_NOTHING;
}

static void check_topic(struct plan *p, int index, const struct webhook *w)
{
    const struct view_topic *t = view_topic_live(p->v, w->topic);
    const struct request_document *new = plan_document(p, DOCUMENT_TOPIC, w->topic);
    if (!new && (!plan_has(p, DOCUMENT_TOPIC, w->topic) || !plan_shows_topic(p, w->topic))) {
        if (!p->c->topics_may_exist)
            plan_violation(p, index, VIOLATION_REFERENCE_TOPIC_UNKNOWN, "/topic",
                           "there is no topic %.*s, or you may not view it", SLICE_FMT(w->topic));
        return;
    }
    if (t && (t->internal || view_is_object_store(t))) {
        plan_violation(p, index, VIOLATION_VALUE_INVALID, "/topic", "%.*s is an internal topic",
                       SLICE_FMT(w->topic));
        return;
    }
    if (is_denied_to_caller(p, w->topic)) {
        plan_violation(p, index, VIOLATION_ACCESS_DENIED, "/topic",
                       "you are denied the permission to read %.*s", SLICE_FMT(w->topic));
        return;
    }
    const struct contract *k = new ? &new->document->topic : t ? t->contract : NULL;
    /* A Grant may be part of the same change, so this is not a violation. */
    if (!(new &&slice_eq(k->team, w->team)) && !view_team_may_read(p->v, w->team, w->topic))
        plan_impact(p, IMPACT_WEBHOOK_BLOCKED, DOCUMENT_WEBHOOK, w->name, -1,
                    "delivers nothing until a Grant lets team:%.*s read %.*s", SLICE_FMT(w->team),
                    SLICE_FMT(w->topic));
    if (w->retry.n > 0 && !webhook_has_retry(w, k) && (k || (t && view_is_derived(t))))
        plan_violation(p, index, VIOLATION_VALUE_INVALID, "/retry",
                       "%.*s cannot have dead letters of its own: remove retry",
                       SLICE_FMT(w->topic));
    else if (w->retry.n > 0 && !webhook_has_retry(w, k))
        plan_violation(p, index, VIOLATION_VALUE_INVALID, "/retry",
                       "retry needs a topic that can have dead letters: give %.*s a contract",
                       SLICE_FMT(w->topic));
    if (webhook_has_retry(w, k))
        plan_tell_webhook_retention(p, w, k);
    if (!webhook_attempts_are_limited(w, k))
        plan_impact(p, IMPACT_WEBHOOK_NO_DEAD_LETTERS, DOCUMENT_WEBHOOK, w->name, -1,
                    "%.*s has no contract with retry, so a record that fails is retried "
                    "indefinitely",
                    SLICE_FMT(w->topic));
}

static void tell_former_topic(struct plan *p, const struct webhook *old, const struct webhook *w)
{
    if (!slice_eq(old->topic, w->topic) && plan_has(p, DOCUMENT_TOPIC, old->topic))
        plan_impact(
            p, IMPACT_WEBHOOK_TOPIC, DOCUMENT_WEBHOOK, w->name, -1,
            "it no longer delivers the records of %.*s that are unread, wait for a retry or "
            "are dead letters, and no alarm reports their loss; to deliver them, let it "
            "finish first",
            SLICE_FMT(old->topic));
}

/* A condition that the webhook has already, here, in a backup or at another site, keeps its
 * meaning. */
static void check_conditions(struct plan *p, int index, const struct webhook *w,
                             const struct view_document *old)
{
    if (p->r->kind != REQUEST_APPLY || p->v->restore != RESTORE_NONE)
        return;
    for (size_t i = 0; i < w->filter.values.n; i++) {
        struct slice text = w->filter.values.item[i];
        struct webhook_condition c;
        if (!webhook_condition_split(text, &c) || !webhook_condition_has_other_operator(c) ||
            (old && name_list_has(old->document->webhook.filter.values, text)))
            continue;
        plan_violation(p, index, VIOLATION_VALUE_INVALID,
                       arena_printf(&p->arena, "/filter/where/%zu", i),
                       "POINTER=TEXT tests only for equality, as in /status=paid; make other "
                       "comparisons in the receiver");
    }
}

/* The start is the end of the log here, which can be far below the source's. */
static void tell_start(struct plan *p, const struct webhook *w)
{
    if (!w->from_earliest && link_will_copy(p->v, w->topic))
        plan_impact(p, IMPACT_LINK_WEBHOOK, DOCUMENT_WEBHOOK, w->name, -1,
                    "it also delivers old records of %.*s that the link has not copied yet; to "
                    "skip them, create it when writ link status shows no lag",
                    SLICE_FMT(w->topic));
}

void plan_webhook(struct plan *p, int index, const struct document *d)
{
    const struct webhook *w = &d->webhook;
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_WEBHOOK, d->name);
    if (!plan_put_document(p, d))
        return;
    plan_check_team(p, index, w->team);
    bool is_transferred = old && !slice_eq(old->document->webhook.team, w->team);
    if (is_transferred)
        plan_owner(p, index, old->document->webhook.team);
    plan_owner(p, index, w->team);
    check_topic(p, index, w);
    check_conditions(p, index, w, old);
    clearance_report_webhook(p, w);
    approval_note(p, old ? old->document : NULL, d);
    plan_check_webhook_filter(p, index, "/filter/where", w);
    if (!old || !slice_eq(old->document->webhook.topic, w->topic))
        tell_start(p, w);
    if (old)
        tell_former_topic(p, &old->document->webhook, w);
    if (old && old->document->webhook.ordered && !w->ordered &&
        slice_eq(old->document->webhook.topic, w->topic))
        plan_impact(p, IMPACT_WEBHOOK_ORDERING, DOCUMENT_WEBHOOK, w->name, -1,
                    "if its group began with ordering: key, records still wait for their key; to "
                    "end that, delete the webhook and the group " WEBHOOK_GROUP_PREFIX
                    "%.*s, and create the webhook again",
                    SLICE_FMT(w->name));
    plan_note_policies_checked(p);
    enum destination_verdict verdict = plan_webhook_verdict(p->policy, p->policies_n, w);
    if (verdict != DESTINATION_ALLOWED)
        plan_violation(p, index, VIOLATION_POLICY_WEBHOOKS, "/url", "the destination %s",
                       destination_explain(verdict));
    plan_webhook_state(p, w, old);
    if (!old && plan_count(p, DOCUMENT_WEBHOOK) > WEBHOOKS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_WEBHOOKS, "", "more than %d webhooks",
                       WEBHOOKS_MAX);
}

/* A Grant may change, or the topic may go to another team. */
void plan_tell_denied_webhooks(struct plan *p)
{
    size_t from = 0, n = p->v->access && (p->grants_narrowed || p->updated > 0)
                             ? view_documents_of(p->v, DOCUMENT_WEBHOOK, &from)
                             : 0;
    if (n == 0)
        return;
    struct access_rules *rules =
        p->grants_narrowed ? plan_access_rules(p) : access_ref(p->v->access);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        const struct request_document *now = plan_document(p, DOCUMENT_WEBHOOK, d->name);
        const struct webhook *w = now ? &now->document->webhook : &d->webhook;
        const struct view_topic *t = view_topic_live(p->v, w->topic);
        if (!t || plan_goes(p, DOCUMENT_WEBHOOK, w->name))
            continue;
        const struct request_document *topic =
            plan_document(p, DOCUMENT_TOPIC, view_is_derived(t) ? t->parent.topic : t->name);
        struct slice owner = topic ? topic->document->topic.team : view_topic_team(p->v, t);
        if (!now && viewer_sees_document(plan_viewer(p), d) == VISIBLE_NOT)
            continue;
        clearance_tell_lost(p, rules, w);
        if (!view_team_would_read(p->v, rules, owner, w->team, w->topic) &&
            view_team_may_read(p->v, w->team, w->topic))
            plan_impact(p, IMPACT_WEBHOOK_BLOCKED, DOCUMENT_WEBHOOK, w->name, -1,
                        "stops delivering, because team:%.*s may no longer read %.*s",
                        SLICE_FMT(w->team), SLICE_FMT(w->topic));
    }
    access_unref(rules);
}
