/* What an operator can see of unfinished records, and do to them. */
#ifndef QUEUE_RETRY_H
#define QUEUE_RETRY_H

#include "queue/queue.h"

/* Ends the delays of the range's waiting and blocked records, and returns how many had one. Their
 * attempts and their order by key remain. */
int64_t queue_retry_now(struct queue *q, int64_t first, int64_t last);
/* Makes all waiting records due, once for each time, also across leaders. Returns whether it did.
 */
bool queue_resume(struct queue *q, int64_t resumed_ms);
/* Returns false unless the record is ready or waiting. */
bool queue_give_up(struct queue *q, const struct queue_policy *policy, int64_t offset);
/* Makes dead letters of the held records that were released or redriven before. Returns whether
 * there were any. */
bool queue_keep_failed(struct queue *q, int64_t first, int64_t last);

/* What is still unfinished in a range. */
struct queue_remainder {
    bool has_held, has_given_up;
};
/* Gives up the unfinished records of a range that is about to leave the log, so that they become
 * dead letters. Held ones are left to their holders unless `ends_locks`. Adds to *remainder. */
void queue_evict(struct queue *q, int64_t first, int64_t last, bool ends_locks,
                 struct queue_remainder *remainder);

struct queue_record {
    int64_t offset;
    int64_t due_ms;    /* the end of its delay or lock; 0: it has neither */
    const char *state; /* static */
    int32_t deliveries;
    enum queue_cause cause;
};
/* Finds the first unfinished record from this offset on. */
bool queue_record_from(const struct queue *q, int64_t offset, struct queue_record *out);

#endif
