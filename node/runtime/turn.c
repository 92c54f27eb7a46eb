#include "runtime/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "objectstore/tier/tierstore.h"
#include "runtime/limits.h"
#include "threads/thread.h"

#include <unistd.h>

/* ---- Events ---- */

void runtime_step(struct runtime *rt, struct event *ev)
{
    ev->boot_ms = thread_boot_ms();
    thread_time_at(ev->boot_ms, &ev->time.ms, &ev->time.or_ms);
    /* Sockets and the pool deliver in bursts, which runtime_turn ends. */
    ev->more_follow = rt->owes_tick =
        ev->kind == EVENT_REQUEST || ev->kind == EVENT_JUDGED || ev->kind == EVENT_PEER_RESPONSE;
    uint64_t start_ns = thread_clock_ns();
    broker_step(rt->broker, ev, thread_steady_ms(), &rt->fx);
    uint64_t took_ns = thread_clock_ns() - start_ns;
    if (took_ns > rt->stats.longest_step_ns)
        rt->stats.longest_step_ns = took_ns;
    rt->stats.steps++;
}

/* Takes the reference. Views share their array of nodes until a node changes. */
static void take_view(struct runtime *rt, const struct view *view)
{
    const struct view *before = broker_view(rt->broker);
    bool have_nodes_changed = !before || before->node != view->node;
    runtime_step(rt, &(struct event){.kind = EVENT_VIEW, .view = view});
    if (have_nodes_changed)
        net_check_node_keys(rt->net);
}

static void give_report(struct runtime *rt, const struct inbox_message *m)
{
    void (*call)(void *arg, const struct report *r) =
        (void (*)(void *, const struct report *))(uintptr_t)m->id;
    struct report report = {0};
    arena_reset(&rt->arena);
    broker_report(rt->broker, thread_time_ms(), &rt->arena, &report);
    call(m->p, &report);
}

static void give_metrics(struct runtime *rt, const struct inbox_message *m)
{
    struct metric_set set = {0};
    runtime_write_metrics(rt, &set);
    ((runtime_metrics_call *)(uintptr_t)m->id)(m->p, &set);
}

static void give_broker(struct broker *b, const struct inbox_message *m)
{
    ((void (*)(void *, struct broker *))(uintptr_t)m->id)(m->p, b);
}

static void begin_delete(struct runtime *rt, struct group_delete *d)
{
    struct event ev = {.kind = d->is_reset ? EVENT_RESET : EVENT_GROUP_DELETE,
                       .id = ++rt->deletes_n,
                       .group = bytes_slice(&d->group),
                       .unused = d->unused,
                       .deletion = d->deletion};
    d->id = ev.id;
    d->next = rt->deletes;
    rt->deletes = d;
    runtime_step(rt, &ev);
}

static void end_delete(struct runtime *rt, const struct effect *fx)
{
    struct group_delete **at = &rt->deletes, *d;
    while ((d = *at) && d->id != fx->id)
        at = &d->next;
    if (!d)
        return;
    *at = d->next;
    d->done(d->arg, fx->error, d->unused);
    group_delete_free(d);
}

static void on_grace_end(uv_timer_t *t)
{
    uv_stop(t->loop);
}

static void begin_stop(struct runtime *rt, uint64_t grace_ms)
{
    rt->stopping = true;
    net_stop_listening(rt->net);
    net_halt(rt->net);
    runtime_step(rt, &(struct event){.kind = EVENT_STOP});
    uv_timer_start(&rt->grace, on_grace_end, grace_ms, 0);
}

/* What came after the thread had ended. */
static void discard(const struct inbox_message *m)
{
    switch ((enum message_kind)m->kind) {
    case MESSAGE_JUDGED:
        admit_job_free(m->p);
        break;
    case MESSAGE_WORKED:
        ((struct work *)m->p)->free(m->p);
        break;
    case MESSAGE_TIER_DONE:
        tier_op_free(m->p);
        break;
    case MESSAGE_VIEW:
        view_unref(m->p);
        break;
    case MESSAGE_CALL:
        give_broker(NULL, m);
        break;
    case MESSAGE_GROUP_DELETE:
        group_delete_free(m->p);
        break;
    case MESSAGE_ANSWER:
        result_free(m->p);
        mem_free(m->p);
        break;
    default:
        break;
    }
}

