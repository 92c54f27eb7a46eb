/* Schedules surveys and repairs of damage. At most one survey and one repair run at a time. An
 * *attempt* goes through the damaged segments of a replica, with one job for each. */
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/erasure/erase_arrival.h"
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/role.h"

#include "base/backoff.h"
#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"

struct repair_work {
    struct work work;
    struct topic_id topic;
    int32_t index;
    struct survey *survey; /* owned; either this or repair is set */
    struct repair *repair;
    const struct view *view; /* owned reference, if the repair removes erased records */
};

struct repairs *repairs_new(void)
{
    struct repairs *r = MEM_NEW(struct repairs);
    r->wake_ms = INT64_MAX;
    return r;
}

static void job_free(struct repairs *r)
{
    if (!r->job)
        return;
    repair_free(r->job->repair);
    mem_free(r->job->gap);
    mem_free(r->job);
    r->job = NULL;
}

void repairs_free(struct repairs *r)
{
    job_free(r);
    damage_notes_free(r);
    bytes_free(&r->offer.batches);
    mem_free(r);
}

static void wake_at(struct repairs *r, int64_t ms)
{
    r->wake_ms = ms < r->wake_ms ? ms : r->wake_ms;
}

/* ---- disk work ---- */

static void work_run(struct work *work)
{
    struct repair_work *w = (struct repair_work *)work;
    if (w->survey)
        survey_step(w->survey, work->disk);
    else
        repair_step(w->repair, work->disk);
}

static void work_free(struct work *work)
{
    struct repair_work *w = (struct repair_work *)work;
    if (w->survey)
        survey_free(w->survey);
    repair_free(w->repair);
    view_unref(w->view);
    mem_free(w);
}

