/* Decodes user-supplied text files and describes errors in them. */
#ifndef DOCUMENTS_TEXT_H
#define DOCUMENTS_TEXT_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/json.h"

/* Converts text to UTF-8 in place: removes a byte order mark and converts UTF-16. A non-text
 * file is rejected with its type (gzip, zip, ...), and another encoding with the line number and
 * the probable encoding. Messages begin with name or name:line. */
int text_decode(const char *name, struct bytes *text, struct err *err);

/* file_read for a password or token. A byte order mark is removed, and UTF-16 that begins with one
 * is converted. Other contents remain as they are. */
int text_read_secret(const char *path, size_t most, struct bytes *out, struct err *err);
int text_decode_secret(const char *name, struct bytes *text, struct err *err); /* after reading */

/* The 1-based line number of a byte. \n, \r\n and \r each end a line. */
size_t text_line(struct slice text, size_t offset);

/* The line of each node, if the text begins on first_line. The caller frees the result. */
uint32_t *text_lines_of(const struct json_doc *doc, size_t first_line);

/* Reports why json_parse rejected doc's text: name:line, the reason, and a hint for common
 * mistakes. */
int text_refuse_json(const char *name, const struct json_doc *doc, struct err *err);

#endif
