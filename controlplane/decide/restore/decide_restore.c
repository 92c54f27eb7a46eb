/* Restores the cluster from a backup. One row marks the restore as in progress. It outlives the
 * restoring process, so that an interrupted restore does not expose half of the records to
 * clients. */
#include "base/codec.h"
#include "catalogue/restore/last_backup.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/restore/restore.h"
#include "decide/restore/restoring.h"

enum {
    BACKUP_ID_MAX_BYTES = 64,
    UNITS_MAX = 2000, /* per request, not counting texts */
    /* After a restore, producer IDs restart at the restore time multiplied by this. They are
     * then above those of any cluster restored earlier, and still exact as JSON numbers. */
    PRODUCER_IDS_PER_MS = 1024,
};

static const enum meta_key row_key = META_KEY_RESTORING;

static bool is_empty(const struct view *v)
{
    for (size_t i = 0; i < v->topics_n; i++)
        if (!view_topic_at(v, i)->internal)
            return false;
    return v->documents_n == 0;
}

static bool has_room(struct plan *p)
{
    if (p->v->restore != RESTORE_NONE || !p->r->restore.exclusive || is_empty(p->v))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "cluster.not-empty",
                "the cluster already has topics or documents, which clients may be using");
    return false;
}

static bool may_begin(struct plan *p, const struct row *now, enum view_restore state)
{
    const struct request *r = p->r;
    if (r->restore.backup_id.n == 0 || r->restore.backup_id.n > BACKUP_ID_MAX_BYTES) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "a backup's id has 1 to %d bytes",
                    BACKUP_ID_MAX_BYTES);
        return false;
    }
    struct slice other = now->cell[META_CONTENT].b; /* empty: any backup is accepted */
    if (state != RESTORE_NONE && other.n && !slice_eq(other, r->restore.backup_id)) {
        outcome_set(p->out, ERR_CONFLICT, "restore.other",
                    "another backup is being restored (%.*s): finish that restore, or end it with "
                    "writ restore --give-up",
                    SLICE_FMT(other));
        return false;
    }
    return has_room(p);
}

static void put_backup_time(struct plan *p)
{
    struct row row = last_backup_row((struct last_backup){
        .time_ms = p->r->now_ms, .is_restore = p->r->restore.step != RESTORE_STEP_SAVED});
    facts_put_any(&p->facts, &row);
}

static void begin_or_end(struct plan *p)
{
    const struct request *r = p->r;
    struct row now;
    bool found = meta_get(p->c, meta_name(row_key), &now);
    enum view_restore state = found ? (enum view_restore)now.cell[META_NUMBER].i : RESTORE_NONE;
    bool begins = r->restore.step != RESTORE_STEP_END;
    enum view_restore wanted = !begins                ? RESTORE_NONE
                               : r->restore.exclusive ? RESTORE_ALONE
                                                      : RESTORE_BESIDE;
    plan_set_action(p, begins ? "restore.begin" : "restore.end");
    if (begins && !may_begin(p, &now, state))
        return;
    bool named = state && now.cell[META_CONTENT].b.n;
    if (state && begins)
        wanted = state;
    if (begins && !hold_begin_restore(p, wanted, named ? now.rev : p->v->version + 1))
        return;
    if (begins ? named : state == wanted)
        return; /* continues in its original mode, or none is open */
    if (!begins)
        hold_end_restore(p);
    struct row row = meta_row(row_key, wanted, begins ? r->restore.backup_id : SLICE_LIT(""));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    plan_set_target(p, slice_str(arena_printf(
                           &p->arena, "Backup/%.*s",
                           SLICE_FMT(begins ? r->restore.backup_id : now.cell[META_CONTENT].b))));
    /* The saved cluster counts as upgraded now, unless a unit brings its own time. */
    if (wanted == RESTORE_ALONE)
        plan_put_upgraded(p, r->now_ms);
    if (!begins)
        restoring_release_all(p);
    if (!begins && named && state == RESTORE_ALONE) /* the saved counters are in place by now */
        restoring_skip_schema_ids(p, RESTORING_SCHEMA_ID_GAP);
    if (begins)
        restoring_raise_producer_ids(p, r->now_ms * PRODUCER_IDS_PER_MS);
    if (!begins || (wanted != RESTORE_ALONE && !is_empty(p->v)))
        return;
    history_note_lost(p, LOST_BY_RESTORE, 0);
    /* The cluster replaces one that had backups, so the alarm must not wait for its first. */
    if (!p->v->backup_ms)
        put_backup_time(p);
}

