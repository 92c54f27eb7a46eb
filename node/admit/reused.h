/* Records whose `once` ID is stored with another key or value. They are kept in the quarantine with
 * the verdict once.id-reused, and leave it only as corrections that have a new ID. */
#ifndef ADMIT_REUSED_H
#define ADMIT_REUSED_H

#include "admit/admit.h"

/* Describes the job's records at these indexes, which ascend. */
void admit_describe_reused(struct admit_job *job, struct admit_scratch *scratch,
                           const int32_t *index, size_t n, struct admit_refusal *out);

/* Makes a batch for the quarantine from as many of these records as fit, and sets *taken_n to their
 * number. `end_offset` is that of the topic's log. The caller owns the result. NULL: even the first
 * record is too large. */
struct buf *admit_split_reused(const struct admit_job *job, struct admit_scratch *scratch,
                               const int32_t *index, size_t n, int64_t end_offset, size_t *taken_n);

/* Does this batch of a quarantine have only such records? */
bool admit_has_only_reused(struct slice batch, struct admit_scratch *scratch);

#endif
