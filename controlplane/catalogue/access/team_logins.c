#include "catalogue/access/team_logins.h"

#include "catalogue/access/team_names.h"
#include "catalogue/access/users.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"

#include <stdio.h>

bool view_has_team_logins(const struct view *v)
{
    for (size_t i = 0; i < v->policies_n; i++)
        if (v->policy[i]->team_logins >= 0)
            return true;
    return v->development != NULL; /* the Policy is usually not among a team's files */
}

/* The position of the first credential whose user does not sort before this name. */
static size_t first_credential_from(const struct view *v, struct slice name)
{
    size_t from = 0, to = view_credentials_n(v);
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (slice_cmp(view_credential_at(v, middle)->user, name) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

size_t view_team_logins_n(const struct view *v, struct slice team)
{
    char room[sizeof TEAM_LOGIN_PREFIX "/" + POLICY_NAME_MAX];
    (void)snprintf(room, sizeof room, TEAM_LOGIN_PREFIX "%.*s/", SLICE_FMT(team));
    const struct slice prefix = slice_str(room);
    struct slice last = SLICE_NULL;
    size_t n = 0;
    size_t credentials_n = view_has_team_logins(v) ? view_credentials_n(v) : 0;
    for (size_t i = first_credential_from(v, prefix); i < credentials_n; i++) {
        struct slice user = view_credential_at(v, i)->user;
        if (!slice_starts(user, prefix))
            break;
        n += !slice_eq(user, last) && slice_eq(team_login_team(user), team);
        last = user;
    }
    return n;
}

bool view_is_own_login(const struct view *v, struct slice name, struct slice principal)
{
    return view_has_team_logins(v) && team_login_team(principal).n == 0 &&
           view_team_has_member(v, team_login_team(name), principal);
}
