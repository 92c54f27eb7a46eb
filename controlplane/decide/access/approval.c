/* The rule: a gain needs the approval of whoever owns what is gained. That is a team for its
 * topics, groups, transactional IDs and kinds of pseudonym, and an administrator for clearance, for
 * an administrator's deny and for names that no team owns. An administrator counts as every owner.
 */
#include "decide/access/approval.h"

#include "catalogue/access/authors.h"
#include "catalogue/access/tokens.h"
#include "decide/access/owners.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"

static bool is_first_need(struct plan *p, const char *what)
{
    return marks_add(&p->marks, MARK_NEED, slice_str(what));
}

static bool require_for_clearance(struct plan *p, const struct access_shift *s, const char *what)
{
    if (is_first_need(p, what))
        clearance_ask(p, s->change->kind, s->change->name, what);
    return true;
}

/* ---- Grants and Producers ---- */

/* With its login, or with one of its tokens. */
static bool can_run_cluster(const struct view *v, struct slice principal)
{
    struct access_question q = {.principal = principal, .rules = v->access};
    if (access_runs_cluster(&q) || access_administers(v->access, principal))
        return true;
    for (size_t i = 0; i < v->tokens_n; i++) {
        const struct access_bounds role = {.role = v->token[i].bounds.role};
        q.bounds = &role;
        if (slice_eq(v->token[i].principal, principal) && access_runs_cluster(&q))
            return true;
    }
    return false;
}

static bool a_member_runs_cluster(const struct view *v, struct slice holder)
{
    const struct view_document *d =
        slice_take(&holder, "team:") ? view_document_by_name(v, DOCUMENT_TEAM, holder) : NULL;
    for (size_t i = 0; d && i < d->document->team.members.n; i++)
        if (can_run_cluster(v, d->document->team.members.item[i]))
            return true;
    return false;
}

/* Does the holder include somebody who runs the cluster? Many items have the same holder. */
static bool holder_runs_cluster(struct plan *p, struct slice holder)
{
    if (marks_add(&p->marks, MARK_HOLDER_KNOWN, holder) &&
        (can_run_cluster(p->v, holder) || a_member_runs_cluster(p->v, holder)))
        (void)marks_add(&p->marks, MARK_HOLDER_RUNS, holder);
    return marks_have(&p->marks, MARK_HOLDER_RUNS, holder);
}

/* The cluster does not know who is in an issuer's group, so that counts, as does everybody. */
static bool may_include_cluster_runners(struct plan *p, const struct access_shift *s)
{
    return s->holder_kind == HOLDER_ISSUER_GROUP ||
           (s->holder_kind == HOLDER_PRINCIPAL &&
            (slice_eq_str(s->holder, "*") || holder_runs_cluster(p, s->holder)));
}

/* Their roles let them read every topic, but a backup or standby also needs clearance. Its
 * holder may give that up. */
static bool decide_lost(struct plan *p, const struct access_shift *s)
{
    bool is_own = s->holder_kind == HOLDER_PRINCIPAL && !slice_eq_str(s->holder, "*") &&
                  owners_has_principal(p, s->holder);
    return s->operations & SHIFT_UNMASKED && p->v->access && !is_own &&
           may_include_cluster_runners(p, s) &&
           require_for_clearance(p, s,
                                 arena_printf(&p->arena,
                                              "Grant %.*s: the change ends clearance that an "
                                              "administrator, backup or standby can need",
                                              SLICE_FMT(s->change->name)));
}

/* The impact `opens` covers only the topics that are new in a Producer. */
static void report_new_writer(struct plan *p, const struct access_shift *s)
{
    const struct document_change *c = s->change;
    if (c->kind == DOCUMENT_PRODUCER && c->was &&
        view_producer_granted(&c->was->producer, s->name) &&
        is_first_need(p, arena_printf(&p->arena, "writer %.*s", SLICE_FMT(c->name))))
        plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                    "it gives a further writer access to %.*s: this change waits for approval",
                    SLICE_FMT(s->name));
}

static bool decide_allowed(struct plan *p, const struct access_shift *s)
{
    if (s->direction != SHIFT_GAINS)
        return s->direction == SHIFT_LOSES && decide_lost(p, s);
    bool waits = s->operations & SHIFT_UNMASKED &&
                 require_for_clearance(p, s,
                                       arena_printf(&p->arena,
                                                    "Grant %.*s gives clearance for personal data",
                                                    SLICE_FMT(s->change->name)));
    if (!approval_require_owners(p, s))
        return waits;
    report_new_writer(p, s);
    return true;
}

