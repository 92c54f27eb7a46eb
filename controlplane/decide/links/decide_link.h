/* REQUEST_LINK and REQUEST_LINK_COMMAND. Internal to the module. */
#ifndef DECIDE_DECIDE_LINK_H
#define DECIDE_DECIDE_LINK_H

#include "decide/links/plan_link.h"

void decide_link_follow(struct plan *p, const struct link_document *l); /* link_follow.c */
void decide_link_command(struct plan *p); /* link_commands.c: promote, revert and resync */

#endif
