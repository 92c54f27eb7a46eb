/* Keeps the rows of catalogue/restore/backup_locations.h. */
#include "decide/restore/restore.h"

#include "base/check.h"
#include "base/minmax.h"
#include "catalogue/restore/backup_locations.h"
#include "decide/decisions.h"

static bool is_unknown(const struct backup_location *l)
{
    return slice_eq_str(l->id, BACKUP_UNKNOWN);
}

static struct slice name_of(struct plan *p, const struct backup_location *l)
{
    struct bytes name = {0};
    backup_location_name(l, &name);
    struct slice copy = arena_copy(&p->arena, bytes_slice(&name));
    bytes_free(&name);
    return copy;
}

static void set_backup_target(struct plan *p, struct slice name)
{
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Backup/%.*s", SLICE_FMT(name))));
}

/* At the limit, the row that was given up first makes room. No awaited backup is ever dropped. */
static bool make_room_for_location(struct plan *p)
{
    size_t n;
    const struct backup_location *all = view_backup_locations(p->v, &n), *oldest = NULL;
    if (n < BACKUP_LOCATIONS_MAX)
        return true;
    for (size_t i = 0; i < n; i++)
        if (all[i].is_given_up && (!oldest || all[i].changed_ms < oldest->changed_ms))
            oldest = &all[i];
    if (!oldest) {
        outcome_set(p->out, ERR_LIMIT, "limit",
                    "the cluster knows of %d backups: give up those that were deleted, with writ "
                    "erase give-up",
                    BACKUP_LOCATIONS_MAX);
        return false;
    }
    struct row row = backup_location_row(oldest, &p->arena);
    facts_delete_any(&p->facts, &row);
    return true;
}

static void store_location(struct plan *p, const struct backup_location *l)
{
    if (!view_backup_location(p->v, l) && !make_room_for_location(p))
        return;
    struct row row = backup_location_row(l, &p->arena);
    facts_put_any(&p->facts, &row);
}

/* The change must count as later than the row that it replaces, whatever the clocks say. */
static void change_location(struct plan *p, struct backup_location l)
{
    const struct backup_location *old = view_backup_location(p->v, &l);
    l.changed_ms = max_i64(p->r->now_ms, old ? old->changed_ms + 1 : 0);
    store_location(p, &l);
}

static void give_up_location(struct plan *p, const struct backup_location *l)
{
    struct backup_location ended = *l;
    ASSERT(!l->is_given_up);
    ended.is_given_up = true;
    change_location(p, ended);
}

static bool read_requested(struct plan *p, struct json_doc *doc, struct backup_location *out)
{
    if (json_parse(doc, p->r->restore.backup_id, NULL, NULL) != 0 ||
        !backup_location_read(doc, 0, &p->arena, out)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "a backup needs an ID without spaces and a location, each one line");
        return false;
    }
    set_backup_target(p, name_of(p, out));
    return view_allows(p->v, FEATURE_BACKUP_LOCATIONS);
}

/* ---- Runs ---- */

static bool has_flag(const struct json_doc *doc, const char *name)
{
    uint32_t node = json_get(doc, 0, name);
    return node != JSON_NONE && json_type(doc, node) == JSON_TRUE;
}

static int64_t newest_step_ms(const struct view *v, int64_t sequence)
{
    int64_t newest_ms = 0;
    for (size_t i = 0; i < view_erasures_n(v); i++)
        if (view_erasure_at(v, i)->sequence <= sequence)
            newest_ms = max_i64(newest_ms, view_erasure_at(v, i)->updated_ms);
    return newest_ms;
}

/* What a backup has applied stays applied, so a report can only add to it. */
static struct backup_location after_run(const struct view *v, const struct backup_location *old,
                                        const struct backup_location *reported)
{
    struct backup_location l = {.id = reported->id, .path = reported->path, .host = reported->host};
    l.cluster_id = v->cluster_id;
    l.sequence = min_i64(reported->sequence, view_erasure_sequence(v));
    l.newest_ms = newest_step_ms(v, l.sequence);
    if (!old)
        return l;
    bool is_own = slice_eq(old->cluster_id, v->cluster_id);
    if (l.sequence == 0 || (is_own && old->sequence >= l.sequence)) {
        l.cluster_id = old->cluster_id;
        l.sequence = old->sequence;
    }
    l.newest_ms = max_i64(l.newest_ms, old->newest_ms);
    return l;
}

/* A location holds one backup, so an earlier one there has been deleted. And an existing backup
 * that is reported for the first time is taken to be the one whose location was unknown. */
