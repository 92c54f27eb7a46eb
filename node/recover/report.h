/* What a recovery keeps and what it may lose, for the operator. */
#ifndef RECOVER_REPORT_H
#define RECOVER_REPORT_H

#include "cli/tool.h"
#include "recover/survivor.h"

/* As text, or in the format of -o. `done`: the recovery has been made. */
int report_print(const struct cli *c, const struct remains *r, const struct recovery *plan,
                 bool done);

#endif
