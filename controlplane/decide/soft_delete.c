/* A deleted topic's rows are either removed at once or kept for a policy's grace period
 * (deletion.grace), so that the topic can be undeleted. A soft-deleted topic keeps its ID,
 * partitions, contract and history under a name that clients cannot request. Its replicas
 * replicate, move and are counted as before. Only its subjects are soft-deleted, and are
 * restored with it. */
#include "decide/soft_delete.h"

#include "access/rules.h"
#include "base/check.h"
#include "base/codec.h"
#include "catalogue/masks/view_personal.h"
#include "decide/access/access.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/links/plan_link.h"
#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/plan_waiting.h"
#include "decide/restore/restore.h"
#include "decide/tier/tier.h"

#include <inttypes.h>
#include <stdio.h>

enum { EXPIRED_MAX = 200 /* per entry */ };

/* --- permanent deletion --- */

static void delete_rows_of_topic(struct plan *p, enum table_id table, struct slice id)
{
    char sql[64];
    (void)snprintf(sql, sizeof sql, "SELECT * FROM %s WHERE topic=?", table_of(table)->name);
    sqlite3_stmt *st = rows_query(&p->c->rows, sql);
    rows_bind_slice(st, 1, id, false);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, table, &r);
        if (state_of_row(&r)->deletion == STATE_WITH_TOPIC)
            facts_delete_any(&p->facts, &r);
    }
    sqlite3_finalize(st);
}

/* Records the name and ID, so that a client gets topic.deleted instead of an unknown topic
 * error. */
static void put_tombstone(struct plan *p, const struct view_topic *t, struct slice id)
{
    struct row r = row_new(TABLE_DELETED);
    if (p->tombstones++ >= CATALOGUE_TOMBSTONES_MAX)
        return;
    r.cell[DELETED_ID].b = id;
    r.cell[DELETED_NAME].b = view_topic_name(t);
    r.cell[DELETED_VERSION].i = (int64_t)t->version;
    r.cell[DELETED_PRINCIPAL].b = p->r->principal;
    r.cell[DELETED_TIME].i = p->r->now_ms;
    facts_put_any(&p->facts, &r);
    deleted_mask_put(p, t);
    if (p->tombstones > 1)
        return; /* the first one has already retired the epochs and evicted old tombstones */
    history_retire_epochs(p);
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM topic_deleted ORDER BY rev DESC, id"
                                               " LIMIT -1 OFFSET ?");
    sqlite3_bind_int(st, 1, CATALOGUE_TOMBSTONES_MAX - 1);
    while (rows_step(st)) {
        struct row old;
        rows_column_row(st, TABLE_DELETED, &old);
        facts_delete_any(&p->facts, &old);
        deleted_mask_forget(p, old.cell[DELETED_ID].b);
    }
    sqlite3_finalize(st);
}

struct row claim_row(struct plan *p, struct slice name)
{
    struct row r = row_new(TABLE_CLAIM);
    uint8_t *s = arena_alloc(&p->arena, name.n + 1);
    for (size_t i = 0; i < name.n; i++)
        s[i] = name.p[i] == '.' ? '_' : name.p[i];
    r.cell[CLAIM_CLAIM].b = slice_of(s, name.n);
    return r;
}

void soft_delete_end(struct plan *p, const struct view_topic *t)
{
    struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
    struct row r = row_new(TABLE_TOPIC), claim = claim_row(p, view_topic_name(t));
    r.cell[TOPIC_NAME].b = t->name;
    facts_delete(&p->facts, &r, leaf_of(t)->rev);
    if (!map_get(&p->claims, claim.cell[CLAIM_CLAIM].b)) /* unless a new topic took the claim */
        facts_delete_any(&p->facts, &claim);
    for (const enum table_id *table = state_tables; *table; table++)
        if (state_of_table(*table)->deletion == STATE_WITH_TOPIC)
            delete_rows_of_topic(p, *table, id);
    tier_topic_removed(p, t);
    link_topic_removed(p, t);
    if (!t->is_retained)
        put_tombstone(p, t, id);
}

/* --- soft deletion --- */

