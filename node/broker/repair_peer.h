/* One replica asks another for its copy of some offsets. Any replica responds, whatever its role.
 * The request is a Produce without topics, so a node of an earlier release responds with nothing.
 */
#ifndef BROKER_REPAIR_PEER_H
#define BROKER_REPAIR_PEER_H

#include "broker/conn.h"

struct copy_request {
    struct topic_id topic;
    int32_t partition;
    int64_t offset, until;
    int64_t cleaned, purged; /* of the requesting replica (log/clean.h) */
};

enum copy_outcome {
    COPY_BATCHES, /* starting with the batch that holds the offset */
    COPY_DAMAGED, /* damaged here too, up to `next` */
    COPY_ABSENT,  /* the log ends before the offset */
    COPY_LATER,
    COPY_UNSUPPORTED, /* an earlier release */
};

struct copy_response {
    enum copy_outcome outcome;
    bool intact; /* no damage to this replica is known */
    int64_t next;
    int64_t cleaned, purged;
    struct slice batches;
};

/* Sends the request, and returns its correlation ID. */
int32_t repair_peer_ask(struct broker *b, const struct view_node *to, const struct copy_request *q);
/* The result borrows from the frame. */
struct copy_response repair_peer_decode(struct broker *b, struct slice frame);

void repair_peer_serve(struct broker *b, struct request_row *row);
bool repair_peer_read_done(struct broker *b, uint64_t id); /* false: not a repair read */

#endif
