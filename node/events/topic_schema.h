/* The registered schemas that may be applied to a topic's records. */
#ifndef EVENTS_TOPIC_SCHEMA_H
#define EVENTS_TOPIC_SCHEMA_H

#include "catalogue/schemas/subjects.h"
#include "schema/frame.h"

/* Decoded values and conversion errors reveal a schema's names, so with access control only the
 * schemas of the topic's own subjects may be used. `t` may be NULL. */
bool topic_may_use_schema(const struct view *v, const struct view_topic *t,
                          const struct view_schema *s);
/* The schema that a frame names. NULL: it is unknown, or the topic may not use it. */
const struct view_schema *topic_find_schema(const struct view *v, const struct view_topic *t,
                                            const struct frame_name *name);
/* Is it one of the versions with which the topic's keys are or were written? */
bool topic_has_key_schema(const struct view *v, const struct view_topic *t,
                          const struct view_schema *s);

#endif
