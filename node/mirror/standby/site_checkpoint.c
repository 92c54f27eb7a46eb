/* Advances a standby's checkpoint (docs/internals/standby.md). The job takes a *sample* of
 * the markers that the site has, and waits for a barrier, after which their transactions are whole.
 * Readers may see them when the next sample is whole too, which has all that they depend on. */
#include "base/mem.h"
#include "base/minmax.h"
#include "mirror/standby/barrier.h"
#include "mirror/standby/checkpoint_pace.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"
#include "mirror/standby/survivors.h"

enum {
    CHECKPOINT_POLL_MS = 100,
    CHECKPOINT_PARTITIONS_PER_MS = 50,        /* the pause between samples grows with their cost */
    CHECKPOINT_SILENCE_MS = 3 * SITE_POLL_MS, /* of the primary; a failover may follow */
    CHECKPOINT_QUIET_MS = 15000,   /* without a newer whole sample; then the last one is due */
    CHECKPOINT_FIRST_MS = 2000,    /* that the copy waits for a complete sample */
    CHECKPOINT_STALL_MS = 10000,   /* of a barrier, after which a full disk takes precedence */
    CHECKPOINT_LEADERS_MS = 10000, /* that a failover waits for partitions without a leader */
    CHECKPOINT_READING_MS = 30000, /* and for leaders that are still reading */
};

/* The reports of all nodes as one. */
struct sample {
    struct arena arena;
    struct checkpoint_report all;
    bool is_complete;
    int64_t taken_ms;
};

struct checkpoint_job {
    struct job job;
    struct barrier *barrier;
    const struct task_reply **reply;
    size_t replies_n;
    /* Owned, or NULL. The samples belong to this version of the site's role and checkpoint. */
    struct sample *awaited; /* it waits for the barrier */
    struct sample *whole;   /* the last one that has passed it */
    struct sample *visible; /* the one before; NULL if `whole` has all that it depends on */
    bool whole_is_closed, is_unstored;
    uint64_t site_version, version;
    int64_t site_since_ms; /* when this node first saw that version of the role */
    struct checkpoint_pace pace;
    bool is_awaited; /* by a reader or a full disk, according to the last reports */
};

bool site_needs_checkpoint(const struct view *v)
{
    return site_copies(&v->site) ||
           (v->site.status.role == SITE_TAKING_OVER && !view_checkpoint_is_decided(v));
}

static int64_t checkpoint_now_ms(const struct checkpoint_job *c)
{
    return gateway_now_ms(c->job.run->gateway);
}

/* ---- Samples ---- */

static void sample_drop(struct sample **s)
{
    if (*s)
        arena_free(&(*s)->arena);
    mem_free(*s);
    *s = NULL;
}

static void forget_samples(struct checkpoint_job *c)
{
    sample_drop(&c->awaited);
    sample_drop(&c->whole);
    sample_drop(&c->visible);
    c->whole_is_closed = c->is_unstored = false;
}

/* Returns a new list with the items of both, and adds more_n to *n. */
static void *join_lists(struct arena *a, const void *list, size_t *n, const void *more,
                        size_t more_n, size_t item_bytes)
{
    uint8_t *both = arena_zalloc(a, *n + more_n + 1, item_bytes);
    if (*n > 0)
        memcpy(both, list, *n * item_bytes);
    if (more_n > 0)
        memcpy(both + *n * item_bytes, more, more_n * item_bytes);
    *n += more_n;
    return both;
}

#define JOIN_LISTS(a, to, from, list, n)                                                           \
    ((to)->list = join_lists(a, (to)->list, &(to)->n, (from)->list, (from)->n, sizeof *(to)->list))

static void sample_add(struct sample *s, const struct checkpoint_report *r)
{
    struct checkpoint_report *all = &s->all;
    all->led_sum += r->led_sum;
    all->is_reading |= r->is_reading;
    all->lacks_space |= r->lacks_space;
    all->has_readers |= r->has_readers;
    all->is_inexact |= r->is_inexact;
    all->has_unexplained_offsets |= r->has_unexplained_offsets;
    JOIN_LISTS(&s->arena, all, r, partition, partitions_n);
    JOIN_LISTS(&s->arena, all, r, producer, producers_n);
    JOIN_LISTS(&s->arena, all, r, part, parts_n);
    JOIN_LISTS(&s->arena, all, r, read, reads_n);
    JOIN_LISTS(&s->arena, all, r, open, opens_n);
    JOIN_LISTS(&s->arena, all, r, ending, endings_n);
    all->producers_n =
        checkpoint_merge_producers((void *)(uintptr_t)all->producer, all->producers_n);
}

