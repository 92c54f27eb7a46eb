/* Saves the records of the transactions that a failover leaves out. They are still in the logs,
 * as aborted records. */
#ifndef COMMANDS_LEFT_OUT_H
#define COMMANDS_LEFT_OUT_H

#include "commands/client/cut_transactions.h"

/* Creates the directory. It may exist if it is empty, so that no earlier result is replaced. */
int left_out_prepare(const char *directory, struct err *err);
/* Writes TOPIC.ndjson for each topic, with one envelope in each line. It changes `cuts`. */
int left_out_save(struct kafka *k, const char *directory, struct cut_transactions *cuts,
                  int64_t *records_n, struct err *err);

#endif
