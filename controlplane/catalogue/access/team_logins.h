/* The logins that teams create for their services (policy/access/ownership.h). */
#ifndef CATALOGUE_TEAM_LOGINS_H
#define CATALOGUE_TEAM_LOGINS_H

#include "catalogue/view.h"

/* Does a Policy state `team_logins`? Otherwise names such as team/TEAM/SERVICE have no meaning. */
bool view_has_team_logins(const struct view *v);
size_t view_team_logins_n(const struct view *v, struct slice team);
/* Is this the name of a login of a team that the principal is a member of? It need not exist. */
bool view_is_own_login(const struct view *v, struct slice name, struct slice principal);

#endif
