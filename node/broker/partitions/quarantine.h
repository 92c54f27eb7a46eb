/* Quarantine mode: rejected records are stored in their topic's quarantine before the rest of
 * their batch is stored. The leader of the topic's partition sends them to the leader of the
 * quarantine's partition (docs/decisions/0017-quarantined-first.md). */
#ifndef BROKER_PARTITIONS_QUARANTINE_H
#define BROKER_PARTITIONS_QUARANTINE_H

#include "broker/partitions/produce.h"

/* ---- on the topic's leader ---- */

bool quarantine_exists(const struct broker *b, const struct topic_row *t);
size_t quarantine_max_bytes(const struct broker *b); /* largest batch that can be sent */

/* Sends the rejected records in part->job; produce_quarantined receives the result. Returns NULL
 * if they were sent, or else the reason why not. */
const char *quarantine_send(struct broker *b, struct produce_part *part);

/* ---- on the quarantine's leader ---- */

peer_handler quarantine_serve;
/* Handles the batch at the head of the queue. Returns false if it must wait for space. */
bool quarantine_decide(struct broker *b, struct produce_part *part);

#endif
