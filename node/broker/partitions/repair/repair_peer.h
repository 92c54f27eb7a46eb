/* One replica asks another for its copy of some offsets. Any replica responds, whatever its role.
 */
#ifndef BROKER_PARTITIONS_REPAIR_PEER_H
#define BROKER_PARTITIONS_REPAIR_PEER_H

#include "broker/state.h"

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
};

struct copy_response {
    enum copy_outcome outcome;
    bool intact; /* no damage to this replica is known */
    int64_t next;
    int64_t cleaned, purged;
    struct slice batches;
};

void repair_peer_ask(struct broker *b, struct peer_call *call, int32_t node,
                     const struct copy_request *q);
/* Decodes the call's result, borrowing from the payload. Returns false if the node did not
 * respond. */
bool repair_peer_decode(int16_t error, struct slice payload, struct copy_response *out);

peer_handler repair_peer_serve;

#endif
