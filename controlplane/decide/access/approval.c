/* The rule: a gain needs the approval of whoever owns what is gained. That is a team for its
 * topics, groups, transactional IDs and kinds of pseudonym, and an administrator for clearance, for
 * an administrator's deny and for names that no team owns. An administrator counts as every owner.
 */
#include "decide/access/approval.h"

#include "base/check.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/tokens.h"
#include "decide/access/owners.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"

/* Many items can have the same need, which is reported once. */
static bool is_first_need(struct plan *p, const char *what)
{
    return marks_add(&p->marks, MARK_NEED, slice_str(what));
}

/* Only an administrator approves a change of clearance. */
static void require_for_clearance(struct plan *p, const struct access_item *s, const char *what)
{
    if (is_first_need(p, what))
        clearance_ask(p, s->change->kind, s->change->name, what);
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
    if (!slice_take(&holder, "team:"))
        return false;
    const struct view_document *d = view_document_by_name(v, DOCUMENT_TEAM, holder);
    for (size_t i = 0; d && i < d->document->team.members.n; i++)
        if (can_run_cluster(v, d->document->team.members.item[i]))
            return true;
    return false;
}

/* Does the holder include somebody who runs the cluster? Many items have the same holder. */
static bool holder_runs_cluster(struct plan *p, struct slice holder)
{
    ASSERT(p->v->access);
    if (marks_add(&p->marks, MARK_HOLDER_KNOWN, holder) &&
        (can_run_cluster(p->v, holder) || a_member_runs_cluster(p->v, holder)))
        (void)marks_add(&p->marks, MARK_HOLDER_RUNS, holder);
    return marks_have(&p->marks, MARK_HOLDER_RUNS, holder);
}

/* The cluster does not know who is in an issuer's group, so that counts, as does everybody. */
static bool may_include_cluster_runners(struct plan *p, const struct access_item *s)
{
    if (s->holder_kind == HOLDER_ISSUER_GROUP)
        return true;
    if (s->holder_kind != HOLDER_PRINCIPAL)
        return false;
    return slice_eq_str(s->holder, "*") || holder_runs_cluster(p, s->holder);
}

/* A loss needs no approval, unless those who run the cluster can lose clearance by it. Their roles
 * let them read every topic, but a backup or standby also needs clearance. Its holder may give that
 * up. */
static bool decide_lost(struct plan *p, const struct access_item *s)
{
    ASSERT(s->cause == CAUSE_ALLOW && s->direction == DIRECTION_LOSES);
    if (!(s->operations & OPERATION_UNMASKED) || !p->v->access)
        return false;
    ASSERT(s->change->kind == DOCUMENT_GRANT); /* a Producer gives no clearance */
    bool is_own = s->holder_kind == HOLDER_PRINCIPAL && !slice_eq_str(s->holder, "*") &&
                  owners_has_principal(p, s->holder);
    if (is_own || !may_include_cluster_runners(p, s))
        return false;
    const char *what = arena_printf(&p->arena,
                                    "Grant %.*s: the change ends clearance that an "
                                    "administrator, backup or standby can need",
                                    SLICE_FMT(s->change->name));
    require_for_clearance(p, s, what);
    return true;
}

/* The impact `opens` covers only the topics that are new in a Producer. */
static void report_new_writer(struct plan *p, const struct access_item *s)
{
    const struct document_change *c = s->change;
    if (c->kind == DOCUMENT_PRODUCER && c->was &&
        view_producer_granted(&c->was->producer, s->name) &&
        is_first_need(p, arena_printf(&p->arena, "writer %.*s", SLICE_FMT(c->name))))
        plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                    "it gives a further writer access to %.*s: this change waits for approval",
                    SLICE_FMT(s->name));
}

/* A new permission needs the owners of its name, and new clearance also needs an administrator. A
 * permission that another rule keeps needs nobody. */
