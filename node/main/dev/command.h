/* writ dev: one node for development and tests, which follows a set of files. */
#ifndef MAIN_DEV_COMMAND_H
#define MAIN_DEV_COMMAND_H

#include "cli/tool.h"

int dev_run(struct cli *c);

#endif
