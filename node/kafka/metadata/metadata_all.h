/* The topics of a Metadata response for all topics. Their encoding is shared between the clients of
 * one view, but permissions are checked for each topic of each request. */
#ifndef KAFKA_METADATA_ALL_H
#define KAFKA_METADATA_ALL_H

#include "kafka/metadata/metadata_partitions.h"

/* Sets the topics of `out`, which must be encoded before the broker switches views. False: this
 * client is told something different from the others, and nothing was set. */
bool metadata_all_set(struct broker *b, struct request_row *row,
                      const struct metadata_partitions *m, struct wire_metadata_response *out);

#endif
