/* Which team a consumer group or a transactional id belongs to. These have no document, so the name
 * decides: it belongs to the team with the longest name that it begins with. */
#ifndef CATALOGUE_TEAM_NAMES_H
#define CATALOGUE_TEAM_NAMES_H

#include "catalogue/view.h"

bool team_has_member(const struct team *t, struct slice principal);
/* False if there is no such team. */
bool view_team_has_member(const struct view *v, struct slice team, struct slice principal);
/* The i-th team whose own name begins with the prefix; NULL: there are no more. */
const struct team *team_with_prefix(const struct view *v, struct slice prefix, size_t i);

static inline bool pattern_is_prefix(struct slice pattern)
{
    return pattern.n && pattern.p[pattern.n - 1] == '*';
}

/* A name, or a prefix without its '*'. */
static inline struct slice pattern_stem(struct slice pattern)
{
    return slice_of(pattern.p, pattern.n - pattern_is_prefix(pattern));
}
/* The team of a group or transactional ID, or empty. Stricter than team_of_name, because nobody has
 * chosen these names: "shop" does not get the group "shopping", nor "webhook" those of all
 * webhooks. */
struct slice team_named_by(const struct view *v, struct slice name);

#endif
