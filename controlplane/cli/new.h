/* The commands that help to write documents. */
#ifndef CLI_NEW_H
#define CLI_NEW_H

#include "cli/internal.h"

int cli_new_topic(struct cli *c);
int cli_new_schema(struct cli *c);

#endif
