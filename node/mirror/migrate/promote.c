/* A topic is sealed when its ends have been those of the source for a while, and it has the
 * source's settings. It is promoted if they still are after the groups' offsets have been copied
 * once more. */
#include "mirror/jobs.h"
#include "mirror/migrate/survey.h"

#include "base/mem.h"

/* Since when a topic has had these ends on both sides, in one status. */
struct standstill {
    uint64_t version, sum;
    int64_t since_ms;
};

struct promote {
    struct survey survey;
    const struct job *topics, *groups;
    const struct offsets_progress *offsets;
    int64_t offsets_ms;       /* its began_ms before this round's survey */
    int64_t first_offsets_ms; /* the first such time; -1: there has been none */
    struct map standstills;   /* by topic; owned */
};

static bool is_promoting(const struct link_status *s)
{
    return s->state == LINK_PROMOTING || s->state == LINK_SEALED;
}

static void forget_standstills(struct job *j)
{
    struct promote *p = (struct promote *)j;
    for (struct map_iter it = {0}; map_next(&p->standstills, &it);)
        mem_free(it.value);
    map_free(&p->standstills);
    map_init(&p->standstills, gateway_seed(j->run->gateway));
}

static int64_t still_since_ms(struct promote *p, const struct surveyed *t)
{
    struct standstill *s = map_get(&p->standstills, t->view->name);
    uint64_t sum = 0;
    for (int32_t i = 0; i < t->view->partitions_n; i++)
        sum += (uint64_t)t->local_end[i];
    if (!s)
        map_put(&p->standstills, t->view->name, s = MEM_NEW(struct standstill));
    if (s->version != t->view->link->version || s->sum != sum)
        *s = (struct standstill){t->view->link->version, sum,
                                 gateway_now_ms(p->survey.job.run->gateway)};
    return s->since_ms;
}

/* A group whose coordinator moves is listed nowhere, and is found only if an earlier round had it.
 */
static bool has_offsets(struct promote *p, const struct surveyed *t)
{
    return p->offsets_ms > still_since_ms(p, t) &&
           p->offsets_ms >= p->first_offsets_ms + MIRROR_QUIET_MS;
}

/* The promotion puts the retention into effect, and an outdated one could delete records. */
static bool has_settings(const struct promote *p, const struct surveyed *t,
                         struct mirror_problem *waiting)
{
    const struct job_note *note = map_get(&p->topics->last_notes.by_topic, t->view->name);
    if (note && note->followed_version == t->view->link->version)
        return true;
    if (note && note->problem.code)
        *waiting = note->problem;
    else
        mirror_problem_set(waiting, "link.settings", "the topic's settings are being copied");
    return false;
}

static bool is_complete(const struct surveyed *t, struct mirror_problem *waiting)
{
    if (run_is_recreated(t->view, t->source) || t->source->partitions_n != t->view->partitions_n) {
        mirror_problem_set(waiting, "link.behind", "the topic has changed at the source");
        return false;
    }
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        if (t->local_end[i] == t->source_end[i]->offset)
            continue;
        mirror_problem_set(waiting, "link.behind",
                           "partition %d ends at offset %lld here and at %lld at the source, whose "
                           "producers must have stopped and ended their transactions",
                           i, (long long)t->local_end[i], (long long)t->source_end[i]->offset);
        return false;
    }
    return true;
}

static void finish_promotion(struct job *j, const struct surveyed *t)
{
    struct link_status status = run_status(t->view, LINK_PROMOTED);
    struct request_link_row *rows;
    struct request *r = run_update(j->run, t->view, &status, (size_t)t->view->partitions_n, &rows);
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        rows[i] = run_next_row(t->view, i);
        rows[i].row.end_offset = t->local_end[i];
    }
    (void)task_ask_catalogue(&j->task, r);
}

static void advance(struct promote *p, const struct surveyed *t)
{
    struct job *j = &p->survey.job;
    const struct link_status *s = &t->view->link->status;
    struct mirror_problem *waiting = &job_note(j, t->view->name)->waiting;
    const struct job_note *rejected = map_get(&p->groups->last_notes.by_topic, t->view->name);
    bool is_sealed = s->state == LINK_SEALED;
    if (!s->is_forced && gateway_time_ms(j->run->gateway) > s->until_ms) {
        job_set_status(j, t->view, run_status(t->view, LINK_FOLLOWING));
    } else if (t->problem.code) {
        *waiting = t->problem;
    } else if (!s->is_forced && !is_complete(t, waiting)) {
        if (is_sealed)
            job_set_status(j, t->view, run_status(t->view, LINK_PROMOTING));
    } else if (s->is_forced || (is_sealed && !rejected && has_offsets(p, t))) {
        finish_promotion(j, t);
    } else if (is_sealed && rejected) {
        *waiting = rejected->waiting;
    } else if (is_sealed && p->offsets->obstacle.code) {
        *waiting = p->offsets->obstacle;
    } else if (is_sealed) {
        mirror_problem_set(waiting, "link.offsets", "the offsets of the groups are being copied");
    } else if (j->began_ms - still_since_ms(p, t) < MIRROR_QUIET_MS) {
        mirror_problem_set(waiting, "link.writing",
                           "the source's topic must receive no records for %d seconds",
                           MIRROR_QUIET_MS / 1000);
    } else if (has_settings(p, t, waiting)) {
        job_set_status(j, t->view, run_status(t->view, LINK_SEALED));
    }
}

static void end_promoting(void *arg)
{
    job_end_round(arg, MIRROR_MOVE_MS);
}

static void on_compared(void *arg)
{
    struct promote *p = arg;
    for (size_t i = 0; i < p->survey.topics_n; i++)
        advance(p, &p->survey.topic[i]);
    task_then(&p->survey.job.task, end_promoting);
}

static void begin_promoting(void *arg)
{
    struct promote *p = arg;
    const struct view_topic **topic;
    size_t n = job_topics(arg, is_promoting, &topic);
    p->offsets_ms = p->offsets->began_ms;
    if (p->first_offsets_ms < 0)
        p->first_offsets_ms = p->offsets_ms;
    if (n > 0) {
        survey_begin(&p->survey, topic, n, on_compared);
        return;
    }
    forget_standstills(arg);
    end_promoting(arg);
}

struct job *promote_new(struct link_run *run, const struct job *topics, const struct job *groups,
                        const struct offsets_progress *offsets)
{
    struct promote *p = job_new(run, sizeof *p, begin_promoting);
    p->survey.job.close = forget_standstills;
    p->topics = topics;
    p->groups = groups;
    p->offsets = offsets;
    p->first_offsets_ms = -1;
    map_init(&p->standstills, gateway_seed(run->gateway));
    return &p->survey.job;
}
