/* The cluster level rises once every node has reported that it supports the level. It never
 * decreases, because logs may then hold data that an older release cannot process. */
#include "decide/decisions.h"

#include "catalogue/proofs/retired_keys.h"
#include "schema/files.h"

static enum view_level highest_common_level(const struct catalogue *c)
{
    enum view_level level = VIEW_LEVEL_LAST;
    while (level > VIEW_LEVEL_FIRST && (!c->below_level[level].known || c->below_level[level].n))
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

/* It is derived from the revision of the level's row, which this entry overwrites. */
static void record_legacy_end(struct plan *p)
{
    struct legacy legacy = legacy_of_rows(p->c);
    struct row row =
        meta_row(META_KEY_LEGACY, legacy.end_ms, slice_str(legacy.direct ? LEGACY_DIRECT : ""));
    if (legacy.end_ms > 0)
        facts_put_any(&p->facts, &row);
}

/* Earlier releases did not record when a Producer was deleted. */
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

bool plan_needs_level(struct plan *p, enum view_level level, const char *what)
{
    if (level <= VIEW_LEVEL_LIVE || p->v->level >= level || p->raised_to >= level)
        return true;
    if (!none_older(p, &p->c->below_level[level], what))
        return false;
    p->raised_to = highest_common_level(p->c);
    struct row row = meta_row(META_KEY_LEVEL, p->raised_to, SLICE_LIT(""));
    facts_put_any(&p->facts, &row);
    if (p->raised_to >= feature_row(FEATURE_LEGACY_END)->level &&
        !view_allows(p->v, FEATURE_LEGACY_END))
        record_legacy_end(p);
    if (p->v->upgraded_ms == INT64_MAX)
        plan_put_edition(p, EDITION_2027, p->r->now_ms);
    return true;
}

bool plan_needs(struct plan *p, enum feature feature)
{
    return plan_needs_level(p, feature_row(feature)->level, feature_row(feature)->description);
}

bool plan_takes_protobuf(struct plan *p, struct slice text)
{
    int release = p->v->level < VIEW_LEVEL_FOURTH ? schema_files_release(text) : 0;
    if (release == 4)
        return plan_needs_level(p, VIEW_LEVEL_FOURTH, "a Protobuf option that is inf or nan");
    return release < 3 || plan_needs(p, FEATURE_PROTOBUF_EDITIONS);
}

/* Requested by a broker that needs VIEW_LEVEL_ONCE, and by the controller when a higher level is
 * possible. */
void decide_level(struct plan *p)
{
    enum view_level level = highest_common_level(p->c);
    level = level > VIEW_LEVEL_ONCE ? level : VIEW_LEVEL_ONCE;
    p->action = "cluster.level";
    if (plan_needs_level(p, level, "this"))
        bytes_printf(&p->detail, ",\"level\":%d", (int)level);
    if (p->raised_to >= feature_row(FEATURE_RETIRED_KEYS)->level)
        end_retired_keys(p);
}
