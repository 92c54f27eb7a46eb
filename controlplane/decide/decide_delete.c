#include "access/rules.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/document_row.h"
#include "decide/access/access.h"
#include "decide/access/approval.h"
#include "decide/access/owners.h"
#include "decide/access/plan_team_policies.h"
#include "decide/links/link_rules.h"
#include "decide/links/plan_link.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/readers/plan_readers.h"
#include "decide/record_counts.h"
#include "decide/soft_delete.h"
#include "decide/sponsors.h"
#include "decide/webhooks/decide_webhook.h"

static void guard_records(struct plan *p, int index, const struct view_topic *t)
{
    if (!plan_may_have_records(p, t))
        return;
    plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, t->name,
                plan_count_records(p, t).most_records, "its records are deleted with it");
    plan_guard(p, index, GUARD_LOSES_RECORDS, "", "%s", plan_describe_records(p, t));
    consent_ask_second(p, t,
                       soft_delete_waived(p) ? "permanently delete the topic" : "delete the topic");
}

void plan_topic_delete(struct plan *p, int index, const struct view_topic *t, bool guarded)
{
    if (guarded)
        guard_records(p, index, t);
    struct slice team = team_for_deletion(p->v, t, p->r->principal);
    /* The application, which need not be a member, deletes its own topics through Kafka. */
    if (team.n && !(view_is_of_application(t) && p->r->kind == REQUEST_TOPIC_DELETE))
        plan_owner(p, index, team);
    personal_check_delete(p, index, t);
    readers_check_delete(p, index, t);
    contract_versions_end(p, t);
    plan_tell_webhooks_of(p, t->name);
    link_topic_deleted(p, t);
    link_rules_topic_deleted(p, t);
    bool is_kept = soft_delete_keeps(p, t);
    if (!is_kept)
        soft_delete_end(p, t);
    departures_note_topic(p, t, is_kept);
    plan_change(p, "delete", DOCUMENT_TOPIC, t->name, view_topic_document(t, &p->arena), NULL);
    const struct view_topic *refused = view_quarantine(p->v, t);
    if (refused)
        plan_topic_delete(p, index, refused, guarded);
    const struct view_topic *store = view_object_store(p->v, t);
    if (store) /* the topic's guard covers it: objects are kept only for its records */
        plan_topic_delete(p, index, store, false);
    size_t at = 0;
    for (const struct view_topic *back; (back = ladder_next(p, t, &at));)
        plan_topic_delete(p, index, back, guarded);
    plan_set_topic_id(p, t->id);
}

/* A deleted topic keeps its team while it can be brought back. */
static void report_owned_topic(struct plan *p, int index, const struct view_topic *t,
                               struct slice team)
{
    const struct slice name = view_topic_name(t);
    plan_violation(p, index, VIOLATION_TEAM_IN_USE, "",
                   "the %stopic %.*s belongs to the team %.*s: %s, or delete it permanently with "
                   "writ delete topic %.*s --now",
                   t->kept_until_ms ? "deleted " : "", SLICE_FMT(name), SLICE_FMT(team),
                   t->kept_until_ms ? "wait until its grace period ends"
                                    : "move it to another team",
                   SLICE_FMT(name));
}

/* Who would be left without the team. */
static void check_team_free(struct plan *p, int index, struct slice team)
{
    bool hidden = false;
    (void)work_spend(p->work, (p->v->topics_all_n + p->v->documents_n) * 4 * WORK_COMPARISON);
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (view_is_derived(t) || !slice_eq(view_topic_team(p->v, t), team) ||
            (plan_goes(p, DOCUMENT_TOPIC, t->name) && !soft_delete_time(p, t->name)) ||
            plan_document(p, DOCUMENT_TOPIC, t->name))
            continue;
        if (!plan_shows_topic(p, view_topic_name(t)))
            hidden = true;
        else
            report_owned_topic(p, index, t, team);
    }
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        struct slice owner = d->kind == DOCUMENT_PRODUCER  ? d->document->producer.team
                             : d->kind == DOCUMENT_WEBHOOK ? d->document->webhook.team
                                                           : SLICE_NULL;
        if (!slice_eq(owner, team) || plan_goes(p, d->kind, d->name) ||
            plan_document(p, d->kind, d->name))
            continue;
        if (viewer_sees_document(plan_viewer(p), d->document) == VISIBLE_NOT)
            hidden = true;
        else
            plan_violation(
                p, index, VIOLATION_TEAM_IN_USE, "",
                "the %s %.*s belongs to the team %.*s: move it to another team, or delete it",
                d->kind == DOCUMENT_PRODUCER ? "producer" : "webhook", SLICE_FMT(d->name),
                SLICE_FMT(team));
    }
    for (size_t i = 0; i < p->policies_n; i++)
        if (slice_eq(p->policy[i]->adopt.team, team))
            plan_violation(p, index, VIOLATION_TEAM_IN_USE, "",
                           "the policy %.*s adopts topics for the team %.*s: change or delete it",
                           SLICE_FMT(p->policy[i]->name), SLICE_FMT(team));
    if (hidden)
        plan_violation(
            p, index, VIOLATION_TEAM_IN_USE, "",
            "the team %.*s owns topics or producers that %.*s may not view: ask an administrator",
            SLICE_FMT(team), SLICE_FMT(p->r->principal));
}

