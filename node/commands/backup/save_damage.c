/* Handles damaged files in the backup itself. They must not block later runs, and data that the
 * cluster still has is saved again. */
#include "commands/backup/save.h"

#include "base/check.h"

int save_tolerate(struct save *s, int rc, bool *damaged, struct err *err)
{
    struct err why;
    *damaged = false;
    if (rc != ERR_CORRUPT)
        return rc;
    /* The file may be missing because a newer run has taken over and deleted it. */
    if (s->location->guard != NULL && (rc = save_unfinished(s, true, &why)) != 0) {
        *err = why;
        return rc;
    }
    *damaged = true;
    (void)fprintf(stderr, "Warning: in the backup, %s.\n", err->msg);
    return 0;
}

/* For a file that a run cannot write again. It stays in the manifest, so that every run fails,
 * until an intact copy is put in its place or --repair gives it up. */
static void report_lost_file(struct save *s, struct manifest_file *f, const char *content,
                             const char *topic)
{
    if (!f->is_damaged)
        return;
    s->refused++;
    if (!cli_flag(s->c, "repair")) {
        save_missing(s,
                     "%s%s: %s is damaged; put an intact copy there, or give it up with --repair",
                     content, topic, f->name);
        return;
    }
    save_missing(s, "%s%s: its file was damaged", content, topic);
    manifest_throw(&s->m, f->name);
    *f = (struct manifest_file){0};
}

/* Saving a log again replaces the later files too, so the cluster must have their entries as well.
 * A file that is given up leaves a gap at the beginning of the next one. */
void save_repair_audit_file(struct save *s, const char *site, struct manifest_partition *log,
                            size_t i)
{
    ASSERT(i < log->chunks_n && log->chunk[i].file.is_damaged);
    struct manifest_chunk *c = &log->chunk[i];
    if (save_has_audit_entry(s, site, c->first) && save_has_audit_entry(s, site, log->end - 1)) {
        save_drop_from(s, log, i);
        return;
    }
    report_lost_file(s, &c->file, "the audit log from an entry that the cluster lacks", "");
    if (c->file.is_damaged)
        return;
    if (i + 1 == log->chunks_n) {
        save_drop_from(s, log, i);
        return;
    }
    c[1].first = c->first;
    memmove(c, c + 1, (--log->chunks_n - i) * sizeof *c);
}

static void repair_audit_log(struct save *s, const char *site, struct manifest_partition *log)
{
    for (size_t i = log->chunks_n; i-- > 0;)
        if (log->chunk[i].file.is_damaged)
            save_repair_audit_file(s, site, log, i);
}

void save_repair_own_files(struct save *s)
{
    struct manifest *m = &s->m;
    report_lost_file(s, &m->secrets, "the secrets, which a run with --secrets saves again", "");
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        struct manifest_topic *t = manifest_topic_at(m, i);
        if (t->deleted && save_forgets(s, t, KEPT_DELETED))
            continue;
        report_lost_file(s, &t->definition, "the definition of the deleted topic ", t->name);
        for (size_t k = 0; k < t->partitions_n && !save_forgets(s, t, KEPT_LOST); k++)
            for (struct manifest_partition *p = &t->partition[k]; p != NULL; p = p->next)
                report_lost_file(s, &p->groups,
                                 "the offsets of the groups in an earlier history of ", t->name);
    }
    repair_audit_log(s, NULL, &m->audit);
    for (size_t k = 0; k < m->sites_n; k++)
        repair_audit_log(s, m->site[k].name, &m->site[k].audit);
}
