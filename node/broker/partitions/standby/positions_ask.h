/* A partition's only replica has no other log to be compared with. Its disk may be from a snapshot,
 * so a node that starts asks the coordinators how far groups have read. Only
 * durable records can be read, so a position beyond the log's end shows a loss. history_start.h
 * records it. */
#ifndef BROKER_PARTITIONS_POSITIONS_ASK_H
#define BROKER_PARTITIONS_POSITIONS_ASK_H

#include "broker/partitions/partition.h"

/* Must this node wait for the responses before it leads the partition? */
bool positions_are_awaited(const struct broker *b, const struct partition *p);
/* Sends what is due. Returns true if the wait has just ended, so that roles must be chosen again.
 */
bool positions_step(struct broker *b);
int64_t positions_deadline_ms(const struct broker *b);

#endif
