/* Changes one field of a JSON text. */
#ifndef JSON_EDIT_H
#define JSON_EDIT_H

#include "base/json.h"
#include "base/value_edit.h"

/* Appends the changed text of the document. A name that occurs several times occurs once
 * afterwards. Returns 0 or ERR_INVALID. */
int json_edit(const struct json_doc *doc, const struct value_edit *edit, struct bytes *out,
              struct err *err);

#endif
