/* The permission and the clearance that a relation needs. view_relation_check (relations.h) asks
 * these questions of a view, and a plan asks them of the state that it would leave. */
#ifndef CATALOGUE_RELATION_ACCESS_H
#define CATALOGUE_RELATION_ACCESS_H

#include "catalogue/masks/view_mask.h"
#include "catalogue/readers/declared_reads.h"

/* Why the topic cannot be part of a relation, as a predicate; NULL if it can. */
const char *relation_topic_obstacle(const struct view_topic *t);

/* `owner` is the topic's team, and may be empty. */
bool relation_team_reads(const struct reader_access *access, const struct producer *service,
                         struct slice topic, struct slice owner);
/* The same for one of the service's `principals`. Another team's members and logins lend nothing.
 */
bool relation_principal_reads(const struct reader_access *access, const struct producer *service,
                              struct slice principal, struct slice topic);
/* Either of the two. */
bool relation_may_read(const struct reader_access *access, const struct producer *service,
                       struct slice topic, struct slice owner);

/* The first place that the reply reads in its topic `i` and that the mask hides, or SLICE_NULL. The
 * whole team needs clearance for it, because any member can test guesses with `when`. */
struct slice relation_hidden_place(const struct reply *r, size_t i, const struct view_mask *mask,
                                   struct arena *a);
/* Does its `when` read such a place? */
bool relation_condition_is_hidden(const struct reply *r, const struct view_mask *mask,
                                  struct arena *a);

#endif
