/* Changes a generated value so that it may pass a rule, with the literals of the rule's expression.
 * It works on the JSON form, and so for every format. It only guesses: the caller validates. */
#ifndef COMMANDS_SEND_REPAIR_H
#define COMMANDS_SEND_REPAIR_H

#include "base/bytes.h"

/* The literals of one expression, each with the field that it stands beside. */
struct repair_hints;

/* Borrows the expression. */
struct repair_hints *repair_hints_new(struct slice expression);
void repair_hints_free(struct repair_hints *hints); /* NULL is allowed */
/* Changes some of the fields in *json. The result depends only on the arguments. */
void repair_value(const struct repair_hints *hints, uint64_t *random, struct bytes *json);

#endif
