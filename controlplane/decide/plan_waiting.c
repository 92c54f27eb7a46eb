/* A pending change is a row that holds the original request. On approval the request is run
 * again in the name of its requester, and the new plan is compared with the one that was shown,
 * using a digest of each changed resource and of each item that needs approval. */
#include "decide/waiting_parts.h"

#include "access/rules.h"
#include "base/check.h"
#include "base/json_write.h"
#include "catalogue/change_outcomes.h"
#include "catalogue/schemas/parsed_schemas.h"
#include "decide/access/team_shares.h"
#include "decide/placing.h"
#include "decide/plan_audit.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "policy/name_list.h"

#include <inttypes.h>

enum { LIFETIME_MS = 7 * 24 * 3600 * 1000, OTHERS_NAMED_MAX = 20 };

static bool may_use_change_reserve(struct plan *p)
{
    struct team_tally t;
    if (p->apply->requests_access || view_changes_n(p->v) >= CATALOGUE_PENDING_MAX)
        return false;
    team_tally_begin(&t, p, CATALOGUE_CHANGES_MAX);
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *c = view_change_at(p->v, i);
        if (!c->requests_access)
            team_tally_add(&t, team_tally_holder(&t, c->principal), 1);
    }
    return team_tally_end(&t, team_tally_holder(&t, p->r->principal), 1);
}

static bool may_wait(struct plan *p)
{
    const struct request *r = p->r;
    if (r->consent.change && p->no_second)
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s does not count as a second person for this change, because %s",
                    SLICE_FMT(r->consent.principal), p->no_second);
    else if (r->consent.change && slice_eq(r->consent.principal, r->principal))
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s cannot approve this: it needs an authorized person other than %.*s, and "
                    "waits until %s approves it. %.*s",
                    SLICE_FMT(r->principal), SLICE_FMT(r->principal), waiting_approvers(p),
                    SLICE_FMT(bytes_slice(&p->waits)));
    else if (r->consent.change)
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s cannot approve what remains: it waits until %s approves it. %.*s",
                    SLICE_FMT(r->consent.principal), waiting_approvers(p),
                    SLICE_FMT(bytes_slice(&p->waits)));
    else if (!r->call.n)
        outcome_set(
            p->out, ERR_DENIED, "change.needs-consent",
            "this change needs approval, but it is too large or was sent in a way that cannot "
            "wait: use writ apply or writ delete, with fewer documents at once. %.*s",
            SLICE_FMT(bytes_slice(&p->waits)));
    else if (view_changes_are_full(p->v, p->apply->requests_access) && !may_use_change_reserve(p))
        outcome_set(p->out, ERR_LIMIT, "limit.changes",
                    "%d changes are already pending: accept or reject some", CATALOGUE_CHANGES_MAX);
    return p->out->code == ERR_OK;
}

/* The summary also names what the request changes besides the things that need approval. */
static void name_others(struct plan *p, const struct effect_list *effect)
{
    size_t others = 0;
    for (size_t i = 0; i < effect->n; i++) {
        const struct effect_item *e = &effect->item[i];
        if (!marks_have(&p->marks, MARK_NAMED, waiting_title(p, e->kind, e->name)) &&
            others++ < OTHERS_NAMED_MAX)
            waiting_add_remark(p, "%s", waiting_effect_text(p, e));
    }
    if (others > OTHERS_NAMED_MAX)
        waiting_add_remark(p, "%zu more changes", others - OTHERS_NAMED_MAX);
}

static struct slice grantee_digest(struct plan *p, struct slice principal)
{
    struct bytes text = {0};
    bytes_printf(&text, "grantee %.*s", SLICE_FMT(principal));
    return waiting_digest(p, &text);
}

static struct name_list grantees_of(const struct document *d)
{
    if (d->kind == DOCUMENT_TEAM)
        return d->team.members;
    if (d->kind == DOCUMENT_PRODUCER)
        return d->producer.principals;
    return d->kind == DOCUMENT_GRANT && !d->grant.deny ? d->grant.principals
                                                       : (struct name_list){0};
}

