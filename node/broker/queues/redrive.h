/* Returns dead letters to the queue that gave them up. The records are not written again: their
 * offsets become unfinished for this group. If they have left the topic, the caller first stores
 * copies (copies.h). Letters that cannot return in this way are appended to
 * the dead letters once more, so the caller can delete the whole batch there. */
#ifndef BROKER_QUEUES_REDRIVE_H
#define BROKER_QUEUES_REDRIVE_H

#include "broker/queues/acknowledge.h"
#include "broker/queues/take.h"

/* Zero-initialize it. Everything is borrowed until `done` or queue_redrive_cancel. */
struct queue_redrive {
    struct topic_id topic;
    const struct wire_queue_redrive_request *request;
    struct arena *arena;
    void (*done)(struct broker *b, struct queue_redrive *r); /* once; perhaps at once */
    void *owner;

    struct wire_queue_redrive_response response;

    /* Not for the caller. */
    struct wire_batch header;
    struct returning *record;
    int32_t searched_n;        /* records that have been looked for */
    struct broker_timer timer; /* while the search waits for the tier */
    struct queue_take take;
    struct queue_take_part part;
    struct queue_ack ack;
    struct queue_ack_item item;
    struct peer_call call;
};

void queue_redrive(struct broker *b, struct queue_redrive *r);
void queue_redrive_cancel(struct broker *b, struct queue_redrive *r);

#endif