/* One whose author is unknown counts too. */
static bool is_deny_of_administrator(const struct view *v, struct slice name)
{
    const struct view_document *d = name.n ? view_document_by_name(v, DOCUMENT_GRANT, name) : NULL;
    return d && d->document->grant.deny && v->access && !view_is_by_team(v, DOCUMENT_GRANT, name);
}

static void require_for_ended_deny(struct plan *p, const struct access_shift *s)
{
    const struct document_change *c = s->change;
    const char *what = arena_printf(
        &p->arena, "%s %.*s %s", document_kind_name(c->kind), SLICE_FMT(c->name),
        c->kind == DOCUMENT_TEAM ? "loses a member, for whom an administrator's deny ends"
                                 : "ends an administrator's deny");
    if (!is_first_need(p, what))
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                "it ends an administrator's deny: this change waits for an administrator");
    p->marks.pending_note = "only an administrator can end an administrator's deny, and every deny "
                            "from before release 0.7.0 counts as one";
    waiting_need(p, &(struct need){.kind = c->kind, .name = c->name, .what = what});
}

/* What a team adds to an administrator's deny applies also to those who run the cluster. */
static bool may_deny_administrators(struct plan *p, const struct access_shift *s)
{
    return is_deny_of_administrator(p->v, s->rule->name) && may_include_cluster_runners(p, s);
}

static void require_for_wider_deny(struct plan *p, struct slice name)
{
    const char *what = arena_printf(
        &p->arena, "Grant %.*s extends an administrator's deny to administrators", SLICE_FMT(name));
    if (!is_first_need(p, what))
        return;
    p->marks.pending_note = "a deny with another name would spare administrators, and not wait";
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_GRANT, name, -1,
                "it can deny access to administrators, so it waits for one; %s",
                p->marks.pending_note);
    waiting_need(p, &(struct need){.kind = DOCUMENT_GRANT, .name = name, .what = what});
}

static bool decide_denied(struct plan *p, const struct access_shift *s)
{
    if (s->direction == SHIFT_LOSES && may_deny_administrators(p, s)) {
        require_for_wider_deny(p, s->rule->name);
        return true;
    }
    if (s->direction == SHIFT_LOSES)
        return approval_require_owners(p, s);
    if (is_deny_of_administrator(p->v, s->other))
        return false;
    if (s->operations & SHIFT_UNMASKED)
        return require_for_clearance(
            p, s,
            arena_printf(&p->arena, "Grant %.*s denies clearance for personal data until now",
                         SLICE_FMT(s->change->name)));
    if (is_deny_of_administrator(p->v, s->rule->name)) {
        require_for_ended_deny(p, s);
        return true;
    }
    /* If the Grant itself changes, its owners are asked for that. */
    return s->change->kind == DOCUMENT_TEAM && approval_require_owners(p, s);
}

/* ---- teams, webhooks and pseudonyms ---- */

static bool decide_membership(struct plan *p, const struct access_shift *s)
{
    return s->operations & SHIFT_UNMASKED && s->change->was &&
           require_for_clearance(
               p, s,
               arena_printf(&p->arena, "Team %.*s: %s for personal data", SLICE_FMT(s->name),
                            s->direction == SHIFT_GAINS
                                ? "new members get the team's clearance"
                                : "members leave a team that is denied clearance"));
}

/* A member can lack the team's clearance because of a deny, or the bounds of a token. */
static bool requester_is_cleared(struct plan *p, struct slice topic)
{
    return !p->r->owner_checked || !p->v->access ||
           access_clearance_on(&plan_viewer(p)->caller, topic).allowed;
}

/* Personal data goes only to a receiver that somebody with clearance has chosen or accepted,
 * whether the webhook or the mask comes first. */
static bool decide_delivery(struct plan *p, const struct access_shift *s)
{
    if (!(s->operations & SHIFT_UNMASKED) || requester_is_cleared(p, s->name) ||
        (s->change->kind == DOCUMENT_TOPIC && !view_is_by_team(p->v, DOCUMENT_WEBHOOK, s->holder)))
        return false;
    (void)marks_add(&p->marks, MARK_WEBHOOK_APPROVED, s->holder);
    return require_for_clearance(p, s,
                                 arena_printf(&p->arena,
                                              "Webhook %.*s delivers the personal data of %.*s",
                                              SLICE_FMT(s->holder), SLICE_FMT(s->name)));
}

