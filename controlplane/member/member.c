/* The step function, which dispatches events. The other files record what has changed, and
 * follow() propagates those changes until the state is stable. */
#include "member/internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "placement/moves.h"

enum { PIECES_AT_ONCE = 4 }; /* entry slices per step, except MEMBER_ON_TURN */

/* ---- Creation and destruction ---- */

struct member *member_new(const struct member_config *config)
{
    struct member *m = MEM_NEW(struct member);
    m->config = *config;
    m->hint = -1;
    memcpy(m->seed, config->seed, sizeof m->seed);
    entries_open(m);
    m->contact = contact_new();
    m->feed = feed_new();
    m->leader = leader_new();
    m->votes = votes_new();
    m->registration = register_new(config);
    return m;
}

static void free_asks(struct ask_list *l)
{
    for (struct ask *a; (a = ask_list_take(l));) {
        if (a->owner != ASK_BOOTSTRAP)
            request_free(a->request);
        result_free(&a->result);
        mem_free(a);
    }
}

void member_free(struct member *m)
{
    struct ask *slow = large_decision_take(m, NULL);
    if (slow)
        ask_give(m, slow);
    free_asks(&m->queue);
    free_asks(&m->away);
    free_asks(&m->unenforced);
    free_asks(&m->answered);
    if (m->controller)
        controller_free(m->controller);
    if (m->config.bootstrap)
        request_free(m->config.bootstrap);
    bytes_free(&m->facts);
    feed_free(m->feed);
    votes_free(m);
    mem_free(m->contact);
    mem_free(m->leader);
    mem_free(m->registration);
    entries_free(m);
    mem_free(m);
}

/* ---- Propagating changes ---- */

static void give_remote(struct member *m, struct ask *a)
{
    struct member_effect *e = do_put(m, MEMBER_DO_RETURN);
    e->to = a->to;
    result_encode(&a->result, &e->body);
}

static void give_shell(struct member *m, struct ask *a)
{
    struct member_effect *e = do_put(m, MEMBER_DO_ANSWER);
    e->to = a->to;
    e->request = a->request;
    e->result = mem_alloc(sizeof *e->result);
    *e->result = a->result;
    a->request = NULL;
    a->result = (struct result){0};
}

static void give_answer(struct member *m, struct ask *a)
{
    a->result.request_id = a->request->id;
    switch (a->owner) {
    case ASK_SHELL:
        give_shell(m, a);
        break;
    case ASK_REMOTE:
        give_remote(m, a);
        break;
    case ASK_REGISTER:
        register_answered(m, &a->result);
        break;
    case ASK_CONTROLLER:
        leader_asked(m, a->number, &a->result);
        break;
    case ASK_VOTES:
        votes_answered(m, a->number, &a->result);
        break;
    case ASK_ADOPT:
        leader_adopted(m, &a->result);
        break;
    case ASK_EXPIRE:
        leader_expired(m, &a->result);
        break;
    case ASK_LEVEL:
        leader_raised(m);
        break;
    case ASK_MIGRATION:
        if (a->result.code)
            log_event(LOG_WARN, "main", "the catalogue has not been migrated yet",
                      LOG_T("why", a->result.message));
        else
            log_event(LOG_INFO, "main", "the catalogue of an earlier release has been migrated");
        break;
    case ASK_BOOTSTRAP:
        if (a->result.code) {
            log_event(LOG_ERROR, "main", "the cluster cannot be made",
                      LOG_T("why", a->result.message));
            m->again_ms = m->now.boot_ms + MEMBER_TICK_MS;
        }
        a->request = NULL; /* owned by the configuration */
        break;
    }
    if (a->request)
        request_free(a->request);
    result_free(&a->result);
    mem_free(a);
}

static bool give_answers(struct member *m)
{
    struct ask_list all = m->answered;
    size_t all_n = all.n;
    m->answered = (struct ask_list){0};
    for (struct ask *a; (a = ask_list_take(&all));)
        give_answer(m, a);
    return all_n != 0;
}

