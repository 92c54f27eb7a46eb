/* The jobs of a link's supervising node. Each is freed by job_free. */
#ifndef MIRROR_JOBS_H
#define MIRROR_JOBS_H

#include "mirror/job.h"

/* Pins the source's cluster ID, and follows its topics, partitions and settings. The note of a
 * promoting topic says whether that succeeded. */
struct job *follow_topics_new(struct link_run *run);

/* The last round in which each offset of a sealed topic was either stored or rejected. */
struct offsets_progress {
    int64_t began_ms; /* -1: there was none */
    int32_t groups_n;
    struct mirror_problem obstacle; /* of a later round; it has no code if the cause is transient */
};
/* Copies the committed offsets of groups, and updates *progress, which must outlive the job.
 * A sealed topic has a note while one of its offsets is rejected or in an open transaction. */
struct job *follow_offsets_new(struct link_run *run, struct offsets_progress *progress);

/* The jobs that a promotion waits for. They must outlive the rounds of promote_new's job. */
struct promote_inputs {
    const struct job *topics, *groups;   /* of follow_topics_new and follow_offsets_new */
    const struct job *waiting, *denials; /* of waiting_producers_new and denials_new */
    const struct offsets_progress *offsets;
};
struct job *promote_new(struct link_run *run, struct promote_inputs in);
/* Notices writes at the source after a promotion. */
struct job *watch_new(struct link_run *run);
struct job *revert_new(struct link_run *run);

#endif
