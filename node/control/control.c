/* The control thread: its lifecycle, its messages from other threads, and its event loop. Every
 * event becomes a step of the core, whose effects are executed before the loop waits again. */
#include "control/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "control/audit_copies.h"
#include "threads/log_output.h"

/* ---- Status for other threads ---- */

void control_facts(struct control *c, struct control_facts *out)
{
    pthread_mutex_lock(&c->lock);
    *out = c->shown;
    pthread_mutex_unlock(&c->lock);
}

int32_t control_controller(struct control *c)
{
    pthread_mutex_lock(&c->lock);
    int32_t node = c->shown.controller;
    pthread_mutex_unlock(&c->lock);
    return node;
}

/* ---- Calls that read the catalogue ---- */

/* Calls wait while a change is being applied, so that none sees a partial change. */
static void make_calls(struct control *c)
{
    struct call *all = NULL;
    if (member_is_applying(c->member) && !c->stopping)
        return;
    for (struct call *call; (call = c->calls);) { /* reverse into arrival order */
        c->calls = call->next;
        call->next = all;
        all = call;
    }
    for (struct call *call; (call = all);) {
        all = call->next;
        call->call(call->arg, member_catalogue(c->member));
        mem_free(call);
    }
}

/* ---- Stop ---- */

static void on_link_closed(void *arg)
{
    struct control *c = arg;
    uv_stop(&c->loop);
}

static void on_raft_closed(void *arg)
{
    struct control *c = arg;
    if (!c->link) {
        uv_stop(&c->loop);
        return;
    }
    struct link *link = c->link;
    c->link = NULL;
    link_close(link, on_link_closed, c);
}

static void begin_stop(struct control *c)
{
    log_copies_stop(c);
    c->stopping = true;
    if (c->member)
        control_step(c, &(struct member_event){.kind = MEMBER_ON_STOP});
    control_carry(c);
    if (c->member)
        make_calls(c);
    report_free(c);
    uv_idle_stop(&c->idle);
    uv_timer_stop(&c->tick);
    uv_timer_stop(&c->pump);
    struct raft_node *raft = c->raft;
    c->raft = NULL;
    if (raft)
        raft_node_stop(raft, on_raft_closed, c);
    else
        on_raft_closed(c);
}

/* ---- Messages ---- */

static void drop_call(enum message kind, struct call *call)
{
    struct err err;
    err_set(&err, ERR_UNAVAILABLE, "the node is stopping: try again");
    static const struct control_cluster nothing = {.controller = -1};
    if (kind == MESSAGE_HTTP)
        call->answered(call->arg, ERR_UNAVAILABLE, slice_str(err.msg));
    else if (kind == MESSAGE_CLUSTER)
        call->cluster(call->arg, &nothing);
    else
        call->done(call->arg, &err, SLICE_NULL);
}

/* Keeps the callback until the core reports the result. */
static void change_votes(struct control *c, struct call *call)
{
    struct call *kept = MEM_NEW(struct call);
    struct slice body = bytes_slice(&call->body), who = slice_of(body.p, call->principal_n);
    kept->done = call->done;
    kept->arg = call->arg;
    control_step(c,
                 &(struct member_event){.kind = call->forget ? MEMBER_ON_FORGET : MEMBER_ON_PROMOTE,
                                        .node = call->node,
                                        .body = who,
                                        .text = slice_from(body, who.n),
                                        .to = kept});
}

static void api_message(struct control *c, enum message kind, struct call *call)
{
    struct slice body = bytes_slice(&call->body);
    if (kind == MESSAGE_HTTP_ANSWER) {
        if (c->link)
            link_answer(c->link, call->to, call->code, body);
    } else if (c->stopping || (kind == MESSAGE_HTTP && !c->link)) {
        drop_call(kind, call);
    } else if (kind == MESSAGE_HTTP) {
        link_call(c->link, call->node, LINK_BULK, LINK_HTTP, body, call->timeout_ms, call->answered,
                  call->arg);
    } else if (kind == MESSAGE_CLUSTER) {
        control_give_cluster(c, call->cluster, call->arg);
    } else if (kind == MESSAGE_MEMBER) {
        change_votes(c, call);
    } else {
        join_begin(c, body, call->done, call->arg);
    }
    bytes_free(&call->body);
    mem_free(call);
}

static void node_message(struct control *c, const struct inbox_message *m)
{
    struct member_event ev = {.kind = MEMBER_ON_ENFORCED, .index = m->id};
    if (m->kind == MESSAGE_RECOVERED)
        ev = (struct member_event){.kind = MEMBER_ON_RECOVERED, .yes = m->id};
    else if (m->kind == MESSAGE_LEAVE)
        ev = (struct member_event){.kind = MEMBER_ON_LEAVE, .within_ms = (int64_t)m->id};
    else if (m->kind == MESSAGE_RUNS)
        ev = (struct member_event){.kind = MEMBER_ON_RUNS};
    c->data_runs = c->data_runs || m->kind == MESSAGE_RUNS;
    control_step(c, &ev);
}

