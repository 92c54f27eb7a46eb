/* Implements `once.replay: topic`. Before a partition stores an ID, its leader queries the leaders
 * of all other partitions, unless its summary (once_summary.h) makes that unnecessary. Those nodes
 * reserve nothing, so an ID cannot be left reserved but not stored. docs/internals/broker.md
 * explains why no ID is stored twice. */
#ifndef BROKER_PARTITIONS_ONCE_ASK_H
#define BROKER_PARTITIONS_ONCE_ASK_H

#include "broker/partitions/produce.h"

/* ---- requesting side ---- */

enum once_asked {
    ONCE_ASKED_ALL,   /* every ID is decided: see once_ask_found */
    ONCE_ASKED_WAITS, /* the part is PART_ASKING until CHANGED_HEAD */
    ONCE_ASKED_OPEN,  /* an ID is in another producer's open transaction */
    ONCE_ASKED_TIMED_OUT
};
/* Call when the part has been taken from the head of its queue. Sends a query unless none is needed
 * or earlier responses are still valid. */
enum once_asked once_ask(struct broker *b, struct produce_part *part);
/* Sends the queries of validated batches that still wait behind the head of the queue. */
void once_query_ahead(struct broker *b, struct partition *p);
/* Returns the ID's offset in another partition, or -1 if none has it. */
int64_t once_ask_found(const struct produce_part *part, const uint8_t *id);
/* The digest of that record, or 0. */
uint64_t once_ask_digest(const struct produce_part *part, const uint8_t *id);
size_t once_ask_most(const struct broker *b); /* maximum IDs per batch */

/* Ends the part's wait, if any, and cancels its query. */
void once_ask_leave(struct broker *b, struct produce_part *part);
/* Does the part wait at the head of its queue, for responses or for a pause? */
bool once_ask_waits(const struct produce_part *part);

/* ---- once_calls.c ---- */

bool once_calls_step(struct broker *b); /* returns true if it has begun a call */
void once_calls_free(struct broker *b);

/* ---- once_serve.c ---- */

peer_handler once_serve_one, once_serve_queries, once_serve_page;

#endif
