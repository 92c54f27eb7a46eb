/* once.replay: topic. Before a partition stores an id, its leader asks the leaders of all others
 * whether they have it: one message to each node, side by side. Nothing is claimed anywhere, so
 * nothing can be claimed and not stored. Why no id is stored twice:
 * docs/internals/broker-produce.md. */
#ifndef BROKER_ONCE_ASK_H
#define BROKER_ONCE_ASK_H

#include "broker/produce.h"

/* ---- who has the batch ---- */

enum once_asked {
    ONCE_ASKED_ALL,    /* all have answered, and that holds now: once_ask_found */
    ONCE_ASKED_WAITS,  /* the part is PART_QUARANTINING until produce_asked */
    ONCE_ASKED_OPEN,   /* one of the ids is in another producer's open transaction */
    ONCE_ASKED_IN_VAIN /* the time is over */
};
/* It is the part's turn. Asks, unless there are answers that still hold. */
enum once_asked once_ask(struct broker *b, struct produce_part *part);
/* Its offset in another partition; -1: none has it. */
int64_t once_ask_found(const struct produce_part *part, const uint8_t *id);
size_t once_ask_most(const struct broker *b); /* ids of one batch */

/* Does the part wait for answers, or pause between two questions? */
bool once_ask_waits(const struct produce_part *part);
/* It waits no more: its time has passed, or it is answered. */
void once_ask_leave(struct broker *b, struct produce_part *part);
/* An answer of a node; the frame is borrowed. False: it is to another request. Else *done is the
 * part that has all answers now, or NULL. */
bool once_ask_response(struct broker *b, int32_t node, struct slice frame,
                       struct produce_part **done);
/* The connection has ended. A part that has waited for this node, and does no more; NULL: none. */
struct produce_part *once_ask_closed(struct broker *b, int32_t node);

/* ---- who is asked ---- */

/* Answers a Produce of another node that has `once_question`. */
void once_ask_answer(struct broker *b, struct request_row *row);

#endif
