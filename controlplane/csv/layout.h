/* The parts of a CSV file that programs add around its data. Most of them could also be data, so
 * the sheet asks only about what it would otherwise reject. */
#ifndef CSV_LAYOUT_H
#define CSV_LAYOUT_H

#include "csv/reader.h"

enum { LAYOUT_SPELLINGS = 5 };

/* The number of cells in the reader's row that have more than spaces. */
size_t layout_count_filled(const struct csv_reader *r);
/* Is the row blank, a comment, a rule of dashes, or the last line of a database's output? */
bool layout_row_is_filler(const struct csv_reader *r);
/* Is it the title that pandas gives to a column that it has read without one? */
bool layout_title_is_unnamed(struct slice title);
/* Fills `out` with the title in the usual styles of field names, as in "order id", "order_id",
 * "orderId", "OrderId" and "ORDER_ID". Some of them may be equal. */
void layout_respell(struct slice title, struct arena *a, struct slice out[LAYOUT_SPELLINGS]);

/* What the cells of a column without a title show. Zero-initialize it. */
struct layout_numbering {
    int64_t rows_n, first, last, least, most;
    bool has_other_text, is_unordered;
};

void layout_numbering_add(struct layout_numbering *n, struct slice cell);
/* Are they the row numbers that pandas and R write, perhaps after filtering or sorting? */
bool layout_numbers_rows(const struct layout_numbering *n);

#endif
