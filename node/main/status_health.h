/* Alarms and metrics for conditions that stop or endanger a node's work: no majority, a weakened
 * clock guard, little disk space, and what the broker reports (broker/health.h). */
#ifndef MAIN_STATUS_HEALTH_H
#define MAIN_STATUS_HEALTH_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "main/node.h"

/* The member "quarantines". Returns how many it leaves out. */
size_t status_health_quarantines(const struct node *n, struct json_writer *w);

void status_health_alarms(const struct node *n, const struct control_facts *f,
                          const struct view *view, uint64_t free_bytes, struct alarms *out);
/* Writes the members of "link" from which api/health/paths.h derives broken paths. */
void status_health_peers(const struct control_facts *f, struct json_writer *w);

#endif
