/* The partitions of a Metadata response, encoded directly from the view. */
#ifndef KAFKA_METADATA_PARTITIONS_H
#define KAFKA_METADATA_PARTITIONS_H

#include "kafka/handlers.h"

/* What the topics of one response share. It lives in the request's arena. */
struct metadata_partitions;
struct metadata_partitions *metadata_partitions_new(const struct broker *b,
                                                    struct request_row *row);

/* Sets the identity and the partitions of `out`, which must be encoded before the broker switches
 * views. */
void metadata_partitions_set(const struct metadata_partitions *m, const struct view_topic *t,
                             struct wire_metadata_response_topic *out);

#endif
