/* writ upgrade --edition. */
#ifndef CLI_UPGRADE_EDITION_H
#define CLI_UPGRADE_EDITION_H

#include "cli/internal.h"

int cli_upgrade_edition(struct cli *c);

#endif