static void note_health(struct runtime *rt)
{
    struct store_spared spared;
    broker_spared(rt->broker, &spared);
    atomic_store(&rt->spared_replicas, spared.replicas);
    atomic_store(&rt->spared_bytes, spared.bytes);
    atomic_store(&rt->spared_until_ms, spared.until_ms);
    pthread_mutex_lock(&rt->damage_lock);
    broker_damage(rt->broker, &rt->damage, &rt->damage_alarms);
    broker_health(rt->broker, &rt->broker_health, &rt->broker_alarms);
    pthread_mutex_unlock(&rt->damage_lock);
    atomic_store(&rt->full, broker_is_full(rt->broker));
}

static void take_judged(struct runtime *rt, struct admit_job *job)
{
    struct event ev = {.kind = EVENT_JUDGED, .id = job->id, .job = job};
    pool_note_judged(rt->pool, job);
    if (job->error) /* a batch that was worth the work costs nothing */
        net_charge(rt->net, job->conn_id, job->took_ns, job->batch.n, job->signed_n);
    runtime_step(rt, &ev);
}

void runtime_receive(void *arg, const struct inbox_message *m)
{
    struct runtime *rt = arg;
    if (rt->ended) {
        discard(m);
        return;
    }
    struct event ev = {.id = m->id, .status = m->status};
    switch ((enum message_kind)m->kind) {
    case MESSAGE_DISK_DONE:
        MEM_ROOM(rt->result, rt->results_n, rt->results_cap, 32);
        rt->result[rt->results_n++] = (struct disk_result){m->id, m->status};
        if (m->id == rt->last_lent_id)
            rt->last_lent_id = 0;
        return;
    case MESSAGE_JUDGED:
        rt->judges_under_way--;
        take_judged(rt, m->p);
        return;
    case MESSAGE_WORKED:
        ev.kind = EVENT_WORKED;
        ev.work = m->p;
        break;
    case MESSAGE_READ_DONE:
        ev.kind = EVENT_READ_DONE;
        break;
    case MESSAGE_TIER_DONE:
        ev.kind = EVENT_TIER_DONE;
        ev.tier_op = m->p;
        break;
    case MESSAGE_VIEW:
        take_view(rt, m->p);
        return;
    case MESSAGE_ANSWER:
        rt->asks_under_way--;
        ev.kind = EVENT_CATALOGUE;
        ev.result = m->p;
        break;
    case MESSAGE_LEASE:
        ev.kind = EVENT_LEASE;
        ev.lease_until_ms = (int64_t)m->id;
        break;
    case MESSAGE_EPOCH:
    case MESSAGE_ISOLATION:
        ev.kind = m->kind == MESSAGE_EPOCH ? EVENT_EPOCH : EVENT_ISOLATION;
        break;
    case MESSAGE_PING:
        note_health(rt);
        atomic_store(&rt->ping_sent_ns, 0);
        return;
    case MESSAGE_WARMED:
        net_warmed(rt->net, m->id);
        return;
    case MESSAGE_REPORT:
        give_report(rt, m);
        return;
    case MESSAGE_METRICS:
        give_metrics(rt, m);
        return;
    case MESSAGE_CALL:
        give_broker(rt->broker, m);
        return;
    case MESSAGE_GROUP_DELETE:
        begin_delete(rt, m->p);
        return;
    case MESSAGE_BUDGET:
        net_budget_returned(rt->net);
        return;
    case MESSAGE_STOP:
        begin_stop(rt, m->id);
        return;
    }
    runtime_step(rt, &ev);
}

/* ---- Effects ---- */

static void do_send(struct runtime *rt, struct effect *fx)
{
    net_send(rt->net, fx->conn, fx->part, fx->parts_n);
    for (size_t i = 0; i < fx->parts_n; i++)
        fx->part[i].buf = NULL; /* taken */
}

static void do_disk(struct runtime *rt)
{
    for (size_t i = 0; i < rt->fx.n; i++) {
        struct effect *fx = &rt->fx.effect[i];
        if (fx->kind != EFFECT_DISK)
            continue;
        struct disk_batch *b = &rt->batch[fx->op.queue];
        MEM_ROOM(b->op, b->n, b->cap, 32);
        b->op[b->n++] = fx->op;
        b->has_punch |= fx->op.kind == DISK_PUNCH;
        fx->op.part = NULL; /* taken */
        fx->op.parts_n = 0;
        rt->disk_under_way++;
    }
    runtime_lend_writes(rt);
    for (int q = 0; q < DISK_QUEUES_N; q++) /* the journal first: the rest runs beside it */
        if (rt->batch[q].n && !rt->batch[q].has_punch)
            runtime_submit(rt, (enum disk_queue)q);
}

