/* A backup waits for a transaction that is open: behind it may lie committed ones, whose groups'
 * offsets are saved already. */
#ifndef BACKUP_UNDECIDED_H
#define BACKUP_UNDECIDED_H

#include "backup/parts.h"

/* *since_ms: since when it waits, 0: not yet. 0: ask again; else it has waited too long. */
int undecided_wait(int64_t *since_ms, const char *topic, size_t partition, int64_t offset,
                   struct err *err);

#endif
