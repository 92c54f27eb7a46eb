/* Looks up the starts or ends of many partitions within a step of a task, with one ListOffsets for
 * each leader. */
#ifndef MIRROR_BOUNDS_H
#define MIRROR_BOUNDS_H

#include "mirror/task.h"

enum bounds_kind {
    BOUNDS_SOURCE_START,
    BOUNDS_SOURCE_END,
    BOUNDS_SOURCE_TIME, /* the first record of time_ms or later; INT64_MAX if there is none */
    BOUNDS_LOCAL_START,
    BOUNDS_LOCAL_END,
    BOUNDS_LOCAL_NEWEST, /* `offset` is the largest timestamp, or -1 if there are no records */
};

struct bound {
    struct slice topic; /* borrowed */
    int32_t partition, leader, leader_epoch;
    int64_t offset; /* an end is the high watermark; -1: unknown */
    int16_t error;
    const struct mirror_problem *problem; /* there was no response */
    enum bounds_kind kind;
    struct bound *next;
};

/* Set the first two members. All memory is the task's. */
struct bounds {
    struct task *task;
    enum bounds_kind kind;
    int64_t time_ms; /* for BOUNDS_SOURCE_TIME */
    struct bound *first;
    size_t n;
    struct bound **sorted;
    struct task_reply **reply; /* at the position of each leader's first bound */
};

/* Each partition may be added once. */
struct bound *bounds_add(struct bounds *b, struct slice topic, int32_t partition, int32_t leader,
                         int32_t leader_epoch);
struct bound *bounds_add_local(struct bounds *b, const struct view_topic *t, int32_t partition);
void bounds_request(struct bounds *b);
void bounds_read(struct bounds *b); /* in the next step */
/* Returns true, with the reason, if the offset is unknown. */
bool bound_has_failed(const struct bound *b, struct mirror_problem *why);

#endif
