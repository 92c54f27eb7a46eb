/* Reads one stored batch for the admin API. Called on the broker's thread, between steps. */
#ifndef BROKER_STORED_BATCH_H
#define BROKER_STORED_BATCH_H

#include "broker/broker.h"

/* What it points to is borrowed until `done`. */
struct stored_batch_request {
    struct slice topic;
    int32_t partition;
    int64_t offset;
    struct bytes *out;
    /* Exactly one of them is called: `done` at once or when a download has ended, with NULL for
     * success; `dropped` if the broker is freed before. */
    void (*done)(void *arg, const struct err *err);
    void (*dropped)(void *arg);
    void *arg;
};

/* Appends the first batch that ends at or after the offset. Fails with ERR_NOT_FOUND if a consumer
 * of committed records cannot read the offset, and with ERR_UNAVAILABLE if this node is not the
 * leader or the tier store fails. */
void broker_stored_batch(struct broker *b, const struct stored_batch_request *request);

#endif
