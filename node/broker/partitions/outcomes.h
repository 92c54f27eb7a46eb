/* Lists the outcome of each record for a producer that sets `lists_outcomes` (wire/outcome.h). For
 * other producers, the functions that list do nothing. */
#ifndef BROKER_PARTITIONS_OUTCOMES_H
#define BROKER_PARTITIONS_OUTCOMES_H

#include "broker/partitions/produce.h"
#include "wire/outcome.h"

bool outcomes_are_wanted(const struct produce_part *part);
/* A sender that reads the topic masked may be denied outcomes, and then sends each record alone.
 * The verdict does not depend on the stored records, so the acknowledgement can have it. */
bool outcomes_go_in_message(const struct produce_part *part);
void outcomes_list_refusals(struct produce_part *part, enum wire_outcome_kind kind,
                            const struct admit_refusal *refusal, size_t n);
/* For a stored batch: lists the invalid records that the contract's mode has let pass. */
void outcomes_list_violations(struct produce_part *part);
/* The same for a retry of the batch that is stored at base_offset. Its verdicts may differ from the
 * first ones, so the log decides which records were quarantined. Returns false if the stored batch
 * cannot be read yet. */
bool outcomes_list_stored(struct broker *b, struct produce_part *part, int64_t base_offset);
/* Lists a record whose first copy is at `offset` of this partition, or elsewhere if that is -1. */
void outcomes_list_copy(struct produce_part *part, int32_t index, enum wire_outcome_kind kind,
                        int64_t offset);
/* Are all listed first copies below the high watermark? If not, they could still be lost, and the
 * list is discarded. */
bool outcomes_are_durable(struct produce_part *part);
/* Describes the records that the append declares as `unconverted`. The result is in the arena of
 * the append. */
size_t outcomes_unconverted(const struct produce_part *part, struct admit_refusal **out);

#endif
