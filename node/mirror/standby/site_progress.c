/* At a primary: finds out whether the standby copies. The primary's ends and catalogue version are
 * the targets, which stay until the standby has reached all of them. A topic that is copied thus
 * cannot hide one that is not. */
#include "base/mem.h"
#include "base/minmax.h"
#include "mirror/standby/site_ends.h"
#include "mirror/standby/site_jobs.h"

struct site_progress {
    struct job job;
    struct site_ends own, other;
    site_end *target; /* owned; those not reached yet */
    size_t targets_n;
    uint64_t target_version;
    uint64_t missing;    /* offsets and versions, in the last round; 0: there are no targets */
    int64_t progress_ms; /* when that last fell, or the targets were taken */
};

/* The standby copies only what is replicated, and the epoch of that is known only at the end. */
static void take_targets(struct site_progress *s)
{
    mem_free(s->target);
    s->target = mem_zalloc(s->own.n + 1, sizeof *s->target);
    s->targets_n = s->own.n;
    for (size_t i = 0; i < s->own.n; i++) {
        site_end *target = &s->target[i];
        *target = s->own.end[i];
        if (target->high_watermark < target->end_offset)
            target->last_epoch = -1;
        target->end_offset = target->high_watermark;
    }
    s->target_version = s->job.view->version;
    s->missing = UINT64_MAX;
}

/* Drops the targets that are reached, and returns the distance to the others. */
static uint64_t count_missing_offsets(struct site_progress *s)
{
    uint64_t missing = 0;
    size_t kept = 0;
    site_ends_lower(s->target, s->targets_n, &s->own);
    for (size_t i = 0; i < s->targets_n; i++) {
        const site_end *target = &s->target[i], *copy = site_ends_find(&s->other, target);
        if (target->start_offset >= target->end_offset || site_end_is_reached(target, copy))
            continue;
        int64_t copied = copy ? max_i64(copy->high_watermark, 0) : 0;
        missing += (uint64_t)max_i64(target->end_offset - copied, 1);
        s->target[kept++] = *target;
    }
    s->targets_n = kept;
    return missing;
}

static uint64_t count_missing_versions(const struct site_progress *s)
{
    const struct link_run *run = s->job.run;
    uint64_t copied = run->partner.state.copied_version;
    if (run->partner.state.term != run->view->site.status.term || run_partner_is_ahead(run))
        copied = 0;
    return copied < s->target_version ? s->target_version - copied : 0;
}

/* The log of groups waits for all other topics, so it is named only if it is the last. */
static const site_end *choose_example(const struct site_progress *s)
{
    for (size_t i = 0; i + 1 < s->targets_n; i++) {
        const struct view_topic *t = site_end_topic(s->job.view, &s->target[i]);
        if (t && !t->internal)
            return &s->target[i];
    }
    return s->targets_n > 0 ? &s->target[s->targets_n - 1] : NULL;
}

static void report_stall(struct site_progress *s, int64_t stalled_ms)
{
    struct job *j = &s->job;
    const site_end *end = count_missing_versions(s) == 0 ? choose_example(s) : NULL;
    const struct view_topic *t = end ? site_end_topic(j->view, end) : NULL;
    const char *what = t ? arena_printf(&j->task.arena, "partition %d of %.*s", end->partition,
                                        SLICE_FMT(view_topic_name(t)))
                         : "the catalogue and the audit log";
    mirror_problem_set(&job_note(j, JOB_LINK)->problem, "link.not-copied",
                       "the standby has made no progress in copying %s for %lld s: see writ link "
                       "status there",
                       what, (long long)(stalled_ms / 1000));
}

static void on_ends(void *arg)
{
    struct site_progress *s = arg;
    int64_t now_ms = gateway_now_ms(s->job.run->gateway);
    site_ends_read(&s->own, &s->job.task);
    site_ends_read(&s->other, &s->job.task);
    if (s->missing == 0)
        take_targets(s);
    uint64_t missing = count_missing_offsets(s) + count_missing_versions(s);
    if (missing < s->missing)
        s->progress_ms = now_ms;
    s->missing = missing;
    if (now_ms - s->progress_ms >= SITE_STALL_MS)
        report_stall(s, now_ms - s->progress_ms);
    job_end_round(&s->job, SITE_PROGRESS_MS);
}

/* site_poll.c and monitor.c report a partner that is silent or has another role. */
static void ask_ends(void *arg)
{
    struct site_progress *s = arg;
    struct job *j = &s->job;
    const struct mirror_partner *partner = &j->run->partner.state;
    if (!partner->is_known || partner->role != SITE_STANDBY) {
        s->missing = 0;
        job_end_round(j, SITE_PROGRESS_MS);
        return;
    }
    site_ends_ask_local(&s->own, &j->task, j->run);
    site_ends_ask_partner(&s->other, &j->task, j->run);
    task_then(&j->task, on_ends);
}

static void close_progress(struct job *j)
{
    mem_free(((struct site_progress *)j)->target);
}

struct job *site_progress_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct site_progress), ask_ends);
    j->close = close_progress;
    return j;
}
