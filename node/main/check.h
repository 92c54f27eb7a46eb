/* writ check validates documents, schemas and examples without a node. */
#ifndef MAIN_CHECK_H
#define MAIN_CHECK_H

#include "cli/tool.h"

int check_run(struct cli *c);

#endif
