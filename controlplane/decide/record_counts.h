/* What a decision knows about the records of a topic. Internal to the module. */
#ifndef DECIDE_RECORD_COUNTS_H
#define DECIDE_RECORD_COUNTS_H

#include "decide/plan.h"

struct record_count {
    /* The first partition whose leader has not reported; -1: all have. The numbers are then -1. */
    int32_t uncounted;
    /* An upper limit: it counts offsets, including transaction markers and compacted records. */
    int64_t most_records;
    int64_t bytes;
};

struct record_count plan_count_records(struct plan *p, const struct view_topic *t);
/* A partition that could not be counted is assumed to hold records. */
bool plan_may_have_records(struct plan *p, const struct view_topic *t);
/* A clause for messages, such as "orders holds up to 5 records (...)", in the plan's arena. If the
 * topic could not be counted, it says why. */
const char *plan_describe_records(struct plan *p, const struct view_topic *t);

#endif