/* Whoever a changed document names is stored among the needs, for waiting_withdraw_naming. */
static void note_grantees(struct plan *p, const struct effect_list *effect)
{
    for (size_t i = 0; i < effect->n; i++) {
        const struct request_document *d =
            plan_document(p, effect->item[i].kind, effect->item[i].name);
        struct name_list names = d ? grantees_of(d->document) : (struct name_list){0};
        for (size_t k = 0; k < names.n; k++)
            if (marks_add(&p->marks, MARK_GRANTEE, names.item[k]))
                waiting_add_term(p, grantee_digest(p, names.item[k]));
    }
}

static bool is_for_team(const struct document *d, struct slice team, struct slice principal)
{
    return d->kind == DOCUMENT_GRANT      ? name_list_has(d->grant.principals, principal)
           : d->kind == DOCUMENT_TOPIC    ? slice_eq(d->topic.team, team)
           : d->kind == DOCUMENT_PRODUCER ? slice_eq(d->producer.team, team)
           : d->kind == DOCUMENT_WEBHOOK  ? slice_eq(d->webhook.team, team)
                                          : d->kind == DOCUMENT_TEAM && slice_eq(d->name, team);
}

static bool is_all_for_team(struct plan *p, const struct effect_list *effect, struct slice team)
{
    struct slice principal = slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(team)));
    for (size_t i = 0; i < effect->n; i++) {
        const struct request_document *d =
            plan_document(p, effect->item[i].kind, effect->item[i].name);
        if (!d || !is_for_team(d->document, team, principal))
            return false;
    }
    return effect->n > 0;
}

/* Its members may follow the change. They must not learn what the requester does for another team,
 * or as an administrator. */
static struct slice requesting_team(struct plan *p, const struct effect_list *effect)
{
    const struct access_rules *rules = p->v->access;
    struct slice team = plan_token_team(p), who = p->r->principal;
    if (team.n > 0 || !p->r->owner_checked)
        return team;
    if (access_team(rules, who, 1).n == 0)
        return access_team(rules, who, 0);
    for (size_t i = 0; (team = access_team(rules, who, i)).n > 0; i++)
        if (is_all_for_team(p, effect, team))
            break;
    return team;
}

/* As plan.changes, but an approver also sees how the schemas and rules of contracts differ. */
static void write_changes(struct plan *p, const struct effect_list *effect, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (const struct effect_item *e = effect->item; e < effect->item + effect->n; e++) {
        const struct request_document *d = plan_document(p, e->kind, e->name);
        const struct view_topic *t = view_topic_live(p->v, e->name);
        if (e->kind != DOCUMENT_TOPIC || !d || !t || !t->contract || e->values.n == 0) {
            json_put_raw(&w, e->json);
            continue;
        }
        json_begin_object(&w);
        json_member_string(&w, "action", e->action);
        json_member_cstr(&w, "kind", document_kind_name(e->kind));
        json_member_string(&w, "name", e->name);
        plan_write_readable_fields(p, &w, parsed_document(p->apply->parsed, t, &p->arena),
                                   d->document);
        json_end_object(&w);
    }
    json_end_array(&w);
}

/* The cell CHANGE_KIND, as changes.h describes it. `stored` is NULL for a new change. */
static struct slice terms_of(struct plan *p, const struct effect_list *effect,
                             const struct view_change *stored)
{
    struct bytes text = {0};
    note_grantees(p, effect);
    if (!stored || !view_change_is_of_earlier_release(stored))
        waiting_add_term(p, SLICE_LIT(CHANGE_RULES_MARK));
    bytes_add_str(&text, stored && stored->requests_access ? CHANGE_ACCESS_REQUEST : p->action);
    waiting_write_teams(p, requesting_team(p, effect), &text);
    bytes_add_u8(&text, '\n');
    if (stored)
        bytes_add_slice(&text, stored->credential);
    else
        change_write_credential(p->v, &p->r->caller, &text);
    bytes_add_u8(&text, '\n');
    for (size_t i = 0; i < effect->n; i++)
        bytes_add_slice(&text, effect->item[i].digest);
    bytes_printf(&text, "\n%.*s\n", SLICE_FMT(bytes_slice(&p->needs)));
    write_changes(p, effect, &text);
    if (p->access_report.n)
        bytes_printf(&text, "\n%.*s", SLICE_FMT(p->access_report));
    struct slice terms = arena_copy(&p->arena, bytes_slice(&text));
    bytes_free(&text);
    return terms;
}

/* Replaces the plan's facts and response with the row of a pending change. `rev` is 0 for a new
 * one.
 */
