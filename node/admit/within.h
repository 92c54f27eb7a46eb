/* Validation within limits: with less memory than ADMIT_RECORDS_MAX_BYTES, and in slices of time.
 */
#ifndef ADMIT_WITHIN_H
#define ADMIT_WITHIN_H

#include "admit/admit.h"

/* Like admit_judge, but returns false without a result if the decompressed records, or the results
 * for each of them, need more than max_bytes. */
bool admit_judge_within(struct admit_job *job, struct admit_scratch *scratch, size_t max_bytes);
/* Gives such a job its result. */
void admit_exceeds(struct admit_job *job, size_t max_bytes);
/* Validation with this scratch memory calls `progress` after it has decompressed a batch, and then
 * after every few records. It holds no lock meanwhile. */
void admit_scratch_on_progress(struct admit_scratch *s, void (*progress)(void *arg), void *arg);

#endif
