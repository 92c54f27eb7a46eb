/* Reports to the operator what a recovery keeps and what it may lose. */
#ifndef RECOVER_REPORT_H
#define RECOVER_REPORT_H

#include "cli/tool.h"
#include "commands/recover/survivor.h"

/* Prints text, or the format given by -o. `done` means that the recovery has been performed. */
int report_print(const struct cli *c, const struct remains *r, const struct recovery *plan,
                 bool done);

#endif
