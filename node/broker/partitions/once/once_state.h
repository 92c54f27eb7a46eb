/* The broker's state for deduplication (once.h). */
#ifndef BROKER_PARTITIONS_ONCE_STATE_H
#define BROKER_PARTITIONS_ONCE_STATE_H

#include "txn/once.h"

#include <sys/queue.h>

enum {
    /* Bytes of log read for IDs in one step, and the extra bytes charged for each record. */
    BROKER_ONCE_SLICE_BYTES = 1 << 20,
    BROKER_ONCE_RECORD_BYTES = 256,
    BROKER_ONCE_FOLLOW_MS = 20, /* read interval of followers that are caught up */
    BROKER_ONCE_COMPLAIN_MS = 60000,
    /* How long a batch waits for the topic's other partitions before the producer must retry. */
    BROKER_ONCE_ASK_MS = 3000,
    BROKER_ONCE_PAUSE_MOST_MS = 128,           /* between queries; doubles from 2 ms */
    BROKER_ONCE_MEMORY_BYTES = 256 << 20,      /* default */
    BROKER_IDEMPOTENCY_WINDOW_MS = 15 * 60000, /* default */
};

struct once_memory;

struct once_state {
    struct txn_once_budget budget;
    LIST_HEAD(, once_memory) all; /* owned by their partitions */
    struct once_memory *behind_first, *behind_last;
    int64_t read_at_ms, hurried_ms, expire_at_ms, complain_at_ms;
    bool any_stuck;
    uint64_t full, undecided, questions;
};

#endif
