/* Writes the violations of a response. Each that reports an incompatible schema gets the member
 * `incompatibility`, with a record that shows it. The search for these may take up to two seconds.
 */
#ifndef API_VIOLATIONS_H
#define API_VIOLATIONS_H

#include "catalogue/request.h"

/* `errors` must end with the violations of `r`, as far as it has room for them, after `skipped`
 * others. */
void violations_write(const struct document_errors *errors, size_t skipped, const struct result *r,
                      struct json_writer *w);
/* Writes r->body, which is a plan. */
void violations_write_plan(const struct result *r, struct json_writer *w);

/* answer.c: api_problem_list, with the violations of `r` after the errors. */
struct api_ctx;
void api_problem_list_with(struct api_ctx *x, int status, const char *code, const char *detail,
                           const struct document_errors *errors, const struct result *r);

#endif