static void work_push(struct broker *b, struct repair_work *w)
{
    ASSERT(!w->survey != !w->repair);
    w->work = (struct work){.run = work_run,
                            .done = repair_worked,
                            .free = work_free,
                            .disk = b->disk,
                            .overwrites = w->repair && repair_overwrites(w->repair)};
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

static struct repair_work *work_new(const struct partition *p)
{
    struct repair_work *w = MEM_NEW(struct repair_work);
    w->topic = p->topic->id;
    w->index = p->index;
    return w;
}

/* ---- surveys ---- */

static int64_t shown_first(const struct partition *p, const struct plog_damage *d)
{
    int64_t start = plog_start_offset(p->log);
    return d->first > start ? d->first : start;
}

static void survey_begin(struct broker *b, struct partition *p)
{
    ASSERT(!b->partitions.repairs->surveying);
    struct survey *v = plog_survey_begin(p->log, repair_step_bytes(b));
    if (!v)
        return;
    struct repair_work *w = work_new(p);
    w->survey = v;
    b->partitions.repairs->surveying = true;
    work_push(b, w);
}

static void announce_found(struct broker *b, struct partition *p)
{
    struct offset_list found = {0};
    for (const struct plog_damage *d = plog_damage_from(p->log, 0); d;
         d = plog_damage_from(p->log, d->next)) {
        struct damage_marks marks = d->marks;
        if (marks.announced)
            continue;
        marks.announced = true;
        plog_damage_mark(p->log, d->first, marks);
        offset_list_add(&found, shown_first(p, d), d->next);
    }
    if (!found.n)
        return;
    b->partitions.repairs->found += found.n;
    p->repair.found_ms = b->now_ms;
    p->repair.again_ms = p->repair.at = p->repair.attempts = 0;
    damage_tell(b, p, DAMAGE_EVENT_FOUND, &found, -1);
}

static void survey_worked(struct broker *b, struct repair_work *w)
{
    ASSERT(b->partitions.repairs->surveying);
    struct partition *p = repair_partition(b, &w->topic, w->index);
    struct err err = {0};
    int code = store_survey_stepped(b->store, w->survey, &err);
    if (code == 1) {
        work_push(b, w);
        return;
    }
    work_free(&w->work);
    b->partitions.repairs->surveying = false;
    if (code) {
        b->partitions.repairs->survey_again_ms = b->now_ms + BROKER_REPAIR_AGAIN_MOST_MS;
        log_event(LOG_ERROR, "broker", "a segment cannot be examined", LOG_T("why", err.msg));
    } else if (p) {
        announce_found(b, p);
        /* Damage below the log start is not announced, but can have hidden signatures. */
        if (!plog_has_damage(p->log) && p->replay_blind_until_ms > b->early_ms) {
            p->repair.found_ms = b->now_ms;
            /* The reload can raise the next suspicion. */
            b->partitions.repairs->survey_again_ms = b->now_ms + BROKER_REPAIR_AGAIN_MS;
        }
        fetch_repaired(b, p);
    }
}

/* ---- finishing a job ---- */

static void attempt_end(struct broker *b, struct partition *p)
{
    struct partition_repair *state = &p->repair;
    int64_t wait_ms = BROKER_REPAIR_LOST_MS;
    for (const struct plog_damage *d = plog_damage_from(p->log, 0); d;
         d = plog_damage_from(p->log, d->next))
        if (d->marks.state != DAMAGE_LOST || d->marks.skip)
            wait_ms = backoff_after_ms((int64_t)state->attempts + 1, BROKER_REPAIR_AGAIN_MS,
                                       BROKER_REPAIR_AGAIN_MOST_MS);
    state->attempts++;
    state->again_ms = b->now_ms + wait_ms;
    state->at = 0;
    state->rechecked = false;
}

/* A range is marked lost only if all of it is lost. `failed`: the gathered copies could not be
 * written. */
static void mark_ranges(struct broker *b, const struct repair_job *job, struct partition *p,
                        bool failed)
{
    struct offset_list lost = {0};
    size_t i = 0;
    for (const struct plog_damage *d = plog_damage_from(p->log, job->from);
         d && d->first < job->end; d = plog_damage_from(p->log, d->next)) {
        struct damage_marks marks = d->marks;
        while (i < job->gaps_n && job->gap[i].next <= d->first)
            i++;
        const struct repair_gap *gap = i < job->gaps_n ? &job->gap[i] : NULL;
        if (gap && gap->first <= d->first && d->next <= gap->next &&
            (marks.state == DAMAGE_LOST || !plog_is_suspect(p->log, d->first)))
            marks.state = gap->state;
        else if (failed || (gap && gap->first < d->next))
            marks.state = DAMAGE_WAITING;
        if (marks.state == DAMAGE_LOST && !marks.announced_lost && d->next > repair_tiered_end(p))
            offset_list_add(&lost, max_i64(shown_first(p, d), repair_tiered_end(p)), d->next);
        marks.announced_lost |= marks.state == DAMAGE_LOST;
        plog_damage_mark(p->log, d->first, marks);
    }
    damage_tell(b, p, DAMAGE_EVENT_LOST, &lost, -1);
}

/* `placed`: the gathered copies are now in the log. */
static void job_end(struct broker *b, struct partition *p, bool placed, bool failed)
{
    ASSERT(b->partitions.repairs->job && !(placed && failed));
    struct repairs *r = b->partitions.repairs;
    const struct repair_job *job = r->job;
    struct partition_repair *state = &p->repair;
    if (placed) {
        r->repaired += job->copied.n;
        r->skipped += job->skipped.n;
        r->skipped_offsets += (uint64_t)job->skipped.offsets;
        damage_tell(b, p, DAMAGE_EVENT_REPAIRED, &job->copied, job->source);
        damage_tell(b, p, DAMAGE_EVENT_SKIPPED, &job->skipped, -1);
        state->attempts = 0;
        erase_repaired(b, p);
    }
    mark_ranges(b, job, p, failed);
    /* A replica that is in sync without these offsets shows that they were never committed. */
    if (job->gaps_n && job->lacking >= 0)
        damage_hand_over(b, p, job->lacking);
    if (job->adopts && placed && state->adopt_at == job->from) {
        state->adopt_at = job->at;
    } else if (job->adopts) {
        state->adopt_until = 0;
        attempt_end(b, p);
    } else {
        state->at = placed && job->at < job->end ? job->at : job->end;
        state->adopt_until = job->gaps_n ? state->adopt_until : 0;
    }
    if (job->adopts && state->adopt_until && state->adopt_at >= state->adopt_until) {
        struct offset_list all = {0};
        offset_list_add(&all, plog_start_offset(p->log), state->adopt_until);
        damage_tell(b, p, DAMAGE_EVENT_REPAIRED, &all, job->source);
        r->repaired++;
        state->adopt_until = state->at = 0;
    }
    job_free(r);
    fetch_repaired(b, p);
}

static void job_worked(struct broker *b, struct repair_work *w)
{
    struct partition *p = repair_partition(b, &w->topic, w->index);
    struct err err = {0};
    enum repair_outcome outcome = store_repair_stepped(b->store, w->repair, &b->ops, &err);
    if (outcome == REPAIR_GOES_ON) {
        work_push(b, w);
        return;
    }
    if (p && outcome == REPAIR_FAILED) {
        log_event(LOG_ERROR, "broker", "a repair has failed, and is tried again later",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
        p->repair.why = "the repaired records cannot be written; see this node's log";
        p->repair.no_overwrite = repair_overwrites(w->repair);
    }
    work_free(&w->work);
    if (p)
        job_end(b, p, outcome == REPAIR_DONE, outcome != REPAIR_DONE);
    else
        job_free(b->partitions.repairs);
}

void repair_worked(struct broker *b, struct work *work)
{
    struct repair_work *w = (struct repair_work *)work;
    (w->survey ? survey_worked : job_worked)(b, w);
    wake_at(b->partitions.repairs, b->now_ms);
}

/* ---- running a job ---- */

static void job_place(struct broker *b, struct repair_job *job, struct partition *p)
{
    ASSERT(job->repair && !peer_call_is_pending(&job->call));
    struct err err = {0};
    job->plan.room_bytes = b->free_bytes < 0 ? UINT64_MAX : (uint64_t)b->free_bytes / 2;
    const struct view *view =
        erase_guard_repair(b, p, job->repair, &job->plan, job->from, job->end);
    int code = store_repair_plan(b->store, job->repair, &job->plan, &err);
    if (code)
        view_unref(view);
    if (code == ERR_UNAVAILABLE) {
        wake_at(b->partitions.repairs, b->now_ms + BROKER_REPAIR_POLL_MS);
        return;
    }
    if (code) {
        if (code == ERR_LIMIT)
            p->repair.why = "the disk has no room for a repaired copy of the segment";
        job_end(b, p, false, true);
        return;
    }
    /* A restart continues from the saved producer state, and must not need a marker that the
     * copy lacks. */
    if (!repair_overwrites(job->repair) && p->noted_offset < job->end)
        rebuild_note(b, p);
    struct repair_work *w = work_new(p);
    w->repair = job->repair;
    w->view = view;
    job->repair = NULL;
    work_push(b, w);
}

static void job_continue(struct broker *b)
{
    struct repairs *r = b->partitions.repairs;
    struct repair_job *job = r->job;
    if (!job || !job->repair)
        return;
    struct partition *p = repair_partition(b, &job->topic, job->index);
    if (!p) {
        peer_call_cancel(b, &job->call);
        job_free(r);
        return;
    }
    gather_continue(b, job, p);
    if (peer_call_is_pending(&job->call))
        return;
    if (repair_added_bytes(job->repair))
        job_place(b, job, p);
    else
        job_end(b, p, false, false);
}

/* Remaining damage is examined again before each attempt, because the file may have been
 * restored or the read error transient. Ranges are checked one at a time, because two suspect
 * ranges in a segment would also block the intact records between them. If a range has healed,
 * the next is checked immediately. */
static void recheck(struct partition *p)
{
    struct partition_repair *state = &p->repair;
    bool healed = state->recheck_next && !repair_blocks(p, state->recheck_next - 1);
    if (state->rechecked && !healed)
        return;
    state->rechecked = true;
    const struct plog_damage *d = plog_damage_from(p->log, state->recheck_next);
    d = d ? d : plog_damage_from(p->log, 0);
    state->recheck_next = d ? d->next : 0;
    if (d && d->marks.state != DAMAGE_FOUND &&
        (d->end - d->position <= BROKER_REPAIR_MEMORY_BYTES || !state->attempts))
        plog_suspect(p->log, d->first, d->next);
}

static void job_answered(struct broker *b, struct peer_call *call, int16_t error,
                         struct slice payload)
{
    struct repair_job *job = OWNER_OF(call, struct repair_job, call);
    struct partition *p = repair_partition(b, &job->topic, job->index);
    struct copy_response response;
    if (p)
        gather_take(b, job, p, repair_peer_decode(error, payload, &response) ? &response : NULL);
    wake_at(b->partitions.repairs, b->now_ms);
}

static void job_begin(struct broker *b, struct partition *p)
{
    ASSERT(!b->partitions.repairs->job);
    struct partition_repair *state = &p->repair;
    recheck(p);
    const struct plog_damage *d = plog_damage_from(p->log, state->at);
    int64_t start = plog_start_offset(p->log), end;
    bool adopts = state->adopt_until > start && state->adopt_until <= plog_stable_offset(p->log);
    if (!adopts && !d) {
        attempt_end(b, p);
        return;
    }
    int64_t at = adopts ? state->adopt_at : d->first;
    if (adopts && at <= start)
        at = state->adopt_at = plog_first_offset(p->log);
    struct repair *repair = plog_repair_begin(p->log, at, &end);
    if (!repair) {
        state->again_ms = b->now_ms + BROKER_REPAIR_POLL_MS;
        return;
    }
    struct repair_job *job = b->partitions.repairs->job = MEM_NEW(struct repair_job);
    *job = (struct repair_job){.topic = p->topic->id,
                               .index = p->index,
                               .repair = repair,
                               .from = at,
                               .end = end,
                               .plan = {.may_overwrite = !p->topic->view->compaction.on &&
                                                         !state->no_overwrite && !adopts &&
                                                         plog_cleaned_offset(p->log) == 0,
                                        .cleaned = plog_cleaned_offset(p->log),
                                        .purged = plog_purged_offset(p->log),
                                        .step_bytes = repair_step_bytes(b)},
                               .at = at,
                               .until = !adopts                    ? at
                                        : state->adopt_until < end ? state->adopt_until
                                                                   : end,
                               .adopts = adopts,
                               .call = {.done = job_answered},
                               .source = -1,
                               .lacking = -1};
    state->why = "another replica is not ready to provide them";
}

/* ---- scheduling ---- */

static bool waits_for_copies(const struct partition *p)
{
    const struct plog_damage *d = plog_damage_from(p->log, 0);
    while (d && d->marks.state == DAMAGE_LOST)
        d = plog_damage_from(p->log, d->next);
    return d || plog_has_suspicion(p->log);
}

/* Reloads producer state and signatures from the log, after which the replica may lead. Only
 * stable records can be read. */
static void complete(struct broker *b, struct partition *p)
{
    ASSERT(p->incomplete);
    if (waits_for_copies(p))
        return;
    if (plog_stable_offset(p->log) < plog_end_offset(p->log)) {
        if (p->fetcher && !p->barred)
            fetcher_bar(b, p);
        b->partitions.repairs->awaits_stable = true;
        return;
    }
    rebuild_producers(b, p);
    if (!p->incomplete)
        role_apply(b, p);
}

/* State that was loaded without the lost records is wrong once they are restored. A leader
 * resigns until it has read them, but first waits for any pending ISR change, which it must not
 * forget. */
static void reopen_gap(struct broker *b, struct partition *p)
{
    ASSERT(!p->incomplete);
    if (p->lead && !replica_leader_is_settled(p->lead)) {
        wake_at(b->partitions.repairs, b->now_ms + BROKER_REPAIR_AGAIN_MS);
        return;
    }
    rebuild_mark_incomplete(p);
    role_apply(b, p);
}

/* The partition is offline while an incomplete replica is its leader, regardless of the repair.
 * Offers the leadership to the other in-sync replicas in turn. */
static void give_way(struct broker *b, struct partition *p)
{
    const struct view_partition *v = p->view;
    if (v->leader == b->config.node_id && v->isr_n > 1) {
        int64_t i = b->now_ms / BROKER_HAND_OVER_MS % (v->isr_n - 1);
        damage_hand_over(b, p, v->isr[v->isr[i] == v->leader ? v->isr_n - 1 : i]);
    }
    int64_t next_ms = p->repair.hand_over_ms;
    wake_at(b->partitions.repairs, next_ms > b->now_ms ? next_ms : b->now_ms + BROKER_HAND_OVER_MS);
}

/* Returns true if the replica has known or suspected damage. */
static bool look_at(struct broker *b, struct partition *p)
{
    struct repairs *r = b->partitions.repairs;
    if (!p->incomplete && rebuild_gap_closed(p))
        reopen_gap(b, p);
    if (p->incomplete)
        complete(b, p);
    if (p->incomplete)
        give_way(b, p);
    if (!plog_has_damage(p->log)) {
        if (p->repair.found_ms && p->replay_blind_until_ms > b->early_ms)
            rebuild_replay_again(b, p);
        /* Another replica's repair may be waiting for this one to compact. */
        if (p->repair.found_ms)
            cleaner_retry_now(b, p);
        p->repair = (struct partition_repair){.hand_over_ms = p->repair.hand_over_ms};
        return false;
    }
    if (r->surveying || !plog_has_suspicion(p->log))
        return true;
    if (b->now_ms >= r->survey_again_ms)
        survey_begin(b, p);
    else
        wake_at(r, r->survey_again_ms);
    return true;
}

/* Returns the replica whose attempt is most overdue, or NULL if none has a damaged range. */
static struct partition *look_at_all(struct broker *b)
{
    struct partition *next = NULL;
    b->partitions.repairs->any = b->partitions.repairs->awaits_stable = false;
    for (struct plog *log = store_next(b->store, NULL); log; log = store_next(b->store, log)) {
        struct partition *p = plog_user(log);
        if (!p && plog_has_damage(log)) /* a later view may know its topic */
            wake_at(b->partitions.repairs, b->now_ms + BROKER_REPAIR_AGAIN_MOST_MS);
        if (!p || !look_at(b, p))
            continue;
        b->partitions.repairs->any = true;
        if (plog_damage_from(log, 0) && (!next || p->repair.again_ms < next->repair.again_ms))
            next = p;
    }
    if (!b->partitions.repairs->any)
        bytes_free(&b->partitions.repairs->offer.batches);
    return next;
}

void repair_notice(struct broker *b)
{
    if (b->view && store_take_suspicion(b->store))
        wake_at(b->partitions.repairs, b->now_ms);
}

void repair_step_all(struct broker *b)
{
    struct repairs *r = b->partitions.repairs;
    repair_notice(b);
    if ((b->now_ms >= r->wake_ms || r->awaits_stable) && !b->failed) {
        r->wake_ms = INT64_MAX;
        job_continue(b);
        struct partition *next = look_at_all(b);
        if (next && !r->job && b->now_ms >= next->repair.again_ms) {
            job_begin(b, next);
            job_continue(b);
            wake_at(r, b->now_ms);
        } else if (next && !r->job) {
            wake_at(r, next->repair.again_ms);
        }
    }
    damage_notes_send(b);
}

int64_t repair_deadline_ms(const struct broker *b)
{
    int64_t notes_ms = damage_notes_deadline_ms(b);
    return notes_ms < b->partitions.repairs->wake_ms ? notes_ms : b->partitions.repairs->wake_ms;
}
