/* Recognizes a stored batch that an idempotent producer sends again under a higher epoch
 * (txn/resend.h). Its sequence numbers are new, so only its records identify it. An empty batch is
 * stored in its place, from which every replica learns the new numbers. */
#ifndef BROKER_PARTITIONS_RESENT_H
#define BROKER_PARTITIONS_RESENT_H

#include "broker/partitions/produce.h"

enum resent_result {
    RESENT_NO,
    RESENT_WAIT,   /* for the disk; the part keeps its place */
    RESENT_STORED, /* the part has left the queue, and waits for its acknowledgement */
};
/* For a batch that is about to be stored as `bytes`. */
enum resent_result resent_check(struct broker *b, struct produce_part *part, struct slice bytes);
/* Call when a batch has been appended for the part, and when the part gets an error. */
void resent_note_stored(const struct produce_part *part);
void resent_note_error(struct partition *p, const struct produce_part *part);

#endif
