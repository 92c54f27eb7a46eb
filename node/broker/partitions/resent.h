/* Recognizes a stored batch that an idempotent producer sends again under a higher epoch
 * (txn/resend.h). Its sequence numbers are new, so only its records identify it. An empty batch is
 * stored in its place, from which every replica learns the new numbers. */
#ifndef BROKER_PARTITIONS_RESENT_H
#define BROKER_PARTITIONS_RESENT_H

#include "broker/partitions/produce.h"
#include "txn/resend.h"

struct resent_copy {
    struct buf *buf; /* owned; holds `empty` */
    struct wire_batch empty;
    struct txn_originals originals;
    uint8_t index; /* of its original */
};

enum resent_result {
    RESENT_NO,
    RESENT_WAIT, /* for the disk; the part keeps its place */
    RESENT_COPY, /* store out->empty, and call resent_finish */
};
/* For a batch that is about to be stored as `bytes`. */
enum resent_result resent_check(struct broker *b, const struct produce_part *part,
                                struct slice bytes, struct resent_copy *out);
/* Frees the copy, and acknowledges the part with the offset of its original. */
void resent_finish(struct broker *b, struct produce_part *part, struct resent_copy *copy);

#endif
