/* Producers that write to a linked topic before its promotion. If the Link has `producers: wait`,
 * they are told to try again, and the link's supervisor asks each node for their topics. */
#ifndef BROKER_PARTITIONS_EARLY_PRODUCERS_H
#define BROKER_PARTITIONS_EARLY_PRODUCERS_H

#include "broker/partitions/partition.h"

/* Returns whether the producer must wait for the topic's promotion, and records that it does. */
bool early_producer_waits(const struct broker *b, struct topic_row *t, struct slice principal,
                          struct slice client_id);
/* Fills in `waiting` with the topics that producers have tried lately. The list is in the arena,
 * and its texts are borrowed from the topics. */
void early_producers_list(const struct broker *b, struct arena *a,
                          struct wire_append_response *out);

#endif
