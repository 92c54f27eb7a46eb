#include "catalogue/access/team_logins.h"

#include "catalogue/access/users.h"
#include "catalogue/team_names.h"
#include "policy/ownership.h"

size_t view_team_logins_n(const struct view *v, struct slice team)
{
    struct slice last = SLICE_NULL;
    size_t n = 0;
    for (size_t i = 0; i < view_credentials_n(v); i++) {
        struct slice user = view_credential_at(v, i)->user;
        n += !slice_eq(user, last) && slice_eq(team_login_team(user), team);
        last = user;
    }
    return n;
}

bool view_is_own_login(const struct view *v, struct slice name, struct slice principal)
{
    return team_login_team(principal).n == 0 &&
           view_team_has_member(v, team_login_team(name), principal);
}
