/* The stored queues that accompany a group coordinator. Like transactions, they are entries in its
 * shard, and share its log. */
#ifndef BROKER_COORDINATORS_QUEUE_SHARD_H
#define BROKER_COORDINATORS_QUEUE_SHARD_H

#include "broker/coordinators/groups.h"
#include "broker/queue_calls.h"
#include "queue/store.h"

/* Waits until all that the shard has written so far is replicated. Embedded in its owner. */
struct queue_wait {
    /* The error is 0, NOT_COORDINATOR or REQUEST_TIMED_OUT. */
    void (*done)(struct broker *b, struct queue_wait *wait, int16_t error);
    struct coordinator *coordinator; /* NULL: not waiting */
    TAILQ_ENTRY(queue_wait) link;
    uint64_t record;
    struct broker_timer timer;
};

void queue_wait_begin(struct broker *b, struct coordinator *c, struct queue_wait *wait);
void queue_wait_cancel(struct broker *b, struct queue_wait *wait);

void queue_shard_loaded(struct broker *b, struct coordinator *c);
void queue_shard_stored(struct broker *b, struct coordinator *c); /* more has been replicated */
void queue_shard_resign(struct broker *b, struct coordinator *c); /* fails those that wait */
void queue_shard_topic_gone(struct coordinator *c);
/* Soon asks leaders to open the queues with unfinished records that no worker has opened there.
 * Only an open queue has metrics and alarms, and writes its dead letters. */
void queue_shard_reopen(struct broker *b, struct coordinator *c);
/* Sends a one-way QUEUE_ASK to the leader of the queue's partition. */
void queue_shard_tell_leader(struct broker *b, const struct queue_name *name, enum queue_ask ask);
/* Makes the group a share group, unless it is another kind of group. Returns Kafka's error. */
int16_t queue_shard_claim(struct broker *b, struct coordinator *c, struct slice group,
                          struct holder *holder);

void queue_shard_serve_list(struct broker *b, struct peer_incoming *in);
void queue_shard_serve_open(struct broker *b, struct peer_incoming *in);
void queue_shard_serve_save(struct broker *b, struct peer_incoming *in);

#endif
