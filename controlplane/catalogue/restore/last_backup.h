/* The row that records when backups have finished. */
#ifndef CATALOGUE_LAST_BACKUP_H
#define CATALOGUE_LAST_BACKUP_H

#include "catalogue/rows.h"
#include "catalogue/view.h"

struct catalogue;

/* 0: there was none. */
struct last_backup {
    int64_t time_ms;
    int64_t older_ms; /* of the last one by a command before release 0.5.0, or an unknown one */
    bool is_restore;  /* the times are those of the cluster's restore, from which the age counts */
};

/* Whether a backup of this cluster has completed. If not, v->backup_ms is 0 or a restore's time. */
bool view_has_backup(const struct view *v);

struct last_backup last_backup_read(struct catalogue *c);
struct row last_backup_row(struct last_backup last, struct arena *a);

/* When the command of this level's release last completed a backup; 0: none has been recorded. */
int64_t last_backup_by(struct catalogue *c, enum view_level command, struct arena *a);
struct row last_backup_by_row(enum view_level command, int64_t time_ms, struct arena *a);

#endif
