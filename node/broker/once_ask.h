/* Implements `once.replay: topic`. Before a partition stores an ID, its leader asks the leaders
 * of all other partitions whether they have it, with one message to each node, in parallel.
 * Those nodes reserve nothing, so an ID cannot be left reserved but not stored.
 * docs/internals/broker-produce.md explains why no ID is stored twice. */
#ifndef BROKER_ONCE_ASK_H
#define BROKER_ONCE_ASK_H

#include "broker/produce.h"

/* ---- requesting side ---- */

enum once_asked {
    ONCE_ASKED_ALL,    /* all responses are in and valid: see once_ask_found */
    ONCE_ASKED_WAITS,  /* the part is PART_QUARANTINING until produce_asked */
    ONCE_ASKED_OPEN,   /* an ID is in another producer's open transaction */
    ONCE_ASKED_IN_VAIN /* timed out */
};
/* Call when the part is at the head of its queue. Sends a query unless earlier responses are
 * still valid. */
enum once_asked once_ask(struct broker *b, struct produce_part *part);
/* Returns the ID's offset in another partition, or -1 if none has it. */
int64_t once_ask_found(const struct produce_part *part, const uint8_t *id);
size_t once_ask_most(const struct broker *b); /* maximum IDs per batch */

/* Is the part waiting for responses, or pausing between two queries? */
bool once_ask_waits(const struct produce_part *part);
/* Ends the part's wait, after a timeout or when it has its responses. */
void once_ask_leave(struct broker *b, struct produce_part *part);
/* Handles a node's response; the frame is borrowed. Returns false if it belongs to another
 * request. Otherwise *done is the part that now has all its responses, or NULL. */
bool once_ask_response(struct broker *b, int32_t node, struct slice frame,
                       struct produce_part **done);
/* Call when the connection to a node has closed. Returns a part that was waiting for that node,
 * or NULL if there is none. */
struct produce_part *once_ask_closed(struct broker *b, int32_t node);

/* ---- responding side ---- */

/* Responds to another node's Produce request that carries `once_question`. */
void once_ask_answer(struct broker *b, struct request_row *row);

#endif
