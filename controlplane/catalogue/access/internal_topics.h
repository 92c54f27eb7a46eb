/* The internal topics of applications: those that a Producer lists in `internal`. They need no
 * contract, and only their team uses them (docs/internals/access.md). They are unrelated to
 * view_topic.internal, which marks the cluster's own topics. */
#ifndef CATALOGUE_INTERNAL_TOPICS_H
#define CATALOGUE_INTERNAL_TOPICS_H

#include "catalogue/view.h"

/* Both members belong to the view. */
struct internal_topic {
    struct slice team;               /* empty: the name is not internal */
    const struct producer *producer; /* NULL: no Producer of the team lists it any more */
};

/* An existing topic is internal if it has a team's mark and no contract. Any other name is if a
 * Producer lists it, unless it is that of a derived topic or is reserved for another team. Of
 * several entries that match, the longest decides. */
struct internal_topic view_internal_topic(const struct view *v, struct slice name);

/* The same for a topic that exists, or is soft-deleted. `t` may be NULL. */
static inline bool view_is_of_application(const struct view_topic *t)
{
    return t && !t->contract && t->internal_team.n > 0;
}

/* Does a Producer of the team list internal topics? */
bool view_team_has_internal_topics(const struct view *v, struct slice team);

/* The largest max.message.bytes that the Policies allow for all internal topics of the principal's
 * Producers, or for every name if those list none. INT64_MAX: there is no limit. */
int64_t view_internal_batch_bytes(const struct view *v, struct slice principal);

#endif
