/* Responses that list topics and partitions. */
#ifndef KAFKA_METADATA_METADATA_H
#define KAFKA_METADATA_METADATA_H

#include "broker/sessions/conn.h"
#include "kafka/handlers.h"
#include "kafka/metadata/metadata_partitions.h"
#include "policy/access/access.h"

/* ---- What other handlers use of Metadata's automatic creation of topics. */
/* Creates the missing retry topics among `names`, as a Metadata request for them would, but does
 * not wait for the result. */
void metadata_create_retry_topics(struct broker *b, const struct request_row *row,
                                  const struct slice *names, int32_t n);

/* ---- listing.c: Which derived topics a Kafka client finds without naming them. Most clients match
 * a pattern against the list of all topics, so that list decides what they consume. This is no
 * permission: callers check `describe` first, and requests that name a topic or its ID do not come
 * here. */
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

/* ---- connect_dead_letters.c: A sink of Kafka Connect commits a failed record's offset without
 * waiting for its dead letter, and only logs an error of that write. It must therefore not start
 * with a topic that accepts no records. At its start it lists all topics, creates its own if that
 * is missing, and fails if the creation does. */
bool connect_prepares_dead_letters(const struct request_row *row);
/* Is this such a request, and would the topic accept no dead letters? */
bool connect_would_lose_dead_letters(const struct broker *b, const struct request_row *row,
                                     struct slice name);
/* The reason and the remedy, in the arena. */
const char *connect_dead_letters_refusal(struct slice name, struct arena *a);

/* ---- metadata_all.c: The topics of a Metadata response for all topics. Their encoding is shared
 * between the clients of one view, but permissions are checked for each topic of each request. */
/* Sets the topics of `out`, which must be encoded before the broker switches views. False: this
 * client is told something different from the others, and nothing was set. */
bool metadata_all_set(struct broker *b, struct request_row *row,
                      const struct metadata_partitions *m, struct wire_metadata_response *out);

/* ---- unknown_topics.c: Reports requests for topics that do not exist (unknown_topics.c). */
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
