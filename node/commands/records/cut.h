/* writ topic cut: deletes the records of a topic before an offset or a time. */
#ifndef COMMANDS_CUT_H
#define COMMANDS_CUT_H

#include "cli/tool.h"

int cut_run(struct cli *c);

#endif
