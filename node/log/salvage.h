/* Intact batches inside a damaged range: a survey includes them in the range when it cannot link
 * them to a known position. */
#ifndef LOG_SALVAGE_H
#define LOG_SALVAGE_H

#include "log/survey.h"

struct salvage {
    int64_t range_next; /* end of the last range searched; 0: none */
    struct bytes batches;
    bool ambiguous; /* two claim the same offset, so one is a record's value */
};

/* The salvaged batches that have offsets in a part of the range, in the order of the file. */
struct salvage_part {
    struct slice head, middle, tail;
    int64_t tail_offset; /* start of the tail, or else the end of the part */
};

/* `file` reads the segment. The result borrows from `s` until the next call. The head continues
 * a replacement that ends at `first`, and the tail leads to one that begins at `next`. The
 * middle is unconfirmed. */
struct salvage_part salvage_part(struct salvage *s, const struct log_reader *file,
                                 const struct plog_damage *range, int64_t first, int64_t next);

#endif
