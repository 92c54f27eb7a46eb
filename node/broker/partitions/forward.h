/* Stores the dead letters of a batch that belong to other topics (admit/letter_origin.h) in the
 * dead-letter topics of those topics, which it has the controller create if necessary.
 *
 * As with a quarantine, they are stored before the rest of the batch, which keeps its place in the
 * meantime, and they belong to its transaction. Every failure is retriable, because Kafka Connect
 * drops a dead letter after any other error. */
#ifndef BROKER_PARTITIONS_FORWARD_H
#define BROKER_PARTITIONS_FORWARD_H

#include "broker/partitions/produce.h"

/* Forwarded batches have sequence numbers from here on, which no client reaches in such a topic. */
enum { FORWARD_SEQUENCE_FIRST = 1 << 30, FORWARD_SEQUENCES = 1 << 29 };

enum forward_result {
    FORWARD_DONE,    /* all such letters are stored, or the batch has none */
    FORWARD_WAIT,    /* the part keeps its place, and is decided again later */
    FORWARD_PUT_OFF, /* the client must send the batch again; the reason is in *why */
};

/* Call when the part is at the head of its queue, and nothing else rejects it. */
enum forward_result forward_letters(struct broker *b, struct produce_part *part, const char **why);
/* After FORWARD_DONE: does the partition need no batch at all, not even an empty one? */
bool forward_leaves_nothing(const struct produce_part *part);

/* Does the part wait between two attempts? The calls themselves use part->away. */
bool forward_is_pausing(const struct produce_part *part);
void forward_cancel(struct broker *b, struct produce_part *part); /* it need not be pausing */

#endif
