/* The replicas of an application's internal topic (internal_topics.h). */
#ifndef CATALOGUE_INTERNAL_REPLICAS_H
#define CATALOGUE_INTERNAL_REPLICAS_H

#include "catalogue/view.h"

enum { INTERNAL_DURABLE_REPLICAS = 3 };

/* The replicas of a new topic for which a client asks for `asked`, without an assignment. One
 * replica is the default of many tools, and not a choice, so an internal topic gets at least those
 * of a contract. */
int32_t view_replicas_for(const struct view *v, struct slice name, int32_t asked);

#endif