static void ask_reports(struct checkpoint_job *c, enum wire_site_subject subject, task_step *next)
{
    struct job *j = &c->job;
    struct wire_site_request *request = site_request(&j->task, j->run, subject);
    request->after_version = (int64_t)j->view->version - 1;
    request->max_wait_ms = SITE_POLL_MS;
    c->reply = TASK_NEW(&j->task, const struct task_reply *, j->view->nodes_n + 1);
    c->replies_n = 0;
    for (size_t i = 0; i < j->view->nodes_n; i++)
        if (!j->view->node[i].fenced)
            c->reply[c->replies_n++] = site_ask_node(&j->task, j->view->node[i].id, request);
    task_then(&j->task, next);
}

/* It is complete if each partition was reported exactly once, by nodes that know the same ones. */
static struct sample *read_reports(struct checkpoint_job *c)
{
    struct sample *s = MEM_NEW(struct sample);
    size_t used_n = 0;
    bool agree = true;
    arena_init(&s->arena, 0);
    s->taken_ms = checkpoint_now_ms(c);
    for (size_t i = 0; i < c->replies_n; i++) {
        const struct wire_site_response *response = c->reply[i]->response;
        struct checkpoint_report r;
        if (!response || response->error_code ||
            (uint64_t)response->catalogue_version < c->job.view->version ||
            !checkpoint_report_unpack(response->page, &c->job.task.arena, &r) ||
            r.version != c->version)
            continue;
        agree &= used_n++ == 0 || r.all_sum == s->all.all_sum;
        s->all.all_sum = r.all_sum;
        sample_add(s, &r);
    }
    c->is_awaited = s->all.has_readers || s->all.lacks_space;
    s->is_complete = used_n > 0 && agree && s->all.led_sum == s->all.all_sum;
    return s;
}

/* Does `later` have no marker of a transaction that `s` lacks? */
static bool sample_covers(const struct sample *s, const struct sample *later)
{
    for (size_t i = 0; i < later->all.producers_n; i++) {
        const struct checkpoint_producer *p = checkpoint_find_producer(
            s->all.producer, s->all.producers_n, later->all.producer[i].id);
        if (!p || p->whole < later->all.producer[i].whole)
            return false;
    }
    return true;
}

/* ---- Storing ---- */

static void on_checkpoint_stored(void *arg)
{
    struct checkpoint_job *c = arg;
    const struct task_reply *reply = c->reply[0];
    if (reply->problem)
        forget_samples(c);
    else
        c->version = reply->catalogue_version;
    c->is_unstored = false;
    job_end_round(&c->job, reply->problem ? CHECKPOINT_POLL_MS : 0);
}

static void store_checkpoint(struct checkpoint_job *c, struct checkpoint_change change)
{
    struct request *r = run_request_of_kind(c->job.run, REQUEST_SITE_CHECKPOINT);
    struct bytes packed = {0};
    change.version = c->version;
    checkpoint_change_pack(&change, &packed);
    r->site.version = c->site_version;
    r->site.data = arena_copy(&r->arena, bytes_slice(&packed));
    bytes_free(&packed);
    c->reply = TASK_NEW(&c->job.task, const struct task_reply *, 1);
    c->reply[0] = task_ask_catalogue(&c->job.task, r);
    task_then(&c->job.task, on_checkpoint_stored);
}

