/* A receipt identifies one delivery of one record from a queue. Its text is
 * HOLDER.PARTITION.OFFSET, which clients treat as opaque. */
#ifndef EVENTS_RECEIPT_H
#define EVENTS_RECEIPT_H

#include "base/slice.h"

enum {
    HOLDER_RANDOM_BYTES = 12,
    HOLDER_LENGTH = 2 * HOLDER_RANDOM_BYTES,
    RECEIPT_SIZE = HOLDER_LENGTH + 1 + 10 + 1 + 19 + 1,
};

/* Names the records of one take to the brokers: random hexadecimal digits, not terminated. */
struct holder {
    char id[HOLDER_LENGTH];
};

struct receipt {
    struct holder holder;
    int32_t partition;
    int64_t offset;
};

struct holder holder_of(const uint8_t random[HOLDER_RANDOM_BYTES]);

static inline struct slice holder_text(const struct holder *h)
{
    return slice_of((const uint8_t *)h->id, sizeof h->id);
}

void receipt_write(const struct receipt *r, char text[RECEIPT_SIZE]);
bool receipt_read(struct slice text, struct receipt *r);

#endif