static bool decide_allowed(struct plan *p, const struct access_item *s)
{
    ASSERT(s->cause == CAUSE_ALLOW && s->rule);
    if (s->direction == DIRECTION_KEEPS)
        return false;
    if (s->direction == DIRECTION_LOSES)
        return decide_lost(p, s);
    ASSERT(s->direction == DIRECTION_GAINS && s->rule == s->change->now);
    const bool gives_clearance = (s->operations & OPERATION_UNMASKED) != 0;
    if (gives_clearance) {
        const char *what = arena_printf(&p->arena, "Grant %.*s gives clearance for personal data",
                                        SLICE_FMT(s->change->name));
        require_for_clearance(p, s, what);
    }
    const bool needs_owners = approval_require_owners(p, s);
    if (needs_owners)
        report_new_writer(p, s);
    return gives_clearance || needs_owners;
}

/* A deny whose author is unknown counts too. `name` may be empty. */
static bool is_deny_of_administrator(const struct view *v, struct slice name)
{
    if (name.n == 0 || !v->access)
        return false;
    const struct view_document *d = view_document_by_name(v, DOCUMENT_GRANT, name);
    return d && d->document->grant.deny && !view_is_by_team(v, DOCUMENT_GRANT, name);
}

/* Only an administrator ends an administrator's deny, whether the Grant changes or a member leaves
 * the team that it names. */
static void require_for_ended_deny(struct plan *p, const struct access_item *s)
{
    ASSERT(s->change->kind == DOCUMENT_GRANT || s->change->kind == DOCUMENT_TEAM);
    const struct document_change *c = s->change;
    const char *what = arena_printf(
        &p->arena, "%s %.*s %s", document_kind_name(c->kind), SLICE_FMT(c->name),
        c->kind == DOCUMENT_TEAM ? "loses a member, for whom an administrator's deny ends"
                                 : "ends an administrator's deny");
    if (!is_first_need(p, what))
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                "it ends an administrator's deny: this change waits for an administrator");
    plan_set_pending_note(p,
                          "only an administrator can end an administrator's deny, and every deny "
                          "from before release 0.7.0 counts as one");
    waiting_need(p, &(struct need){.kind = c->kind, .name = c->name, .what = what});
}

/* What a team adds to an administrator's deny applies also to those who run the cluster. */
static bool may_deny_administrators(struct plan *p, const struct access_item *s)
{
    return is_deny_of_administrator(p->v, s->rule->name) && may_include_cluster_runners(p, s);
}

/* Only an administrator approves what can lock out those who run the cluster. */
static void require_for_wider_deny(struct plan *p, struct slice name)
{
    const char *what = arena_printf(
        &p->arena, "Grant %.*s extends an administrator's deny to administrators", SLICE_FMT(name));
    if (!is_first_need(p, what))
        return;
    plan_set_pending_note(p, "a deny with another name would spare administrators, and not wait");
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_GRANT, name, -1,
                "it can deny access to administrators, so it waits for one; %s", p->pending_note);
    waiting_need(p, &(struct need){.kind = DOCUMENT_GRANT, .name = name, .what = what});
}

/* A new deny needs the owners of its name, or an administrator if it can apply to one. */
static bool decide_begun_deny(struct plan *p, const struct access_item *s)
{
    ASSERT(s->direction == DIRECTION_LOSES && s->rule == s->change->now);
    if (!may_deny_administrators(p, s))
        return approval_require_owners(p, s);
    require_for_wider_deny(p, s->rule->name);
    return true;
}

/* The end of a deny is a gain. It needs nobody while an administrator's deny still has the same
 * effect. A team's deny is no such substitute, because its team can end it alone. */
