/* Lists, retries or gives up unfinished records for an operator. A change is saved before `done`.
 */
#ifndef BROKER_QUEUES_MANAGE_H
#define BROKER_QUEUES_MANAGE_H

#include "broker/queues/acknowledge.h"
#include "broker/queues/take.h"
#include "wire/message.h"

/* Zero-initialize it. Everything is borrowed until `done` or queue_manage_cancel. */
struct queue_manage {
    const struct wire_queue_manage_request *request;
    struct topic_id topic;
    struct slice principal;
    bool hides_reasons; /* those that holders gave, which may quote a record */
    struct arena *arena;
    void (*done)(struct broker *b, struct queue_manage *m); /* once; perhaps at once */
    void *owner;

    struct wire_queue_manage_response response;

    /* Not for the caller. */
    struct queue_take take;
    struct queue_take_part part;
    struct queue_ack ack;
    struct queue_ack_item item;
};

void queue_manage(struct broker *b, struct queue_manage *m);
void queue_manage_cancel(struct broker *b, struct queue_manage *m);

#endif
