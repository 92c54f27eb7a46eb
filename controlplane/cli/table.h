/* Tables and labelled values for a terminal. Output for a pipe is in cells.c.
 *
 * The name of a JSON member gives the unit of its value: _bytes, _ms, _s or _seconds. */
#ifndef CLI_TABLE_H
#define CLI_TABLE_H

#include "cli/internal.h"

/* Like output_cell, but sizes and durations have units. */
void table_cell(const cJSON *item, const char *path, struct bytes *out);
/* Prints a table that is at most `width` cells wide. Long values are wrapped, and columns that do
 * not fit continue below each row. `cell` has the results of table_cell, row after row. */
void table_print(FILE *out, const struct slice *cell, size_t rows, const struct column *columns,
                 size_t n, size_t width);
/* Prints "Label:  text" on standard output, wrapped. Empty text prints nothing. */
void table_fact(const char *label, const char *text);
/* Prints a sentence on standard output, wrapped if that is a terminal. */
void table_note(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
