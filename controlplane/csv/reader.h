/* Divides CSV text into rows and cells: RFC 4180, with the separators and line endings that
 * spreadsheets use, and Excel's first line "sep=;". */
#ifndef CSV_READER_H
#define CSV_READER_H

#include "base/arena.h"
#include "base/err.h"

enum { CSV_COLUMNS_MAX = 4096 };

/* The sides of a separator on which the file has spaces that belong to no cell. */
struct csv_padding {
    bool before, after;
};

/* A copy of a reader continues from the same place, and shares its `cell`. */
struct csv_reader {
    struct slice rest;
    char separator;           /* 0: the text has a single column */
    bool is_separator_stated; /* by the caller or by the text, rather than found */
    uint64_t row;             /* the number that a spreadsheet shows for the last row read */
    struct slice *cell;       /* of that row; they point into the text or the arena */
    size_t cells_n;
    struct csv_padding padding;
};

enum csv_step { CSV_ROW, CSV_END, CSV_MALFORMED };

/* `text` is UTF-8 without a byte order mark, and is borrowed. With the separator 0, it is the one
 * that the first row has. Returns 0 or ERR_INVALID. Call csv_reader_close in either case. */
int csv_reader_open(struct csv_reader *r, struct slice text, char separator, struct err *err);
/* Reads the next row that has a cell that is not empty. After CSV_MALFORMED, *why is the reason,
 * cells_n is the index of the cell, and nothing more is read. */
enum csv_step csv_reader_next(struct csv_reader *r, struct arena *a, const char **why);
/* The same for the row of titles, from which on it also finds the padding. A side is padded if all
 * separators of the titles, or all of the rows below, have a space there. Otherwise spaces are part
 * of their cells, as RFC 4180 says. */
enum csv_step csv_reader_titles(struct csv_reader *r, struct arena *a, const char **why);
void csv_reader_close(struct csv_reader *r);

#endif
