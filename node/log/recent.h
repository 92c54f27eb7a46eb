/* The positions of a partition's last few batches. A reader at the end of the log finds its batch
 * here, without reading a header from the file. Internal to the log module. */
#ifndef LOG_RECENT_H
#define LOG_RECENT_H

#include "base/mem.h"

#include <stdint.h>

enum { LOG_RECENT_BATCHES = 16 };

struct log_recent_batch {
    int64_t base_offset;
    uint32_t position, size_bytes; /* in the segment that holds the offset */
    int32_t offsets_n;
};

struct log_recent {
    struct log_recent_batch batch[LOG_RECENT_BATCHES]; /* a ring */
    uint64_t added_n;
};

/* Allocates *r on first use; mem_free frees it. */
static inline void log_recent_add(struct log_recent **r, struct log_recent_batch batch)
{
    if (!*r)
        *r = MEM_NEW(struct log_recent);
    (*r)->batch[(*r)->added_n++ % LOG_RECENT_BATCHES] = batch;
}

/* The batch that begins at the offset, or NULL. `r` may be NULL. */
static inline const struct log_recent_batch *log_recent_find(const struct log_recent *r,
                                                             int64_t offset)
{
    for (uint64_t age = 1; r && age <= LOG_RECENT_BATCHES && age <= r->added_n; age++) {
        const struct log_recent_batch *b = &r->batch[(r->added_n - age) % LOG_RECENT_BATCHES];
        if (b->base_offset <= offset)
            return b->base_offset == offset ? b : NULL;
    }
    return NULL;
}

#endif