void plan_document_delete(struct plan *p, int index, const struct view_document *d)
{
    struct row r = document_row(d->kind, d->name);
    facts_delete(&p->facts, &r, d->version);
    plan_change(p, "delete", d->kind, d->name, d->document, NULL);
    approval_note(p, d->document, NULL);
    switch (d->kind) {
    case DOCUMENT_TEAM:
        plan_note_grants_moved(p);
        plan_owner(p, index, d->name);
        check_team_free(p, index, d->name);
        prefix_check_team_deletion(p, index, d->name);
        logins_check_team_deletion(p, index, d->name);
        clearance_report_team(p, &d->document->team, NULL);
        sponsors_note_team(p, &d->document->team, NULL);
        team_tokens_follow(p, index, &d->document->team, NULL);
        departures_note_team(p, d->name);
        plan_require_same_version(p); /* nobody may come to refer to it meanwhile */
        break;
    case DOCUMENT_PRODUCER:
        owners_check_producer(p, index, d->document, NULL);
        plan_producer_delete(p, d);
        break;
    case DOCUMENT_POLICY:
        team_policies_check(p, index, d->document, NULL);
        plan_note_policies_moved(p);
        plan_rules_end(p, d);
        break;
    case DOCUMENT_GRANT:
        link_rule_changes(p, index, d->document);
        plan_note_grants_narrowed(p);
        clearance_report_grant(p, &d->document->grant, NULL);
        if (access_makes_administrators(&d->document->grant))
            plan_note_grants_moved(p);
        if (p->r->owner_checked && !owners_has_grant(p, &d->document->grant) &&
            !access_request_is_own(p, &d->document->grant))
            owners_refuse_grant(p, index, &d->document->grant);
        break;
    case DOCUMENT_WEBHOOK:
        plan_webhook_delete(p, index, &d->document->webhook);
        break;
    case DOCUMENT_LINK:
        plan_link_delete(p, index, d->name);
        break;
    case DOCUMENT_QUOTA:
        link_rule_changes(p, index, d->document);
        break;
    case DOCUMENT_TOPIC:
    case DOCUMENT_KINDS:
        break;
    }
}

/* The policies as they will be. */
static void leave_out_policy(struct plan *p, struct slice name)
{
    const struct policy **list = arena_zalloc(&p->arena, p->policies_n, sizeof(void *));
    size_t n = 0;
    for (size_t i = 0; i < p->policies_n; i++)
        if (!slice_eq(p->policy[i]->name, name))
            list[n++] = p->policy[i];
    plan_set_policies(p, list, n);
    team_policies_follow_owners(p);
}

static void not_found(struct plan *p)
{
    outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no %s %.*s",
                document_kind_name(p->r->deletion.kind), SLICE_FMT(p->r->name));
}

void decide_delete(struct plan *p)
{
    const struct request *r = p->r;
    plan_set_action(p, "delete");
    if (r->deletion.kind == DOCUMENT_TOPIC) {
        const struct view_topic *t = view_topic_live(p->v, r->name);
        if (!t && !soft_delete_emptied(p))
            not_found(p);
        else if (t && topic_not_internal(p, t->name) && quarantine_is_free(p, t) &&
                 object_store_is_not(p, t) && plan_condition(p, t->version))
            plan_topic_delete(p, -1, t, true);
        return;
    }
    const struct view_document *d = view_document_by_name(p->v, r->deletion.kind, r->name);
    if (d && d->kind == DOCUMENT_POLICY)
        leave_out_policy(p, d->name);
    if (!d)
        not_found(p);
    else if (plan_condition(p, d->version))
        plan_document_delete(p, -1, d);
    /* Rules of shorter prefixes that it replaced apply again. */
    for (size_t i = 0; d && p->policies_moved && d->document->policy.rules.n && i < p->v->topics_n;
         i++)
        if (slice_starts(view_topic_at(p->v, i)->name, d->document->policy.prefix))
            plan_rules_topic(p, view_topic_at(p->v, i));
}
