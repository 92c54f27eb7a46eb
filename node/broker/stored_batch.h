/* Reads one stored batch for the admin API. Called on the broker's thread, between steps. */
#ifndef BROKER_STORED_BATCH_H
#define BROKER_STORED_BATCH_H

#include "broker/broker.h"

/* Appends the first batch that ends at or after the offset. Returns ERR_NOT_FOUND if a consumer of
 * committed records cannot read the offset, and ERR_UNAVAILABLE if this node is not the leader. */
int broker_stored_batch(struct broker *b, struct slice topic, int32_t partition, int64_t offset,
                        struct bytes *out, struct err *err);

#endif