/* A punch, and with it the rest of its queue, waits until no thread can send its range any more.
 * Otherwise a consumer would receive zeros. Other batches have waited for writes that were lent. */
static void submit_held(struct runtime *rt)
{
    for (int q = 0; q < DISK_QUEUES_N; q++)
        if (rt->batch[q].n && (!rt->batch[q].has_punch || net_readers_closed(rt->net)))
            runtime_submit(rt, (enum disk_queue)q);
}

/* If the thread for uploads or lookups cannot start, they share that of compaction. */
static void do_work(struct runtime *rt, struct work *work)
{
    if (!work->disk) {
        pool_push_work(rt->pool, work);
        return;
    }
    struct compaction_thread **own = work->is_lookup ? &rt->lookups : &rt->uploads;
    struct compaction_thread_config config = {
        rt->config.root, &rt->watch, &rt->inbox, MESSAGE_WORKED,
        work->is_lookup ? DISK_WORK_LOOKUPS : DISK_WORK_UPLOADS};
    bool is_urgent = work->uploads || work->is_lookup;
    if (is_urgent && !*own)
        (void)compaction_thread_start(own, &config, NULL);
    compaction_thread_push(is_urgent && *own ? *own : rt->slow, work);
}

static void on_tier_done(void *arg, struct tier_op *op)
{
    struct runtime *rt = arg;
    inbox_send(&rt->inbox, MESSAGE_TIER_DONE, op->id, op);
}

static void do_tier(struct runtime *rt, struct effect *fx)
{
    ASSERT(rt->tier_store != NULL);
    tierstore_submit(rt->tier_store, fx->tier_op, on_tier_done, rt);
    fx->tier_op = NULL; /* taken */
}

static void execute(struct runtime *rt, struct effect *fx)
{
    const struct runtime_hooks *hooks = &rt->config.hooks;
    switch (fx->kind) {
    case EFFECT_SEND:
        do_send(rt, fx);
        break;
    case EFFECT_CLOSE:
        if (fx->at_once)
            net_refuse(rt->net, fx->conn);
        else
            net_close(rt->net, fx->conn, fx->message);
        break;
    case EFFECT_DISK: /* taken by do_disk */
        if (fx->op.kind == DISK_PUNCH)
            net_close_readers(rt->net, fx->op.path, fx->op.offset);
        break;
    case EFFECT_JUDGE:
        rt->judges_under_way++;
        pool_push(rt->pool, fx->job);
        fx->job = NULL;
        break;
    case EFFECT_WORK:
        do_work(rt, fx->work);
        fx->work = NULL;
        break;
    case EFFECT_ADMIT:
        net_admit(rt->net, fx->conn);
        break;
    case EFFECT_CATALOGUE:
        rt->asks_under_way++;
        hooks->catalogue(hooks->arg, fx->request);
        fx->request = NULL;
        break;
    case EFFECT_READ:
        reader_push(rt->reader, MESSAGE_READ_DONE, fx->read_id, &fx->range, fx->read_first, 0);
        break;
    case EFFECT_REJECTION:
        hooks->rejection(hooks->arg, &fx->rejection);
        break;
    case EFFECT_TRACE_NOTE:
        if (hooks->note)
            hooks->note(hooks->arg, fx->note);
        break;
    case EFFECT_SPAN:
        hooks->span(hooks->arg, fx->span);
        break;
    case EFFECT_VIEW_ENFORCED:
        hooks->enforced(hooks->arg, fx->version);
        break;
    case EFFECT_GROUP_DONE:
        end_delete(rt, fx);
        break;
    case EFFECT_FATAL:
        hooks->fatal(hooks->arg, fx->message);
        break;
    case EFFECT_PEER_SEND:
        net_peer_send(rt->net, fx->node, fx->host, fx->port, fx->part, fx->parts_n, !fx->no_answer);
        for (size_t i = 0; i < fx->parts_n; i++)
            fx->part[i].buf = NULL; /* taken */
        break;
    case EFFECT_PEER_CLOSE:
        net_peer_close(rt->net, fx->node, fx->message);
        break;
    case EFFECT_RESUME:
        net_resume(rt->net, fx->conn);
        break;
    case EFFECT_TIER:
        do_tier(rt, fx);
        break;
    }
}

