/* What Policies say about teams: who owns a prefix, which contracts everyone may read, and which
 * teams may create logins. Results borrow from the policies. */
#ifndef POLICY_OWNERSHIP_H
#define POLICY_OWNERSHIP_H

#include "policy/contract.h"

/* The policy whose `owner` decides about this topic name, or NULL. '.' and '_' count as equal,
 * because a topic keeps out every name that differs from its own only in those. */
const struct policy *policy_owning(const struct policy *const *policies, size_t n,
                                   struct slice topic);
bool policy_is_discoverable(const struct policy *const *policies, size_t n, struct slice topic);
/* Does the Grant have the form that an access request gives it, with one principal and one topic?
 */
bool grant_is_requested(const struct grant *g);
enum { ACCESS_REQUEST_DIGEST_BYTES = 6 }; /* its name ends with these, in hexadecimal */
/* Does the team own a prefix for which `team_logins` is true? */
bool policy_allows_logins(const struct policy *const *policies, size_t n, struct slice team);

/* A team's login is named team/TEAM/SERVICE, and its token team/TEAM/NAME. */
#define TEAM_LOGIN_PREFIX "team/"
/* The TEAM of such a name, whether or not that team exists. Otherwise SLICE_NULL. */
struct slice team_login_team(struct slice principal);

/* Followed by a team's name, it stands for a member whom no other document names, and who thus has
 * exactly what the team has. Nobody can log in as it. */
#define TEAM_ANY_MEMBER "team:\n"

#endif
