/* The literals of an expression, which may be personal data. */
#ifndef CEL_LITERALS_H
#define CEL_LITERALS_H

#include "base/bytes.h"

/* Appends what replaces a literal: a string or bytes without quotes and escapes, or a number as it
 * is written. */
typedef void cel_literal_replace(void *arg, struct slice literal, struct bytes *out);

/* Appends the source without its comments, and with each literal but true, false and null replaced.
 * From an invalid token on, the rest counts as one literal. */
void cel_replace_literals(struct slice source, cel_literal_replace *replace, void *arg,
                          struct bytes *out);

#endif
