/* One round of requests to the leaders of some partitions, none of which waits for records. */
#ifndef REPLIES_POLL_H
#define REPLIES_POLL_H

#include "events/client/client.h"
#include "wire/batch.h"

enum { POLL_TIMEOUT_MS = 2000, POLL_END = -1 };

struct poll_item {
    const struct view_topic *topic;
    int32_t partition;
    /* It fetches from `offset`, including what is not committed, unless this is set: then it looks
     * up the first offset with this timestamp, or with POLL_END the high watermark. */
    int64_t lookup_ms;
    int64_t offset;
    int32_t max_bytes;

    const char *fault; /* static; NULL: the following members are set */
    int64_t found;     /* of a lookup; -1: there is no such record */
    /* Of a fetch. It has no arrays. An offset below the start of the log is no fault. */
    struct wire_fetch_response_partition got;
};

struct poll_call;

/* Set the first four members and zero the rest. */
struct poll {
    struct gateway *gateway;
    const struct view *view; /* of the items' topics; borrowed */
    void (*done)(void *arg); /* never called from within poll_send */
    void *arg;
    struct poll_item *item;
    size_t n, cap;
    struct poll_call *call;
    size_t calls_n, waiting_n, rounds;
    struct gateway_timer timer;
};

void poll_add(struct poll *p, struct poll_item item);
/* Each leader sends about max_bytes. A round begins at another item each time, so that none
 * starves.
 */
void poll_send(struct poll *p, int32_t max_bytes);
/* Cancels the requests, and frees the items with their records. The poll can be used again. */
void poll_clear(struct poll *p);

/* Removes the first batch from the records of a response. False: no complete batch is left. */
bool poll_take_batch(struct slice *records, struct wire_batch *out);

#endif