static void store_change(struct plan *p, struct row *row, uint64_t rev)
{
    plan_discard_facts(p);
    plan_discard_changes(p);
    plan_discard_weaknesses(p);
    plan_discard_result(p);
    plan_discard_conditions(p);
    plan_discard_schema_numbers(p);
    plan_audit_discard(p);
    placing_discard(p);
    facts_put(&p->facts, row, rev);
    struct json_writer w;
    plan_add_detail(p, ",\"waits\":");
    plan_detail_writer(p, &w);
    json_put_string(&w, bytes_slice(&p->waits));
    p->waiting_change = row->cell[CHANGE_ID].i;
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Change/%" PRId64, p->waiting_change)));
}

/* The cell CHANGE_TEAM. A team that cannot decide alone is among view_change.teams instead. */
static struct slice deciding_team(const struct plan *p)
{
    return p->waits_team.n > 0 && !p->needs_administrator ? p->waits_team : SLICE_LIT("");
}

static void tell_pending(struct plan *p, int64_t id, const char *approvers)
{
    const char *note = p->pending_note;
    plan_set_action(p, "change.ask");
    p->message = arena_printf(&p->arena,
                              "nothing has changed yet: this is pending as change %" PRId64
                              " until %s approves it (writ change accept %" PRId64 ")%s%s",
                              id, approvers, id, note ? "; " : "", note ? note : "");
}

/* Discards the plan's facts and stores only the pending change. */
static void put_change(struct plan *p)
{
    struct effect_list effect = waiting_effect_of(p);
    name_others(p, &effect);
    struct row next, row = row_new(TABLE_CHANGE);
    bool found = meta_get(p->c, "next_change_id", &next);
    int64_t id = found ? next.cell[META_NUMBER].i : 1;
    uint64_t rev = found ? next.rev : 0;
    row.cell[CHANGE_ID].i = id;
    row.cell[CHANGE_KIND].b = terms_of(p, &effect, NULL);
    row.cell[CHANGE_PRINCIPAL].b = p->r->principal;
    row.cell[CHANGE_TEAM].b = deciding_team(p);
    row.cell[CHANGE_CREATED].i = p->r->now_ms;
    row.cell[CHANGE_EXPIRES].i = p->r->now_ms + LIFETIME_MS;
    row.cell[CHANGE_REQUEST].b = p->r->call;
    row.cell[CHANGE_SUMMARY].b = bytes_slice(&p->waits);
    store_change(p, &row, 0);
    next = meta_row(META_KEY_NEXT_CHANGE_ID, id + 1, SLICE_LIT(""));
    facts_put(&p->facts, &next, rev);
    tell_pending(p, id, waiting_approvers(p));
}

/* The change that is being approved, if it still has the effect that was shown. Otherwise NULL,
 * with the reason in the result. */
static const struct view_change *approved_change(struct plan *p)
{
    const struct consent *c = &p->r->consent;
    const struct view_change *v = view_change_by_id(p->v, c->change);
    if (!v) {
        outcome_set(p->out, ERR_NOT_FOUND, "change.unknown", "change %d no longer exists",
                    c->change);
        return NULL;
    }
    /* This holds even if it no longer needs approval. */
    if (!c->may_all && !view_change_asks(p->v, v, c->principal)) {
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s is not an approver of change %d, which waits until %s approves it",
                    SLICE_FMT(c->principal), c->change, waiting_approvers_of(p, v));
        return NULL;
    }
    const char *differs = waiting_difference(p, v);
    if (differs) {
        outcome_set(p->out, ERR_CONFLICT, "change.stale",
                    "change %d no longer has the effect that was shown, so nothing was changed. "
                    "Reject it (writ change refuse %d) and have it requested again; %s",
                    c->change, c->change, differs);
        return NULL;
    }
    return v;
}

/* The audit record has the names of the requester and the approver. */
static void audit_approver(struct plan *p)
{
    struct json_writer w;
    plan_add_detail(p, ",\"change\":%d,\"accepted_by\":", p->r->consent.change);
    plan_detail_writer(p, &w);
    json_put_string(&w, p->r->consent.principal);
    if (p->r->consent.reason.n == 0)
        return;
    plan_add_detail(p, ",\"approval_reason\":");
    plan_detail_writer(p, &w);
    json_put_string(&w, p->r->consent.reason);
}

