/* What follows the rejection of an idempotent producer's batch: how its client learns the reason,
 * and when later batches may skip its sequence numbers
 * (docs/internals/broker.md#after-a-rejection). */
#ifndef BROKER_PARTITIONS_REJECTED_H
#define BROKER_PARTITIONS_REJECTED_H

#include "broker/partitions/produce.h"

/* Records the error of a part, which was for partition p. */
void rejected_note(const struct broker *b, struct partition *p, const struct produce_part *part);

/* For a finished part whose result goes to a connected client. If that is an acknowledgement, no
 * later batch is taken for the part's copy (resent.h). */
void rejected_note_acknowledged(const struct broker *b, struct slice topic, int32_t index,
                                const struct produce_part *part);

enum rejected_gap {
    REJECTED_GAP_NONE,    /* rejections do not explain the gap, or it may hide lost records */
    REJECTED_GAP_UNSURE,  /* the client must send the batch again */
    REJECTED_GAP_SKIPPED, /* the batch may be stored */
};
/* Evaluates the gap before a batch that is not next in sequence. `transaction` is the number of
 * its transaction, or -1. */
enum rejected_gap rejected_check_gap(const struct broker *b, const struct produce_part *part,
                                     int64_t transaction);

/* Is the client to split this batch, which has both valid and invalid records, so that the valid
 * ones can be stored? If so, the request is recorded. */
bool rejected_needs_split(const struct broker *b, const struct produce_part *part);

/* Would the valid records of this batch be lost if it were rejected, because the client neither
 * sends them again nor lets its application do so? */
bool rejected_is_never_resent(const struct produce_part *part);
/* If this batch is stored already, may that have happened without its invalid records? */
bool rejected_may_have_dropped(const struct produce_part *part);

/* Will the client send this finished part again because it, or an earlier batch, is split? */
bool rejected_awaits_split(const struct partition *p, const struct produce_part *part);

/* Is the verdict to be sent in a retriable error first, so that the client writes it to its log?
 * The repetition of the batch then gets false. */
bool rejected_needs_warning(const struct broker *b, const struct produce_part *part,
                            const struct verdict *verdict);

/* Would the error of this finished part stop its producer, unless the response makes the client
 * take a new producer ID? */
bool rejected_needs_new_id(const struct produce_part *part);

#endif
