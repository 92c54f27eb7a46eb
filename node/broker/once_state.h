/* What the broker keeps for records that are stored once (once.h). */
#ifndef BROKER_ONCE_STATE_H
#define BROKER_ONCE_STATE_H

#include "broker/idmap.h"
#include "txn/once.h"

enum {
    /* Of logs, read for their ids in one step; a record counts as so many bytes more. */
    BROKER_ONCE_SLICE_BYTES = 1 << 20,
    BROKER_ONCE_RECORD_BYTES = 256,
    BROKER_ONCE_FOLLOW_MS = 20, /* followers that keep up read so often */
    BROKER_ONCE_COMPLAIN_MS = 60000,
    /* A batch waits so long for the other partitions of its topic; then it comes again. */
    BROKER_ONCE_ASK_MS = 3000,
    BROKER_ONCE_PAUSE_MOST_MS = 128, /* between two questions; from 2 ms on, doubled each time */
    BROKER_ONCE_MEMORY_BYTES = 256 << 20, /* when the configuration says nothing */
};

struct once_memory;

struct once_state {
    struct txn_once_budget budget;
    struct once_memory *all; /* owned by their partitions */
    struct once_memory *behind_first, *behind_last;
    int64_t read_at_ms, hurried_ms, expire_at_ms, complain_at_ms;
    bool any_stuck;
    struct idmap asking; /* correlation id -> struct produce_part */
    uint64_t full, undecided, questions;
};

#endif
