/* Attributes the batches of clients to their producers (broker/flows.h). */
#ifndef BROKER_PARTITIONS_PRODUCE_FLOWS_H
#define BROKER_PARTITIONS_PRODUCE_FLOWS_H

#include "broker/partitions/produce.h"

/* `stored` is the part's batch without any quarantined or repeated records. */
void produce_flow_stored(struct broker *b, const struct produce_part *part,
                         const struct wire_batch *stored);
/* key_id is the key that the records claim to be signed with; it may be empty. */
void produce_flow_rejected(struct broker *b, const struct produce_part *part, struct slice key_id,
                           uint32_t records);
/* The same for the valid records of a rejected batch. */
void produce_flow_neighbours(struct broker *b, const struct produce_part *part, struct slice key_id,
                             uint32_t records);
/* The producer must wait for the topic's promotion. Its flow shows who is trying to write. */
void produce_flow_early(struct broker *b, const struct produce_part *part);
/* The batch has validated records that `once` drops, so its sender and signers may have no flow. */
void produce_flow_repeated(struct broker *b, const struct produce_part *part);

#endif
