/* Implements schema/record_types.h for JSON Schema. The titles are read on first use. */
#ifndef JSON_RECORD_TYPES_H
#define JSON_RECORD_TYPES_H

#include "json/program.h"

struct slice json_listed_type(const struct json_program *list, size_t i);
struct slice json_own_type(const struct json_program *p); /* its title, or SLICE_NULL */
/* Compares the writer with the listed type that has its title. It compiles that type. */
bool json_type_fits(const struct json_program *list, const struct json_program *writer,
                    bool exactly);
/* Appends the list's text with the writer's in place of that type. False: it is the whole list. */
bool json_replace_type(const struct json_program *list, const struct json_program *writer,
                       struct bytes *out);

struct json_titles;
void json_titles_free(struct json_titles *t); /* NULL is allowed */

#endif
