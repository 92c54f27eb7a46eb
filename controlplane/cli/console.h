/* writ console */
#ifndef CLI_CONSOLE_H
#define CLI_CONSOLE_H

#include "cli/internal.h"

int cli_console(struct cli *c);

#endif
