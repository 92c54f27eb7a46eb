/* Keeps a fallback for the previous release before it can no longer restore the backup, and
 * removes erased and purged records from the fallbacks of all releases. */
#include "commands/backup/save.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "commands/backup/fallback.h"
#include "commands/backup/saved.h"
#include "commands/backup/steps.h"

/* In a bucket, writing unfinished.json stops a run that another one has overtaken. */
static int note_copied(void *arg, bool now, struct err *err)
{
    struct save *s = arg;
    progress_step(&s->progress, ++s->done, 0);
    return save_unfinished(s, now, err);
}

/* Whether the previous release can restore the catalogue that the location has so far. */
static int has_previous_catalogue(struct save *s, bool *has, struct err *err)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    int rc = s->m.catalogue.name[0] != '\0' ? manifest_get(s->location, &s->m.catalogue, &text, err)
                                            : ERR_CORRUPT;
    *has = rc == 0 && json_parse(&doc, bytes_slice(&text), NULL, NULL) == 0 &&
           saved_level(&doc, "needed") <= VIEW_LEVEL_LIVE;
    json_free(&doc);
    bytes_free(&text);
    return rc == ERR_CORRUPT ? 0 : rc;
}

static bool has_fallback(struct save *s)
{
    struct manifest m;
    struct err ignored;
    manifest_init(&m);
    bool has = fallback_read(s->location, VIEW_LEVEL_LIVE, &m, &ignored) == 0;
    manifest_free(&m);
    return has;
}

/* A complete fallback is never replaced: even if the catalogue has become readable again, the
 * location may have kept deleted topics that are not. */
int save_keep_fallback(struct save *s, struct err *err)
{
    bool is_needed = false;
    if (saved_level(&s->doc, "needed") <= VIEW_LEVEL_LIVE ||
        save_forgets_fallback(s, VIEW_LEVEL_LIVE))
        return 0;
    int rc = has_previous_catalogue(s, &is_needed, err);
    if (rc != 0 || !is_needed || has_fallback(s))
        return rc;
    progress_start(&s->progress, "keeping the backup of the earlier release");
    s->m.newest_fallback = VIEW_LEVEL_LIVE;
    rc = fallback_create(s->location, VIEW_LEVEL_LIVE, note_copied, s, err);
    progress_end(&s->progress);
    s->done = 0;
    return rc == 0 ? 0
                   : err_wrap(err, "the last backup for the earlier release cannot be kept; "
                                   "--forget-fallback continues without it");
}

static int cut_partition(struct save *f, struct manifest_topic *t, size_t k,
                         struct manifest_partition *now, bool *changed, struct err *err)
{
    struct manifest_partition *p = kept_latest(&t->partition[k]);
    now = kept_history(now, kept_histories(&t->partition[k]));
    /* The cut may have been undone, or may concern an earlier topic with this name. */
    int64_t start = min_i64(min_i64(now->cut_before, now->start), p->end);
    if (start <= p->start && p->cut == NULL)
        return 0;
    *changed = true;
    manifest_drop_part(&f->m, &p->cut);
    save_drop_before(f, p, start);
    p->start = start > p->start ? start : p->start;
    return f->location != NULL ? save_trim_first_file(f, t, (int32_t)k, err) : 0;
}

/* Otherwise the topic only has the same name, and its cuts do not concern `t`. */
static bool is_restored_from(const struct manifest_topic *now, const struct manifest_topic *t)
{
    struct history_chain left, right;
    if (now->partitions_n == 0 || t->partitions_n == 0)
        return false;
    histories_saved(now->partition, &left);
    histories_saved(t->partition, &right);
    return history_agreement(&left, &right) != HISTORY_UNKNOWN;
}

/* Removes from the fallback `f` the cuts and the deleted topics that the run `s` has forgotten. If
 * `f` is not open, only its manifest in memory changes. */
