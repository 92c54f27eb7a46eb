/* What the routes of Links share. */
#ifndef API_LINKS_LINKS_H
#define API_LINKS_LINKS_H

#include "api/internal.h"
#include "bodies/bodies.h"
#include "catalogue/links/links.h"

/* link_gaps.c: the member "gaps" of a topic in the status of a link. */
struct body_link_gaps link_describe_gaps(const struct topic_link *l, struct arena *a);

#endif
