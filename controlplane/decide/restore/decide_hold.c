#include "decide/restore/restore.h"

#include "base/codec.h"
#include "catalogue/document_row.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/restore/last_backup.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/values.h"
#include "decide/decisions.h"
#include "decide/recovery/decisions.h"
#include "decide/restore/restoring.h"

void returns_put(struct plan *p, const struct topic_return *added, size_t n)
{
    struct bytes text = {0};
    if (n == 0 || !view_allows(p->v, FEATURE_RETENTION_FROM_ARRIVAL))
        return;
    returns_write(p->v, added, n, p->r->now_ms, &text);
    struct row row = meta_row(META_KEY_RETURNS, 0, bytes_slice(&text));
    facts_put_any(&p->facts, &row);
    bytes_free(&text);
}

void returns_put_topic(struct plan *p, const struct view_topic *t)
{
    returns_put(p, &(struct topic_return){topic_id_slice(&t->id), p->r->now_ms}, 1);
}

static void put_hold(struct plan *p, struct view_hold hold)
{
    struct bytes content = {0};
    if (!hold_exists(&p->v->hold))
        hold.since_ms = p->r->now_ms;
    pack_hold(&content, &hold, VIEW_LEVEL_FIFTH);
    struct row row = meta_row(META_KEY_HOLD, 0, pack_to_text(&content, &p->arena));
    if (hold_exists(&hold))
        facts_put_any(&p->facts, &row);
    else
        facts_delete_any(&p->facts, &row);
}

/* The index of the restore's entry, or restores_n. */
static size_t find_restore(const struct view_hold *h, const uint8_t mark[RESTORE_MARK_BYTES])
{
    size_t i = 0;
    while (i < h->restores_n && memcmp(h->restore[i].mark, mark, RESTORE_MARK_BYTES) != 0)
        i++;
    return i;
}

static enum hold_scope scope_of_restore(const struct view *v, enum view_restore kind,
                                        const uint8_t mark[RESTORE_MARK_BYTES])
{
    size_t i = find_restore(&v->hold, mark);
    return kind == RESTORE_ALONE    ? v->hold.cluster
           : i < v->hold.restores_n ? v->hold.restore[i].scope
                                    : HOLD_NOTHING;
}

/* If the list is full, the hold applies to the whole cluster, which is safe. */
static void set_scope(struct plan *p, enum view_restore kind,
                      const uint8_t mark[RESTORE_MARK_BYTES], enum hold_scope scope)
{
    struct view_hold h = p->v->hold;
    size_t i = find_restore(&h, mark);
    if (view_hold_protects(p->v))
        return; /* everything is held, and view_hold_doubts_caller needs the revision */
    if (kind == RESTORE_ALONE) {
        h.cluster = scope;
        h.is_after_recovery &= scope != HOLD_ALL; /* for view_hold_doubts_caller */
    } else if (i == HOLD_RESTORES_MAX) {
        h.cluster = scope > h.cluster ? scope : h.cluster;
    } else if (scope == HOLD_NOTHING) {
        h.restore[i] = h.restore[--h.restores_n];
    } else {
        h.restores_n += i == h.restores_n;
        h.restore[i].scope = scope;
        memcpy(h.restore[i].mark, mark, RESTORE_MARK_BYTES);
    }
    put_hold(p, h);
}

bool hold_begin_restore(struct plan *p, enum view_restore kind, uint64_t restore_version)
{
    const struct view *v = p->v;
    uint8_t mark[RESTORE_MARK_BYTES];
    view_restore_mark(v, restore_version, mark);
    if (kind == RESTORE_BESIDE && find_restore(&v->hold, mark) == HOLD_RESTORES_MAX) {
        outcome_set(
            p->out, ERR_CONFLICT, "restore.held",
            "the topics of %d restores are held: confirm them first with writ restore --open",
            HOLD_RESTORES_MAX);
        return false;
    }
    bool holds = p->r->restore.holds || kind == RESTORE_ALONE;
    /* A standby copies the restored topics and the hold, but does not know of the restore. */
    enum hold_scope scope = holds ? HOLD_ALL : view_has_partner(v) ? HOLD_REFUSING : HOLD_NOTHING;
    if (scope > scope_of_restore(v, kind, mark))
        set_scope(p, kind, mark, scope);
    return true;
}

/* Did this cluster delete a topic of that name before the restore began? */
static bool was_deleted_here(struct plan *p, struct slice name)
{
    sqlite3_stmt *st =
        rows_query(&p->c->rows, "SELECT 1 FROM topic_deleted WHERE name=? AND rev<? LIMIT 1");
    (void)sqlite3_bind_text(st, 1, (const char *)name.p, (int)name.n, SQLITE_STATIC);
    (void)sqlite3_bind_int64(st, 2, (int64_t)p->v->restore_version);
    bool is_found = rows_step(st);
    (void)sqlite3_finalize(st);
    return is_found;
}

/* A restored topic has the contract of its backup, which may lack a later mask. If the cluster
 * remembers the topic, the restore has compared it with its last mask. A derived topic has the mask
 * of its origin, and masks apply only under access control. */
static bool has_restored_unconfirmed_topic(struct plan *p)
{
    const struct view *v = p->v;
    for (size_t i = 0; v->access && i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (view_topic_is_restoring(v, t) && !view_is_derived(t) &&
            !was_deleted_here(p, view_topic_name(t)))
            return true;
    }
    return false;
}

