/* Reports damaged records in the node's status. Runs on the API thread. */
#ifndef MAIN_DAMAGE_STATUS_H
#define MAIN_DAMAGE_STATUS_H

#include "base/json.h"
#include "main/node.h"

void damage_status(const struct node *n, struct json_writer *w); /* writes the member "damage" */

#endif
