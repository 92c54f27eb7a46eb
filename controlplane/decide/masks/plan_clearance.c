/* Only administrators decide who sees personal data: a team that could clear its own members would
 * have clearance by ownership. */
#include "decide/masks/plan_personal.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"

void clearance_ask(struct plan *p, enum document_kind kind, struct slice name, const char *what)
{
    if (!p->r->owner_checked)
        return;
    if (plan_token_team(p).n) {
        plan_violation(p, -1, VIOLATION_ACCESS_DENIED, "",
                       "a team's token cannot change who sees personal data, so a member must "
                       "apply this: %s",
                       what);
        return;
    }
    plan_impact(p, IMPACT_NEEDS_CONSENT, kind, name, -1,
                "it affects who sees personal data: this change waits for an administrator");
    waiting_need(p, &(struct need){.kind = kind, .name = name, .what = what});
}

static bool grant_names_team(struct plan *p, const struct grant *g, struct slice team)
{
    const char *principal = arena_printf(&p->arena, "team:%.*s", SLICE_FMT(team));
    for (size_t i = 0; i < g->principals.n; i++)
        if (slice_eq_str(g->principals.item[i], principal) ||
            slice_eq_str(g->principals.item[i], "*"))
            return true;
    return false;
}

/* Clearing a team also sends the data to whoever receives its webhooks. */
static void tell_cleared_webhooks(struct plan *p, const struct grant *g)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &from);
    (void)work_spend(p->work, n * (WORK_LOOKUP + g->topics.n * WORK_COMPARISON));
    for (size_t i = from; i < from + n && g->hosts.n == 0; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        const struct webhook *w = &d->webhook;
        const struct view_topic *t = view_topic_live(p->v, w->topic);
        const struct view_topic *origin = view_mask_origin(p->v, t);
        if (origin && access_grants_clearance(g, view_topic_name(origin)) &&
            grant_names_team(p, g, w->team) && !view_team_is_cleared(p->v, w->team, t) &&
            viewer_sees_document(plan_viewer(p), d) != VISIBLE_NOT)
            plan_impact(p, IMPACT_PERSONAL_CLEARS, DOCUMENT_GRANT, g->name, -1,
                        "the webhook %.*s begins to deliver the personal data of %.*s unmasked, "
                        "unless another Grant denies that",
                        SLICE_FMT(w->name), SLICE_FMT(w->topic));
    }
}

void clearance_report_grant(struct plan *p, const struct grant *was, const struct grant *now)
{
    bool cleared = was && was->personal && !was->deny, clears = now && now->personal && !now->deny;
    bool denies = now && now->personal && now->deny;
    struct slice name = now ? now->name : was->name;
    if (clears)
        plan_impact(p, IMPACT_PERSONAL_CLEARS, DOCUMENT_GRANT, name, -1,
                    "its principals see the personal data of its topics unmasked");
    else if (cleared || denies)
        plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_GRANT, name, -1,
                    "its principals get masked records%s",
                    denies ? "" : ", unless another Grant clears them");
    if (clears)
        tell_cleared_webhooks(p, now);
}

static bool has_other_member(const struct team *t, const struct team *than)
{
    for (size_t i = 0; i < t->members.n; i++)
        if (!team_has_member(than, t->members.item[i]))
            return true;
    return false;
}

void clearance_report_team(struct plan *p, const struct team *was, const struct team *now)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    if (!was)
        return; /* only administrators create teams */
    struct slice principal = slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(was->name)));
    (void)work_spend(p->work, n * 2 * WORK_COMPARISON);
    bool joins = now && has_other_member(now, was), leaves = has_other_member(was, now);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        for (size_t k = 0; g->personal && (g->deny ? leaves : joins) && k < g->principals.n; k++) {
            if (!slice_eq(g->principals.item[k], principal))
                continue;
            const char *what = g->deny ? "members leave a team that is denied clearance"
                                       : "new members get the team's clearance";
            plan_impact(p, IMPACT_PERSONAL_CLEARS, DOCUMENT_TEAM, was->name, -1,
                        "%s for personal data", what);
            return;
        }
    }
}

void clearance_tell_filter(struct plan *p, const struct webhook *w, const struct contract *k,
                           const struct view_mask *mask)
{
    if (webhook_filter_is_masked(w, k, mask))
        plan_impact(p, WARNING_PERSONAL_FILTER, DOCUMENT_WEBHOOK, w->name, -1,
                    "its filter tests masked data, so it delivers nothing until a Grant with "
                    "personal: true names team:%.*s, or the filter changes",
                    SLICE_FMT(w->team));
}

void clearance_tell_lost(struct plan *p, const struct access_rules *rules, const struct webhook *w)
{
    const struct view_topic *t = view_topic_live(p->v, w->topic);
    const struct view_topic *origin = view_mask_origin(p->v, t);
    if (!origin || !view_team_is_cleared(p->v, w->team, t))
        return;
    const struct access_question q = {
        .principal = slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(w->team))),
        .rules = rules,
        .view = p->v};
    if (view_is_cleared_api(&q, t))
        return;
    struct view_mask *mask = view_mask_open(p->v, origin);
    clearance_tell_filter(p, w, origin->contract, mask);
    view_mask_close(mask);
}

void clearance_report_webhook(struct plan *p, const struct webhook *w)
{
    const struct view_topic *t = view_topic_live(p->v, w->topic);
    const struct view_topic *origin = view_mask_origin(p->v, t);
    if (!origin || !p->v->access || view_team_is_cleared(p->v, w->team, t))
        return;
    struct view_mask *mask = view_mask_open(p->v, origin);
    plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_WEBHOOK, w->name, -1,
                "it delivers masked records, unless a Grant with personal: true names team:%.*s",
                SLICE_FMT(w->team));
    clearance_tell_filter(p, w, origin->contract, mask);
    view_mask_close(mask);
}
