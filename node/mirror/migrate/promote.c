/* A topic is sealed when its ends have been those of the source for a while, and it has the
 * source's settings. It is promoted if they still are after the groups' offsets have been copied
 * once more. A promotion when idle first watches only the source, until that has been quiet. */
#include "mirror/jobs.h"
#include "mirror/migrate/denials.h"
#include "mirror/migrate/shared_producers.h"
#include "mirror/migrate/survey.h"

#include "base/codec.h"
#include "base/mem.h"

struct standstill {
    /* Since when the topic has had these ends on both sides, in one status. */
    uint64_t version, sum;
    int64_t since_ms;
    /* Since when it has had these ends at the source. A repeated command does not reset this. */
    uint64_t source_sum;
    int64_t quiet_since_ms;
    uint64_t awaited_version; /* a producer has waited here in this status */
    bool is_idle;             /* in the last round */
};

struct promote {
    struct survey survey;
    struct promote_inputs in;
    struct job *producers;    /* owned */
    int64_t offsets_ms;       /* in.offsets->began_ms before this round's survey */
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

static struct standstill *standstill_of(struct promote *p, const struct view_topic *t)
{
    struct standstill *s = map_get(&p->standstills, t->name);
    if (!s)
        map_put(&p->standstills, t->name, s = MEM_NEW(struct standstill));
    return s;
}

static int64_t still_since_ms(struct promote *p, const struct surveyed *t)
{
    struct standstill *s = standstill_of(p, t->view);
    uint64_t sum = 0;
    for (int32_t i = 0; i < t->view->partitions_n; i++)
        sum += (uint64_t)t->local_end[i];
    if (s->version != t->view->link->version || s->sum != sum)
        s->since_ms = gateway_now_ms(p->survey.job.run->gateway);
    s->version = t->view->link->version;
    s->sum = sum;
    return s->since_ms;
}

/* Once writes are denied, only the records that were already on their way are left to copy. */
static bool waits_for_idle(const struct link_status *s)
{
    return s->state == LINK_PROMOTING && s->handover.quiet_ms > 0 &&
           s->denial != LINK_DENIAL_IN_FORCE;
}

static bool is_not_idle_yet(const struct survey *survey, const struct view_topic *t)
{
    const struct standstill *s = map_get(&((const struct promote *)survey)->standstills, t->name);
    return waits_for_idle(&t->link->status) && !(s && s->is_idle);
}

static bool is_idle(struct promote *p, const struct surveyed *t, struct mirror_problem *waiting)
{
    const struct job *j = &p->survey.job;
    const struct link_handover *options = &t->view->link->status.handover;
    struct standstill *s = standstill_of(p, t->view);
    uint64_t sum = (uint64_t)t->source->partitions_n; /* never that of a new standstill */
    char quiet[TIME_TEXT_SIZE];
    for (int32_t i = 0; i < t->source->partitions_n; i++)
        sum += (uint64_t)t->source_end[i]->offset;
    if (s->source_sum != sum)
        s->quiet_since_ms = gateway_now_ms(j->run->gateway);
    s->source_sum = sum;
    if (waiting_producer_of(p->in.waiting, t->view->name))
        s->awaited_version = t->view->link->version;
    s->is_idle = false;
    duration_text(options->quiet_ms, quiet);
    if (j->began_ms - s->quiet_since_ms < options->quiet_ms)
        mirror_problem_set(waiting, "link.writing",
                           "the source's topic must receive no records for %s", quiet);
    else if (options->awaits_producers && s->awaited_version != t->view->link->version)
        mirror_problem_set(waiting, "link.no-producer",
                           "the source is quiet, but no producer has tried to write here yet");
    else
        s->is_idle = !shared_producers_hold_up(p->producers, t->view, waiting);
    return s->is_idle;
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
    const struct job_note *note = map_get(&p->in.topics->last_notes.by_topic, t->view->name);
    if (note && note->followed_version == t->view->link->version)
        return true;
    if (note && note->problem.code)
        *waiting = note->problem;
    else if (note && note->waiting.code)
        *waiting = note->waiting;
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

static void advance_sealed(struct promote *p, const struct surveyed *t,
                           struct mirror_problem *waiting)
{
    struct job *j = &p->survey.job;
    const struct job_note *held = map_get(&p->in.groups->last_notes.by_topic, t->view->name);
    bool denies = t->view->link->status.handover.denies_writes;
    if (!is_complete(t, waiting))
        job_set_status(j, t->view, run_status(t->view, LINK_PROMOTING));
    else if (denials_hold_up(p->in.denials, t->view, waiting))
        return;
    else if (denies && j->began_ms - still_since_ms(p, t) < MIRROR_DENIAL_SETTLE_MS)
        mirror_problem_set(waiting, "link.denying", "the last writes at the source are awaited");
    else if (!held && has_offsets(p, t))
        finish_promotion(j, t);
    else if (held)
        *waiting = held->waiting;
    else if (p->in.offsets->obstacle.code)
        *waiting = p->in.offsets->obstacle;
    else
        mirror_problem_set(waiting, "link.offsets", "the offsets of the groups are being copied");
}

static void advance_promoting(struct promote *p, const struct surveyed *t,
                              struct mirror_problem *waiting)
{
    struct job *j = &p->survey.job;
    struct link_status sealed = run_status(t->view, LINK_SEALED);
    const struct job_note *held = map_get(&p->in.groups->last_notes.by_topic, t->view->name);
    bool when_idle = waits_for_idle(&t->view->link->status);
    bool is_busy = when_idle && !is_idle(p, t, waiting);
    if (sealed.handover.denies_writes && sealed.denial == LINK_DENIAL_ABSENT)
        sealed.denial = LINK_DENIAL_POSSIBLE;
    if (denials_hold_up(p->in.denials, t->view, waiting) || is_busy)
        return;
    if (held) /* before writes are denied */
        *waiting = held->waiting;
    else if (!t->local_end)
        mirror_problem_set(waiting, "link.behind", "the ends of both sides are being compared");
    else if (!is_complete(t, waiting))
        return;
    else if (!when_idle && j->began_ms - still_since_ms(p, t) < MIRROR_QUIET_MS)
        mirror_problem_set(waiting, "link.writing",
                           "the source's topic must receive no records for %d seconds",
                           MIRROR_QUIET_MS / 1000);
    else if (has_settings(p, t, waiting))
        job_set_status(j, t->view, sealed);
}

static void advance(struct promote *p, const struct surveyed *t)
{
    struct job *j = &p->survey.job;
    const struct link_status *s = &t->view->link->status;
    struct job_note *note = job_note(j, t->view->name);
    struct mirror_problem *waiting = &note->waiting;
    if (s->handover.denies_writes) /* the command gives up when it sees link.cannot-deny */
        note->followed_version = t->view->link->version;
    if (!s->is_forced && gateway_time_ms(j->run->gateway) > s->until_ms)
        job_set_status(j, t->view, run_status(t->view, LINK_FOLLOWING));
    else if (t->problem.code)
        *waiting = t->problem;
    else if (s->is_forced)
        finish_promotion(j, t);
    else if (s->state == LINK_SEALED)
        advance_sealed(p, t, waiting);
    else
        advance_promoting(p, t, waiting);
}

static void end_promoting(void *arg)
{
    struct promote *p = arg;
    bool are_all_busy = p->survey.topics_n > 0;
    for (size_t i = 0; i < p->survey.topics_n; i++)
        are_all_busy &= is_not_idle_yet(&p->survey, p->survey.topic[i].view);
    job_end_round(arg, are_all_busy ? MIRROR_IDLE_MS : MIRROR_MOVE_MS);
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
    p->offsets_ms = p->in.offsets->began_ms;
    if (p->first_offsets_ms < 0)
        p->first_offsets_ms = p->offsets_ms;
    if (n > 0) {
        survey_begin(&p->survey, topic, n, on_compared);
        return;
    }
    forget_standstills(arg);
    job_end_round(arg, MIRROR_MOVE_MS);
}

static void close_promote(struct job *j)
{
    forget_standstills(j);
    job_free(((struct promote *)j)->producers);
}

struct job *promote_new(struct link_run *run, struct promote_inputs in)
{
    struct promote *p = job_new(run, sizeof *p, begin_promoting);
    p->survey.job.close = close_promote;
    p->survey.skips_local = is_not_idle_yet;
    p->in = in;
    p->producers = shared_producers_new(run);
    p->first_offsets_ms = -1;
    map_init(&p->standstills, gateway_seed(run->gateway));
    return &p->survey.job;
}
