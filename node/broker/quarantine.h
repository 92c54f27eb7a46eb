/* Mode quarantine: refused records are stored in the quarantine of their topic before the others of
 * their batch are. Who leads the topic's partition sends them to who leads the quarantine's
 * (docs/decisions/0017-quarantined-first.md). */
#ifndef BROKER_QUARANTINE_H
#define BROKER_QUARANTINE_H

#include "broker/produce.h"

/* ---- who leads the topic ---- */

bool quarantine_exists(const struct broker *b, const struct topic_row *t);
size_t quarantine_max_bytes(const struct broker *b); /* of a batch that can be sent there */

/* Sends what part->job has for the quarantine; produce_quarantined tells what became of it. NULL:
 * it is under way; else why it cannot be. */
const char *quarantine_send(struct broker *b, struct produce_part *part);
/* An answer of a node, or of this one: the frame is taken. False: it is to another request. */
bool quarantine_response(struct broker *b, struct buf *frame);
/* The connection to the node has ended: what was sent there gets no answer. */
void quarantine_closed(struct broker *b, int32_t node);
/* Answers that this node has given itself. False: there were none. */
bool quarantine_take_own(struct broker *b);

/* ---- who leads the quarantine ---- */

/* May this request write here? Only nodes write to a quarantine, and to nothing else. */
bool quarantine_by(const struct broker *b, const struct request_row *row);
/* It is the batch's turn. False: it waits for room. */
bool quarantine_decide(struct broker *b, struct produce_part *part);

#endif
