/* writ trace */
#ifndef CLI_TRACE_H
#define CLI_TRACE_H

#include "cli/internal.h"

int cli_trace(struct cli *c);

#endif
