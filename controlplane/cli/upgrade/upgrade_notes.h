/* What an upgrade from release 0.7.0 changes for this cluster, as `writ upgrade` prints it before
 * the first restart. */
#ifndef CLI_UPGRADE_NOTES_H
#define CLI_UPGRADE_NOTES_H

#include "cli/upgrade/waiting.h"

/* `nodes` is from waiting_look. A list that cannot be read is reported on standard error, and does
 * not stop the upgrade. */
void upgrade_notes_print(const struct cli *c, const struct waiting_node *nodes, size_t n);

#endif
