/* The sums over a node's indexes of IDs. */
#ifndef IDINDEX_TOTALS_H
#define IDINDEX_TOTALS_H

#include <stdint.h>

struct id_totals {
    int64_t entries, memory_bytes, file_bytes;
    int64_t damaged_runs; /* that have been dropped */
};

#endif