/* `visible` may be NULL. The producers that `whole` lacks have no marker beyond the checkpoint. */
static void store_advance(struct checkpoint_job *c, const struct sample *whole,
                          const struct sample *visible, bool is_exact)
{
    const struct site_checkpoint *old = view_checkpoint(c->job.view);
    size_t n = min_u64(whole->all.producers_n, CHECKPOINT_PRODUCERS_MAX);
    struct checkpoint_producer *list = TASK_NEW(&c->job.task, struct checkpoint_producer, n + 1);
    struct site_checkpoint to = {.is_exact = is_exact && !whole->all.is_inexact &&
                                             n == whole->all.producers_n,
                                 .partition = visible ? visible->all.partition : NULL,
                                 .partitions_n = visible ? visible->all.partitions_n : 0,
                                 .producer = list,
                                 .producers_n = n};
    for (size_t i = 0; i < n; i++) {
        int64_t id = whole->all.producer[i].id;
        const struct checkpoint_producer *stored =
            checkpoint_find_producer(old->producer, old->producers_n, id);
        const struct checkpoint_producer *seen =
            visible ? checkpoint_find_producer(visible->all.producer, visible->all.producers_n, id)
                    : NULL;
        list[i].id = id;
        list[i].visible = max_i64(stored ? stored->visible : 0, seen ? seen->whole : 0);
        list[i].whole = max_i64(max_i64(stored ? stored->whole : 0, list[i].visible),
                                whole->all.producer[i].whole);
    }
    store_checkpoint(c, (struct checkpoint_change){.step = CHECKPOINT_ADVANCE, .to = to});
}

static void store_progress(struct checkpoint_job *c)
{
    const struct sample *visible = c->whole_is_closed ? c->whole : c->visible;
    checkpoint_pace_count(&c->pace, checkpoint_now_ms(c));
    store_advance(c, c->whole, visible, visible || view_checkpoint(c->job.view)->is_exact);
}

/* Makes all that the site has final, without knowing that it is whole. */
static void store_as_it_is(struct checkpoint_job *c, struct sample *s, bool is_exact)
{
    forget_samples(c);
    store_advance(c, s, s, is_exact);
    sample_drop(&s);
}

/* The last step of a switchover waits for the start of the groups' log, which waits for the
 * checkpoint. If the primary is silent, the samples must outlive this node for a failover. */
static bool may_store_progress(const struct checkpoint_job *c)
{
    const struct site_partner *primary = &c->job.run->partner;
    int64_t now_ms = checkpoint_now_ms(c);
    bool is_urgent =
        primary->state.role > SITE_PREPARING || c->job.view->site.status.role == SITE_TAKING_OVER;
    bool is_awaited = c->is_awaited || primary->state.role == SITE_PREPARING ||
                      now_ms - primary->heard_ms >= CHECKPOINT_SILENCE_MS ||
                      (c->whole && now_ms - c->whole->taken_ms >= CHECKPOINT_QUIET_MS);
    return c->is_unstored && (is_urgent || checkpoint_pace_allows(&c->pace, now_ms, is_awaited));
}

/* ---- At a standby ---- */

static void end_checkpoint_round(struct checkpoint_job *c)
{
    if (may_store_progress(c))
        store_progress(c);
    else
        job_end_round(&c->job, CHECKPOINT_POLL_MS +
                                   c->job.view->partitions_n / CHECKPOINT_PARTITIONS_PER_MS);
}

static bool awaited_has_passed(struct checkpoint_job *c)
{
    return c->awaited && barrier_has_passed(c->barrier, c->awaited->taken_ms);
}

static void await_sample(struct checkpoint_job *c, struct sample *s)
{
    c->awaited = s;
    (void)awaited_has_passed(c);
}

/* The logs are empty, or are those that the site has handed over, unless it was upgraded. */
static void on_first_sample(void *arg)
{
    struct checkpoint_job *c = arg;
    struct sample *s = read_reports(c);
    if (s->is_complete) {
        store_as_it_is(c, s, c->job.view->site.status.has_yielded);
        return;
    }
    sample_drop(&s);
    if (checkpoint_now_ms(c) - c->site_since_ms >= CHECKPOINT_FIRST_MS)
        store_checkpoint(c, (struct checkpoint_change){.step = CHECKPOINT_AWAIT});
    else
        job_end_round(&c->job, SITE_AGAIN_MS);
}

static void on_idle_sample(void *arg)
{
    struct checkpoint_job *c = arg;
    struct sample *s = read_reports(c);
    bool has_news = c->is_unstored
                        ? !sample_covers(c->whole, s)
                        : s->all.partitions_n > 0 || !view_checkpoint(c->job.view)->is_exact;
    if (s->is_complete && has_news)
        await_sample(c, s);
    else
        sample_drop(&s);
    end_checkpoint_round(c);
}

