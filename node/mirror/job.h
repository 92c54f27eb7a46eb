/* The supervising node of a link runs the jobs of jobs.h, each in rounds. A round works on one view
 * and keeps nothing that the next supervisor would need. */
#ifndef MIRROR_JOB_H
#define MIRROR_JOB_H

#include "base/map.h"
#include "mirror/run.h"

struct job_note {
    struct mirror_problem problem, waiting; /* as in struct mirror_topic_report */
    int64_t since_ms;                       /* every round since then has had a problem */
    /* The version of the topic's status to which the note applies; 0: any. The job that follows
     * topics sets it only if the topic had the source's settings. */
    uint64_t followed_version;
};

#define JOB_LINK SLICE_LIT("") /* in place of a topic, for a note about the whole link */

struct job_notes {
    struct arena arena;
    struct map by_topic;
};

/* It is the first member of the job's state, which its steps receive. */
struct job {
    struct link_run *run;
    struct task task;
    const struct view *view; /* of this round; NULL between rounds */
    task_step *first_step;
    void (*close)(struct job *j);     /* may be NULL */
    bool (*is_paused)(struct job *j); /* may be NULL; true: the round does nothing */
    bool owns_source;
    int64_t began_ms;
    struct job_notes notes, last_notes; /* of this round and of the previous one */
};

/* The state has size_bytes and is zeroed. The first round begins after this has returned. */
void *job_new(struct link_run *run, size_t size_bytes, task_step *first_step);
/* For a job whose requests wait at the source, and would delay those of other jobs. */
void job_use_own_source(struct job *j);
void job_free(struct job *j); /* NULL is allowed */
void job_wake(struct job *j); /* ends the pause between two rounds; NULL is allowed */
void job_end_round(struct job *j, int64_t pause_ms);

struct job_note *job_note(struct job *j, struct slice topic);
/* Returns true, and notes it, if the reply has a problem. */
bool job_has_failed(struct job *j, struct slice topic, const struct task_reply *reply);
/* The link's topics in this round's view for which `wanted` holds. */
size_t job_topics(struct job *j, bool (*wanted)(const struct link_status *s),
                  const struct view_topic ***out);
/* Within a step. A failure needs no handling, because the next round finds the old status. */
void job_set_status(struct job *j, const struct view_topic *t, struct link_status status);

#endif
