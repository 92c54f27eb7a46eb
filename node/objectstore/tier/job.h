/* The life of an operation on the store's thread, and the threads that run its blocking steps. */
#ifndef TIERSTORE_JOB_H
#define TIERSTORE_JOB_H

#include "objectstore/tier/state.h"

struct lane *tier_job_lane(const struct job *j);
/* Runs a step on a thread of the job's lane. `then` is not called if the job is aborted. */
void tier_job_run(struct job *j, job_step *run, job_step *then);
void tier_job_ran(struct job *j); /* MESSAGE_RAN */

/* These return the operation, and the job must not be used afterwards. */
void tier_job_finish(struct job *j); /* with the result in j->op */
void tier_job_abort(struct job *j, enum tier_status status, const char *why); /* in any state */
void tier_job_fail(struct job *j, enum tier_status status, const struct err *why); /* likewise */

void tier_job_free(struct job *j);

#endif
