/* May this node still speak for the cluster? */
#ifndef BROKER_LEASE_H
#define BROKER_LEASE_H

#include "broker/conn.h"
#include "broker/partition.h"

/* Has the controller confirmed this node's view within a lease? If not, others may lead what it
 * leads. */
bool lease_confirmed(const struct broker *b);
/* May the partition's records be taken and acknowledged now? Those without a contract need the
 * lease while access is on: who may write them can have changed. */
bool lease_holds(const struct broker *b, const struct partition *p);
/* Likewise for a client that reads: its right may have been revoked. */
bool lease_lets_read(const struct broker *b, const struct conn *c);

#endif
