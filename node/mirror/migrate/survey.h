/* Finds where some topics end, here and at the source, as the first steps of a job's round. */
#ifndef MIRROR_SURVEY_H
#define MIRROR_SURVEY_H

#include "mirror/bounds.h"
#include "mirror/job.h"

struct surveyed {
    const struct view_topic *view;
    /* The source is not asked about a topic whose promotion is forced. */
    const struct wire_metadata_response_topic *source; /* NULL: unknown */
    struct bound **source_end;                         /* for each of its partitions */
    /* For each partition here; NULL for a promoted or skipped topic. In a topic that is neither
     * copied nor written, these ends are replicated and final. */
    int64_t *local_end;
    struct mirror_problem problem; /* without one, all ends are known */
    struct task_reply **local_reply;
};

/* It is the first member of the job's state. */
struct survey {
    struct job job;
    struct surveyed *topic; /* sorted by name */
    size_t topics_n;
    struct task_reply *metadata;
    struct bounds ends;
    task_step *done;
    /* May be NULL. The local ends cost a request for each partition, so a job can skip them. */
    bool (*skips_local)(const struct survey *s, const struct view_topic *t);
};

/* The topics are those of the job's view, in its order. */
void survey_begin(struct survey *s, const struct view_topic **topic, size_t n, task_step *done);
/* Why the source's topic cannot take the records of this one back; it has no code if it can. */
struct mirror_problem survey_find_mismatch(const struct surveyed *t);
/* The first partition that the source has written to since the promotion, of those to which no
 * revert has produced; -1: there is none. */
int32_t survey_find_written(const struct surveyed *t);
/* The topic's status in this state, with such a partition as its cause. */
struct link_status survey_written_status(const struct surveyed *t, enum link_state state,
                                         int32_t partition);

#endif
