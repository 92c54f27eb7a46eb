/* Decisions about Links. */
#ifndef DECIDE_LINKS_LINKS_H
#define DECIDE_LINKS_LINKS_H

#include "decide/links/plan_link.h"

/* ---- decide_link.c: REQUEST_LINK and REQUEST_LINK_COMMAND. Internal to the module. */
void decide_link_follow(struct plan *p, const struct link_document *l); /* link_follow.c */
void decide_link_command(struct plan *p); /* link_commands.c: promote, revert and resync */

/* ---- plan_link_source.c: The impacts of how a Link logs in and of where its copy begins. */
/* `old` is NULL for a new Link. */
void link_tell_start(struct plan *p, const struct link_document *old,
                     const struct link_document *now);
/* For a Link that is new, or whose source has changed. */
void link_tell_login(struct plan *p, bool exists, const struct link_document *l);

#endif
