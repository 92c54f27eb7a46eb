/* Compaction of this node's replicas (log/clean.h): scheduling, the partition state that a round
 * needs, and what replicas exchange about it. Each replica compacts independently. */
#ifndef BROKER_PARTITIONS_CLEANER_H
#define BROKER_PARTITIONS_CLEANER_H

#include "broker/partitions/partition.h"

struct cleaner *cleaner_new(void);
void cleaner_free(struct cleaner *c); /* a step that is under way frees itself */

/* The age at which the topic's segments are closed; 0 means the store's default. */
int64_t cleaner_segment_ms(const struct broker *b, const struct view_topic *t);
void cleaner_tick(struct broker *b); /* with each tick of the store */
void cleaner_worked(struct broker *b, struct work *work);

/* Lowers *end to where the topic's minimum lag allows compaction now. False: the log is unreadable.
 */
bool cleaner_reach(const struct broker *b, const struct partition *p, int64_t *end);
/* Makes rounds due up to such an offset. Returns what prevents them, or NULL. */
const char *cleaner_force(const struct broker *b, const struct partition *p, int64_t offset);

/* Called on a follower with the leader's purged offset, before it appends the batches of that
 * response. Returns true if it may hold records whose tombstone or marker it will never get, and
 * must copy the log again. */
bool cleaner_has_missed(struct broker *b, struct partition *p, int64_t leader_purged);
void cleaner_lead(struct broker *b, struct partition *p);
void cleaner_retry_now(const struct broker *b, struct partition *p); /* after a failed round */
/* On a leader: keeps the tombstones and markers from this offset on for some minutes. */
void cleaner_standby_fetched(const struct broker *b, struct partition *p, int64_t offset);
/* On a leader: below this offset, compaction may have changed the batches of transactions, or
 * removed tombstones and markers. */
int64_t cleaner_compacted_end(const struct partition *p);
/* On the leader: no compaction, here or on an earlier leader, has removed a record from here on. */
int64_t cleaner_intact_from(const struct partition *p);

struct cleaner_gauges {
    uint64_t dirty_bytes, due, failing, late_ms;
    struct slice latest; /* the topic of late_ms; borrowed from the view */
};
struct cleaner_gauges cleaner_gauges(const struct broker *b);
void cleaner_metrics(const struct broker *b, struct metric_set *out);

#endif
