/* The topics to which the service of a consumer group may write, as far as the documents show. */
#ifndef CATALOGUE_WRITTEN_TOPICS_H
#define CATALOGUE_WRITTEN_TOPICS_H

#include "catalogue/view.h"

/* Of those that drop duplicates, the one with the shortest once.window; NULL: there is none.
 *
 * The service consists of the Producers that list the group or, if none does, that have its name.
 * Without either, the worst is assumed: the group may write the topics of its team, and what the
 * team's Producers without groups may write. If it has no team, any team counts. */
const struct view_topic *view_shortest_once_window(const struct view *v, struct slice group);

#endif
