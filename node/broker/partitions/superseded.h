/* What compaction does with the records that a queue has begun and not finished (unfinished.h).
 *
 * Before the leader installs a compacted file, its queues make dead letters of the begun records
 * that the file lacks. The round pauses for that. If it takes longer, the round is given up and
 * repeated later, so that other partitions get their turn.
 *
 * A follower may lead next, so from the first unfinished record on it removes only what the leader
 * has removed. The leader sends it these limits in the one-way call COMPACTION, which has an entry
 * for each partition: the topic's ID (16 bytes), the partition (4), its leader epoch (4), and
 * `below` and `purge_below` (8 each) as in struct clean_rules. */
#ifndef BROKER_PARTITIONS_SUPERSEDED_H
#define BROKER_PARTITIONS_SUPERSEDED_H

#include "broker/partitions/partition.h"
#include "log/clean.h"

/* Adds what queues need to the rules of any replica. */
void superseded_adjust_rules(const struct broker *b, const struct partition *p,
                             struct clean_rules *rules);
bool superseded_may_begin(struct broker *b, struct partition *p); /* a round that is due */

enum superseded_decision { SUPERSEDED_CONTINUE, SUPERSEDED_PAUSE, SUPERSEDED_GIVE_UP };
/* Call before each store_clean_stepped, and each tick of a pause that has lasted paused_ms. */
enum superseded_decision superseded_check(struct broker *b, struct partition *p,
                                          const struct clean_round *round, int64_t paused_ms);
void superseded_round_done(struct partition *p);

void superseded_send_limits(struct broker *b); /* with each tick of the store */
void superseded_serve_limits(struct broker *b, struct peer_incoming *in);

#endif