static bool raft_moved(struct member *m)
{
    if (m->raft_state == m->now.raft.state)
        return false;
    m->raft_state = m->now.raft.state;
    leader_change(m);
    requests_leadership(m);
    return true;
}

static bool view_moved(struct member *m)
{
    if (!m->view_moved)
        return false;
    m->view_moved = false;
    leader_view(m);
    register_view(m);
    m->look_enforced = true;
    return true;
}

/* Propagates changes until the state is stable, applying at most `pieces` slices of entries. */
static void follow(struct member *m, int pieces)
{
    bool more = true;
    while (more) {
        more = !m->stopping && raft_moved(m);
        if (pieces > 0 && member_is_applying(m)) {
            pieces--;
            more = true;
            if (entries_piece(m))
                requests_applied(m);
        }
        entries_publish(m);
        more |= view_moved(m);
        leader_change(m);
        if (m->running) {
            leader_drive(m);
            requests_work(m);
        }
        if (m->look_enforced)
            ask_settle_enforced(m);
        more |= give_answers(m);
    }
}

/* ---- Events ---- */

static void on_tick(struct member *m)
{
    m->running = true;
    leader_tick(m);
    register_tick(m);
    if (m->away.n && m->raft_state == MEMBER_FOLLOWER)
        forward_send(m);
    else if (m->away.n)
        requests_leadership(m); /* returned by the previous controller */
    m->look_enforced = true;
    feed_tick(m);
    votes_tick(m);
}

static void on_turn(struct member *m)
{
    if (!member_is_applying(m) && large_decision_state(m) == SLOW_DECIDES)
        large_decision_piece(m);
}

static void on_message(struct member *m, const struct member_event *ev)
{
    if (ev->message == MEMBER_HEARTBEAT)
        leader_heard(m, ev->node, ev->body);
    else if (ev->message == MEMBER_HEARTBEAT_ANSWER)
        leader_answered(m, ev->node, ev->body);
    else if (ev->message == MEMBER_STOPPING)
        votes_heard_stop(m, ev->node, ev->body);
    else if (ev->message == MEMBER_USAGE && m->controller)
        controller_take_usage(m->controller, ev->node, ev->body, m->now.boot_ms);
    else if (ev->message == MEMBER_MOVED && ev->node == member_controller(m))
        feed_pushed(m, ev->body);
    else if (ev->message == MEMBER_MOVED)
        leader_probe(m, ev->node);
}

static void on_ask(struct member *m, const struct member_event *ev)
{
    struct ask *a = ask_new(ev->request, ASK_SHELL);
    a->to = ev->to;
    requests_begin(m, a);
}

static void on_stop(struct member *m)
{
    m->stopping = true;
    leader_change(m);
    requests_drop(m);
    votes_drop(m);
}

static void on_node(struct member *m, const struct member_event *ev)
{
    switch (ev->kind) {
    case MEMBER_ON_ENFORCED:
        m->enforced = ev->index > m->enforced ? ev->index : m->enforced;
        m->look_enforced = true;
        if (!m->stopping)
            leader_beat(m); /* report it without waiting for the next one */
        break;
    case MEMBER_ON_RECOVERED:
        register_recovered(m, ev->yes);
        break;
    case MEMBER_ON_RUNS:
        m->data_runs = true;
        leader_beat(m);
        break;
    case MEMBER_ON_LEAVE:
        votes_announce_stop(m);
        register_leave(m, ev->within_ms);
        break;
    case MEMBER_ON_GONE:
        who_end_former(m, ev->yes);
        break;
    case MEMBER_ON_ENDED:
        m->ended = true;
        break;
    case MEMBER_ON_STOP:
        on_stop(m);
        break;
    default:
        UNREACHABLE();
    }
}

