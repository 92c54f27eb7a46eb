/* Which names and documents belong to the teams of whoever has made a request. A pattern is a name,
 * or a prefix and '*'. Internal to the module. */
#ifndef DECIDE_ACCESS_OWNERS_H
#define DECIDE_ACCESS_OWNERS_H

#include "decide/plan.h"

/* Iterates over the topics that the pattern matches. *at begins as 0. Returns NULL at the end, and
 * if the plan's budget is exceeded. */
const struct view_topic *owners_next_topic(const struct plan *p, const struct view *v,
                                           struct slice pattern, size_t *at);
/* Iterates over the teams that own what a pattern of groups or transactional IDs matches. Index
 * 0 is the owner of the stem, and later teams have longer names. Returns NULL at the end, or at
 * index 0 if no team owns the stem. */
const struct team *owners_team_at(const struct view *v, struct slice pattern, size_t i);

bool owners_has_team(const struct plan *p, struct slice team);
/* Is this the requester, one of its teams, or a login of such a team? */
bool owners_has_principal(const struct plan *p, struct slice who);
bool owners_has_names(const struct plan *p, struct name_list groups_or_ids);
/* Does the pattern match only the requester's topics, and either one that exists or its prefix? */
bool owners_has_topics(struct plan *p, struct slice pattern);
/* Is it a prefix that matches names which are reserved for another team? */
bool owners_reaches_other_prefix(struct plan *p, struct slice pattern);
/* Does the request bring a matching topic of the requester, or of `team`, which may be empty? */
bool owners_brings_topic(struct plan *p, struct slice pattern, struct slice team);
/* Do the future topics under a prefix count as those of the requester, or of `team`? */
bool owners_has_future_topics(struct plan *p, struct slice pattern, struct slice team);
/* A prefix must not reveal the names that it matches. Returns NULL if the topic can be named. */
const char *owners_hidden_name(struct plan *p, struct slice pattern, const struct view_topic *t);

/* A Grant that is not narrow covers the whole cluster or all topics. */
bool grant_is_narrow(const struct grant *g);
/* Does the Grant cover nonexistent topics, or other teams' groups? A topic's owners may revoke
 * what was allowed together with their topic, including groups, but not what was denied. */
bool owners_grant_is_beyond_teams(struct plan *p, const struct grant *g);
/* Is the Grant limited to topics, with the requester in the team of every topic that it matches? */
bool owners_has_grant(struct plan *p, const struct grant *g);
/* Reports why the requester may not delete this Grant, or may not manage it at all. */
void owners_refuse_grant(struct plan *p, int index, const struct grant *g);
/* Checks that the requester is in the Producer's team, or only ends its access to the requester's
 * own topics. `now` is NULL for a deletion. */
void owners_check_producer(struct plan *p, int index, const struct document *was,
                           const struct document *now);

#endif