void hold_end_restore(struct plan *p)
{
    const struct view *v = p->v;
    uint8_t mark[RESTORE_MARK_BYTES];
    view_restore_mark(v, v->restore_version, mark);
    enum hold_scope old = scope_of_restore(v, v->restore, mark);
    if (old == HOLD_ALL)
        return;
    returns_put(p, &(struct topic_return){slice_of(mark, sizeof mark), p->r->now_ms}, 1);
    enum hold_scope scope = has_restored_unconfirmed_topic(p) ? HOLD_REFUSING : HOLD_NOTHING;
    if (scope != old)
        set_scope(p, v->restore, mark, scope);
}

/* The row is also written if the cluster is held already, because its revision separates the
 * credentials that may be outdated from later ones. */
static void hold_cluster(struct plan *p)
{
    struct view_hold h = p->v->hold;
    h.cluster = HOLD_ALL;
    h.is_after_recovery = true;
    put_hold(p, h);
}

/* The survivors may lack changes that the lost nodes have acknowledged. A standby needs no hold,
 * because it serves nothing until its primary confirms its catalogue. */
void hold_after_recovery(struct plan *p)
{
    if (site_role_leads(p->v->site.status.role))
        hold_cluster(p);
}

/* The site cannot know whether the primary has acknowledged changes since its last lease. Its own
 * catalogue tells nothing about those: even access control may have been turned on since. */
void hold_after_failover(struct plan *p)
{
    hold_cluster(p);
}

static void put_opened(struct plan *p)
{
    const struct view_hold *h = &p->v->hold;
    struct topic_return opened[HOLD_RESTORES_MAX + 1];
    size_t n = 0;
    for (; n < h->restores_n; n++)
        opened[n] =
            (struct topic_return){slice_of(h->restore[n].mark, RESTORE_MARK_BYTES), p->r->now_ms};
    if (h->cluster == HOLD_ALL)
        opened[n++] = (struct topic_return){SLICE_LIT(""), p->r->now_ms};
    returns_put(p, opened, n);
}

/* A recovery has opened the restore, and no backup has begun it. */
static bool awaits_refill(struct plan *p)
{
    struct row row;
    return p->v->restore == RESTORE_BESIDE && meta_get(p->c, meta_name(META_KEY_RESTORING), &row) &&
           row.cell[META_CONTENT].b.n == 0;
}

static void end_refill(struct plan *p)
{
    struct row ended = meta_row(META_KEY_RESTORING, RESTORE_NONE, SLICE_LIT(""));
    facts_put_any(&p->facts, &ended);
    restoring_release_all(p);
}

static bool is_salvage_deny(const struct grant *g)
{
    const struct slice prefix = SLICE_LIT(SALVAGE_NAME_PREFIX);
    struct topic_id id;
    size_t n;
    return g->deny && g->topics.n == 1 && g->name.n == prefix.n + 2 * sizeof id.bytes &&
           slice_starts(g->name, prefix) &&
           hex_get(slice_from(g->name, prefix.n), id.bytes, sizeof id.bytes, &n);
}

/* Deletes the denies of salvaged topics that have a contract again. */
static void end_salvage_denies(struct plan *p)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        const struct grant *g = &d->document->grant;
        if (!is_salvage_deny(g) ||
            !view_contract_origin(p->v, view_topic_live(p->v, g->topics.item[0])))
            continue;
        struct row row = document_row(d->kind, d->name);
        facts_delete(&p->facts, &row, d->version);
        plan_change(p, "delete", d->kind, d->name, d->document, NULL);
        plan_note_grants_narrowed(p);
    }
}

/* A known backup has to be restored or given up first, because new records would take the offsets
 * of its own. Without one, opening the cluster also ends the wait for a refill. */
void hold_open(struct plan *p)
{
    plan_set_action(p, "restore.open");
    end_salvage_denies(p);
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(p->v->cluster_id))));
    bool is_awaited = awaits_refill(p);
    if (is_awaited && view_is_in_a_backup(p->v)) {
        outcome_set(p->out, ERR_CONFLICT, "restore.unfinished",
                    "a backup may have records that the recovery has lost: refill the partitions "
                    "with writ restore LOCATION --beside. If the backup is gone, run writ restore "
                    "--give-up");
        return;
    }
    if (!is_awaited && p->v->restore != RESTORE_NONE) {
        outcome_set(p->out, ERR_CONFLICT, "restore.unfinished",
                    "a restore is in progress: finish it, or end it with writ restore --give-up");
        return;
    }
    if (is_awaited)
        end_refill(p);
    if (hold_exists(&p->v->hold)) {
        put_opened(p);
        put_hold(p, (struct view_hold){0});
    }
}

/* After any decision: rejects it if the hold protects the catalogue from the caller, who could
 * otherwise open the cluster with a revoked credential. */
void hold_guard(struct plan *p)
{
    if (p->r->dry_run || request_is_bookkeeping(p->r) ||
        !view_hold_doubts_caller(p->v, &p->r->caller))
        return;
    document_errors_free(&p->out->violations);
    outcome_set(p->out, ERR_CONFLICT, "restore.held",
                "the cluster is held, and cannot know whether this credential was revoked: use "
                "the admin token, or --data on a node, until writ restore --open");
}
