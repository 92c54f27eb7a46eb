/* A topic that is rarely written looks quiet although its producer is still at the source. This job
 * finds such a producer by its writes to the link's other topics (DescribeProducers, KIP-664). The
 * source remembers only producers that are idempotent or transactional. The job asks nothing unless
 * a promotion waits for the source to be idle. */
#ifndef MIRROR_SHARED_PRODUCERS_H
#define MIRROR_SHARED_PRODUCERS_H

#include "mirror/job.h"

struct job *shared_producers_new(struct link_run *run);
/* Returns true, with the reason, unless the topic's producers are known to have been quiet in all
 * topics for its quiet time. Only transactional ones count, unless it awaits its producers. */
bool shared_producers_hold_up(const struct job *j, const struct view_topic *t,
                              struct mirror_problem *why);

#endif
