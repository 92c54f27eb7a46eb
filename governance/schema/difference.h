/* A human-readable diff of two schema texts. */
#ifndef SCHEMA_DIFFERENCE_H
#define SCHEMA_DIFFERENCE_H

#include "base/json.h"

/* Writes at most `most` lines as strings into the open JSON array. Returns the number of
 * differences; a result of `most` or more is only a lower bound. */
size_t schema_difference(struct slice old, struct slice now, size_t most, struct json_writer *w);

#endif