static bool decide_ended_deny(struct plan *p, const struct access_item *s)
{
    ASSERT(s->direction == (s->other.n > 0 ? DIRECTION_KEEPS : DIRECTION_GAINS));
    if (is_deny_of_administrator(p->v, s->other))
        return false;
    if (s->operations & OPERATION_UNMASKED) {
        const char *what =
            arena_printf(&p->arena, "Grant %.*s denies clearance for personal data until now",
                         SLICE_FMT(s->change->name));
        require_for_clearance(p, s, what);
        return true;
    }
    if (is_deny_of_administrator(p->v, s->rule->name)) {
        require_for_ended_deny(p, s);
        return true;
    }
    /* If the Grant itself is replaced or deleted, its owners decide that as a whole. */
    if (s->change->kind != DOCUMENT_TEAM)
        return false;
    return approval_require_owners(p, s);
}

static bool decide_denied(struct plan *p, const struct access_item *s)
{
    ASSERT(s->cause == CAUSE_DENY);
    ASSERT(s->rule && s->rule->kind == DOCUMENT_GRANT && s->rule->grant.deny);
    if (s->direction == DIRECTION_LOSES)
        return decide_begun_deny(p, s);
    return decide_ended_deny(p, s);
}

/* ---- teams, webhooks and pseudonyms ---- */

/* An existing team chooses its own members, unless somebody can gain clearance by joining or
 * leaving it. */
static bool decide_membership(struct plan *p, const struct access_item *s)
{
    ASSERT(s->change->kind == DOCUMENT_TEAM);
    ASSERT(s->direction == DIRECTION_GAINS || s->direction == DIRECTION_LOSES);
    if (!(s->operations & OPERATION_UNMASKED) || !s->change->was)
        return false;
    const char *effect = "new members get the team's clearance";
    if (s->direction == DIRECTION_LOSES)
        effect = "members leave a team that is denied clearance";
    const char *what =
        arena_printf(&p->arena, "Team %.*s: %s for personal data", SLICE_FMT(s->name), effect);
    require_for_clearance(p, s, what);
    return true;
}

/* A member can lack the team's clearance because of a deny, or the bounds of a token. */
static bool requester_is_cleared(struct plan *p, struct slice topic)
{
    return !p->r->owner_checked || !p->v->access ||
           access_clearance_on(&plan_viewer(p)->caller, topic).allowed;
}

/* Personal data goes only to a receiver that somebody with clearance has chosen or accepted,
 * whether the webhook or the mask comes first. */
static bool decide_delivery(struct plan *p, const struct access_item *s)
{
    if (!(s->operations & OPERATION_UNMASKED))
        return false;
    ASSERT(s->holder_kind == HOLDER_WEBHOOK && p->v->access);
    ASSERT(s->change->kind == DOCUMENT_WEBHOOK || s->change->kind == DOCUMENT_TOPIC);
    if (requester_is_cleared(p, s->name))
        return false;
    /* The mask is new, and somebody with clearance has chosen or accepted the receiver. */
    if (s->change->kind == DOCUMENT_TOPIC && !view_is_by_team(p->v, DOCUMENT_WEBHOOK, s->holder))
        return false;
    (void)marks_add(&p->marks, MARK_WEBHOOK_APPROVED, s->holder);
    const char *what = arena_printf(&p->arena, "Webhook %.*s delivers the personal data of %.*s",
                                    SLICE_FMT(s->holder), SLICE_FMT(s->name));
    require_for_clearance(p, s, what);
    return true;
}

/* A Webhook is marked as a team's unless somebody with clearance has chosen or accepted its
 * receiver. A later mask on its topic then needs approval. */
static void note_webhook_author(struct plan *p, const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_WEBHOOK);
    if (!c->now) {
        approval_note_author(p, c->was, false);
        return;
    }
    bool is_accepted = requester_is_cleared(p, c->now->webhook.topic) ||
                       marks_have(&p->marks, MARK_WEBHOOK_APPROVED, c->name);
    approval_note_author(p, c->now, !is_accepted);
}

/* Teams that use one kind can compute each other's pseudonyms, so each team that uses it already
 * approves a further one. */
