/* Decides which topics Kafka requests may create and change, and which names are valid. */
#ifndef KAFKA_PERMITS_H
#define KAFKA_PERMITS_H

#include "broker/state.h"

/* May a client create this topic, either without a contract or for a policy to adopt? */
bool topic_may_be_created(const struct broker *b, struct slice name);
/* Is the topic governed, or its name in a governed namespace? If so, Kafka admin changes get
 * error 44, and *message (in the arena) names the `writ` command to use instead. */
bool topic_admin_refused(const struct broker *b, struct slice name, const char *verb,
                         struct arena *a, const char **message);

/* Does a policy require a second person's approval to delete records (deletion.approval)? */
bool topic_needs_second(const struct broker *b, struct slice name);

/* Kafka's rule: 1 to 249 of a-z A-Z 0-9 . _ -, and neither "." nor "..". */
bool topic_name_valid(struct slice name);

#endif
