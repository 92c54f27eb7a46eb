/* The row that records when backups have finished. */
#ifndef CATALOGUE_LAST_BACKUP_H
#define CATALOGUE_LAST_BACKUP_H

#include "catalogue/rows.h"
#include "catalogue/view.h"

struct catalogue;

/* 0: there was none. */
struct last_backup {
    int64_t time_ms;
    bool is_restore; /* the time is that of the cluster's restore, from which the age counts */
};

/* Whether a backup of this cluster has completed. If not, v->backup_ms is 0 or a restore's time. */
bool view_has_backup(const struct view *v);
/* Whether any backup is known to have its records, also a partial one or the one that it is from.
 */
bool view_is_in_a_backup(const struct view *v);

struct last_backup last_backup_read(struct catalogue *c);
struct row last_backup_row(struct last_backup last);

#endif
