/* Where the last records of a topic begin. */
#ifndef READ_LAST_H
#define READ_LAST_H

#include "kafkaclient/reader.h"

/* Of partitions that are opened to be read whole: moves their `next` so that the last n records
 * that `wanted` takes come, and what stands between them. */
int last_find(struct reader *r, size_t n,
              bool (*wanted)(void *arg, const struct reader_record *rec), void *arg,
              struct err *err);

#endif
