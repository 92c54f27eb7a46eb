/* Confirms that this node was still a partition's leader when a request arrived. Its lease does not
 * show that, because a failover does not wait for the lease to end. The successor would be one of
 * the in-sync replicas, so each is asked whether it knows a newer leader epoch. Nothing is written,
 * and no controller is needed.
 *
 * With too few in-sync replicas, an eligible replica that is down could return and be elected. Only
 * the lease covers that case, because reads must not wait for such a replica. */
#ifndef BROKER_PARTITIONS_LEAD_CHECK_H
#define BROKER_PARTITIONS_LEAD_CHECK_H

#include "broker/partitions/partition.h"

/* One request's checks, of any number of partitions. Zero it, and set the first two members. */
struct lead_check {
    struct arena *arena;
    struct broker_timer timer; /* fires when the owner should poll again */
    int64_t until_ms;
    struct lead_query *first;
};

enum lead_status {
    LEAD_CONFIRMED,
    LEAD_PENDING,
    LEAD_UNCONFIRMED, /* a replica has not responded in time */
    LEAD_REPLACED,    /* a replica knows a newer leader epoch */
};

/* Begins or continues the check of a partition that this node leads. */
enum lead_status lead_check_poll(struct broker *b, struct lead_check *check,
                                 const struct partition *p);
/* Must be called before the check or its arena is freed. */
void lead_check_end(struct broker *b, struct lead_check *check);

/* PEER_CALL_LEAD_CHECK. The request has the topic's ID, the partition and the leader epoch. The
 * response is empty, or the error FENCED_LEADER_EPOCH. */
void lead_check_serve(struct broker *b, struct peer_incoming *in);

#endif
