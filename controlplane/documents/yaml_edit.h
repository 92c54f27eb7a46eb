/* Changes the values in a YAML or JSON file, and keeps the text of everything else: comments,
 * styles, the order of keys, other documents and the ends of lines. */
#ifndef DOCUMENTS_YAML_EDIT_H
#define DOCUMENTS_YAML_EDIT_H

#include "base/bytes.h"
#include "base/err.h"

/* Called with the JSON of each document that is not empty. To change the document, it appends the
 * new JSON to *changed. A result other than 0 ends the edit and is returned. */
typedef int (*yaml_change)(void *arg, struct slice json, struct bytes *changed, struct err *err);

/* Appends the edited text, which is UTF-8 like `text`, after checking that it reads as requested.
 * That fails if an alias would carry a change to another place. `is_schema` selects
 * yaml_read_schema. Messages begin with `name`. */
int yaml_edit(const char *name, struct slice text, bool is_schema, yaml_change change, void *arg,
              struct bytes *out, struct err *err);

#endif
