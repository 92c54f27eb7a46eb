/* A receipt identifies one delivery of one record from a queue. Its text is
 * HOLDER.PARTITION.OFFSET, which clients treat as opaque. */
#ifndef EVENTS_QUEUE_RECEIPT_H
#define EVENTS_QUEUE_RECEIPT_H

#include "base/slice.h"
#include "queue/types.h"

enum {
    HOLDER_RANDOM_BYTES = 12,
    HOLDER_LENGTH = 2 * HOLDER_RANDOM_BYTES,
    RECEIPT_SIZE = HOLDER_LENGTH + 1 + 10 + 1 + 19 + 1,
};

/* Names the records of one take to the brokers: random hexadecimal digits, not terminated. */
struct receipt_holder {
    char id[HOLDER_LENGTH];
};

struct receipt {
    struct receipt_holder holder;
    int32_t partition;
    int64_t offset;
};

/* What to tell a queue about consecutive records. */
struct acknowledgement {
    struct receipt receipt; /* of the first record */
    int32_t more;           /* records that follow it directly */
    enum queue_verdict verdict;
    int64_t delay_ms;    /* release: at least this long; renew: the lock's duration; -1: default */
    struct slice reason; /* for a dead letter; may be SLICE_NULL */
};

struct receipt_holder holder_of(const uint8_t random[HOLDER_RANDOM_BYTES]);

static inline struct slice holder_text(const struct receipt_holder *h)
{
    return slice_of((const uint8_t *)h->id, sizeof h->id);
}

void receipt_write(const struct receipt *r, char text[RECEIPT_SIZE]);
bool receipt_read(struct slice text, struct receipt *r);

#endif
