/* What the routes of Links share. */
#ifndef API_LINKS_LINKS_H
#define API_LINKS_LINKS_H

#include "api/internal.h"
#include "bodies/bodies.h"
#include "catalogue/links/links.h"

/* link_visible.c: a team may not see the Link, but the description of its own topic names it. */
bool api_knows_of_link(struct api_ctx *x, const struct view_document *d);
/* Responds with 403 and returns true if the caller knows of this Link only in that way. */
bool api_link_is_closed(struct api_ctx *x, struct slice name);

/* link_gaps.c: the member "gaps" of a topic in the status of a link. */
struct body_link_gaps link_describe_gaps(const struct topic_link *l, struct arena *a);

#endif
