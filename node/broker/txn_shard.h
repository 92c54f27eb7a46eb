/* The transaction coordinator that accompanies a group coordinator. It stores its records as
 * entries in the group coordinator's shard, so both share one log and the code that loads,
 * writes and compacts it. */
#ifndef BROKER_TXN_SHARD_H
#define BROKER_TXN_SHARD_H

#include "broker/groups.h"

void txn_shard_loaded(struct broker *b, struct coordinator *c);
void txn_shard_drop(struct broker *b, struct coordinator *c);           /* waiting requests retry */
void txn_stats_add(struct txn_stats *to, const struct txn_stats *from); /* counters only */

#endif
