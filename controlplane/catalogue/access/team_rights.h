/* What a team may do with what it owns, beyond the permissions that its members have on all its
 * topics (access/rules.h). Only topics with `access: team` give these rights, and a deny, a mask
 * and required signatures still apply. Every answer comes from the given view alone, so a right
 * ends with the membership, and follows a topic to its new owner. */
#ifndef CATALOGUE_TEAM_RIGHTS_H
#define CATALOGUE_TEAM_RIGHTS_H

#include "access/rules.h"
#include "catalogue/access/view_permits.h"

/* Does a topic with this contract give the rights? `k` may be NULL. */
bool team_rights_cover(const struct contract *k);
/* An access_team_may: the use of topics, groups and transactional IDs, and the limits of a token.
 */
bool team_rights_allow(const struct access_question *q, struct slice team,
                       enum access_affiliation affiliation);

/* Is the principal a member or a login of the team? */
bool team_includes(const struct view *v, struct slice team, struct slice principal);
/* Does the topic's contract accept unsigned records from this principal without a Producer?
 * view_principal_may_write (view.h) includes this. */
bool team_may_write(const struct view *v, struct slice principal, const struct view_topic *t);
/* May the caller of q see that this group reads the topic, and its lag there, even without the
 * permission to describe the group? Ignores q->need and q->name. */
bool team_sees_reader(const struct access_question *q, struct slice group, struct slice topic);
/* May whoever consumes as a group return its dead letters to `first`, its first retry topic? */
bool team_may_redrive(const struct view *v, const struct permit_rules *rules,
                      const struct view_topic *first);
/* The team whose member the principal must be to delete or cut the topic: its owner or, for a retry
 * or dead-letter topic, the principal's own team if that is charged for it. Empty: none. */
struct slice team_for_deletion(const struct view *v, const struct view_topic *t,
                               struct slice principal);

/* May the team's members create tokens for it? */
bool team_may_have_tokens(const struct view *v, struct slice team);
/* May the caller create, list and revoke a token of this name, as a member of its team? */
bool team_manages_token(const struct view *v, const struct caller *c, struct slice name);

#endif