/* Renames the topic's row, and updates the claim on its name to match. */
static void rename_topic(struct plan *p, const struct view_topic *t, struct slice to)
{
    struct row r = row_new(TABLE_TOPIC), claim = claim_row(p, view_topic_name(t));
    r.cell[TOPIC_NAME].b = t->name;
    bool found = rows_get(&p->c->rows, &r, &p->arena);
    ASSERT(found);
    facts_delete(&p->facts, &r, leaf_of(t)->rev);
    r.cell[TOPIC_NAME].b = to;
    r.cell[TOPIC_UPDATED].i = p->r->now_ms;
    facts_put(&p->facts, &r, 0);
    uint64_t rev = rows_rev(&p->c->rows, &claim);
    claim.cell[CLAIM_NAME].b = to;
    facts_put(&p->facts, &claim, rev);
}

bool soft_delete_keeps(struct plan *p, const struct view_topic *t)
{
    int64_t keep_ms = t->internal ? 0 : soft_delete_time(p, t->name);
    if (!keep_ms)
        return false;
    rename_topic(p, t,
                 slice_str(arena_printf(&p->arena, "%c%.*s", TOPIC_KEPT_MARK, SLICE_FMT(t->name))));
    placing_state(p, t, TOPIC_STATE_KEPT_UNTIL,
                  arena_printf(&p->arena, "%" PRId64, p->r->now_ms + keep_ms));
    struct row by = topic_state_row(topic_id_slice(&t->id), TOPIC_STATE_KEPT_BY, p->r->principal);
    facts_put_any(&p->facts, &by);
    put_tombstone(p, t, topic_id_slice(&t->id));
    plan_impact(p, IMPACT_TOPIC_KEPT, DOCUMENT_TOPIC, t->name, -1,
                "it is kept until %s and can be restored with: writ topic undelete %.*s%s",
                TIME_TEXT(p->r->now_ms + keep_ms), SLICE_FMT(t->name),
                t->kind == TOPIC_DEAD_LETTERS ? " (a queue's next dead letter restores it too)"
                                              : "");
    return true;
}

/* --- requests ------------------------------------------------------------------------------------
 */

static void end_kept(struct plan *p, const struct view_topic *t)
{
    soft_delete_end(p, t);
    departures_note_topic(p, t, false);
    plan_change_fields(p, "delete", DOCUMENT_TOPIC, view_topic_name(t), SLICE_NULL);
}

bool soft_delete_emptied(struct plan *p)
{
    const struct view_topic *t = view_topic_kept(p->v, p->r->name), *q;
    if (!t)
        return false;
    if (!object_store_is_not(p, t))
        return true;
    if (!soft_delete_waived(p)) { /* regardless of the current policy */
        outcome_set(p->out, ERR_NOT_FOUND, "topic.kept", "%s", soft_delete_says(p, t->name));
        return true;
    }
    if (t->contract || t->is_retained)
        plan_owner(p, -1, t->contract ? t->contract->team : SLICE_NULL);
    else if (t->internal_team.n > 0)
        plan_owner(p, -1, t->internal_team);
    q = view_quarantine(p->v, t);
    /* Approval for a topic also covers its quarantine, which may have its own policy. */
    consent_ask_second(p, q && !consent_for_loss(p, p->r->name) ? q : t,
                       "permanently delete the topic");
    end_kept(p, t);
    if (q)
        end_kept(p, q);
    if ((q = view_object_store(p->v, t)))
        end_kept(p, q);
    size_t at = 0;
    while ((q = ladder_next(p, t, &at)))
        end_kept(p, q);
    return true;
}

void soft_delete_undo(struct plan *p, const struct view_topic *t)
{
    struct slice name = view_topic_name(t), id = topic_id_slice(&t->id);
    struct row until = topic_state_row(id, TOPIC_STATE_KEPT_UNTIL, SLICE_NULL);
    struct row by = topic_state_row(id, TOPIC_STATE_KEPT_BY, SLICE_NULL);
    struct row tombstone = row_new(TABLE_DELETED);
    rename_topic(p, t, name);
    facts_delete_any(&p->facts, &until);
    facts_delete_any(&p->facts, &by);
    tombstone.cell[DELETED_ID].b = id;
    facts_delete_any(&p->facts, &tombstone);
    deleted_mask_forget(p, tombstone.cell[DELETED_ID].b);
    contract_versions_return(p, t);
    if (t->is_retained) { /* it has lost its settings */
        struct row mark = topic_state_row(id, TOPIC_STATE_RETAINED, SLICE_NULL);
        struct row retention = config_row(id, SLICE_LIT("retention.ms"), SLICE_LIT("-1"));
        facts_delete_any(&p->facts, &mark);
        facts_put_any(&p->facts, &retention);
    }
    plan_change_fields(p, "create", DOCUMENT_TOPIC, name, SLICE_NULL);
}

