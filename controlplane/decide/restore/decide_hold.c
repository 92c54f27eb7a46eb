#include "decide/restore/restore.h"

#include "catalogue/access/disclosure.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/values.h"
#include "decide/decisions.h"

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
        return; /* everything is held, and is_restored needs the row's revision */
    if (kind == RESTORE_ALONE) {
        h.cluster = scope;
        h.is_after_recovery &= scope != HOLD_ALL; /* for hold_guard */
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

static bool has_restored_refusing_topic(const struct view *v)
{
    if (v->restore == RESTORE_ALONE)
        return view_refuses_stale(v);
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (view_topic_is_restoring(v, t) && view_topic_refuses_stale(v, t))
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
    enum hold_scope scope = has_restored_refusing_topic(v) ? HOLD_REFUSING : HOLD_NOTHING;
    if (scope != old)
        set_scope(p, v->restore, mark, scope);
}

static void hold_refusing_topics(struct plan *p)
{
    struct view_hold h = p->v->hold;
    if (h.cluster != HOLD_NOTHING || !view_refuses_stale(p->v))
        return;
    h.cluster = HOLD_REFUSING;
    h.is_after_recovery = true;
    put_hold(p, h);
}

/* A standby needs no hold, because only its primary can confirm its catalogue. */
void hold_after_recovery(struct plan *p)
{
    if (site_role_leads(p->v->site.status.role))
        hold_refusing_topics(p);
}

/* The site cannot know whether the primary has acknowledged changes since its last lease. */
void hold_after_failover(struct plan *p)
{
    hold_refusing_topics(p);
}

/* A failover keeps the surplus that a resync has not truncated yet, but the resync has replaced the
 * masks and Grants that protected it. The hold takes over from standby_hidden_from, which ends
 * before the site is the primary. */
bool hold_surplus(struct plan *p)
{
    struct view_hold h = p->v->hold;
    if (h.cluster == HOLD_ALL)
        return false;
    h.cluster = HOLD_ALL;
    h.is_after_recovery = true;
    put_hold(p, h);
    return true;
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

void hold_open(struct plan *p)
{
    plan_set_action(p, "restore.open");
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(p->v->cluster_id))));
    if (p->v->restore != RESTORE_NONE) {
        outcome_set(p->out, ERR_CONFLICT, "restore.unfinished",
                    "a restore is in progress: finish it, or end it with writ restore --give-up");
    } else if (hold_exists(&p->v->hold)) {
        put_opened(p);
        put_hold(p, (struct view_hold){0});
    }
}

/* ---- Restored credentials ---- */

/* A restored row is written after the hold has begun, but has an earlier time. */
static bool is_restored(struct plan *p, uint64_t rev, int64_t time_ms)
{
    struct row hold = meta_row(META_KEY_HOLD, 0, SLICE_NULL);
    return rev >= rows_rev(&p->c->rows, &hold) && time_ms < p->v->hold.since_ms;
}

static bool has_restored_token(struct plan *p)
{
    const struct view_token *t = view_token_by_name(p->v, slice_str(p->r->caller.token));
    struct row row = row_new(TABLE_ACCESS_TOKEN);
    row.cell[ACCESS_TOKEN_NAME].b = slice_str(p->r->caller.token);
    return !t || is_restored(p, rows_rev(&p->c->rows, &row), t->created_ms);
}

static bool has_restored_password(struct plan *p)
{
    bool has_password = false;
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *c =
            view_credential(p->v, caller_principal(&p->r->caller), (enum scram_hash)hash);
        if (c && is_restored(p, c->rev, c->updated_ms))
            return true;
        has_password |= c != NULL;
    }
    return !has_password;
}

static bool has_restored_credential(struct plan *p)
{
    switch (p->r->caller.via) {
    case CALLER_NAMED_TOKEN:
        return has_restored_token(p);
    case CALLER_SCRAM_SHA_256:
    case CALLER_SCRAM_SHA_512:
    case CALLER_PLAIN:
        return has_restored_password(p);
    case CALLER_OAUTH:
    case CALLER_CERTIFICATE:
        return true; /* their permissions come from restored Grants */
    case CALLER_LISTENER:
    case CALLER_TOKEN:
    case CALLER_SOCKET:
    case CALLER_NODE:
        break;
    }
    return false;
}

/* After any decision: rejects it if the hold protects the catalogue from the caller. A failover
 * restores no credentials. */
void hold_guard(struct plan *p)
{
    if (!view_hold_protects(p->v) || p->v->hold.is_after_recovery || p->r->dry_run ||
        request_is_bookkeeping(p->r) || !has_restored_credential(p))
        return;
    document_errors_free(&p->out->violations);
    outcome_set(p->out, ERR_CONFLICT, "restore.held",
                "the cluster is held after a restore, and this credential may have been revoked "
                "since the backup: use the admin token until writ restore --open");
}
