/* Converts the rows of a CSV text to JSON objects. The first row names the field of each column:
 * "total", "customer.name", "lines[0].sku" or a JSON Pointer.
 *
 * What programs add to their data (layout.h) is left out only where it could not be read as data.
 */
#ifndef CSV_SHEET_H
#define CSV_SHEET_H

#include "csv/cell.h"
#include "csv/reader.h"

enum { SHEET_PROBLEMS_MAX = 20 /* that are described; all are counted */ };

/* Says what the schema allows at a place. */
struct sheet_schema {
    struct value_place (*find)(const void *arg, struct place_path path);
    const void *arg;
};

struct sheet_field;

struct sheet {
    struct csv_reader reader;
    struct csv_notation notation;
    struct slice *title; /* of each column */
    size_t columns_n;
    struct bytes problems; /* a line for each, which begins with its row and column */
    uint64_t problems_n;
    struct bytes notes; /* a line for each part that was left out and might have been data */
    unsigned doubts;    /* without a schema: a bit for each cell_status that was not CELL_OK */

    struct sheet_schema schema;
    struct csv_reader start; /* after the first row */
    struct sheet_field *root, **leaf;
    size_t index_columns_n; /* at the start of each row, which only number the rows */
    size_t width;           /* the number of cells in each row of data; 0 if it varies */
    uint64_t totals_row;    /* the number of a probable row of totals, which is refused; or 0 */
    unsigned null_words;    /* those of cell_null_word that occur where they cannot be text */
    struct arena arena, row_arena;
};

/* Reads the first row. If schema.find is NULL, each column gets the kind that all its cells
 * suggest, and an ambiguous cell gets any of its readings. The text is borrowed. Returns false if
 * there are problems. Call sheet_close in either case. */
bool sheet_open(struct sheet *s, struct slice text, struct csv_notation notation,
                struct sheet_schema schema);
/* Replaces *json by the next row, whose number is reader.row. CSV_MALFORMED: the row has problems,
 * and reading may continue. */
enum csv_step sheet_next(struct sheet *s, struct bytes *json);
void sheet_rewind(struct sheet *s);
/* Only without a schema: appends an object with a value of the right kind for every column, also
 * for one that is empty in all rows. */
void sheet_full_row(struct sheet *s, struct bytes *json);
/* Adds a problem of the current row, at the column that a JSON Pointer into its object names. */
void sheet_reject(struct sheet *s, const char *pointer, const char *why);
/* "column C (total)" for a JSON Pointer into the rows' objects. False if no column has it. */
bool sheet_name_column(const struct sheet *s, struct slice pointer, struct bytes *out);
void sheet_close(struct sheet *s);

#endif
