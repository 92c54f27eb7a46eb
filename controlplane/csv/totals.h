/* Recognizes the row of totals with which many sheets end, so that it is not taken for a record. */
#ifndef CSV_TOTALS_H
#define CSV_TOTALS_H

#include "csv/reader.h"

/* Returns the number of a probable row of totals, or 0. It examines the last row that has a number,
 * and the last that also begins with a label such as "Total", because counts and notes may follow
 * it. `start` is after the titles, and its cells are overwritten. The columns before `first_column`
 * only number the rows. */
uint64_t totals_find_row(struct csv_reader start, size_t first_column, size_t columns_n);

#endif