/* Completes an approved change and removes it from the pending list. */
static void end_change(struct plan *p)
{
    const struct view_change *v = approved_change(p);
    if (!v)
        return;
    waiting_end(
        p, v,
        arena_printf(&p->arena, "%.*s" CHANGE_OUTCOME_APPLIED, SLICE_FMT(p->r->consent.principal)));
    audit_approver(p);
}

/* Stores one team's approval. The change stays pending for the others. */
static void advance_change(struct plan *p)
{
    const struct view_change *v = approved_change(p);
    if (!v)
        return;
    struct effect_list effect = waiting_effect_of(p);
    struct row row = row_new(TABLE_CHANGE);
    row.cell[CHANGE_ID].i = v->id;
    row.cell[CHANGE_KIND].b = terms_of(p, &effect, v);
    row.cell[CHANGE_PRINCIPAL].b = v->principal;
    row.cell[CHANGE_TEAM].b = deciding_team(p);
    row.cell[CHANGE_CREATED].i = v->created_ms;
    row.cell[CHANGE_EXPIRES].i = v->expires_ms;
    row.cell[CHANGE_REQUEST].b = v->call;
    row.cell[CHANGE_SUMMARY].b =
        slice_str(arena_printf(&p->arena, "%.*s\n" WAITING_APPROVED_BY "%.*s",
                               SLICE_FMT(v->summary), SLICE_FMT(p->r->consent.principal)));
    store_change(p, &row, v->rev);
    audit_approver(p);
    waiting_discard_approvers(p); /* the others have records of their own */
    plan_set_action(p, "change.approve");
    p->message = arena_printf(&p->arena,
                              "your approval is recorded: change %d stays pending until %s "
                              "approves it",
                              v->id, waiting_approvers(p));
}

/* --- replacement by a later apply --- */

static bool get_change_row(struct plan *p, const struct view_change *v, struct row *row)
{
    *row = row_new(TABLE_CHANGE);
    row->cell[CHANGE_ID].i = v->id;
    return rows_get(&p->c->rows, row, &p->arena);
}

/* Does the request say anew what its requester wants for a resource of this earlier apply? */
static bool is_superseded(struct plan *p, const struct view_change *v)
{
    struct row row;
    if (p->r->kind != REQUEST_APPLY || p->r->consent.change || p->apply->requests_access ||
        p->apply->made_of || !slice_eq(v->principal, p->r->principal))
        return false;
    struct effect_list shown = waiting_stored_effect(p, v);
    for (size_t i = 0; i < shown.n; i++) {
        const struct effect_item *e = &shown.item[i];
        const struct request_document *d = plan_document(p, e->kind, e->name);
        if (d ? !d->denied : p->apply->prune && slice_starts(e->name, p->apply->prune_scope))
            return get_change_row(p, v, &row) &&
                   slice_starts(row.cell[CHANGE_KIND].b, SLICE_LIT("apply"));
    }
    return false;
}

static bool has_digest(struct slice list, const uint8_t *digest)
{
    return list.n > 0 && memmem(list.p, list.n, digest, CHANGE_DIGEST_CHARS) != NULL;
}

static bool has_same_terms(struct plan *p, const struct view_change *v)
{
    struct effect_list now = waiting_effect_of(p);
    struct bytes credential = {0};
    change_write_credential(p->v, &p->r->caller, &credential);
    bool same = slice_eq(bytes_slice(&credential), v->credential) &&
                now.n == v->effects.n / CHANGE_DIGEST_CHARS;
    bytes_free(&credential);
    for (size_t i = 0; same && i < now.n; i++)
        same = has_digest(v->effects, now.item[i].digest.p);
    for (size_t at = 0; same && at < p->needs.n; at += CHANGE_DIGEST_CHARS)
        same = has_digest(v->needs, p->needs.p + at);
    return same;
}

static const struct view_change *repeated_change(struct plan *p)
{
    for (size_t i = 0; p->waits.n && p->r->call.n && i < view_changes_n(p->v); i++) {
        const struct view_change *v = view_change_at(p->v, i);
        if (is_superseded(p, v) && has_same_terms(p, v))
            return v;
    }
    return NULL;
}

