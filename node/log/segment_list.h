/* Describes the segment files of a replica for readers on other threads. The stable bytes of a
 * segment never change, except by the repair of damage. The file may be removed at any time. */
#ifndef LOG_SEGMENT_LIST_H
#define LOG_SEGMENT_LIST_H

#include "base/arena.h"
#include "log/repair.h"

struct plog_segment {
    int64_t base, end;   /* its stable batches hold the offsets [base, end) */
    uint32_t generation; /* with `base`, it names the file */
    uint32_t from, to;   /* the positions of those batches */
    bool closed;
    const struct plog_damage *damage; /* known damage, sorted */
    uint32_t damage_n;
};

struct plog_segments {
    struct plog_id id;
    uint32_t number; /* of the replica; never reused in its data directory */
    /* The truncations and resets since the store was opened that have lowered the high watermark.
     * Unlike the generation, it does not count those that remove only uncommitted records. */
    uint32_t rewinds;
    int64_t start;
    struct plog_segment *segment; /* those that have stable batches, in order */
    size_t n;
};

/* The result lives in the arena. */
struct plog_segments plog_list_segments(const struct plog *p, struct arena *a);
void plog_segment_path(const struct plog_id *id, const struct plog_segment *g,
                       char out[DISK_PATH_MAX]);

#endif
