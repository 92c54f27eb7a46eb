/* Finds where the last records of a topic begin. */
#ifndef COMMANDS_LAST_H
#define COMMANDS_LAST_H

#include "cli/tool.h"
#include "commands/client/reader.h"

/* The partitions must be open over their whole range. Moves their `next` so that reading returns
 * the last n records that `wanted` accepts, along with the records between them. */
int last_find(struct reader *r, size_t n,
              bool (*wanted)(void *arg, const struct reader_record *rec), void *arg,
              struct err *err);

#endif