/* The awaited sample had passed the barrier before this one was taken. */
static void on_next_sample(void *arg)
{
    struct checkpoint_job *c = arg;
    struct sample *s = read_reports(c);
    if (!s->is_complete) {
        sample_drop(&s);
    } else if (view_checkpoint(c->job.view)->state == CHECKPOINT_AWAITED) {
        store_as_it_is(c, s, false);
        return;
    } else {
        sample_drop(&c->visible);
        c->visible = c->whole;
        c->whole = c->awaited;
        c->awaited = NULL;
        c->whole_is_closed = sample_covers(c->whole, s);
        c->is_unstored = true;
        if (c->whole_is_closed)
            sample_drop(&s);
        else
            await_sample(c, s);
    }
    end_checkpoint_round(c);
}

/* A disk that is full of held records would keep the barrier from ever passing. */
static void on_stalled_sample(void *arg)
{
    struct checkpoint_job *c = arg;
    struct sample *s = read_reports(c);
    if (s->is_complete && s->all.lacks_space) {
        store_as_it_is(c, s, false);
        return;
    }
    sample_drop(&s);
    job_end_round(&c->job, SITE_POLL_MS);
}

/* ---- In a failover ---- */

static void on_failover_reports(void *arg)
{
    struct checkpoint_job *c = arg;
    const struct site_checkpoint *checkpoint = view_checkpoint(c->job.view);
    struct sample *s = read_reports(c);
    int64_t waited_ms = checkpoint_now_ms(c) - c->site_since_ms;
    if (!s->is_complete && survivors_need_all_reports(checkpoint) &&
        waited_ms < (s->all.is_reading ? CHECKPOINT_READING_MS : CHECKPOINT_LEADERS_MS)) {
        job_end_round(&c->job, s->all.is_reading ? 0 : CHECKPOINT_POLL_MS);
    } else {
        struct site_checkpoint to =
            survivors_decide(checkpoint, &s->all, s->is_complete, &s->arena);
        store_checkpoint(c, (struct checkpoint_change){
                                .step = CHECKPOINT_DECIDE, .lists_all = s->is_complete, .to = to});
    }
    sample_drop(&s);
}

/* ---- Rounds ---- */

/* Samples outlive only the changes of the role that leave the logs and the checkpoint alone. */
static void follow_checkpoint_view(struct checkpoint_job *c)
{
    const struct view *v = c->job.view;
    if (view_checkpoint(v)->version != c->version)
        forget_samples(c);
    if (v->site.version != c->site_version || c->site_since_ms == 0)
        c->site_since_ms = checkpoint_now_ms(c);
    c->version = view_checkpoint(v)->version;
    c->site_version = v->site.version;
}

static void checkpoint_round(void *arg)
{
    struct checkpoint_job *c = arg;
    const struct view *v = c->job.view;
    if (v->version < c->version) { /* it lacks what this job has stored */
        job_end_round(&c->job, 1);
        return;
    }
    follow_checkpoint_view(c);
    if (may_store_progress(c))
        store_progress(c);
    else if (v->site.status.role == SITE_TAKING_OVER)
        ask_reports(c, WIRE_SITE_SURVIVORS, on_failover_reports);
    else if (view_checkpoint(v)->state == CHECKPOINT_NONE)
        ask_reports(c, WIRE_SITE_CHECKPOINT, on_first_sample);
    else if (!c->awaited && v->site.copied_version > 0)
        ask_reports(c, WIRE_SITE_CHECKPOINT, on_idle_sample);
    else if (awaited_has_passed(c))
        ask_reports(c, WIRE_SITE_CHECKPOINT, on_next_sample);
    else if (c->awaited && checkpoint_now_ms(c) - c->awaited->taken_ms >= CHECKPOINT_STALL_MS)
        ask_reports(c, WIRE_SITE_CHECKPOINT, on_stalled_sample);
    else
        job_end_round(&c->job, CHECKPOINT_POLL_MS);
}

static void on_checkpoint_barrier(void *job)
{
    job_wake(job);
}

static void close_checkpoint_job(struct job *j)
{
    struct checkpoint_job *c = (struct checkpoint_job *)j;
    barrier_free(c->barrier);
    forget_samples(c);
}

struct job *site_checkpoint_new(struct link_run *run)
{
    struct checkpoint_job *c = job_new(run, sizeof *c, checkpoint_round);
    c->job.close = close_checkpoint_job;
    c->barrier = barrier_new(run, BARRIER_ALL_TOPICS, on_checkpoint_barrier, c);
    c->pace = checkpoint_pace_begin(gateway_now_ms(run->gateway));
    return &c->job;
}
