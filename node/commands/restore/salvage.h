/* Recovers the intact batches of a damaged file. No I/O. */
#ifndef BACKUP_SALVAGE_H
#define BACKUP_SALVAGE_H

#include "base/bytes.h"

struct salvage {
    int64_t lost;        /* number of lost offsets */
    int64_t first, last; /* range of the lost offsets, if any */
};

/* Appends batches that cover exactly the offsets [first, end): the batches of `file` that are
 * intact and whose offsets are certain, then those of `spare`, and empty batches for the remaining
 * gaps. `spare` has intact batches of other files, in order. The gaps are added to *s. */
void salvage_batches(struct slice file, struct slice spare, int64_t first, int64_t end,
                     struct bytes *out, struct salvage *s);
/* Appends empty batches that cover the offsets [first, end). */
void salvage_add_empty(int64_t first, int64_t end, struct bytes *out);

#endif
