/* writ logs. */
#ifndef CLI_LOGS_H
#define CLI_LOGS_H

#include "cli/internal.h"

int cli_logs(struct cli *c);

#endif
