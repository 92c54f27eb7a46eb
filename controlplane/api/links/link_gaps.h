/* The member "gaps" of a topic in the status of a link. */
#ifndef API_LINK_GAPS_H
#define API_LINK_GAPS_H

#include "base/json.h"
#include "catalogue/links/links.h"

void link_put_gaps(struct json_writer *w, const struct topic_link *l);

#endif
