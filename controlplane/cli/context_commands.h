/* writ context and writ whoami. */
#ifndef CLI_CONTEXT_COMMANDS_H
#define CLI_CONTEXT_COMMANDS_H

#include "cli/internal.h"

/* context_list.c */
int cli_context(struct cli *c); /* with an argument like use, otherwise like list */
int cli_context_use(struct cli *c);
int cli_context_unset(struct cli *c);
int cli_context_remove(struct cli *c);
/* Chooses a context, and says which variables take precedence over it. `c` gives the options. */
int context_choose(const struct cli *c, const char *name);

int cli_context_add(struct cli *c); /* context_add.c */
int cli_whoami(struct cli *c);      /* whoami.c */

#endif
