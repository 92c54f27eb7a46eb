/* writ recover: makes a working cluster of the nodes that survive the loss of a majority. */
#ifndef RECOVER_RECOVER_H
#define RECOVER_RECOVER_H

#include "cli/tool.h"

int recover_run(struct cli *c);

#endif
