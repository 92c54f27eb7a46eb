/* Recognizes the records of a repeated HTTP request by their idempotency header (wire/outcome.h).
 * This works on every topic, but only for producers that list outcomes. The IDs are kept in a
 * second once_memory, which a leader loads from its log when it first needs it. */
#ifndef BROKER_PARTITIONS_IDEMPOTENCY_H
#define BROKER_PARTITIONS_IDEMPOTENCY_H

#include "broker/partitions/produce.h"

enum idempotency_result {
    IDEMPOTENCY_NEW,     /* no record is known, and there is memory for the IDs */
    IDEMPOTENCY_LISTED,  /* the part's outcomes list the known records */
    IDEMPOTENCY_WAIT,    /* for the disk; the part keeps its place */
    IDEMPOTENCY_PUT_OFF, /* retriable error; the reason is in *why */
};
/* Call when the part is at the head of the queue. */
enum idempotency_result idempotency_check(struct broker *b, struct produce_part *part,
                                          const char **why);
/* Returns the header timestamp for the batch, as once_stamp does. */
int64_t idempotency_stamp(const struct broker *b, const struct produce_part *part, int64_t max_ms);
/* Call after appending the batch, in the same step as IDEMPOTENCY_NEW. */
void idempotency_stored(struct broker *b, struct produce_part *part);

#endif
