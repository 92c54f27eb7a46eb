/* A round waits until the primary has stored the markers of all earlier decisions, then takes its
 * ends as targets, and then waits until this site has replicated them. */
#include "mirror/standby/barrier.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_histories.h"
#include "mirror/check.h"
#include "mirror/standby/site_ends.h"

struct barrier {
    struct link_run *run;
    enum barrier_scope scope;
    void (*moved)(void *arg);
    void *arg;
    int64_t passed_ms; /* all moments before it are passed */
    int64_t wanted_ms;
    bool is_busy;
    struct mirror_problem problem;

    struct task task;
    struct site_ends ends;
    int64_t began_ms, asked_ms; /* the round, and its last request to the primary */
    int64_t pause_ms;
    site_end *target; /* owned; those not reached yet. NULL: they are not known yet */
    size_t targets_n;
};

static void ask_markers(void *arg);
static void ask_targets(void *arg);
static void ask_copies(void *arg);

static int64_t now_ms(const struct barrier *b)
{
    return gateway_now_ms(b->run->gateway);
}

static void begin_round(void *arg)
{
    struct barrier *b = arg;
    b->is_busy = b->wanted_ms >= b->passed_ms;
    b->began_ms = now_ms(b);
    if (b->is_busy)
        ask_markers(b);
}

/* After a resync, a log that is longer than the primary's may still end in its surplus. So may one
 * that ends in a term which the primary has never had. */
static bool awaits_truncation(const struct view *v, const site_end *target, const site_end *copy)
{
    const struct view_topic *t = site_end_topic(v, target);
    int64_t resynced_ms = v->site.status.resynced_ms, shared_end;
    if (resynced_ms == 0 || view_checkpoint(v)->state != CHECKPOINT_AWAITED)
        return false;
    if (v->site.copied_version == 0) /* the primary's histories are not known yet */
        return true;
    if (t && copy && target->last_epoch >= 0 && copy->last_epoch > target->last_epoch &&
        view_abandoned_from(t, target->partition, copy->end_offset, copy->last_epoch) <
            copy->end_offset)
        return true;
    return t && copy && copy->end_offset > target->end_offset && copy->last_epoch >= 0 &&
           history_locate(history_until(view_history(t, target->partition), resynced_ms),
                          copy->end_offset, copy->last_epoch, &shared_end) == HISTORY_REWIND;
}

static bool is_reached(const struct barrier *b, const site_end *target)
{
    const struct view_topic *t = site_end_topic(b->run->view, target);
    const site_end *copy = site_ends_find(&b->ends, target);
    if (b->scope == BARRIER_ALL_TOPICS && awaits_truncation(b->run->view, target, copy))
        return false;
    if (target->end_offset == 0 || (t && t->internal && b->scope != BARRIER_ALL_TOPICS))
        return true;
    if (t && barrier_guards_start(t) && b->scope == BARRIER_INDEPENDENT)
        return true;
    if (t && barrier_guards_start(t) && target->start_offset >= target->end_offset)
        return true; /* nothing is left to copy, and emptying the copy waits for a barrier */
    return site_end_is_reached(target, copy);
}

static void on_copies(void *arg)
{
    struct barrier *b = arg;
    size_t kept = 0;
    site_ends_read(&b->ends, &b->task);
    for (size_t i = 0; i < b->targets_n; i++)
        if (!is_reached(b, &b->target[i]))
            b->target[kept++] = b->target[i];
    b->targets_n = kept;
    task_reset(&b->task);
    if (kept > 0) {
        bool are_old = now_ms(b) - b->asked_ms >= SITE_TARGETS_MS;
        task_pause(&b->task, b->pause_ms, are_old ? ask_targets : ask_copies);
        return;
    }
    mem_free(b->target);
    b->target = NULL;
    b->passed_ms = b->began_ms;
    task_pause(&b->task, b->pause_ms, begin_round);
    b->moved(b->arg);
}

static void ask_copies(void *arg)
{
    struct barrier *b = arg;
    task_reset(&b->task);
    site_ends_ask_local(&b->ends, &b->task, b->run);
    task_then(&b->task, on_copies);
}

/* Returns false after it has arranged another attempt. */
static bool read_primary(struct barrier *b)
{
    site_ends_read(&b->ends, &b->task);
    b->problem = b->ends.problem;
    if (b->problem.code)
        task_pause(&b->task, MIRROR_RETRY_MS, b->target ? ask_copies : ask_markers);
    else if (!b->target && b->ends.ending_age_ms >= 0 &&
             b->ends.ending_age_ms >= b->asked_ms - b->began_ms)
        task_pause(&b->task, SITE_AGAIN_MS, ask_markers);
    else
        return true;
    return false;
}

static void on_targets(void *arg)
{
    struct barrier *b = arg;
    if (!read_primary(b))
        return;
    if (b->target) {
        site_ends_lower(b->target, b->targets_n, &b->ends);
    } else {
        b->targets_n = b->ends.n;
        b->target = mem_zalloc(b->targets_n + 1, sizeof *b->target);
        memcpy(b->target, b->ends.end, b->targets_n * sizeof *b->target);
    }
    b->pause_ms = SITE_AGAIN_MS + (int64_t)b->ends.n / MIRROR_PARTITIONS_PER_LINGER_MS;
    ask_copies(b);
}

static void ask_primary(struct barrier *b, enum wire_site_subject subject, task_step *next)
{
    task_reset(&b->task);
    b->asked_ms = now_ms(b);
    site_ends_ask_partner(&b->ends, &b->task, b->run);
    b->ends.request->subject = (int8_t)subject;
    task_then(&b->task, next);
}

static void ask_targets(void *arg)
{
    ask_primary(arg, WIRE_SITE_ENDS, on_targets);
}

static void on_markers(void *arg)
{
    if (read_primary(arg))
        ask_targets(arg);
}

static void ask_markers(void *arg)
{
    ask_primary(arg, WIRE_SITE_COORDINATORS, on_markers);
}

struct barrier *barrier_new(struct link_run *run, enum barrier_scope scope,
                            void (*moved)(void *arg), void *arg)
{
    struct barrier *b = MEM_NEW(struct barrier);
    *b = (struct barrier){.run = run, .scope = scope, .moved = moved, .arg = arg};
    task_init(&b->task, run->gateway, run->source, b);
    return b;
}

void barrier_free(struct barrier *b)
{
    if (!b)
        return;
    task_reset(&b->task);
    mem_free(b->target);
    mem_free(b);
}

bool barrier_has_passed(struct barrier *b, int64_t moment_ms)
{
    if (moment_ms < b->passed_ms)
        return true;
    b->wanted_ms = max_i64(b->wanted_ms, moment_ms);
    if (!b->is_busy)
        task_pause(&b->task, 1, begin_round);
    b->is_busy = true;
    return false;
}

const struct mirror_problem *barrier_problem(const struct barrier *b)
{
    return b->problem.code ? &b->problem : NULL;
}

void barrier_check_invariants(const struct barrier *b)
{
    ASSERT(task_check_invariants(&b->task) == b->is_busy);
    ASSERT(b->is_busy || (!b->target && (b->wanted_ms < b->passed_ms || b->began_ms == 0)));
    ASSERT(b->passed_ms <= b->began_ms && b->began_ms <= now_ms(b));
}
