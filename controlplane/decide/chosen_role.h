/* Records that an operator has promoted or demoted a node, so that the controller does not undo it
 * when it spreads the votes over the racks. The record ends with the role or the data directory. */
#ifndef DECIDE_CHOSEN_ROLE_H
#define DECIDE_CHOSEN_ROLE_H

#include "catalogue/catalogue.h"

struct plan;

/* For a valid NODE_ROLE request. */
void chosen_role_record(struct plan *p);
bool chosen_role_applies(struct catalogue *c, const struct view_node *n);

#endif
