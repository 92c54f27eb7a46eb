/* writ recover: forms a working cluster from the surviving nodes after a majority is lost. */
#ifndef RECOVER_RECOVER_H
#define RECOVER_RECOVER_H

#include "cli/tool.h"

int recover_run(struct cli *c);

#endif
