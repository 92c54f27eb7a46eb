/* The comparison of two replicas' logs. */
#ifndef BROKER_PARTITIONS_REPAIR_COMPARE_H
#define BROKER_PARTITIONS_REPAIR_COMPARE_H

#include "broker/partitions/partition.h"
#include "replica/compare.h"

/* ---- compare_ask.c: PEER_CALL_COMPARE: a replica asks the leader before it deletes records
 * (replica/compare.h).
 *
 * The request has the topic ID (16), partition (4), leader epoch (4), the sender's node ID (4) and
 * broker epoch (8), whether it could lead (1), and the summary of its log. Without an error, the
 * replica may delete what the leader does not have. The response may have the common end (8), up
 * to which the leader's stable log is the same. Otherwise that counts as 0.
 *
 * A call that is lost or repeated does no harm, because the replica keeps its records and asks
 * again until it has that response. */
enum { COMPARE_HEAD_BYTES = 37 };

void compare_summarize(const struct plog *log, int64_t acknowledged, struct replica_summary *out);

/* The leader of this epoch has agreed. The replica may have changed or gone since it asked. */
typedef void compare_agreed(struct broker *b, const struct plog_id *id, int32_t leader_epoch,
                            int64_t common_end);
/* Does nothing if the partition has no leader or too many calls are pending. */
void compare_ask(struct broker *b, const struct plog *log, const struct view_partition *v,
                 compare_agreed *agreed);
void compare_calls_free(struct broker *b);

/* ---- compare_serve.c: The leader's side of PEER_CALL_COMPARE (compare_ask.c). If the other
 * replica must lead, or an operator must choose, this one resigns at once and then asks the
 * catalogue for that change. It never leads in that epoch again, so it acknowledges nothing that
 * the comparison has not seen. */
void compare_serve(struct broker *b, struct peer_incoming *in);
/* Ends the waits that are over (standing.h), and sends the next request to the catalogue. */
void compare_step(struct broker *b);
int64_t compare_deadline_ms(const struct broker *b);

#endif
