/* Collects the batch_span of a produced batch. Without broker_config.spans, part->span stays NULL
 * and these functions do nothing. */
#ifndef BROKER_PARTITIONS_SPAN_NOTE_H
#define BROKER_PARTITIONS_SPAN_NOTE_H

#include "broker/partitions/produce.h"

void span_begin(struct broker *b, struct produce_part *part, struct slice records);
void span_validated(const struct broker *b, struct produce_part *part);
void span_reject_batch(struct produce_part *part, enum verdict_code code);
void span_reject_records(const struct broker *b, struct produce_part *part,
                         const struct admit_refusal *refusal, size_t n);
/* The batch is stored, now or earlier. Call this while the part still has its job. */
void span_stored(const struct broker *b, struct produce_part *part);
void span_end(struct broker *b, struct produce_part *part); /* the part has its result */

#endif