static bool decide_pseudonyms(struct plan *p, const struct access_item *s)
{
    ASSERT(s->change->kind == DOCUMENT_TOPIC && s->change->now);
    ASSERT(s->sharers.n > 0);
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
    plan_set_pending_note(
        p, arena_printf(&p->arena, "%s can then compute your pseudonyms of the kind %.*s",
                        approval_teams_text(&p->arena, s->sharers), SLICE_FMT(s->name)));
    plan_impact(p, IMPACT_NEEDS_CONSENT, c->kind, c->name, -1,
                "this change waits for each team that uses the kind, and %s; to keep them apart, "
                "choose another kind",
                p->pending_note);
    return true;
}

/* ---- the request ---- */

/* Returns whether the item needs approval. Only a requester whose ownership is checked needs any.
 */
static bool decide_item(struct plan *p, const struct access_item *s)
{
    ASSERT(p->r->owner_checked);
    ASSERT(s->cause != CAUSE_CLEARANCE); /* such items are only reported */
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
        struct access_item *s = &d->item[i];
        bool begins_to_allow = s->cause == CAUSE_ALLOW && s->rule == s->change->now;
        if (!begins_to_allow)
            continue;
        if (s->holder_kind == HOLDER_PRINCIPAL && owners_has_principal(p, s->holder))
            continue;
        s->direction = DIRECTION_GAINS;
        s->other = SLICE_NULL;
    }
}

static bool has_adjacent_items(const struct document_change *c)
{
    return c->kind != DOCUMENT_TEAM && c->kind != DOCUMENT_TOPIC;
}

/* A Grant that is replaced is decided as a whole, and all its items wait if it does. This relies on
 * the order of the items, which difference.h describes. */
static void decide_replaced_grants(struct plan *p, const struct access_difference *d, bool *waits)
{
    size_t to = 0;
    for (size_t i = 0; i < p->changed_n; i++) {
        const struct document_change *c = &p->changed[i];
        if (!has_adjacent_items(c))
            continue;
        const size_t from = to;
        while (to < d->n && d->item[to].change == c)
            to++;
        if (c->kind != DOCUMENT_GRANT || !c->was || !c->now)
            continue;
        const struct access_item *items = to > from ? &d->item[from] : NULL;
        if (!approval_require_former_owners(p, c, items, to - from))
            continue;
        for (size_t k = from; k < to; k++)
            waits[k] = true;
    }
    /* No item of a Grant was missed. */
    for (size_t k = to; k < d->n; k++)
        ASSERT(!has_adjacent_items(d->item[k].change));
}

void approval_find_difference(struct plan *p)
{
    const struct access_transition t = {p->v, p->changed, p->changed_n, p->documents.seed, p->work};
    if (t.changes_n == 0 || p->out->code != ERR_OK)
        return;
    p->difference = arena_zalloc(&p->arena, 1, sizeof *p->difference);
    access_difference(&t, p->difference);
    p->difference_waits = arena_zalloc(&p->arena, p->difference->n + 1, sizeof(bool));
}

/* Decides every item of the difference. An administrator's request needs no approval, but its
 * difference is still reported, and the authors of its Webhooks are recorded. */
void approval_settle(struct plan *p)
{
    struct access_difference *d = p->difference;
    if (!d)
        return;
    if (p->r->owner_checked && p->difference_decided == 0) {
        ignore_prefixes_of_others(p, d);
        decide_replaced_grants(p, d, p->difference_waits);
    }
    while (p->r->owner_checked && p->difference_decided < d->n) {
        const size_t i = p->difference_decided++;
        p->difference_waits[i] |= decide_item(p, &d->item[i]);
        (void)work_spend(p->work, WORK_CHECK);
        if (work_pauses(p->work))
            return;
    }
    for (size_t i = 0; i < p->changed_n; i++) {
        const struct document_change *c = &p->changed[i];
        if (c->kind == DOCUMENT_WEBHOOK)
            note_webhook_author(p, c);
    }
}

void approval_end(struct plan *p)
{
    if (p->difference)
        access_difference_free(p->difference);
    p->difference = NULL;
}
