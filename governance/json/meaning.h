/* Finds the changes after which a value stays valid, but consumers read something else from it: a
 * member's default differs, or the member has another name. */
#ifndef JSON_MEANING_H
#define JSON_MEANING_H

#include "base/generation.h"

struct json_program;

/* See schema_keeps_meaning. Exchanging the programs exchanges the readings. */
bool json_keeps_meaning(const struct json_program *reader, const struct json_program *writer,
                        struct schema_conflicts *found);
/* Fills in the zeroed *out with a value of the writer that shows one of those conflicts. */
void json_find_misreading(const struct json_program *reader, const struct json_program *writer,
                          const struct schema_conflict *conflict, struct generation *g,
                          struct counterexample *out);

#endif
