/* Human-readable text: display width, line wrapping and units. */
#ifndef CLI_DISPLAY_H
#define CLI_DISPLAY_H

#include "base/bytes.h"
#include "base/slice.h"

#include <stdio.h>

/* The number of terminal cells that UTF-8 text occupies. */
size_t display_width(struct slice text);
/* Removes the first line from *rest and returns it. The line is at most `width` cells wide and ends
 * at a newline or a space, or else after punctuation. It always has at least one character. */
struct slice display_line(struct slice *rest, size_t width);
/* Prints wrapped text and a newline. The cursor is at column `indent`, where all lines start. */
void display_wrap(FILE *out, struct slice text, size_t indent, size_t width);
/* Appends a rounded value with its unit: "77.1 GiB", "250ms", "1.9s", "3h 12m". */
void display_size(double size_bytes, struct bytes *out);
void display_duration(double ms, struct bytes *out);

#endif
