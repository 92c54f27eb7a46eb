/* Handles damaged files in the backup itself. They must not block later runs, and data that the
 * cluster still has is saved again. */
#include "commands/backup/save.h"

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

int save_check_file(struct save *s, const struct manifest_file *f, bool *damaged, struct err *err)
{
    struct bytes data = {0};
    int rc = f->name[0] != '\0' ? manifest_get(s->location, f, &data, err) : 0;
    bytes_free(&data);
    return save_tolerate(s, rc, damaged, err);
}

bool save_is_absent(struct save *s, const struct manifest_file *f)
{
    struct bytes none = {0};
    struct err ignored;
    bool is_absent = s->location->guard == NULL && f->name[0] != '\0' &&
                     s->location->get(s->location, f->name, 0, &none, &ignored) == ERR_NOT_FOUND;
    bytes_free(&none);
    return is_absent;
}

/* `lost` describes the content if this run cannot write it again, and is NULL otherwise. */
static int discard_damaged(struct save *s, struct manifest_file *f, const char *lost,
                           struct err *err)
{
    bool damaged;
    int rc = save_check_file(s, f, &damaged, err);
    if (!damaged)
        return rc;
    manifest_throw(&s->m, f->name);
    *f = (struct manifest_file){0};
    if (lost != NULL) {
        save_missing(s, "%s: its file was damaged", lost);
        s->refused++;
    }
    return 0;
}

int save_check_own_files(struct save *s, struct err *err)
{
    struct manifest *m = &s->m;
    bool damaged = false;
    int rc = discard_damaged(s, &m->catalogue, NULL, err);
    if (rc == 0)
        rc = discard_damaged(s, &m->secrets, "the admin token, which needs --secrets", err);
    for (size_t i = 0; i < m->topics_n && rc == 0; i++) {
        char lost[FILE_NAME_BYTES];
        (void)snprintf(lost, sizeof lost, "the definition of the deleted topic %s",
                       m->topic[i].name);
        rc = discard_damaged(s, &m->topic[i].definition, lost, err);
        (void)snprintf(lost, sizeof lost, "the offsets of the groups in an earlier history of %s",
                       m->topic[i].name);
        for (size_t k = 0; k < m->topic[i].partitions_n; k++)
            for (struct manifest_partition *p = &m->topic[i].partition[k]; p != NULL && rc == 0;
                 p = p->next)
                rc = discard_damaged(s, &p->groups, lost, err);
    }
    for (size_t k = 0; k <= m->sites_n; k++) {
        struct manifest_partition *audit = k < m->sites_n ? &m->site[k].audit : &m->audit;
        for (size_t i = 0; i < audit->chunks_n && rc == 0; i++) {
            rc = save_check_file(s, &audit->chunk[i].file, &damaged, err);
            if (damaged)
                save_drop_from(s, audit, i);
        }
    }
    return rc;
}
