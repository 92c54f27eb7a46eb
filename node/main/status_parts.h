/* The parts of a node's status. */
#ifndef MAIN_STATUS_PARTS_H
#define MAIN_STATUS_PARTS_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "base/metrics.h"
#include "catalogue/view.h"
#include "main/node.h"

/* ---- damage_status.c: Reports damaged records in the node's status. Runs on the API thread. */
void damage_status(const struct node *n, struct json_writer *w); /* writes the member "damage" */

/* ---- status_backup.c: Backups and restores in a node's status. The view may be NULL. */
void status_backup_alarms(struct alarms *out, const struct view *v, int64_t now_ms);
/* When the last backup finished, or 0. Backups that ended when a site became the standby have
 * moved to the other site, and do not count. */
int64_t status_backup_ms(const struct view *v);
bool status_is_held(const struct view *v); /* until writ restore --open */

/* ---- status_erasure.c: Erasures in a node's status and metrics. The view may be NULL. */
void status_erasure_alarm(struct alarms *out, const struct view *v, int64_t now_ms);
int64_t status_erasures_pending(const struct view *v);
int64_t status_erasures_bytes(const struct view *v);
/* The longest time that a pending erasure has been without a new step; 0: none is pending. */
int64_t status_erasure_age_s(const struct view *v, int64_t now_ms);
int64_t status_erasure_backup_age_s(const struct view *v, int64_t now_ms); /* of backups alone */

/* ---- status_health.c: Alarms and metrics for conditions that stop or endanger a node's work: no
 * majority, a weakened clock guard, little disk space, and what the broker reports
 * (broker/health.h). */
/* The member "quarantines". Returns how many it leaves out. */
size_t status_health_quarantines(const struct node *n, struct json_writer *w);

void status_health_alarms(const struct node *n, const struct control_facts *f,
                          const struct view *view, uint64_t free_bytes, struct alarms *out);
/* Writes the members of "link" from which api/health/paths.h derives broken paths. */
void status_health_peers(const struct control_facts *f, struct json_writer *w);

/* ---- status_site.c: The site's role in a node's status. mirror/monitor.c reports what depends on
 * the other site. The view may be NULL. */
struct node;

void status_site_write(struct json_writer *w, const struct node *n, const struct view *v);
void status_site_alarms(struct alarms *out, const struct view *v, int64_t now_ms);
void status_site_add_role(const struct view *v, struct metric_set *out);
void status_site_add_term(const struct view *v, struct metric_set *out);

#endif