static void give_up_replaced(struct plan *p, const struct backup_location *l, bool is_new)
{
    size_t n;
    const struct backup_location *all = view_backup_locations(p->v, &n);
    for (size_t i = 0; i < n; i++) {
        bool is_same_place = slice_eq(all[i].path, l->path) && slice_eq(all[i].host, l->host);
        bool is_replaced = is_unknown(&all[i]) ? !is_new : is_same_place;
        if (is_replaced && !all[i].is_given_up && !slice_eq(all[i].id, l->id))
            give_up_location(p, &all[i]);
    }
}

static void note_run(struct plan *p, const struct json_doc *doc, struct backup_location *reported)
{
    const struct backup_location *old = view_backup_location(p->v, reported);
    bool is_awaited = old && !old->is_given_up;
    /* A run that only erases needs no node, so its backup may be of any cluster. */
    if (has_flag(doc, "only_erases") && !is_awaited)
        return;
    /* An earlier run was killed before its manifest named any file, but may have written some. */
    if (old && has_flag(doc, "is_new"))
        reported->sequence = 0;
    struct backup_location l = after_run(p->v, old, reported);
    if (is_awaited && l.sequence == old->sequence && slice_eq(l.cluster_id, old->cluster_id))
        return;
    if (!is_awaited)
        give_up_replaced(p, &l, has_flag(doc, "is_new"));
    change_location(p, l);
}

void backup_locations_note_run(struct plan *p)
{
    struct json_doc doc = {0};
    struct backup_location reported;
    plan_set_action(p, "backup.location");
    if (read_requested(p, &doc, &reported))
        note_run(p, &doc, &reported);
    json_free(&doc);
}

void backup_locations_note_unknown(struct plan *p, int64_t time_ms)
{
    size_t n;
    const struct backup_location *all = view_backup_locations(p->v, &n);
    for (size_t i = 0; i < n; i++)
        if (!all[i].is_given_up && !is_unknown(&all[i]))
            return;
    /* A step's sequence is at least the time at which it reached this cluster. */
    change_location(p, (struct backup_location){.id = SLICE_LIT(BACKUP_UNKNOWN),
                                                .path = SLICE_LIT(BACKUP_UNKNOWN),
                                                .cluster_id = p->v->cluster_id,
                                                .sequence = time_ms,
                                                .newest_ms = time_ms});
}

/* ---- The other site ---- */

void backup_locations_merge(struct plan *p)
{
    struct json_doc doc = {0};
    struct backup_location other;
    plan_set_action(p, "backup.location");
    if (read_requested(p, &doc, &other) && backup_location_is_newer(p->v, &other))
        store_location(p, &other);
    json_free(&doc);
}

/* ---- Giving up ---- */

static bool text_matches(struct slice pattern, struct slice text)
{
    if (pattern.n > 0 && pattern.p[pattern.n - 1] == '*')
        return slice_starts(text, slice_of(pattern.p, pattern.n - 1));
    return slice_eq(pattern, text);
}

static void reject_ambiguous(struct plan *p, const struct backup_location *a,
                             const struct backup_location *b)
{
    struct slice first = name_of(p, a), second = name_of(p, b);
    outcome_set(p->out, ERR_INVALID, "value.invalid",
                "several hosts have such a backup, such as %.*s and %.*s: give HOST:PATH",
                SLICE_FMT(first), SLICE_FMT(second));
}

/* A path without a host must not give up the backups of several hosts. */
void backup_locations_give_up(struct plan *p)
{
    size_t n;
    const struct backup_location *all = view_backup_locations(p->v, &n), *first = NULL;
    struct slice pattern = p->r->restore.backup_id;
    plan_set_action(p, "backup.given-up");
    set_backup_target(p, pattern);
    for (size_t i = 0; i < n; i++) {
        if (all[i].is_given_up)
            continue;
        bool is_named = text_matches(pattern, name_of(p, &all[i]));
        if (!is_named && !text_matches(pattern, all[i].path))
            continue;
        if (!is_named && first && !slice_eq(first->host, all[i].host)) {
            reject_ambiguous(p, first, &all[i]);
            return;
        }
        first = first ? first : &all[i];
        give_up_location(p, &all[i]);
    }
    if (!first)
        outcome_set(p->out, ERR_NOT_FOUND, "not-found",
                    "the cluster knows of no backup %.*s: writ erase status names those that are "
                    "awaited",
                    SLICE_FMT(pattern));
}