static bool stays_masked(struct plan *p, const struct view_topic *t)
{
    const struct view_topic *origin = view_mask_origin(p->v, t);
    if (!origin || origin == t || !origin->kept_until_ms)
        return true;
    outcome_set(p->out, ERR_CONFLICT, "reveals-data",
                "%.*s would outlive the deleted contract that masks it: undelete %.*s instead",
                SLICE_FMT(view_topic_name(t)), SLICE_FMT(view_topic_name(origin)));
    return false;
}

const char *retained_prefix(struct plan *p, const uint8_t *topic_id)
{
    return arena_printf(&p->arena, "deleted.%08" PRIx32 ".", be32_get(topic_id));
}

/* A retained topic returns as deleted.HEX.NAME, which a deny for NAME does not cover. NAME may be
 * that of a derived topic, so each of its parts up to a dot counts too. */
static bool stays_denied(struct plan *p, const struct view_topic *t)
{
    if (!t->is_retained || !p->v->access)
        return true;
    struct slice name = view_topic_name(t), former = name;
    (void)slice_take(&former, retained_prefix(p, t->id.bytes));
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        if (!g->deny || access_granted(g, name) & 1U << ACCESS_READ)
            continue;
        for (struct slice part = former; part.n > 0; part.n--) {
            if ((part.n < former.n && former.p[part.n] != '.') ||
                !(access_granted(g, part) & 1U << ACCESS_READ))
                continue;
            outcome_set(p->out, ERR_CONFLICT, "reveals-data",
                        "the Grant %.*s denies reading %.*s, but not %.*s: first add that name to "
                        "its topics",
                        SLICE_FMT(g->name), SLICE_FMT(part), SLICE_FMT(name));
            return false;
        }
    }
    return true;
}

void decide_undelete(struct plan *p)
{
    const struct view_topic *t = view_topic_kept(p->v, p->r->name), *q;
    plan_set_action(p, "topic.undelete");
    if (!t) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.not-kept",
                    "there is no restorable deleted topic %.*s: see writ topic list --deleted",
                    SLICE_FMT(p->r->name));
        return;
    }
    if (!object_store_is_not(p, t) || !stays_masked(p, t) || !stays_denied(p, t))
        return;
    /* A team can undo its own deletion, also under a prefix that another team owns. */
    bool undoes = t->contract && plan_is_member(p, t->contract->team, view_topic_kept_by(t));
    if (!view_is_derived(t) && !undoes &&
        !prefix_allows_topic(p, p->r->name, t->contract ? t->contract->team : SLICE_NULL))
        return;
    if (t->contract || t->is_retained)
        plan_owner(p, -1, t->contract ? t->contract->team : SLICE_NULL);
    const char *misfit =
        t->contract ? plan_rules_returning(p, view_topic_document(t, &p->arena)) : NULL;
    if (misfit)
        plan_impact(p, IMPACT_PRODUCERS_REJECTED, DOCUMENT_TOPIC, p->r->name, -1, "%s", misfit);
    soft_delete_undo(p, t);
    returns_put_topic(p, t);
    q = view_object_store(p->v, t);
    if (q)
        soft_delete_undo(p, q);
    if ((q = view_quarantine(p->v, t)))
        soft_delete_undo(p, q);
    size_t at = 0;
    while ((q = ladder_next(p, t, &at)))
        soft_delete_undo(p, q);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(p->r->name))));
    plan_set_topic_id(p, t->id);
}

/* Requested periodically by the controller. Removes topics whose grace period has ended. */
void decide_expired(struct plan *p)
{
    size_t ended = 0;
    plan_set_action(p, "topic.expire");
    for (size_t i = p->v->topics_n; i < p->v->topics_all_n && ended < EXPIRED_MAX; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (t->kept_until_ms > p->r->now_ms ||
            !(site_accepts_writes(&p->v->site) || t->is_retained))
            continue;
        end_kept(p, t);
        ended++;
    }
    if (site_accepts_writes(&p->v->site))
        changes_expire(p);
}
