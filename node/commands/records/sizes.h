/* writ get topics --size: the sizes are collected from the nodes with DescribeLogDirs. */
#ifndef COMMANDS_SIZES_H
#define COMMANDS_SIZES_H

#include "cli/tool.h"

int sizes_get_run(struct cli *c); /* writ get; without --size and --sort it is cli_get */

#endif