static void receive(void *arg, const struct inbox_message *m)
{
    struct control *c = arg;
    struct call *call = m->p;
    switch ((enum message)m->kind) {
    case MESSAGE_ASK:
        if (call->request->kind == REQUEST_AUDIT_READ) {
            copies_read_page(c, call);
            break;
        }
        control_step(
            c, &(struct member_event){.kind = MEMBER_ON_ASK, .request = call->request, .to = call});
        break;
    case MESSAGE_ENFORCED:
    case MESSAGE_RECOVERED:
    case MESSAGE_RUNS:
    case MESSAGE_LEAVE:
        node_message(c, m);
        break;
    case MESSAGE_REPORT:
        report_ready(c, m->p);
        break;
    case MESSAGE_CALL:
        call->next = c->calls;
        c->calls = call;
        make_calls(c);
        break;
    case MESSAGE_TASK:
        call->task(c, call->arg);
        mem_free(call);
        break;
    case MESSAGE_DAMAGED:
        audit_damaged(c);
        break;
    case MESSAGE_HTTP:
    case MESSAGE_HTTP_ANSWER:
    case MESSAGE_CLUSTER:
    case MESSAGE_MEMBER:
    case MESSAGE_JOIN:
        api_message(c, (enum message)m->kind, call);
        break;
    case MESSAGE_STOP:
        begin_stop(c);
        break;
    }
}

/* ---- Event loop ---- */

static void on_tick(uv_timer_t *t)
{
    struct control *c = t->data;
    int64_t now_ms = thread_boot_ms();
    if (c->link) /* other nodes wait for this thread's heartbeats */
        log_output_avoid_disk();
    clock_tick(c, now_ms);
    peers_tick(c, now_ms);
    peer_releases_tick(c, now_ms);
    fitness_tick(c, now_ms);
    control_step(c, &(struct member_event){.kind = MEMBER_ON_TICK});
    state_tick(c, now_ms);
    report_tick(c, now_ms);
    audit_tick(c, now_ms);
    copies_tick(c, now_ms);
    keys_tick(c, now_ms);
    renew_tick(c, now_ms);
    format_mark_tick(c);
    keep_tick(c, now_ms);
    lag_tick(c, now_ms);
    usage_poll_tick(c, now_ms);
    log_copies_tick(c);
    c->show = true;
}

static void on_idle(uv_idle_t *h)
{
    struct control *c = h->data;
    control_turns(c);
    if (!control_free_some(c) && !member_is_busy(c->member))
        uv_idle_stop(h);
}

/* Runs before and after each poll of the loop. */
static void end_turn(struct control *c)
{
    control_carry(c);
    if (c->stopping)
        return;
    if (c->calls)
        make_calls(c);
    if (c->answered || member_is_busy(c->member))
        uv_idle_start(&c->idle, on_idle);
    if (c->show)
        control_show(c);
}

static void on_prepare(uv_prepare_t *h)
{
    end_turn(h->data);
}

static void on_check(uv_check_t *h)
{
    end_turn(h->data);
}

/* ---- Lifecycle ---- */

const char *control_peer_address(const struct control *c)
{
    return c->peer_address;
}

const struct view *control_view(struct control *c)
{
    return view_ref(member_view(c->member));
}

static void open_handles(struct control *c)
{
    uv_timer_init(&c->loop, &c->tick);
    uv_timer_init(&c->loop, &c->pump);
    uv_idle_init(&c->loop, &c->idle);
    uv_prepare_init(&c->loop, &c->before_poll);
    uv_check_init(&c->loop, &c->after_poll);
    c->tick.data = c->pump.data = c->idle.data = c->before_poll.data = c->after_poll.data = c;
}

static void close_loop(struct control *c)
{
    uv_close((uv_handle_t *)&c->tick, NULL);
    uv_close((uv_handle_t *)&c->pump, NULL);
    uv_close((uv_handle_t *)&c->idle, NULL);
    uv_close((uv_handle_t *)&c->before_poll, NULL);
    uv_close((uv_handle_t *)&c->after_poll, NULL);
    inbox_end(&c->inbox);
}

void control_free(struct control *c)
{
    if (c->raft || c->link)
        begin_stop(c);
    c->stopping = true;
    inbox_drain(&c->inbox); /* rejects late messages */
    control_carry(c);
    close_loop(c);
    control_carry(c);
    while (control_free_some(c))
        ;
    member_effects_free(&c->effects);
    lagging_free(c);
    fitness_free(c);
    mem_free(c->log_copies);
    state_free(c);
    audit_free(c);
    copies_free(c);
    clock_free(c);
    renew_free(c);
    peers_free(c);
    mem_free(c->releases);
    if (c->member)
        member_free(c->member);
    pthread_mutex_destroy(&c->lock);
    mem_free(c);
}

int control_open(struct control **out, const struct control_config *config, struct err *err)
{
    struct control *c = MEM_NEW(struct control);
    if (inbox_open(&c->inbox, &c->loop, receive, c, err)) {
        mem_free(c);
        return ERR_IO;
    }
    c->config = *config;
    c->audit.fd = -1;
    copies_open(c);
    pthread_mutex_init(&c->lock, NULL);
    open_handles(c);
    clock_open(c);
    lagging_open(c);
    fitness_open(c);
    log_copies_open(c);
    renew_open(c);
    peer_releases_open(c);
    int rc = audit_open(c, err);
    if (!rc)
        rc = link_begin(c, err);
    if (!rc) {
        begin_core(c);
        peers_open(c);
        rc = state_open(c, err);
    }
    if (rc) {
        control_free(c);
        return rc;
    }
    control_carry(c);
    control_show(c);
    *out = c;
    return 0;
}

int control_run(struct control *c, struct err *err)
{
    uv_timer_start(&c->tick, on_tick, 0, MEMBER_TICK_MS);
    uv_prepare_start(&c->before_poll, on_prepare);
    uv_check_start(&c->after_poll, on_check);
    c->running = true;
    int rc = inbox_run(&c->inbox, &c->thread, "writ-control", err);
    if (rc)
        c->running = false;
    return rc;
}

void control_stop(struct control *c)
{
    if (!c->running)
        return;
    control_post(c, MESSAGE_STOP, 0, NULL);
    pthread_join(c->thread, NULL);
    c->running = false;
}
