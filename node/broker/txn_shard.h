/* The coordinator of transactions that lives with a coordinator of groups, and keeps its records as
 * entries of that one's shard: one log, loaded, written and kept small in one way. */
#ifndef BROKER_TXN_SHARD_H
#define BROKER_TXN_SHARD_H

#include "broker/groups.h"

void txn_shard_loaded(struct broker *b, struct coordinator *c);
void txn_shard_drop(struct broker *b, struct coordinator *c);           /* who waits asks again */
void txn_stats_add(struct txn_stats *to, const struct txn_stats *from); /* counters only */

#endif
