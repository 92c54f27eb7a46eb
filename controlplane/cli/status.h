/* The part of writ status that other commands print too. */
#ifndef CLI_STATUS_H
#define CLI_STATUS_H

#include "cli/table.h"

/* Prints the alarms of all nodes, or nothing if the status cannot be read. */
void status_tell_node_alarms(const struct cli *c);

#endif
