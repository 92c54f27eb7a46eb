/* Two texts of a schema beside each other, in lines that people read. */
#ifndef SCHEMA_DIFFERENCE_H
#define SCHEMA_DIFFERENCE_H

#include "base/json.h"

/* Writes at most so many lines as strings into the array that is open. Returns how many there are;
 * from `most` on it may be more. */
size_t schema_difference(struct slice old, struct slice now, size_t most, struct json_writer *w);

#endif
