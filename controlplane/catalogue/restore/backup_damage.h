/* The row that records the last report of damage that a run of writ backup could not repair. */
#ifndef CATALOGUE_BACKUP_DAMAGE_H
#define CATALOGUE_BACKUP_DAMAGE_H

#include "catalogue/view.h"

struct catalogue;
struct view_full;

enum { BACKUP_LOCATION_MAX_BYTES = 1024 };

struct backup_damage {
    int64_t time_ms;       /* of the report; 0: no backup is known to be damaged */
    struct slice location; /* valid as long as the view */
};

struct backup_damage view_backup_damage(const struct view *v);
void backup_damage_build(struct catalogue *c, struct view_full *full);

#endif