static void hear(struct member *m, const struct member_event *ev)
{
    switch (ev->kind) {
    case MEMBER_ON_TICK:
        on_tick(m);
        break;
    case MEMBER_ON_TURN:
        on_turn(m);
        break;
    case MEMBER_ON_RAFT:
        break; /* handled by follow() */
    case MEMBER_ON_ENTRY:
        feed_take(m, ev->index, ev->term, ev->body);
        break;
    case MEMBER_ON_PROPOSED:
        requests_proposed(m, ev);
        break;
    case MEMBER_ON_CHANGED:
        if (!register_changed(m, ev))
            votes_changed(m, ev);
        break;
    case MEMBER_ON_PEER:
        leader_peer(m, ev->node, ev->yes);
        break;
    case MEMBER_ON_ABSENT:
        if (m->controller)
            controller_absent(m->controller, ev->node);
        break;
    case MEMBER_ON_MESSAGE:
        on_message(m, ev);
        break;
    case MEMBER_ON_CALL:
        if (ev->call == MEMBER_FEED)
            feed_asked(m, ev);
        else
            requests_received(m, ev);
        break;
    case MEMBER_ON_RETURN:
        if (!m->stopping && !feed_returned(m, ev))
            forward_returned(m, ev);
        break;
    case MEMBER_ON_ASK:
        on_ask(m, ev);
        break;
    case MEMBER_ON_REPORT:
        requests_reported(m, ev);
        break;
    case MEMBER_ON_PROMOTE:
        votes_promote(m, ev);
        break;
    case MEMBER_ON_FORGET:
        votes_forget(m, ev);
        break;
    default:
        on_node(m, ev);
    }
}

void member_step(struct member *m, const struct member_event *ev, const struct member_now *now,
                 struct member_effects *out)
{
    m->now = *now;
    m->out = out;
    hear(m, ev);
    follow(m, ev->kind == MEMBER_ON_TURN ? 1 : PIECES_AT_ONCE);
    m->out = NULL;
}

int member_restore(struct member *m, struct slice image, const struct member_now *now,
                   struct member_effects *out, struct err *err)
{
    bool newer;
    m->now = *now;
    m->out = out;
    int rc = requests_restore(m, image, &newer, err);
    if (!rc && newer)
        feed_restored(m);
    follow(m, 0);
    m->out = NULL;
    return rc;
}

bool member_is_busy(const struct member *m)
{
    return member_is_applying(m) || large_decision_state(m) == SLOW_DECIDES;
}

/* ---- Accessors ---- */

struct catalogue *member_catalogue(struct member *m)
{
    return m->catalogue;
}

const struct view *member_view(const struct member *m)
{
    return m->view;
}

const struct controller *member_clockwork(const struct member *m)
{
    return m->controller;
}

void member_facts(const struct member *m, struct member_facts *out)
{
    *out = (struct member_facts){
        .data_runs = m->data_runs,
        .leaving = m->leaving,
        .enforced = m->enforced,
        .broker_epoch = m->broker_epoch,
        .requests = m->requests,
        .forwarded = m->forwarded,
        .waiting = m->queue.n + m->away.n + m->unenforced.n,
    };
    memcpy(out->digest, m->digest, sizeof out->digest);
    register_facts(m, out);
    leader_facts(m, out);
    contact_facts(m, out);
    votes_facts(m, out);
}

void member_check_invariants(const struct member *m)
{
    ASSERT(m->out == NULL);
    ASSERT(!m->answered.n && !m->view_moved);
    ASSERT(!m->busy || m->queue.first);
    ASSERT(!m->controller || (m->raft_state == MEMBER_READY && !m->stopping));
    ASSERT(m->reached >= catalogue_applied_index(m->catalogue));
    ASSERT(m->raft_state != MEMBER_FOLLOWER || m->queue.n <= 1);
    for (const struct ask *a = m->away.first; a; a = a->next)
        ASSERT(a->owner != ASK_REMOTE && a->owner != ASK_BOOTSTRAP);
    if (m->controller)
        controller_check_invariants(m->controller);
}
