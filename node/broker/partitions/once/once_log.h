/* Reads a memory's IDs from the log and the tier (once_memory.h). */
#ifndef BROKER_PARTITIONS_ONCE_LOG_H
#define BROKER_PARTITIONS_ONCE_LOG_H

#include "broker/partitions/once/once_memory.h"
#include "idindex/run.h"

int64_t once_log_since_ms(const struct broker *b, const struct once_memory *m);
uint64_t once_log_home_layout(const struct contract *c);        /* never 0 */
struct id_entry once_log_entry(const struct txn_once_entry *e); /* of once_memory_add */

/* The queue of memories with unread records. */
void once_log_enqueue(struct broker *b, struct once_memory *m); /* if it has some */
void once_log_dequeue(struct broker *b, struct once_memory *m);

/* Reads IDs from about `bytes` of the log. Returns the unused part of that budget. */
int64_t once_log_read(struct broker *b, struct once_memory *m, int64_t bytes);
/* Forgets the IDs in memory from this offset on, and reads them again. -1: from the window's start.
 */
void once_log_rewind(struct broker *b, struct once_memory *m, int64_t offset);
/* Advances m->settled_to, and discards the IDs of aborted transactions below it. */
void once_log_settle(struct broker *b, struct once_memory *m);

#endif
