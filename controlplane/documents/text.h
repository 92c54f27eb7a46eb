/* Describes places and errors in the text files that users give. */
#ifndef DOCUMENTS_TEXT_H
#define DOCUMENTS_TEXT_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/json.h"

/* The 1-based line number of a byte. \n, \r\n and \r each end a line. */
size_t text_line(struct slice text, size_t offset);

/* The line of each node, if the text begins on first_line. The caller frees the result. */
uint32_t *text_lines_of(const struct json_doc *doc, size_t first_line);

/* Reports why json_parse rejected doc's text: name:line, the reason, and a hint for common
 * mistakes. */
int text_refuse_json(const char *name, const struct json_doc *doc, struct err *err);

#endif
