/* What the kinds of tier store share. */
#ifndef OBJECTSTORE_TIER_INTERNAL_H
#define OBJECTSTORE_TIER_INTERNAL_H

#include "objectstore/s3/address.h"
#include "objectstore/tier/directory.h"
#include "objectstore/tier/state.h"
#include "objectstore/tier/tierstore.h"

/* ---- bucket.c: A store in a bucket. Requests run on the store's event loop, and digests on the
 * lanes. */
void bucket_start(struct job *j);
void bucket_take_keys(struct tierstore *s, struct keys_report *report);

/* ---- The longer operations of directory.c. `root` is the store's directory. They return 0 or an
 * errno value, which is ECANCELED if the operation was abandoned. */
int directory_put(struct directory *d, int root, const struct tier_op *op, struct progress *p);
int directory_list(int root, struct tier_op *op, struct progress *p);

/* ---- job.c: The life of an operation on the store's thread, and the threads that run its blocking
 * steps. */
struct lane *tier_job_lane(const struct job *j);
/* Runs a step on a thread of the job's lane. `then` is not called if the job is aborted. */
void tier_job_run(struct job *j, job_step *run, job_step *then);
void tier_job_ran(struct job *j); /* MESSAGE_RAN */

/* These return the operation, and the job must not be used afterwards. */
void tier_job_finish(struct job *j); /* with the result in j->op */
void tier_job_abort(struct job *j, enum tier_status status, const char *why); /* in any state */
void tier_job_fail(struct job *j, enum tier_status status, const struct err *why); /* likewise */

void tier_job_free(struct job *j);

/* ---- location.c: What the settings say about the store's location. */
#define TIERSTORE_NO_CREDENTIALS                                                                   \
    "there are no credentials: set tier-credentials-file or tier-credentials-command, or "         \
    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN"

bool location_is_bucket(const struct tierstore_config *config);
int location_address(const struct tierstore_config *config, struct s3_address *out,
                     struct err *err);
/* Whether the path is the directory or below it, after symbolic links are resolved. May block. */
bool location_resolves_into(const char *path, const char *directory);

#endif
