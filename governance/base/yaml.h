/* Writes JSON as YAML that parses to the same value, and interprets plain YAML scalars. */
#ifndef BASE_YAML_H
#define BASE_YAML_H

#include "base/bytes.h"
#include "base/json.h"

/* Block style; strings that YAML would read as something else are quoted. */
void yaml_write(const struct json_doc *doc, uint32_t node, struct bytes *out);
/* Writes one member of a mapping at nesting level `depth`, including its newline. Used to write
 * a mapping incrementally. */
void yaml_write_member(const struct json_doc *doc, uint32_t node, struct slice name, unsigned depth,
                       struct bytes *out);

enum yaml_meaning { YAML_TEXT, YAML_NULL, YAML_TRUE, YAML_FALSE, YAML_NUMBER, YAML_REFUSED };
/* For YAML_NUMBER, the JSON number is appended to out. For YAML_REFUSED, *why explains how to
 * write the value instead. */
enum yaml_meaning yaml_scalar(struct slice text, struct bytes *out, const char **why);

#endif
