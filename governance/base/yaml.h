/* JSON as YAML that reads back the same, and what a plain scalar of YAML means. */
#ifndef BASE_YAML_H
#define BASE_YAML_H

#include "base/bytes.h"
#include "base/json.h"

/* Block style; strings that YAML would read as something else are quoted. */
void yaml_write(const struct json_doc *doc, uint32_t node, struct bytes *out);
/* One member of a mapping that is written piece by piece, `depth` levels deep, with its newline. */
void yaml_write_member(const struct json_doc *doc, uint32_t node, struct slice name, unsigned depth,
                       struct bytes *out);

enum yaml_meaning { YAML_TEXT, YAML_NULL, YAML_TRUE, YAML_FALSE, YAML_NUMBER, YAML_REFUSED };
/* With YAML_NUMBER the JSON number is appended to out; with YAML_REFUSED *why says how to write it.
 */
enum yaml_meaning yaml_scalar(struct slice text, struct bytes *out, const char **why);

#endif
