/* Commands that administer consumer groups and transactions through the Kafka protocol, with the
 * caller's permissions. */
#ifndef COMMANDS_ADMIN_H
#define COMMANDS_ADMIN_H

#include "cli/tool.h"

int group_reset_run(struct cli *c);
int group_rename_run(struct cli *c);
int transaction_list_run(struct cli *c);
int transaction_abort_run(struct cli *c);
int link_failover_run(struct cli *c);

#endif
