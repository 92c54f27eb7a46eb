/* Which topics Kafka's requests may make and change, and how they may be called. */
#ifndef KAFKA_PERMITS_H
#define KAFKA_PERMITS_H

#include "broker/state.h"

/* May a client create a topic of this name: without a contract, or for a policy to adopt? */
bool topic_may_be_created(const struct broker *b, struct slice name);
/* Is the topic governed, or is its name in a governed name space? Then Kafka's admin writes are
 * answered 44 with the `writ` command that does it; *message is in the arena. */
bool topic_admin_refused(const struct broker *b, struct slice name, const char *verb,
                         struct arena *a, const char **message);

/* A policy lets nobody alone take records away (deletion.approval). */
bool topic_needs_second(const struct broker *b, struct slice name);

/* Kafka's rule: 1 to 249 of a-z A-Z 0-9 . _ -, and neither "." nor "..". */
bool topic_name_valid(struct slice name);

#endif
