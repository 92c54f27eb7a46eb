/* Decisions about logins, tokens and permissions. */
#ifndef DECIDE_ACCESS_ACCESS_H
#define DECIDE_ACCESS_ACCESS_H

#include "catalogue/access/tokens.h"
#include "decide/plan.h"

/* ---- access_request.c: An access request is a Grant that the API has composed
 * (api/access/requests.c). It waits for the topic's team like any other, but only once, and within
 * limits of its own. */
/* Has an access request given this Grant to the requester or to one of the requester's teams? */
bool access_request_is_own(const struct plan *p, const struct grant *g);

/* ---- decide_token.c: Named tokens. Internal to the module. */
/* Makes no checks. */
void plan_revoke_token(struct plan *p, const struct view_token *t);

/* ---- departure_marks.c: What departs in a plan. Deletions note it here, below the code that
 * changes documents for it (departures.c). Internal to the module. */
bool departure_is_noted(struct plan *p, enum departure what, struct slice name);
/* For DEPARTURE_NAME and DEPARTURE_NAME_KEPT: the deleted topic that has this name, or of which a
 * derived topic would have it. NULL: none. */
const struct view_topic *departure_of_name(struct plan *p, enum departure what, struct slice name);
/* The topic of which a derived topic has, or would have, this name. SLICE_NULL: none. */
struct slice departure_parent_name(const struct view *v, struct slice name);

/* ---- departures.c: Permissions refer to names, so they are removed
 * together with their user, team or topic. Otherwise the next bearer of the name would have them.
 * Internal to the module. */
/* A topic departs when it can no longer be undeleted;
 * while it `is_kept`, the plan only announces that. */
void departures_note_user(struct plan *p, struct slice user);
void departures_note_team(struct plan *p, struct slice team);
void departures_note_topic(struct plan *p, const struct view_topic *t, bool is_kept);

/* ---- former_access.c: The guard inherits-access. A Grant or Producer loses the name of a deleted
 * topic (departures.c), but its file still has it, and can be applied again. The catalogue
 * therefore remembers which documents named a deleted topic, and which team owned it. Internal to
 * the module. */
/* For the topics that the plan deletes permanently. */
void former_access_record(struct plan *p);
/* For a topic's first contract. old: the topic, or NULL. */
void former_access_check_contract(struct plan *p, int index, const struct contract *k,
                                  const struct view_topic *old);
/* For a document that is new or changed. */
void former_access_check_document(struct plan *p, int index, const struct document *d);

/* ---- plan_logins.c: Who may change a team's logins. governance/access limits what they can do. */
/* For CREDENTIALS_BY_TEAM. Returns false with the reason in the result. */
bool logins_allow_change(struct plan *p, const struct request_credential *k);
void logins_check_team_deletion(struct plan *p, int index, struct slice team);
/* Reports who gains a team's rights on an existing topic. `old` may be NULL. */
void logins_report_opened(struct plan *p, const struct contract *k, const struct view_topic *old);

/* ---- prefix_owner.c: Enforces the `owner` of Policies. Internal to the module. */
/* For a contract that is new or changed. old: the topic, or NULL. */
void prefix_check_contract(struct plan *p, int index, const struct contract *k,
                           const struct view_topic *old);
/* For a topic that a Kafka client creates, or that is undeleted. team: that of its contract, or
 * empty. Returns false with the reason in the result. */
bool prefix_allows_topic(struct plan *p, struct slice name, struct slice team);
/* Can a name that begins with this text be reserved for a team that the requester is not in? */
bool prefix_reaches_other_owner(struct plan *p, struct slice prefix);
void prefix_check_policy(struct plan *p, int index, const struct policy *policy);
void prefix_check_team_deletion(struct plan *p, int index, struct slice team);
/* Are all names that match the pattern reserved for teams of the requester? */
bool prefix_is_own(struct plan *p, struct slice pattern);

/* ---- team_tokens.c: The tokens of teams, named team/TEAM/NAME. Each acts as one member, so that
 * member is never its second person, and it ends with the membership. Internal to the module. */
/* Revokes the tokens of those who leave the team, and checks a change that a token requests. `was`
 * or `now` is NULL if the team is created or deleted. */
void team_tokens_follow(struct plan *p, int index, const struct team *was, const struct team *now);
/* Checks a contract that a token creates or changes. `old` may be NULL. */
void team_tokens_check_contract(struct plan *p, int index, const struct contract *k,
                                const struct view_topic *old);

#endif
