/* The vocabulary and the limits that queues share with their callers. */
#ifndef QUEUE_TYPES_H
#define QUEUE_TYPES_H

#include "base/slice.h"

enum {
    QUEUE_LOCK_MS = 30000, /* default duration of a lock */
    QUEUE_LOCK_MAX_MS = 12 * 3600000,
    QUEUE_ATTEMPTS = 5,            /* default without delays; otherwise one more than those */
    QUEUE_EXTRA_ATTEMPTS = 3,      /* to find a holder that has no other record */
    QUEUE_HELD = 20000,            /* default for the records of a queue that are held at once */
    QUEUE_UNFINISHED_MAX = 250000, /* held, waiting, or behind another record with their key */
    QUEUE_REASON_MAX_BYTES = 1024,
};
#define QUEUE_DELAY_MAX_MS (INT64_C(30) * 86400000)

/* The first five are Kafka's acknowledgement types (KIP-932, KIP-1222). */
enum queue_verdict {
    QUEUE_GAP = 0,
    QUEUE_ACCEPT = 1,
    QUEUE_RELEASE = 2,
    QUEUE_REJECT = 3,
    QUEUE_RENEW = 4,
    QUEUE_RETURN = 5, /* a release that does not count as an attempt */
    QUEUE_VERDICTS,
};

/* What a holder acknowledges of consecutive offsets. */
struct queue_outcome {
    int64_t first, last;
    enum queue_verdict verdict;
    /* RELEASE: the least delay; the contract's applies if it is longer. RETURN: the delay. RENEW:
     * the new duration of the lock. It counts up to QUEUE_DELAY_MAX_MS. */
    int64_t delay_ms;
    bool only_extends; /* RENEW: a lock that ends later is left as it is */
    bool is_forwarded; /* RENEW: by the former leader, so the lock remains inherited */
};

/* Consecutive offsets that were acquired together. */
struct queue_acquired {
    int64_t first, last;
    int16_t deliveries; /* 1 the first time */
};

/* The stored progress of one group on one partition. */
struct queue_progress {
    struct slice group, topic;
    int32_t partition;
    int32_t leader_epoch;
    int64_t start;      /* the first unfinished offset */
    int64_t front;      /* no record from here on has been acquired */
    int64_t unfinished; /* records below the front; the lag is end - front + unfinished */
    int64_t waiting;    /* those of them that wait for a retry */
    int64_t moved;      /* how many more are finished because of resets; not stored */
    bool ordered;       /* the group was created with ordering by key */
};

#endif
