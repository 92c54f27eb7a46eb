/* Finds the first committed record at or after a time. ListOffsets gives only a lower bound,
 * because it also stops at aborted records, and at markers, which have the time of their commit. */
#ifndef COMMANDS_TIME_BOUND_H
#define COMMANDS_TIME_BOUND_H

#include "commands/client/reader.h"

/* Raises each partition's `offset` to that record, or to the end of what can be read in its range.
 * After an error, they are still lower bounds. The reader's ranges are the same afterwards. */
int time_bound_raise(struct reader *r, int64_t time_ms, int64_t *offset, struct err *err);

#endif
