/* Topics that clients ask for in vain (unknown_topics.c). */
#ifndef KAFKA_UNKNOWN_TOPICS_H
#define KAFKA_UNKNOWN_TOPICS_H

#include "broker/conn.h"
#include "policy/access.h"

/* A client asks for this topic, which is not there, and would have it made by using it. */
void unknown_topic_tell(struct broker *b, const struct request_row *row, struct slice name);
/* The same, where a policy would have it created, and the catalogue has said why it cannot be. */
void unknown_topic_not_created(struct broker *b, const struct request_row *row, struct slice name,
                               const char *why);
/* A client named what it may not even see, and so never comes to read or write it: `writ access
 * preview` has it. */
void unknown_topic_refused(struct broker *b, const struct request_row *row,
                           enum access_resource resource, struct slice name);

#endif
