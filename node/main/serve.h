/* `writ serve`: the node, from its start to its stop. */
#ifndef MAIN_SERVE_H
#define MAIN_SERVE_H

#include "main/conf.h"

/* Runs until SIGTERM or SIGINT. The exit status. */
int serve(const struct config *config);

/* Keys and tokens are all over a process's memory, and a core file may end anywhere: it gets the
 * threads' registers, and none of the memory that is not a file's. */
void serve_keep_cores_empty(void);

#endif
