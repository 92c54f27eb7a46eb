/* The transaction coordinator that accompanies a group coordinator. Its records pass through
 * the group coordinator's shard, so both share one log and the code that loads, writes and
 * compacts it. */
#ifndef BROKER_COORDINATORS_TXN_SHARD_H
#define BROKER_COORDINATORS_TXN_SHARD_H

#include "broker/coordinators/groups.h"

struct group_transactional_ids txn_shard_hooks(struct coordinator *c); /* for c->shard */
void txn_shard_begin(struct broker *b, struct coordinator *c); /* forgets what has been loaded */
void txn_shard_loaded(struct broker *b, struct coordinator *c);
void txn_shard_drop(struct broker *b, struct coordinator *c);           /* waiting requests retry */
void txn_stats_add(struct txn_stats *to, const struct txn_stats *from); /* counters only */

static inline struct txn_time txn_now(const struct broker *b)
{
    return (struct txn_time){b->now_ms, b->group_time.doubted ? -1 : b->time_ms};
}

/* Finds the serving coordinator of this transactional ID. Returns Kafka's error, as groups_find
 * does. */
int16_t transactions_find(struct broker *b, struct slice id, struct coordinator **out);
/* Responds to a partition's request for a permit with this error; ignores other messages. */
void transactions_refuse(struct broker *b, const struct wire_txn_post *post, int16_t error);
void txn_shards_hear(struct broker *b, const struct wire_txn_post *post); /* from a partition */
void txn_shards_tick(struct broker *b);
int64_t txn_shards_deadline_ms(const struct broker *b);

#endif
