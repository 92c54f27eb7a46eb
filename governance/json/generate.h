/* Makes values from compiled JSON Schemas (docs/internals/validation.md). */
#ifndef JSON_GENERATE_H
#define JSON_GENERATE_H

#include "base/generation.h"

struct json_program;

/* Appends a valid value. False: none was found. */
bool json_generate(const struct json_program *program, struct generation *g, struct bytes *out);

/* Searches for values that `writer` accepts and `reader` rejects. Both must outlive the search. */
struct json_search;
struct json_search *json_search_new(const struct json_program *reader,
                                    const struct json_program *writer, struct generation *g);
void json_search_free(struct json_search *search);
/* Fills in the zeroed *out with a value that shows the conflict, or any conflict if that is NULL.
 * It spends the steps of `g`, which the caller may replenish between calls. */
void json_search_run(struct json_search *search, const struct schema_conflict *conflict,
                     struct counterexample *out);

#endif
