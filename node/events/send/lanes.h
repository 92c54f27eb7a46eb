/* A lane is the queue of one caller's records for one partition. It exists while it has records,
 * and sends them to the partition's leader one batch after another. All lanes of a node are on its
 * first loop. */
#ifndef EVENTS_SEND_LANES_H
#define EVENTS_SEND_LANES_H

#include "events/loop/loop.h"
#include "events/send/request.h"

#include <sys/queue.h>

struct send_lanes {
    struct gateway *gateway;
    void (*completed)(struct send_request *request); /* all its records have an outcome */
    struct map by_key;
    struct bytes key; /* scratch */
    size_t flights_n; /* batches that await their outcome */
    LIST_HEAD(, lane) lingering;
};

/* Queues the open records of a prepared request. */
void send_lanes_add(struct send_lanes *lanes, const struct caller *caller,
                    const struct view_topic *topic, struct send_request *request);
/* Fails all queued records without waiting for the batches in flight, which are then in doubt. */
void send_lanes_fail(struct send_lanes *lanes, const struct send_problem *problem);

#endif
