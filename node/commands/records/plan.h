/* writ plan, extended with information from topics and groups: which groups read a changed
 * topic, and how many of its last records a new contract would reject. */
#ifndef COMMANDS_PLAN_H
#define COMMANDS_PLAN_H

#include "cli/tool.h"

int plan_run(struct cli *c);
/* writ delete. If it is rejected because the topic holds records, also lists the groups that
 * read them. */
int delete_run(struct cli *c);

#endif
