/* Shared by the files reconstruct*.c. */
#ifndef LOG_RECONSTRUCT_STATE_H
#define LOG_RECONSTRUCT_STATE_H

#include "log/internal.h"
#include "log/reconstruct.h"

/* What the intact parts of the journal say about a replica. The lost parts may have changed it. */
struct replica_hint {
    struct plog_id id;
    uint32_t no;
    bool deleted;
    int64_t start, end, watermark, cleaned, purged;
    /* Where the newest generation begins. It has no file until something is appended. */
    int64_t generation_base;
    uint32_t generation;
    struct arrivals arrivals; /* owned */
};

struct journal_hints {
    struct replica_hint **hint; /* owned, in the order of creation */
    size_t n, cap;
    struct map by_no, by_id; /* by_id has the newest replica of each name */
    uint32_t next_no;
};

/* recover.c: a store without replicas or a journal. */
struct store *log_store_new(struct disk *disk, const struct store_config *config, int64_t now_ms);

/* reconstruct_journal.c: fills *h, and writes the journal's intact batches to their segments. Call
 * log_hints_free even on failure. */
int log_hints_read(struct disk *disk, struct journal_hints *h, struct err *err);
void log_hints_free(struct journal_hints *h);

/* reconstruct_segments.c: gives the empty replica `p` the segments in its directory, and syncs
 * them. */
int log_segments_adopt(struct plog *p, const struct replica_hint *hint,
                       const struct reconstruction *r, struct err *err);

#endif
