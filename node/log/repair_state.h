/* Internal state of a repair, shared by repair.c and repair_step.c. */
#ifndef LOG_REPAIR_STATE_H
#define LOG_REPAIR_STATE_H

#include "log/erase_batch.h"
#include "log/salvage.h"

/* Some of the added bytes, to be written over the beginning of a damaged range. */
struct repair_patch {
    uint32_t position;
    size_t from, n;
};

enum repair_phase {
    REPAIR_WORKS,
    REPAIR_MADE, /* synced, and waiting to be installed */
    REPAIR_ENDS, /* the next step removes the new file */
    REPAIR_OVER,
};

struct repair {
    /* State of the segment and its log when the repair began. */
    struct plog_id id;
    uint32_t plog_no, plog_generation;
    int64_t cleaned, purged, end;
    struct log_segment old; /* without index and verified ranges; `damage` is an owned copy */
    char path[DISK_PATH_MAX];

    struct bytes added; /* whole batches */
    struct repair_plan plan;
    enum repair_phase phase;
    int code;
    struct err err;
    bool found_more;          /* found damage that was not yet recorded */
    struct plog_damage *left; /* owned: what is still damaged afterwards */
    size_t left_n, left_cap;

    /* For overwriting the damage in place. */
    bool overwrites;
    struct repair_patch *patch; /* owned */
    size_t patches_n;

    /* For rewriting the segment. */
    uint32_t generation;
    char new_path[DISK_PATH_MAX];
    bool exists;
    struct log_epoch *epoch; /* owned */
    struct log_reader reader;
    int64_t offset; /* everything below is in the new file or `tail` */
    size_t added_at;
    struct salvage salvage;
    struct bytes tail;
    uint64_t written;
    struct log_index *index; /* owned */
    int64_t max_timestamp, max_offset;
    struct log_mark first_copied; /* an empty batch replaces what precedes it */

    /* For removing erased records in a rewrite. */
    struct erase_rule rule; /* `contains` is NULL: there is none */
    struct wire_filter filter;
    struct bytes filtered;
    uint64_t batch_bytes; /* maximum size of a batch */
    uint64_t erased_records;
    int64_t erases; /* not 0: erase.c began the rewrite, for this sequence */
};

#endif
