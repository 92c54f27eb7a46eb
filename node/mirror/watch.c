#include "mirror/jobs.h"
#include "mirror/migrate/survey.h"

/* If its revert would merge, a topic with late records can still meet other obstacles to that. */
static bool is_watched(const struct link_status *s)
{
    return s->state == LINK_PROMOTED && !s->is_forced &&
           (s->cause == LINK_CAUSE_NONE || s->handover.merges);
}

static void end_watch(void *arg)
{
    job_end_round(arg, MIRROR_WATCH_MS);
}

/* Deleting the topic at the source is the last step of a move, and no problem. Like a mismatch, it
 * only prevents a revert, which would close the topic while it waits. */
static void note_finding(struct job *j, const struct surveyed *t)
{
    struct mirror_problem found =
        t->problem.code || !t->source ? t->problem : survey_find_mismatch(t);
    if (t->problem.code && strcmp(t->problem.code, "link.missing") != 0)
        job_note(j, t->view->name)->problem = found;
    else if (found.code)
        job_note(j, t->view->name)->waiting = found;
}

static void on_watched(void *arg)
{
    struct survey *s = arg;
    for (const struct surveyed *t = s->topic; t < s->topic + s->topics_n; t++) {
        bool is_new = t->source && t->view->link->status.cause == LINK_CAUSE_NONE;
        int32_t written = is_new ? survey_find_written(t) : -1;
        if (written >= 0)
            job_set_status(&s->job, t->view, survey_written_status(t, LINK_PROMOTED, written));
        else
            note_finding(&s->job, t);
    }
    task_then(&s->job.task, end_watch);
}

static void begin_watch(void *arg)
{
    const struct view_topic **topic;
    size_t n = job_topics(arg, is_watched, &topic);
    if (n > 0)
        survey_begin(arg, topic, n, on_watched);
    else
        end_watch(arg);
}

struct job *watch_new(struct link_run *run)
{
    return job_new(run, sizeof(struct survey), begin_watch);
}
