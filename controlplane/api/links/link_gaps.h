/* The member "gaps" of a topic in the status of a link. */
#ifndef API_LINK_GAPS_H
#define API_LINK_GAPS_H

#include "bodies/bodies.h"
#include "catalogue/links/links.h"

struct body_link_gaps link_describe_gaps(const struct topic_link *l, struct arena *a);

#endif
