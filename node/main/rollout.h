/* GET /syncz: may a rolling update go on to the next node? */
#ifndef MAIN_ROLLOUT_H
#define MAIN_ROLLOUT_H

#include "base/bytes.h"

struct node;

/* Writes the reasons why not, as status_reasons does. Once the node has been in sync, there are
 * none until it stops: a full disk, a restore or a lost controller affects all nodes alike, and
 * must not make the admin API unreachable. Runs on the API thread. */
void rollout_reasons(struct node *n, struct bytes *out);

#endif
