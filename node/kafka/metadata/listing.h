/* Which derived topics a Kafka client finds without naming them. Most clients match a pattern
 * against the list of all topics, so that list decides what they consume. This is no permission:
 * callers check `describe` first, and requests that name a topic or its ID do not come here. */
#ifndef KAFKA_LISTING_H
#define KAFKA_LISTING_H

#include "broker/sessions/conn.h"

enum listing {
    LISTING_SHOWN,
    LISTING_AS_INTERNAL, /* the client can then use the topic, but its patterns skip it */
    LISTING_OMITTED,
};

/* May a pattern of this client match the topic? Not if the topic is unlisted, or if the client may
 * read its parent but not the topic itself, which would stop the consumer. */
bool listing_may_match(const struct broker *b, const struct request_row *row,
                       const struct view_topic *t);
/* How the topic appears in a response for all topics. */
enum listing listing_of(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t);

#endif
