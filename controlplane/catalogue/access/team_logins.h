/* The logins that teams create for their services (policy/ownership.h). */
#ifndef CATALOGUE_TEAM_LOGINS_H
#define CATALOGUE_TEAM_LOGINS_H

#include "catalogue/view.h"

size_t view_team_logins_n(const struct view *v, struct slice team);
/* Is this the name of a login of a team that the principal is a member of? It need not exist. */
bool view_is_own_login(const struct view *v, struct slice name, struct slice principal);

#endif
