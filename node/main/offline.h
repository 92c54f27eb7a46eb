/* writ read and writ backup on a data directory whose node is stopped, or runs without a
 * majority. A temporary node serves a copy of the directory (commands/recover/temporary_copy.h) as
 * the leader of every replica in it, and the command talks to that node. */
#ifndef MAIN_OFFLINE_H
#define MAIN_OFFLINE_H

#include "cli/tool.h"

/* Calls `run`, with a temporary node if one is needed. `topic` is the only topic of interest, or
 * NULL for all. */
int alone_run(struct cli *c, int (*run)(struct cli *c), const char *topic);
/* For writ read --discarded: the temporary node has only the records of that file. */
int alone_run_discarded(struct cli *c, int (*run)(struct cli *c));

#endif
