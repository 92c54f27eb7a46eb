/* Delays of retry topics (docs/decisions/0018-delays-by-the-log.md). Their records carry the
 * append time, and consumers see only those older than the topic's delay. There is no timer, and
 * no state other than the log. */
#ifndef BROKER_PARTITIONS_RETRY_DELAY_H
#define BROKER_PARTITIONS_RETRY_DELAY_H

#include "broker/partitions/partition.h"

/* How long each record of this partition is held back; 0 unless it belongs to a retry topic. */
int64_t retry_wait_ms(const struct broker *b, const struct partition *p);
/* Returns `bound`, or the first offset below it that is not yet due. Operators, who inspect and
 * back up records, see all of them (`skips_delay`). */
int64_t ladder_bound(const struct broker *b, struct partition *p, bool skips_delay, int64_t bound);
/* Call after ladder_bound. Returns the milliseconds until that record is due, or INT64_MAX if
 * none is waiting. */
int64_t ladder_due_in_ms(const struct broker *b, const struct partition *p);

/* Must the group start at the beginning of this topic when it has no committed offset? A
 * consumer that started at the end would lose the retries written while it was away. */
bool ladder_is_read_whole(const struct broker *b, struct slice topic, struct slice group);

/* Adds a sample for each retry or dead-letter topic. */
void ladder_add_held(const struct broker *b, enum topic_kind kind, struct metric_set *out);

#endif
