/* writ read and writ backup on a data directory whose node is stopped, or runs without a majority.
 * A temporary node serves a shadow of the directory (recover/temporary_copy.h), with every replica
 * in it as the leader, and the command talks to that node. */
#ifndef MAIN_OFFLINE_H
#define MAIN_OFFLINE_H

#include "cli/tool.h"

/* Calls `run` with or without such a node. `topic`: the only one that matters, or NULL for all. */
int alone_run(struct cli *c, int (*run)(struct cli *c), const char *topic);

#endif
