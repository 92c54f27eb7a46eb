/* writ plan, with what only topics and groups tell: who reads a topic that changes, and how many of
 * its last records a new contract would refuse. */
#ifndef READ_PLAN_H
#define READ_PLAN_H

#include "cli/tool.h"

int plan_run(struct cli *c);
/* writ delete: a refusal that is about records also names the groups that read them. */
int delete_run(struct cli *c);

#endif
