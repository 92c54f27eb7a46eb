/* The start of the local log (start.c). Unless the partition is tiered it is also the log start,
 * which never moves back once it has been reported to a client. */
#ifndef BROKER_PARTITIONS_START_H
#define BROKER_PARTITIONS_START_H

#include "broker/partitions/partition.h"

/* These functions notify no waiters. They only record changes (CHANGED_START, CHANGED_WISH). */

/* Returns the local start that every replica that may lead has. Returns -1 if this node is not the
 * leader, or has just become leader and such a replica has not yet reported its own start. */
int64_t start_told(const struct partition *p);
/* Returns the log start that may be reported to clients, also by a follower; -1: not known yet. */
int64_t start_for_clients(const struct partition *p);
/* What an operator has cut off; 0: nothing that is not deleted yet. */
int64_t start_cut(const struct partition *p);
void start_lead(struct partition *p);   /* this node becomes the leader */
void start_resign(struct partition *p); /* this node stops leading */
void start_become_follower(struct partition *p);
/* For a resync, after which the start that all possible leaders have may be lower than before. */
void start_forget_held(struct partition *p);
void start_lower_held(struct partition *p); /* to this log's start */
/* For DeleteRecords and retention: raises the start to `offset` once the in-sync replicas have
 * raised theirs. */
void start_wish(struct broker *b, struct partition *p, int64_t offset);
/* Call when a follower has reported its start, the ISR has changed, or this log's start has
 * moved. */
void start_moved(struct broker *b, struct partition *p);
/* Applies the leader's requested start, and the start that all possible leaders hold. */
void start_follow(struct broker *b, struct partition *p, int64_t wish, int64_t held);
void start_retain(struct broker *b); /* applies retention to partitions led here */

#endif
