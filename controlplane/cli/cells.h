/* The rows of a table as text. A long list can be added page by page, so that only the text stays
 * in memory. */
#ifndef CLI_CELLS_H
#define CLI_CELLS_H

#include "cli/internal.h"

/* Set the first two members and zero the rest. */
struct cells {
    const struct column *column; /* borrowed */
    size_t columns_n;
    struct slice *cell; /* row after row */
    size_t n, cap;
    struct arena arena;
};

void cells_add(struct cells *c, const cJSON *items);
/* Prints the table on standard output, as output_table does, and frees the cells. */
void cells_print(struct cells *c);
void cells_free(struct cells *c);

#endif
