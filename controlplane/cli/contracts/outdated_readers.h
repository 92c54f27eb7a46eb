/* The controller knows which documents declare a reader, but not which clients read a topic. */
#ifndef CLI_CONTRACTS_OUTDATED_READERS_H
#define CLI_CONTRACTS_OUTDATED_READERS_H

#include "base/slice.h"

struct cli;

/* For each topic that the guard extends-schema blocks in the response, prints the readers that the
 * nodes have seen to standard error. */
void outdated_readers_print(const struct cli *c, struct slice response);

#endif
