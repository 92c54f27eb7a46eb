/* Text files as people save them. */
#ifndef CLI_TEXT_H
#define CLI_TEXT_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/json.h"

/* Makes UTF-8 of what was read, in place: a byte order mark goes, UTF-16 is converted. What is no
 * text is refused by its name (gzip, zip, ...), other encodings with the line and the one that it
 * probably is. Messages begin with name, or name:line. */
int text_decode(const char *name, struct bytes *text, struct err *err);

/* file_read for a password or token. A byte order mark is removed, and UTF-16 that begins with one
 * is converted. Other contents remain as they are. */
int text_read_secret(const char *path, size_t most, struct bytes *out, struct err *err);
int text_decode_secret(const char *name, struct bytes *text, struct err *err); /* after reading */

/* The line of a byte, from 1: \n, \r\n and \r end one. */
size_t text_line(struct slice text, size_t offset);

/* The line of each node, if the text begins on first_line. The caller frees the result. */
uint32_t *text_lines_of(const struct json_doc *doc, size_t first_line);

/* Why json_parse has refused doc's text: name:line, the reason, and what people mix up with JSON.
 */
int text_refuse_json(const char *name, const struct json_doc *doc, struct err *err);

#endif
