/* The side of retry and dead-letter topics in the calls of waiting_call.h. */
#ifndef BROKER_PARTITIONS_WAITING_H
#define BROKER_PARTITIONS_WAITING_H

#include "broker/partitions/partition.h"

void waiting_serve(struct broker *b, struct peer_incoming *in); /* PEER_CALL_WAITING */
/* On the leader of such a topic: notifies the group's coordinator if records have begun to wait. */
void waiting_notify(struct broker *b, struct partition *p);
/* Until the groups' topic exists, no coordinator asks, so the leaders look for themselves. */
void waiting_tick(struct broker *b);

#endif
