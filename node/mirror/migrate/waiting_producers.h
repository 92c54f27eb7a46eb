/* Which topics of a link have producers that wait in this cluster for the promotion, as they do
 * with `producers: wait`. A job of the supervisor asks all nodes about once a second. The result is
 * in mirror_topic_report, and in the member `waiting_producer` of a topic's status. */
#ifndef MIRROR_WAITING_PRODUCERS_H
#define MIRROR_WAITING_PRODUCERS_H

#include "base/slice.h"

struct job;
struct link_run;

struct waiting_producer {
    struct slice principal, client_id; /* of one of them; either may be cut short */
    int64_t waited_ms;                 /* for how long producers have been trying */
};

struct job *waiting_producers_new(struct link_run *run); /* freed by job_free */
/* NULL: no producer has tried the topic lately, or `j` is NULL. The result is valid until the job's
 * next step. */
const struct waiting_producer *waiting_producer_of(const struct job *j, struct slice topic);

#endif
