/* Starting and ending this node's leadership of a partition (lead.c). Waiters are not notified
 * here. */
#ifndef BROKER_PARTITIONS_LEAD_H
#define BROKER_PARTITIONS_LEAD_H

#include "broker/partitions/partition.h"

void lead_begin(struct broker *b, struct partition *p); /* from the view, starting at the log end */
void lead_assign(struct broker *b, struct partition *p); /* same epoch, new replicas or ISR */
void lead_end(struct partition *p);                      /* does nothing if not the leader */
/* From now on, only this session of a link may append (links/linked.c). */
void lead_open_link_session(struct partition *p, int64_t session);
/* Is it certain that no record missing from this log can reappear? A replica that has not
 * fetched in this epoch may hold such records and become the next leader. So may a replica
 * outside the ISR while too few are in sync (KIP-966). This does not cover a longer log that takes
 * over after an outage (once/once_barrier.h). */
bool lead_is_settled(const struct partition *p);
/* Can a write with acks=all succeed? An isolated node cannot remove a follower from the ISR. */
bool lead_can_replicate(const struct broker *b, const struct partition *p);

/* For a watch, which outlives the leadership and must then find NULL. */
static inline struct replica_leader *const *lead_address(const struct partition *p)
{
    return &p->lead;
}

#endif
