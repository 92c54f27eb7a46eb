/* Validation with less memory than ADMIT_RECORDS_MAX_BYTES. */
#ifndef ADMIT_WITHIN_H
#define ADMIT_WITHIN_H

#include "admit/admit.h"

/* Like admit_judge, but returns false without a result if the decompressed records, or the results
 * for each of them, need more than max_bytes. */
bool admit_judge_within(struct admit_job *job, struct admit_scratch *scratch, size_t max_bytes);
/* Gives such a job its result. */
void admit_exceeds(struct admit_job *job, size_t max_bytes);

#endif