static bool restore_unit(struct restoring *x)
{
    static restorer *const restore[TABLE_ID_END] = {
#define TABLE(key, name, level, backup, standby, recovery, deletion, per, limit, request, add)     \
    [TABLE_##key] = (add),
#include "catalogue/state.def"
    };
    if (json_get(x->doc, x->unit, "refill") != JSON_NONE)
        return restore_refill_step(x);
    uint32_t erasures = json_get(x->doc, x->unit, "erasures");
    if (erasures != JSON_NONE && x->doc->node[0].count == 1) {
        erasure_import(x->p, json_raw(x->doc, erasures));
        return true;
    }
    const struct table *table = saved_table_of(x->doc, x->unit);
    struct row r;
    return table &&
           saved_row_read(x->doc, json_get(x->doc, x->unit, "row"), table->id, &x->p->arena, &r) &&
           (!plan_needs_level(x->p, state_of_row(&r)->level, "this backup") ||
            restore[table->id](x, &r));
}

static void restore_units(struct restoring *x)
{
    const struct json_doc *d = x->doc;
    size_t n = 0;
    for (x->unit = json_first(d, 0); x->unit != JSON_NONE; x->unit = json_sibling(d, 0, x->unit)) {
        if (++n > UNITS_MAX + x->texts.n) {
            outcome_set(x->p->out, ERR_LIMIT, "units.too-many", "a request has at most %d units",
                        UNITS_MAX);
            return;
        }
        if (!restore_unit(x)) {
            outcome_set(x->p->out, ERR_INVALID, "units.invalid",
                        "unit %zu is not part of a saved catalogue, or is out of order", n - 1);
            return;
        }
    }
}

static void add_units(struct plan *p)
{
    static const char *const governances[] = {
        [GOVERNANCE_ON] = "on", [GOVERNANCE_OFF] = "off", [GOVERNANCE_OPTIONAL] = "optional"};
    const struct view *v = p->v;
    struct json_doc doc = {0};
    struct restoring x = {.p = p,
                          .doc = &doc,
                          .fresh =
                              v->restore ? v->restore == RESTORE_ALONE : p->r->restore.exclusive};
    struct map *maps[] = {&x.written, &x.texts, &x.parents};
    plan_set_action(p, "restore.catalogue");
    if (v->restore == RESTORE_NONE && !p->r->dry_run) {
        outcome_set(p->out, ERR_CONFLICT, "restore.none", "no restore is open: begin one first");
        return;
    }
    if (!has_room(p))
        return;
    for (size_t i = 0; i < sizeof maps / sizeof maps[0]; i++)
        map_init(maps[i], be64_get(p->r->random));
    if (json_parse(&doc, p->r->restore.units, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_ARRAY)
        restore_units(&x);
    else
        outcome_set(p->out, ERR_INVALID, "units.invalid", "the units are not a JSON array");
    plan_add_body(p, "\"governance\":\"%s\",\"items\":[%.*s]}", governances[v->governance],
                  SLICE_FMT(bytes_slice(&x.items)));
    plan_add_detail(p, ",\"items\":[%.*s]", SLICE_FMT(bytes_slice(&x.items)));
    for (size_t i = 0; i < sizeof maps / sizeof maps[0]; i++)
        map_free(maps[i]);
    bytes_free(&x.items);
    json_free(&doc);
}

static void note_backup(struct plan *p)
{
    plan_set_action(p, "backup.complete");
    put_backup_time(p);
    saved_secrets_note_backup(p);
    if (view_allows(p->v, FEATURE_BACKUP_LOCATIONS))
        backup_locations_note_unknown(p, p->r->now_ms);
}

void decide_restore(struct plan *p)
{
    if (p->r->restore.step == RESTORE_STEP_UNITS)
        add_units(p);
    else if (p->r->restore.step == RESTORE_STEP_SAVED)
        note_backup(p);
    else if (p->r->restore.step == RESTORE_STEP_SECRET)
        saved_secrets_decide(p);
    else if (p->r->restore.step == RESTORE_STEP_DAMAGED)
        backup_damage_record(p);
    else if (p->r->restore.step == RESTORE_STEP_INTACT)
        backup_damage_clear(p);
    else if (p->r->restore.step == RESTORE_STEP_LOCATION)
        backup_locations_note_run(p);
    else if (p->r->restore.step == RESTORE_STEP_SITE_LOCATIONS)
        backup_locations_merge(p);
    else if (p->r->restore.step == RESTORE_STEP_GIVE_UP)
        backup_locations_give_up(p);
    else if (p->r->restore.step == RESTORE_STEP_OPEN)
        hold_open(p);
    else
        begin_or_end(p);
}
