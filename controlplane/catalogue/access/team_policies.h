/* A team turns on adoption under its prefix with a Policy of its own, which has only `prefix`,
 * `adopt` and `proposals`. It therefore replaces no limit of the administrators' Policies. Its
 * author is marked (authors.h), and it belongs to the owner of its prefix. */
#ifndef CATALOGUE_TEAM_POLICIES_H
#define CATALOGUE_TEAM_POLICIES_H

#include "access/rules.h"
#include "catalogue/view.h"

/* The team of a Policy of the view. Empty for an administrator's. */
struct slice team_policy_team(const struct view *v, const struct policy *policy);
/* The first field of the Policy that only administrators may set, in the arena, or NULL. */
const char *team_policy_foreign_field(const struct policy *policy, struct arena *a);
/* Why the caller of q, who is no administrator, may not replace the Policy `name` with `now`, or
 * delete it if that is NULL. Returns text in the arena, or NULL if the caller may. */
const char *team_policy_refusal(const struct access_question *q, struct slice name,
                                const struct policy *now, struct arena *a);

/* Has the team turned on adoption under one of its prefixes? */
bool team_adopts_topics(const struct view *v, struct slice team);
/* May this login create the topic? It must be adopted for the login's team, and a Producer of that
 * team must let the login write to it. */
bool team_login_creates(const struct access_question *q, struct slice team);
/* `proposals` for a contract. A team's Policy decides only for that team's topics, and cannot waive
 * a review that the administrators require. */
enum proposals view_proposals_rule(const struct view *v, const struct contract *k);

#endif
