/* What the catalogue and the assignments add to the lag of groups. Call on the data thread. */
#ifndef BROKER_LAG_H
#define BROKER_LAG_H

#include "base/slice.h"

#include <stddef.h>
#include <stdint.h>

struct broker;
struct group_fact;
struct group_offset_fact;

bool broker_group_has_webhook(const struct broker *b, struct slice group_id, struct slice topic);
/* By the topic's contract. Not positive: records do not expire, or there is no contract. */
int64_t broker_retention_ms(const struct broker *b, struct slice topic);

/* Visits each consumer group that is coordinated here, for each partition that a member is assigned
 * and that has no committed offset. Returns false if it stopped after about rows_max partitions. */
bool broker_each_uncommitted(struct broker *b, size_t rows_max,
                             void (*visit)(void *arg, struct slice group, struct slice topic,
                                           int32_t partition),
                             void *arg);

/* For a consumer group whose members have all left, visits the partitions of its topics that have
 * no committed offset. A group that never had members gets no visits: its clients assign partitions
 * themselves, and may want only those for which they commit. */
void broker_group_unassigned(struct broker *b, const struct group_fact *g,
                             void (*visit)(void *arg, const struct group_offset_fact *o),
                             void *arg);

#endif
