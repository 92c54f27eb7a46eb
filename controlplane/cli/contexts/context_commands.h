/* writ context and writ whoami. */
#ifndef CLI_CONTEXT_COMMANDS_H
#define CLI_CONTEXT_COMMANDS_H

#include "cli/internal.h"

/* context_list.c */
/* Chooses a context, and says which variables take precedence over it. `c` gives the options. */
int context_choose(const struct cli *c, const char *name);

#endif
