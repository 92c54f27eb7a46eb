/* x-extensible-enum, from Zalando's guidelines: a list of values that later versions may extend.
 * Records are validated against the list, but consumers accept any value of its type. */
#ifndef JSON_EXTENSIBLE_H
#define JSON_EXTENSIBLE_H

#include "base/json.h"
#include "base/record_format.h"

struct json_program;
struct rule_values;

/* The subschema's list, or JSON_NONE. The keyword is only an annotation beside `enum`, and if it is
 * not a list of scalars, because no earlier release has checked its form. */
uint32_t json_extensible_list(const struct json_doc *doc, uint32_t subschema);
/* The value of an item of the list, which may be an object such as {value: a, description: ...}. */
uint32_t json_extensible_value(const struct json_doc *doc, uint32_t item);
/* Does the subschema state the type null beside its list? Then the list need not contain null. */
bool json_extensible_is_nullable(const struct json_doc *doc, uint32_t subschema);

/* For the module: may a value be in both lists? */
bool json_values_overlap(const struct rule_values *a, const struct rule_values *b);

bool json_program_is_extensible(const struct json_program *program);
/* Like json_program_takes, for a consumer: neither schema's extensible lists restrict values. */
bool json_program_consumes(const struct json_program *reader, const struct json_program *writer,
                           struct schema_conflicts *found);

/* For the module: a shallow copy of the program as consumers read it. It borrows from the original,
 * and the caller frees its `rules`. */
void json_program_open_lists(const struct json_program *program, struct json_program *out);

#endif
