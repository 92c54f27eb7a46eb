/* The delays of retry ladders (docs/decisions/0018-delays-by-the-log.md). A rung's records have the
 * time at which they were appended, and consumers see those that are older than the rung's delay:
 * there is no timer and no state but the log. */
#ifndef BROKER_RETRY_DELAY_H
#define BROKER_RETRY_DELAY_H

#include "broker/conn.h"
#include "broker/partition.h"

/* `bound`, or the first offset below it that has to wait yet. Operators, who look at records and
 * back them up, see all. */
int64_t ladder_bound(const struct broker *b, struct partition *p, const struct conn *c,
                     int64_t bound);
/* After it: in how many milliseconds that record is due. INT64_MAX: none waits. */
int64_t ladder_due_in_ms(const struct broker *b, const struct partition *p);

/* Has the group to begin at the start of this topic where it has committed nothing? A consumer that
 * began at the end would lose what was handed back while it was away. */
bool ladder_is_read_whole(const struct broker *b, struct slice topic, struct slice group);

void ladder_metrics(const struct broker *b, struct bytes *out);

#endif
