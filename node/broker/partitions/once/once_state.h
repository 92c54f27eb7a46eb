/* The broker's state for deduplication (once.h). */
#ifndef BROKER_PARTITIONS_ONCE_STATE_H
#define BROKER_PARTITIONS_ONCE_STATE_H

#include "broker/idmap.h"
#include "idindex/totals.h"
#include "txn/once.h"

#include <sys/queue.h>

enum {
    /* Bytes of log read for IDs in one step, and the extra bytes charged for each record. */
    BROKER_ONCE_SLICE_BYTES = 1 << 20,
    BROKER_ONCE_RECORD_BYTES = 256,
    BROKER_ONCE_FOLLOW_MS = 20,            /* read interval of followers that are caught up */
    BROKER_ONCE_LOADING_OFFSETS = 1 << 17, /* unread ones, above which a follower is loading */
    BROKER_ONCE_COMPLAIN_MS = 60000,
    /* How long a batch waits for the topic's other partitions before the producer must retry. */
    BROKER_ONCE_ASK_MS = 3000,
    BROKER_ONCE_PAUSE_MOST_MS = 128,           /* between queries; doubles from 2 ms */
    BROKER_ONCE_MEMORY_BYTES = 256 << 20,      /* default */
    BROKER_IDEMPOTENCY_WINDOW_MS = 15 * 60000, /* default */

    /* IDs are written to a file at this age, or when a restart would have to read too much. Each
     * ID counts as so many bytes of the log, and one partition may have an eighth of the total. */
    BROKER_ONCE_FLUSH_MS = 10 * 60000,
    BROKER_ONCE_UNFLUSHED_BYTES = 512 << 20,
    BROKER_ONCE_UNFLUSHED_ID_BYTES = 1024,
    BROKER_ONCE_BALANCE_MS = 50, /* between checks of that total while it is high */
    BROKER_ONCE_MERGE_RETRY_MS = 60000,
    /* A node's first views may be outdated, so no file is removed because of them. */
    BROKER_ONCE_START_GRACE_MS = 60000,
};

struct once_memory;
struct once_work;

struct once_state {
    struct txn_once_budget budget;
    LIST_HEAD(, once_memory) all; /* owned by their partitions */
    struct once_memory *behind_first, *behind_last;
    int64_t read_at_ms, hurried_ms, expire_at_ms, complain_at_ms;
    bool any_stuck;

    /* once_files.c */
    struct id_totals totals;
    TAILQ_HEAD(, once_memory) due;    /* may need a job */
    LIST_HEAD(, once_memory) lookups; /* have lookups that need a job */
    struct once_work *merge;          /* owned; between two steps */
    bool has_started, may_have_files, is_working;
    int64_t removes_from_ms, sweep_at_ms, balance_at_ms;
    uint64_t serial, disk_lookups;

    /* once_calls.c */
    struct once_peer *peers; /* owned list */
    struct idmap queries;    /* serial number -> struct once_question, borrowed */
    uint64_t last_serial;

    /* once_summary.c */
    LIST_HEAD(, once_summary) summaries; /* owned by their topics */
    size_t summary_bytes;

    uint64_t full, undecided, questions;
};

#endif
