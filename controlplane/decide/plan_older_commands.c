#include "decide/plan_steps.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/kinds.h"
#include "catalogue/restore/last_backup.h"

/* After this time, a backup by a later release shows that a job has been upgraded. */
static const int64_t backup_interval_max_ms = INT64_C(8) * 86400000;

/* What the cluster knows of the commands that are used with it. */
struct commands {
    int64_t backup_ms[VIEW_LEVEL_LAST + 1]; /* by release; 0: there is no such job */
    int64_t unknown_backup_ms;              /* the last backup, if its release was not recorded */
    enum view_level created_by;             /* VIEW_LEVEL_FIRST: any release before 0.5.0 */
    enum view_level oldest;
};

static struct commands find_commands(struct plan *p)
{
    int64_t latest_ms = view_has_backup(p->v) ? p->v->backup_ms : 0;
    int64_t created_by = meta_number(p->c, meta_name(META_KEY_CLUSTER_ID), VIEW_LEVEL_LAST);
    struct commands c = {.unknown_backup_ms = latest_ms};
    c.oldest = c.created_by = (enum view_level)min_i64(created_by, VIEW_LEVEL_LAST);
    for (enum view_level level = VIEW_LEVEL_ONCE; level <= VIEW_LEVEL_LAST; level++) {
        int64_t ms = last_backup_by(p->c, level, &p->arena);
        if (ms == 0 || ms < latest_ms - backup_interval_max_ms)
            continue;
        c.backup_ms[level] = ms;
        c.unknown_backup_ms = ms == latest_ms ? 0 : c.unknown_backup_ms;
        c.oldest = level < c.oldest ? level : c.oldest;
    }
    return c;
}

static void tell_backup(struct plan *p, struct feature_use use, const char *job)
{
    plan_notice(p, NOTICE_OLDER_BACKUP, use.kind, use.name,
                arena_printf(&p->arena, "%s stops %s", use.description, job),
                arena_printf(&p->arena, "install writ %s or later where that job runs",
                             level_release(use.level)));
}

/* `works`: the oldest release that can still read the catalogue. */
static void tell_backups(struct plan *p, const struct commands *c, enum view_level works,
                         struct feature_use use)
{
    for (enum view_level level = works; level < use.level; level++)
        if (c->backup_ms[level])
            tell_backup(p, use,
                        arena_printf(&p->arena,
                                     "the writ backup of release %s, which last ran at %s",
                                     level_release(level), TIME_TEXT(c->backup_ms[level])));
    if (c->unknown_backup_ms && c->created_by < use.level)
        tell_backup(p, use,
                    arena_printf(&p->arena,
                                 "the writ backup that last ran at %s, if its release is before %s",
                                 TIME_TEXT(c->unknown_backup_ms), level_release(use.level)));
}

/* The cluster does not see checks. From release 0.6.0 on, they tolerate what they do not know. */
static void tell_checks(struct plan *p, enum view_level works, struct feature_use use)
{
    if (works >= VIEW_LEVEL_SIXTH)
        return;
    const char *needed = level_release(use.level < VIEW_LEVEL_SIXTH ? use.level : VIEW_LEVEL_SIXTH);
    plan_notice(p, NOTICE_OLDER_CHECK, use.kind, use.name,
                arena_printf(&p->arena,
                             "%s stops every writ check --against of an older release than %s "
                             "that reads this cluster's export, also for other documents",
                             use.description, needed),
                arena_printf(&p->arena, "install writ %s or later where such checks run", needed));
}

static void tell(struct plan *p, const struct commands *c, struct feature_use use)
{
    if (use.level <= c->oldest)
        return;
    enum view_level works = view_newest_feature(p->v).level;
    if (use.level <= works)
        return;
    tell_backups(p, c, works, use);
    if (c->oldest < VIEW_LEVEL_SIXTH)
        tell_checks(p, works, use);
}

void plan_tell_older_commands(struct plan *p, struct feature_use use)
{
    struct commands c = find_commands(p);
    tell(p, &c, use);
}

void plan_tell_older_commands_of_documents(struct plan *p)
{
    if (p->created + p->updated == 0 || p->out->violations.n > 0)
        return;
    struct commands c = find_commands(p);
    struct feature_use newest = {0};
    for (size_t i = 0; c.oldest < VIEW_LEVEL_LAST && i < p->apply->documents_n; i++) {
        const struct request_document *d = &p->apply->documents[i];
        struct feature_use use = document_newest_feature(d->document, d->schema);
        newest = use.level > newest.level ? use : newest;
    }
    tell(p, &c, newest);
}