static int follow_purges(struct save *f, struct save *s, bool *changed, struct err *err)
{
    int rc = 0;
    if (s->only_erases || strcmp(f->m.id, s->m.id) != 0)
        return 0;
    f->c = s->c;
    for (size_t i = 0; rc == 0 && i < manifest_all_topics_n(&f->m); i++) {
        struct manifest_topic *t = manifest_topic_at(&f->m, i),
                              *now = manifest_topic(&s->m, t->name);
        const struct manifest_topic *same = manifest_topic_by_id(&s->m, t->name, t->id);
        t->forgotten = same == NULL && save_forgets(f, t, KEPT_DELETED);
        *changed |= t->forgotten;
        if (t->forgotten || now == NULL || !now->seen ||
            (same != now && !is_restored_from(now, t)) || !save_forgets(s, now, KEPT_CUT))
            continue;
        for (size_t k = 0; rc == 0 && k < t->partitions_n && k < now->partitions_n; k++)
            rc = cut_partition(f, t, k, &now->partition[k], changed, err);
    }
    manifest_sweep(&f->m);
    return rc;
}

static int erase_fallback(struct save *f, const struct save *s, size_t *failures, struct err *err)
{
    struct saved later;
    int rc = saved_try(&later, s->location, &s->m, &(struct archive_selection){0}, GOVERNANCE_UNSET,
                       err);
    f->erasing.erased.later_view = later.view;
    if (rc == 0)
        rc = save_erase_finished(f, failures, err);
    f->erasing.erased.later_view = NULL;
    saved_close(&later);
    return rc;
}

static int rewrite_fallback(struct save *s, const char *where, struct err *err)
{
    struct save f = {.c = s->c, .only_erases = true, .erasing.list = s->erasing.list};
    size_t failures = 0;
    bool changed = false;
    int rc = save_begin(&f, where, true, err);
    if (rc != 0)
        return rc;
    rc = save_open(&f, err);
    if (rc == 0)
        rc = f.m.id != NULL ? save_claim(&f, NULL, NULL, err)
                            : err_set(err, ERR_CONFLICT, "another process is removing it");
    if (rc == 0)
        rc = follow_purges(&f, s, &changed, err);
    erasing_note_saved(&f.erasing, &f.m);
    if (rc == 0 && erasing_choose(&f.erasing, &f.m, s->only_erases) > 0)
        rc = erase_fallback(&f, s, &failures, err);
    if (rc == 0)
        rc = save_commit(&f, err);
    if (rc == 0 && failures + f.refused > 0)
        rc = err_set(err, ERR_CORRUPT, "the files named above could not be rewritten");
    if (rc == 0)
        erasing_tell(&f.erasing, arena_printf(&f.notes, "Removed from %s", where));
    f.erasing.list = NULL;
    save_end(&f);
    return rc;
}

/* The fallback is opened for writing only if it must change, because a restore may be reading it.
 */
static int update_fallback(struct save *s, enum view_level level, const char *where,
                           struct err *err)
{
    struct save *trial = MEM_NEW(struct save); /* the stack already holds two */
    manifest_init(&trial->m);
    int rc = fallback_read(s->location, level, &trial->m, err);
    bool changes = trial->m.garbage_n > 0 || !erasing_is_completed(&s->erasing, &trial->m);
    if (rc == 0)
        rc = follow_purges(trial, s, &changes, err);
    manifest_free(&trial->m);
    mem_free(trial);
    if (rc == ERR_NOT_FOUND || save_forgets_fallback(s, level))
        return fallback_remove(s->location, level, err);
    if (rc == 0)
        manifest_note_fallback(&s->m, level);
    return rc == 0 && changes ? rewrite_fallback(s, where, err) : rc;
}

size_t save_update_fallbacks(struct save *s, const char *where)
{
    size_t failures = 0;
    enum view_level newest_before = s->m.newest_fallback;
    s->m.newest_fallback = VIEW_LEVEL_FIRST;
    EACH_FALLBACK(level)
    {
        const char *address = fallback_location(where, level, &s->notes);
        struct err err = {0};
        if (update_fallback(s, level, address, &err) == 0)
            continue;
        failures++;
        manifest_note_fallback(&s->m, newest_before);
        s->refused += err.code != ERR_UNAVAILABLE;
        if (s->only_erases)
            (void)cli_fail(CLI_REFUSED, "%s may still have erased records: %s", address, err.msg);
        else
            save_missing(s, "the removal of records from %s: %s", address, err.msg);
    }
    return failures;
}
