/* Which teams use which kinds of pseudonym. A kind has the same pseudonyms in all topics, so a team
 * can compute those of another by writing IDs to a topic of its own. */
#ifndef DOCTOR_PSEUDONYM_USES_H
#define DOCTOR_PSEUDONYM_USES_H

#include "catalogue/view.h"

struct pseudonym_use {
    struct slice kind, team, topic; /* borrowed from the view */
};

/* Sorted by kind and team. It includes the deleted topics that can still be undeleted. */
const struct pseudonym_use *pseudonym_uses(const struct view *v, struct arena *a, size_t *n);

#endif
