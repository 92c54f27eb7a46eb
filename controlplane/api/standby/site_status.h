/* What the status of a node and of a link say about a pair of sites. */
#ifndef API_SITE_STATUS_H
#define API_SITE_STATUS_H

#include "base/json.h"
#include "catalogue/links/links.h"

/* A cluster that is not one of a pair reports nothing about sites. The view may be NULL. */
bool site_is_reported(const struct view *v);
struct body_site;
/* Sets the members that a node's status has too. They borrow from the view and the arena. */
void site_describe(const struct view *v, struct arena *a, struct body_site *out);
/* Writes those members. */
void site_put_members(struct json_writer *w, const struct view *v);

struct api_ctx;
/* Returns false after it has responded, if the site runs no coordinators. */
bool site_knows_groups(struct api_ctx *x);

/* At a standby: has it had all of the primary's records at some time since it was created or
 * resynced, and since it last began to copy a log again? */
bool site_has_caught_up(const struct view *v);

#endif