static void on_tick(uv_timer_t *t)
{
    struct runtime *rt = t->data;
    rt->tick_armed = false;
    struct event ev = {.kind = EVENT_TICK};
    runtime_step(rt, &ev);
}

static void arm_tick(struct runtime *rt)
{
    int64_t at_ms = broker_deadline_ms(rt->broker);
    if (rt->tick_armed && at_ms == rt->tick_at_ms)
        return;
    int64_t now_ms = thread_steady_ms();
    /* At most a second ahead, because what goes by the time of the day is looked at with the tick;
     * and never at once, so that a deadline that cannot be met yet does not spin. */
    int64_t wait_ms = at_ms - now_ms > TICK_MOST_MS ? TICK_MOST_MS : at_ms - now_ms;
    wait_ms = wait_ms < TICK_LEAST_MS ? TICK_LEAST_MS : wait_ms;
    rt->tick_armed = true;
    rt->tick_at_ms = at_ms;
    uv_update_time(&rt->loop);
    uv_timer_start(&rt->tick, on_tick, (uint64_t)wait_ms, 0);
}

bool runtime_quiet(const struct runtime *rt)
{
    return !rt->disk_under_way && !rt->judges_under_way && !rt->asks_under_way &&
           net_drained(rt->net);
}

static void on_more(uv_idle_t *h)
{
    (void)h; /* prepare and check do the work */
}

static void set_more(struct runtime *rt, bool more)
{
    if (more == rt->more_active)
        return;
    rt->more_active = more;
    if (more)
        uv_idle_start(&rt->more, on_more);
    else
        uv_idle_stop(&rt->more);
}

static void execute_all(struct runtime *rt)
{
    struct admit_job *judged[ROUND_JUDGED_MAX];
    size_t judged_n = 0;
    do_disk(rt);
    for (size_t i = 0; i < rt->fx.n; i++) {
        struct effect *fx = &rt->fx.effect[i];
        if (fx->kind == EFFECT_JUDGE && judged_n < ROUND_JUDGED_MAX &&
            pool_judge_here(rt->pool, fx->job)) {
            judged[judged_n++] = fx->job;
            fx->job = NULL;
        } else {
            execute(rt, fx);
        }
    }
    effects_clear(&rt->fx);
    for (size_t i = 0; i < judged_n; i++) /* they share one write to the journal */
        take_judged(rt, judged[i]);
}

/* Ends a burst of events, with the results of the disk if there are any. */
static void end_burst(struct runtime *rt)
{
    size_t n = rt->results_n;
    if (n) {
        rt->results_n = 0;
        rt->disk_under_way -= n;
        runtime_step(rt, &(struct event){.kind = EVENT_DISK_DONE,
                                         .id = rt->result[0].id,
                                         .status = rt->result[0].status,
                                         .later = rt->result + 1,
                                         .later_n = n - 1});
    } else if (rt->owes_tick) {
        runtime_step(rt, &(struct event){.kind = EVENT_TICK});
    }
}

/* A few rounds, then the world has its turn again. */
void runtime_turn(struct runtime *rt, bool looked)
{
    uint64_t start_ns = thread_clock_ns();
    bool worked = false, more = true;
    for (int round = 0; more && round < TURN_ROUNDS_MAX; round++) {
        worked |= rt->fx.n > 0;
        if (rt->fx.n)
            execute_all(rt);
        end_burst(rt);
        worked |= rt->fx.n > 0;
        if (rt->fx.n)
            execute_all(rt);
        more = net_turn(rt->net, looked && !round);
        more |= rt->fx.n > 0 || rt->owes_tick;
    }
    submit_held(rt);
    more = net_flush(rt->net) || more || net_has_waiting(rt->net);
    if (!more)
        broker_idle(rt->broker);
    if (worked) {
        rt->stats.turns++;
        histogram_add(&rt->stats.turn, thread_clock_ns() - start_ns);
    }
    set_more(rt, more);
    atomic_store_explicit(&rt->watch.pressed, rt->stopping || broker_is_pressed(rt->broker),
                          memory_order_relaxed);
    if (!looked) /* otherwise another turn precedes the next poll */
        arm_tick(rt);
    if (rt->stopping && !more && runtime_quiet(rt))
        uv_stop(&rt->loop);
}
