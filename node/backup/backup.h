/* writ backup and writ restore: docs/how-to/backup.md is their manual, docs/internals/backup.md
 * says why they are as they are. A shell of its own beside the node: it asks the admin API and
 * speaks Kafka's protocol as an operator. */
#ifndef BACKUP_BACKUP_H
#define BACKUP_BACKUP_H

#include "cli/tool.h"

int backup_run(struct cli *c);
int restore_run(struct cli *c);
int registry_import_run(struct cli *c); /* registry.c */

#endif