static void note_webhook_author(struct plan *p, const struct document_change *c)
{
    approval_note_author(p, c->now ? c->now : c->was,
                         c->now && !requester_is_cleared(p, c->now->webhook.topic) &&
                             !marks_have(&p->marks, MARK_WEBHOOK_APPROVED, c->name));
}

static bool decide_pseudonyms(struct plan *p, const struct access_shift *s)
{
    const struct document_change *c = s->change;
    bool waits = false;
    for (size_t i = 0; p->v->access && i < s->sharers.n; i++) {
        const struct slice team = s->sharers.item[i];
        if (owners_has_team(p, team))
            continue;
        waits = true;
        waiting_need(p, &(struct need){
                            .kind = c->kind,
                            .name = c->name,
                            .team = team,
                            .what = arena_printf(&p->arena,
                                                 "Topic %.*s lets the teams %.*s and %.*s compute "
                                                 "each other's pseudonyms of the kind %.*s",
                                                 SLICE_FMT(c->name), SLICE_FMT(c->now->topic.team),
                                                 SLICE_FMT(team), SLICE_FMT(s->name)),
                            .is_collected = true});
    }
    if (!waits)
        return false;
    p->marks.pending_note =
        arena_printf(&p->arena, "%s can then compute your pseudonyms of the kind %.*s",
                     approval_teams_text(&p->arena, s->sharers), SLICE_FMT(s->name));
    plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                "this change waits for each team that uses the kind, and %s; to keep them apart, "
                "choose another kind",
                p->marks.pending_note);
    return true;
}

/* ---- the request ---- */

/* Returns whether the item needs approval. */
static bool decide_shift(struct plan *p, const struct access_shift *s)
{
    switch (s->cause) {
    case CAUSE_ALLOW:
        return decide_allowed(p, s);
    case CAUSE_DENY:
        return decide_denied(p, s);
    case CAUSE_MEMBERSHIP:
        return decide_membership(p, s);
    case CAUSE_DELIVERY:
        return decide_delivery(p, s);
    case CAUSE_PSEUDONYMS:
        return decide_pseudonyms(p, s);
    case CAUSE_CLEARANCE:
    case CAUSE_OWNERSHIP: /* plan_owner requires a member of both teams */
        break;
    }
    return false;
}

/* Only its holder can rely on an approved prefix. For anybody else, a second Grant would be a way
 * to prolong the access of others, and to learn of Grants that are hidden. */
static void ignore_prefixes_of_others(const struct plan *p, struct access_difference *d)
{
    for (size_t i = 0; i < d->n; i++) {
        struct access_shift *s = &d->item[i];
        if (s->cause != CAUSE_ALLOW || s->rule != s->change->now ||
            (s->holder_kind == HOLDER_PRINCIPAL && owners_has_principal(p, s->holder)))
            continue;
        s->direction = SHIFT_GAINS;
        s->other = SLICE_NULL;
    }
}

/* The items of documents come first, in the order of the changes. */
static void decide_replaced_grants(struct plan *p, const struct access_difference *d, bool *waits)
{
    for (size_t i = 0, from = 0, to = 0; i < p->marks.changed_n; i++, from = to) {
        const struct document_change *c = &p->marks.changed[i];
        if (c->kind == DOCUMENT_TEAM || c->kind == DOCUMENT_TOPIC)
            continue;
        while (to < d->n && d->item[to].change == c)
            to++;
        if (c->kind != DOCUMENT_GRANT || !c->was || !c->now ||
            !approval_require_former_owners(p, c, to > from ? &d->item[from] : NULL, to - from))
            continue;
        for (size_t k = from; k < to; k++)
            waits[k] = true;
    }
}

void approval_settle(struct plan *p)
{
    const struct access_transition t = {p->v, p->marks.changed, p->marks.changed_n,
                                        p->documents.seed};
    struct access_difference d = {0};
    if (t.changes_n == 0 || p->out->code != ERR_OK)
        return;
    access_difference(&t, &d);
    bool *waits = arena_zalloc(&p->arena, d.n + 1, sizeof *waits);
    if (p->r->owner_checked) {
        ignore_prefixes_of_others(p, &d);
        decide_replaced_grants(p, &d, waits);
        for (size_t i = 0; i < d.n; i++)
            waits[i] |= decide_shift(p, &d.item[i]);
    }
    for (size_t i = 0; i < t.changes_n; i++)
        if (t.change[i].kind == DOCUMENT_WEBHOOK)
            note_webhook_author(p, &t.change[i]);
    p->marks.difference = arena_alloc(&p->arena, sizeof d);
    *p->marks.difference = d;
    p->marks.difference_waits = waits;
}
