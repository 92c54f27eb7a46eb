/* In a topic with a contract, retention by time waits for the records that a queue has not
 * finished. */
#ifndef BROKER_PARTITIONS_UNFINISHED_H
#define BROKER_PARTITIONS_UNFINISHED_H

#include "broker/partitions/partition.h"

/* A new leader does not know the partition's queues until their coordinators have reopened them. */
enum { UNFINISHED_REOPEN_MS = 5 * 60000 };

bool unfinished_are_kept(const struct view_topic *t);
/* The retention of such records; -1: unlimited. */
int64_t unfinished_retention_ms(const struct broker *b, const struct view_topic *t);
/* On a leader: the first offset that has this retention; INT64_MAX: none has. */
int64_t unfinished_first(const struct broker *b, const struct partition *p);
/* Lowers the log start that the usual retention asks for. Not for tiered partitions. */
int64_t unfinished_limit_start(const struct broker *b, const struct partition *p, int64_t offset);

#endif
