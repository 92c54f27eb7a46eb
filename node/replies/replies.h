/* Checks the replies that Producers declare (docs/internals/replies.md). Everything here is called
 * on the first loop of the gateway. */
#ifndef REPLIES_REPLIES_H
#define REPLIES_REPLIES_H

#include "base/metrics.h"
#include "replies/query.h"

struct gateway;

/* Starts checking this node's relations, and follows the view from then on. It may be repeated. */
void replies_start(struct gateway *g);
void replies_query(struct gateway *g, const struct overdue_query *q);
void replies_reset(struct gateway *g); /* as gateway_reset_relations */
/* Appends the metrics, and unless it is empty, the JSON array "unanswered" of doctor/node_report.h.
 */
void replies_report(struct gateway *g, struct metric_set *out, struct bytes *unanswered);
void replies_stop(struct gateway *g);
bool replies_are_stopped(struct gateway *g); /* and all queries have been answered */

#endif
