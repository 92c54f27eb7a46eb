/* The cluster level never decreases, because logs may then hold data that an older release cannot
 * process.
 *
 * - A catalogue below VIEW_LEVEL_LIVE is migrated to that level, whichever nodes are running. No
 *   node of this release accepts a peer that does not support it.
 * - Any higher level is reached once every node has reported that it supports the level. */
#include "decide/decisions.h"

#include "base/check.h"
#include "catalogue/kept_records.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/restore/last_backup.h"
#include "catalogue/schemas/legacy.h"
#include "decide/restore/restore.h"

/* Nodes and commands of release 0.7.0 follow the present rules only if the row has this number. */
enum { STORED_EDITION = 2027 };

void plan_put_upgraded(struct plan *p, int64_t upgraded_ms)
{
    struct row row = meta_row(META_KEY_EDITION, STORED_EDITION,
                              slice_str(arena_printf(&p->arena, "%lld", (long long)upgraded_ms)));
    facts_put_any(&p->facts, &row);
}

static void put_level(struct plan *p, enum view_level level)
{
    ASSERT(level > p->v->level && level >= VIEW_LEVEL_LIVE);
    int64_t kept_since_ms = view_kept_since_ms(p->v);
    if (p->v->level < VIEW_LEVEL_EIGHTH && level >= VIEW_LEVEL_EIGHTH)
        kept_since_ms = p->r->now_ms;
    struct row row = meta_row(META_KEY_LEVEL, level, SLICE_LIT(""));
    if (kept_since_ms > 0)
        row.cell[META_CONTENT].b =
            slice_str(arena_printf(&p->arena, "%lld", (long long)kept_since_ms));
    plan_raise_level(p, level);
    facts_put_any(&p->facts, &row);
    if (p->v->level < VIEW_LEVEL_EIGHTH && level >= VIEW_LEVEL_EIGHTH && view_has_backup(p->v))
        backup_locations_note_unknown(p, p->v->backup_ms);
    if (p->v->upgraded_ms == INT64_MAX)
        plan_put_upgraded(p, p->r->now_ms);
}

/* ---- The migration of a catalogue that an earlier release left ---- */

/* It is derived from the revision of the level's row, which this entry overwrites. */
static void record_legacy_end(struct plan *p)
{
    struct legacy legacy = legacy_of_rows(p->c);
    struct row row =
        meta_row(META_KEY_LEGACY, legacy.end_ms, slice_str(legacy.direct ? LEGACY_DIRECT : ""));
    if (legacy.end_ms > 0)
        facts_put_any(&p->facts, &row);
}

/* Releases before 0.4.0 did not record when a Producer was deleted. */
static void end_retired_keys(struct plan *p)
{
    enum { KEYS_PER_ENTRY_MAX = 1000 }; /* view_key_end_ms covers any others */
    sqlite3_stmt *st = rows_query(
        &p->c->rows,
        "SELECT * FROM producer_key WHERE state=2 AND (not_after_ms=0 OR not_after_ms>?)");
    (void)sqlite3_bind_int64(st, 1, p->r->now_ms);
    for (size_t i = 0; i < KEYS_PER_ENTRY_MAX && rows_step(st); i++) {
        struct row r;
        rows_column_row(st, TABLE_KEY, &r);
        key_row_end(&r, p->r->now_ms);
        facts_put(&p->facts, &r, r.rev);
    }
    (void)sqlite3_finalize(st);
}

static void migrate(struct plan *p)
{
    put_level(p, VIEW_LEVEL_LIVE);
    if (p->v->level < VIEW_LEVEL_FOURTH)
        record_legacy_end(p);
    end_retired_keys(p);
}

/* ---- Later levels ---- */

static enum view_level highest_common_level(const struct catalogue *c)
{
    enum view_level level = VIEW_LEVEL_LAST;
    while (level > VIEW_LEVEL_LIVE && (!c->below_level[level].known || c->below_level[level].n))
        level--;
    return level;
}

static bool none_older(struct plan *p, const struct older_nodes *older, const char *what)
{
    const char *which = "";
    if (older->known && !older->n)
        return true;
    for (size_t i = 0; i < older->n; i++)
        which = arena_printf(&p->arena, "%s%s%d", which,
                             i ? ", " : " this is not confirmed for node ", older->id[i]);
    outcome_set(p->out, ERR_CONFLICT, plan_code_name(VIOLATION_NODES_OLDER),
                "%s needs every node at this release or a later one;%s: upgrade, start or remove "
                "it (writ node remove)",
                what, which);
    return false;
}

bool plan_needs_level(struct plan *p, enum view_level level, const char *what)
{
    if (level <= VIEW_LEVEL_LIVE || plan_level(p) >= level)
        return true;
    if (!none_older(p, &p->c->below_level[level], what))
        return false;
    put_level(p, highest_common_level(p->c));
    return true;
}

bool plan_needs(struct plan *p, enum feature feature)
{
    return plan_needs_level(p, feature_row(feature)->level, feature_row(feature)->description);
}

void decide_level(struct plan *p)
{
    enum view_level common = highest_common_level(p->c);
    plan_set_action(p, "cluster.level");
    if (p->v->level < VIEW_LEVEL_LIVE)
        migrate(p);
    else if (common > p->v->level)
        put_level(p, common);
    plan_add_detail(p, ",\"level\":%d", (int)plan_level(p));
}
