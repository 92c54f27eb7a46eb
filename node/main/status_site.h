/* The site's role in a node's status. mirror/monitor.c reports what depends on the other site.
 * The view may be NULL. */
#ifndef MAIN_STATUS_SITE_H
#define MAIN_STATUS_SITE_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "base/metrics.h"
#include "catalogue/view.h"

struct node;

void status_site_write(struct json_writer *w, const struct node *n, const struct view *v);
void status_site_alarms(struct alarms *out, const struct view *v, int64_t now_ms);
void status_site_add_role(const struct view *v, struct metric_set *out);
void status_site_add_term(const struct view *v, struct metric_set *out);

#endif
