/* Reports requests for topics that do not exist (unknown_topics.c). */
#ifndef KAFKA_UNKNOWN_TOPICS_H
#define KAFKA_UNKNOWN_TOPICS_H

#include "broker/sessions/conn.h"
#include "policy/access/access.h"

/* Reports that a client requested a missing topic and expected it to be created on first use. */
void unknown_topic_tell(struct broker *b, const struct request_row *row, struct slice name);
/* Likewise, when a policy would create the topic but the catalogue rejected it with `why`. */
void unknown_topic_not_created(struct broker *b, const struct request_row *row, struct slice name,
                               const char *why);
/* Records for `writ access preview` that a client named a resource that it may not describe.
 * Such a client never gets as far as reading or writing it. */
void unknown_topic_refused(struct broker *b, const struct request_row *row,
                           enum access_resource resource, struct slice name);

#endif
