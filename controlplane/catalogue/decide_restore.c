/* The cluster is filled from a backup: one row says so, for as long as it takes. It outlives the
 * program that restores, so an interrupted restore leaves nobody with half of the records. */
#include "catalogue/decide_restore.h"

#include "catalogue/plan.h"

enum { BACKUP_ID_MAX_BYTES = 64 };

static const char row_name[] = "restoring";

static bool is_empty(const struct view *v)
{
    for (size_t i = 0; i < v->topics_n; i++)
        if (!view_topic_at(v, i)->internal)
            return false;
    return v->documents_n == 0;
}

static bool may_begin(struct plan *p, const struct row *now, enum view_restore state)
{
    const struct request *r = p->r;
    if (r->name.n == 0 || r->name.n > BACKUP_ID_MAX_BYTES) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "a backup's id has 1 to %d bytes",
                    BACKUP_ID_MAX_BYTES);
        return false;
    }
    struct slice other = now->cell[META_CONTENT].b; /* empty: any is waited for */
    if (state != RESTORE_NONE && other.n && !slice_eq(other, r->name)) {
        outcome_set(p->out, ERR_CONFLICT, "restore.other",
                    "another backup is being restored (%.*s): finish that one, or end it",
                    SLICE_FMT(other));
        return false;
    }
    if (state == RESTORE_NONE && r->enable && !is_empty(p->v)) {
        outcome_set(p->out, ERR_CONFLICT, "cluster.not-empty",
                    "the cluster already has topics or documents, which clients may be using");
        return false;
    }
    return true;
}

/* request.count is 1 to begin, 0 to end; enable: clients are kept out meanwhile. */
void decide_restore(struct plan *p)
{
    const struct request *r = p->r;
    struct row now;
    bool found = meta_get(p->c, row_name, &now);
    enum view_restore state = found ? (enum view_restore)now.cell[META_NUMBER].i : RESTORE_NONE;
    enum view_restore wanted = !r->count   ? RESTORE_NONE
                               : r->enable ? RESTORE_ALONE
                                           : RESTORE_BESIDE;
    p->action = r->count ? "restore.begin" : "restore.end";
    if (r->count && !may_begin(p, &now, state))
        return;
    bool named = state && now.cell[META_CONTENT].b.n;
    if (r->count ? named : state == wanted)
        return; /* it goes on, with its clients out or in as it began; or there is none */
    if (state && r->count)
        wanted = state;
    struct row row = meta_row(row_name, wanted, r->count ? r->name : SLICE_LIT(""));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    p->target = slice_str(arena_printf(&p->arena, "Backup/%.*s",
                                       SLICE_FMT(r->count ? r->name : now.cell[META_CONTENT].b)));
}
