/* The one team to which a principal's usage is charged, whether or not access control is on: the
 * team whose login it is, or else the first Team by name that lists it, or else the team of the
 * first Producer that does. The holders "team:NAME" and "team:NAME/TOPIC" belong to that team. */
#ifndef CATALOGUE_PRINCIPAL_TEAMS_H
#define CATALOGUE_PRINCIPAL_TEAMS_H

#include "base/map.h"
#include "catalogue/view.h"

/* Zero-initialize, and set by_principal.seed. */
struct principal_teams {
    struct map by_principal; /* the values are owned strings */
    bool has_team_logins;
    uint64_t definitions;         /* view_definitions_version, when it was last compared */
    uint64_t documents_n, newest; /* of the Teams and Producers that it was built from */
};

/* Brings the index up to date with the view. Returns true if it may have changed. */
bool principal_teams_follow(struct principal_teams *t, const struct view *v);
/* An account_team_of (usage/account.h), whose `arg` is a struct principal_teams. The result is
 * borrowed from it or from `principal`. */
struct slice principal_teams_find(void *arg, struct slice principal);
void principal_teams_free(struct principal_teams *t);

#endif