/* The change keeps its number and its approvals. Its unchanged documents may be newer ones now. */
static void repeat_change(struct plan *p, const struct view_change *v)
{
    struct row row;
    bool found = get_change_row(p, v, &row);
    ASSERT(found);
    row.cell[CHANGE_REQUEST].b = p->r->call;
    store_change(p, &row, v->rev);
    tell_pending(p, v->id, v->teams.n > 0 ? waiting_approvers_of(p, v) : waiting_approvers(p));
}

static void withdraw_superseded(struct plan *p, const struct view_change *except)
{
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *v = view_change_at(p->v, i);
        if (v == except || !is_superseded(p, v))
            continue;
        const struct effect_item *first = waiting_stored_effect(p, v).item;
        waiting_drop(p, v, "a later request replaced it");
        plan_impact(p, IMPACT_CHANGE_WITHDRAWN, first->kind, first->name, -1,
                    "your pending change %d is withdrawn, because this request replaces it", v->id);
    }
}

static bool has_update(const struct effect_list *list, const struct effect_item *e)
{
    for (const struct effect_item *k = list->item; k < list->item + list->n; k++)
        if (k->kind == e->kind && slice_eq(k->name, e->name) && slice_eq(k->values, e->values))
            return true;
    return false;
}

/* A job that applies the same files again lacks the guards that a person has accepted. */
static void report_pending_update(struct plan *p)
{
    struct effect_list now = {0};
    plan_set_pending_note(p, NULL);
    for (size_t i = 0; !p->r->consent.change && i < view_changes_n(p->v); i++) {
        const struct view_change *v = view_change_at(p->v, i);
        if (v->requests_access || (!slice_eq(v->principal, p->r->principal) &&
                                   !plan_is_member(p, v->own_team, p->r->principal)))
            continue;
        now = now.item ? now : waiting_effect_of(p);
        struct effect_list shown = waiting_stored_effect(p, v);
        const struct effect_item *e = shown.item;
        while (e < shown.item + shown.n && e->values.n == 0)
            e++;
        if (e == shown.item + shown.n || !has_update(&now, e))
            continue;
        plan_set_pending_note(
            p, arena_printf(&p->arena,
                            "this update is already pending as change %d, until %s approves it",
                            v->id, waiting_approvers_of(p, v)));
        plan_notice(p, NOTICE_CHANGE_PENDING, document_kind_name(e->kind), e->name, p->pending_note,
                    arena_printf(&p->arena, "see writ change show %d", v->id));
    }
}

bool waiting_settle(struct plan *p)
{
    if (p->out->violations.n) {
        report_pending_update(p);
        return true;
    }
    const struct view_change *same = repeated_change(p);
    if (p->r->dry_run) {
        withdraw_superseded(p, same);
        return true;
    }
    if (same)
        repeat_change(p, same);
    else if (p->waits.n && waiting_collects(p) && p->approval_advances)
        advance_change(p);
    else if (p->waits.n && may_wait(p))
        put_change(p);
    else if (!p->waits.n && p->r->consent.change)
        end_change(p);
    withdraw_superseded(p, same);
    return p->out->code == ERR_OK;
}

/* --- withdrawal --- */

static void withdraw_once(struct plan *p, const struct view_change *v)
{
    if (marks_add(&p->marks, MARK_WITHDRAWN, slice_of(&v->id, sizeof v->id)))
        waiting_drop(p, v, "it ended with a password, user or team that it depended on");
}

void waiting_withdraw(struct plan *p, struct slice user)
{
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *v = view_change_at(p->v, i);
        if (slice_eq(v->principal, user) && view_change_is_by_password(v))
            withdraw_once(p, v);
    }
}

void waiting_withdraw_naming(struct plan *p, struct slice principal)
{
    struct slice digest = grantee_digest(p, principal), team = principal;
    bool is_team = slice_take(&team, "team:");
    for (size_t i = 0; i < view_changes_n(p->v); i++) {
        const struct view_change *v = view_change_at(p->v, i);
        if ((slice_eq(v->principal, principal) || has_digest(v->needs, digest.p)) &&
            v->id != p->r->consent.change && !is_superseded(p, v)) { /* see waiting_settle */
            withdraw_once(p, v);
            if (is_team)
                plan_impact(p, IMPACT_CHANGE_WITHDRAWN, DOCUMENT_TEAM, team, -1,
                            "the pending change %d, which names it, is withdrawn", v->id);
        }
    }
}
