/* The intact batches of a damaged file. No I/O. */
#ifndef BACKUP_SALVAGE_H
#define BACKUP_SALVAGE_H

#include "base/bytes.h"

struct salvage {
    int64_t lost;        /* offsets */
    int64_t first, last; /* of these, if there are any */
};

/* Appends batches for exactly the offsets from `first` up to `end`: those of `file` that are intact
 * and whose offsets are certain, and batches without records for the rest, which it adds to *s. */
void salvage_batches(struct slice file, int64_t first, int64_t end, struct bytes *out,
                     struct salvage *s);

#endif
