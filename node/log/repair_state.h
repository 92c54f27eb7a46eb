/* The insides of a repair, shared by repair.c and repair_step.c. */
#ifndef LOG_REPAIR_STATE_H
#define LOG_REPAIR_STATE_H

#include "log/salvage.h"

/* Some of the added bytes, to be written over the beginning of a damaged range. */
struct repair_patch {
    uint32_t position;
    size_t from, n;
};

enum repair_phase {
    REPAIR_WORKS,
    REPAIR_MADE, /* synced, and waits for the store */
    REPAIR_ENDS, /* the next step removes the new file */
    REPAIR_OVER,
};

struct repair {
    /* The segment and its log when the repair began. */
    struct plog_id id;
    uint32_t plog_no, plog_generation;
    int64_t cleaned, purged, end;
    struct log_segment old; /* without its index and checks; its damage is an owned copy */
    char path[DISK_PATH_MAX];

    struct bytes added; /* whole batches */
    struct repair_plan plan;
    enum repair_phase phase;
    int code;
    struct err err;
    bool found_more;          /* there is damage that the books do not have */
    struct plog_damage *left; /* owned: what is still damaged afterwards */
    size_t left_n, left_cap;

    /* Writing over the damage. */
    bool overwrites;
    struct repair_patch *patch; /* owned */
    size_t patches_n;

    /* Writing the segment anew. */
    uint32_t generation;
    char new_path[DISK_PATH_MAX];
    bool exists;
    struct log_epoch *epoch; /* owned */
    struct log_reader reader;
    int64_t offset; /* all below is in the new file, or in its tail */
    size_t added_at;
    struct salvage salvage;
    struct bytes tail;
    uint64_t written;
    struct log_index *index; /* owned */
    int64_t max_timestamp;
};

#endif
