/* Fast paths for entries that rewrite many partitions, such as the fencing of a node. The view
 * holds every partition's row as it was before the entry, so SQLite is not asked for it. */
#ifndef CATALOGUE_PARTITION_ROWS_H
#define CATALOGUE_PARTITION_ROWS_H

#include "catalogue/internal.h"

/* For the rows of one entry. Zero-initialize it. */
struct partition_rows {
    const struct view_topic *topic; /* of the previous row, which the next one usually shares */
};

/* As rows_rev, for a row of any table. The entry must not have written anything yet. */
uint64_t partition_rows_rev(struct catalogue *c, struct partition_rows *p, struct row *r);
/* As rows_put, for a row of any table. */
void partition_rows_put(struct catalogue *c, struct partition_rows *p, const struct row *r);

#endif
