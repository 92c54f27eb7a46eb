/* The admin API's side of catalogue/access/team_rights.h. */
#ifndef API_TEAM_ACCESS_H
#define API_TEAM_ACCESS_H

#include "api/internal.h"

/* May the caller see that this group reads the topic? */
bool api_sees_reader(const struct api_ctx *x, struct slice group, struct slice topic);
/* Is the route one that planning and applying documents needs? A team's token may call no other. */
bool api_route_is_for_team_tokens(const struct api_route *route);

#endif
