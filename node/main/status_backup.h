/* Backups and restores in a node's status. The view may be NULL. */
#ifndef MAIN_STATUS_BACKUP_H
#define MAIN_STATUS_BACKUP_H

#include "alarm/alarms.h"
#include "catalogue/view.h"

void status_backup_alarms(struct alarms *out, const struct view *v, int64_t now_ms);
/* When the last backup finished, or 0. Backups that ended when a site became the standby have
 * moved to the other site, and do not count. */
int64_t status_backup_ms(const struct view *v);
bool status_is_held(const struct view *v); /* until writ restore --open */

#endif
