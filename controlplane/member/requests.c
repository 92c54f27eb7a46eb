/* Catalogue requests. The controller decides them one at a time, each against all changes
 * applied before it. Other nodes forward them to the controller (forward.c). */
#include "decide/decide.h"
#include "member/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "catalogue/limits.h"

enum {
    DECIDE_TRIES = 8, /* attempts if the state keeps changing */
    MIGRATE_AGAIN_MS = 1000,
};

static struct ask *take_first(struct member *m)
{
    m->busy = false;
    m->proposal = m->done_index = m->report = 0;
    return ask_list_take(&m->queue);
}

/* Inserts at the front of the queue, but after a request in progress, because its outcome is
 * delivered to the head. */
static void put_first(struct member *m, struct ask *a)
{
    struct ask **at = m->busy ? &m->queue.first->next : &m->queue.first;
    a->next = *at;
    *at = a;
    if (!a->next)
        m->queue.last = a;
    m->queue.n++;
}

/* ---- Leadership ---- */

/* Reroutes or fails a waiting request after a leadership change. */
static void move_one(struct member *m, struct ask *a)
{
    if (m->raft_state != MEMBER_FOLLOWER && a->call)
        ask_list_put(&m->away, a); /* its response is still to come */
    else if (a->result.version && !a->call)
        ask_refuse(m, a, "outcome.unknown",
                   "the change was applied, but leadership moved before every node enforced it: "
                   "retry with the same Idempotency-Key");
    else if (a->owner == ASK_REMOTE)
        ask_refuse(m, a, "controller.moved", "this node is no longer the controller: try again");
    else if (a->owner == ASK_BOOTSTRAP)
        ask_refuse(m, a, "controller.moved", "another node is creating the cluster");
    else if (a->owner == ASK_MIGRATION)
        ask_refuse(m, a, "controller.moved", "another node is migrating the catalogue");
    else if (a->result.version)
        ask_give(m, a);
    else
        requests_begin(m, a);
}

/* ---- The outcome ---- */

/* Completes the request, or queues it to be decided again against the current state. */
static void decided(struct member *m, struct ask *a)
{
    bool again = !strcmp(a->result.reason, "state.moved") && ++a->tries < DECIDE_TRIES;
    bool follows =
        m->raft_state == MEMBER_FOLLOWER; /* lost leadership since the entry was committed */
    if (again)
        result_free(&a->result);
    if (follows && (again || a->result.changed))
        move_one(m, a);
    else if (again)
        put_first(m, a);
    else
        ask_settle(m, a);
}

/* The entry of the queue's head has been applied; its result is in m->applied. */
static void entry_applied(struct member *m)
{
    struct ask *a = take_first(m);
    result_free(&a->result);
    a->result = m->applied;
    m->applied = (struct result){0};
    decided(m, a);
}

void requests_applied(struct member *m)
{
    if (m->busy && m->done_index && catalogue_applied_index(m->catalogue) >= m->done_index)
        entry_applied(m);
}

/* Restarts the request, on this node or on the current controller. */
static void begin_anew(struct member *m, struct ask *a)
{
    result_free(&a->result);
    requests_begin(m, a);
}

/* Replaces the catalogue with the image if that is newer. Pending entries are applied first, so
 * that a request waiting for one gets its result. */
int requests_restore(struct member *m, struct slice image, bool *newer, struct err *err)
{
    int rc = entries_judge(m, image, newer, err);
    if (rc || !*newer)
        return rc;
    while (member_is_applying(m))
        if (entries_piece(m))
            requests_applied(m);
    return entries_restore(m, image, err);
}

void requests_proposed(struct member *m, const struct member_event *ev)
{
    if (ev->outcome == MEMBER_REFUSED)
        m->again_ms = m->now.boot_ms + MEMBER_TICK_MS;
    if (m->stopping || large_decision_proposed(m, ev) || !m->busy || ev->id != m->proposal)
        return;
    if (ev->outcome == MEMBER_APPLIED) {
        m->done_index = ev->index;
        if (!member_is_applying(m))
            entry_applied(m);
        return;
    }
    struct ask *a = take_first(m);
    if (ev->outcome == MEMBER_REFUSED)
        ask_refuse(m, a, "controller.unavailable", ev->why);
    else if (ev->outcome == MEMBER_UNKNOWN && !ask_is_repeatable(a->request))
        ask_refuse_unknown(m, a);
    else if (a->owner == ASK_REMOTE)
        ask_refuse(m, a, "controller.moved", "this node is no longer the controller: try again");
    else
        begin_anew(m, a);
}

/* ---- Deciding ---- */

static void propose(struct member *m)
{
    struct member_effect *e = do_put(m, MEMBER_DO_PROPOSE);
    m->proposal = e->id = who_next_id(m);
    e->body = m->facts;
    m->facts = (struct bytes){0};
}

static void set_facts(struct member *m, const struct report *report)
{
    int32_t unfit[MEMBER_NODES_MAX];
    size_t n = m->controller ? controller_unfit(m->controller, unfit, MEMBER_NODES_MAX) : 0;
    catalogue_set_unfit(m->catalogue, unfit, n);
    if (m->controller) {
        struct exclusions exclusions;
        controller_exclusions(m->controller, &exclusions);
        catalogue_set_exclusions(m->catalogue, &exclusions);
        for (enum view_level level = VIEW_LEVEL_LAST; level > VIEW_LEVEL_LIVE; level--) {
            n = controller_below_level(m->controller, level, unfit, MEMBER_NODES_MAX);
            catalogue_allow_levels_to(m->catalogue, level, unfit, n);
        }
    }
    catalogue_set_tier_store(m->catalogue, m->config.has_tier_store);
    catalogue_set_report(m->catalogue, report);
}

/* Decides the request at the head of the queue. */
static void decide(struct member *m, const struct report *report)
{
    struct ask *a = m->queue.first;
    result_free(&a->result);
    m->report = 0;
    if (a->request->kind == REQUEST_QUORUM) {
        quorum_tell(m, &a->result);
        ask_settle(m, take_first(m));
        return;
    }
    if (a->request->kind == REQUEST_SITE_LEASE) {
        standby_leases_respond(m, a);
        ask_settle(m, take_first(m));
        return;
    }
    standby_leases_before_change(m, a);
    if (a->request->kind == REQUEST_NODE_REGISTER && m->controller &&
        !controller_admits(m->controller, a->request)) {
        ask_refuse(m, take_first(m), "controller.new",
                   "the controller is checking which nodes are up: try again");
        return;
    }
    set_facts(m, report);
    /* Only one change can be staged at a time. */
    size_t part = m->slow ? SIZE_MAX : CATALOGUE_PART_BYTES;
    struct decision *d = decision_begin(m->catalogue, a->request, part, &a->result);
    bool slow = large_decision_begin(m, a, d, &m->facts);
    catalogue_set_report(m->catalogue, NULL);
    if (slow)
        take_first(m);
    else if (m->facts.n)
        propose(m);
    else
        decided(m, take_first(m));
}

/* Deciding is pure, so entropy and time are supplied here. The bootstrap request has its own
 * entropy, because certificates contain the cluster ID that is derived from it. */
static void give_entropy(struct member *m, struct request *r)
{
    if (r->kind != REQUEST_BOOTSTRAP)
        who_random(m, r->random, sizeof r->random);
    r->now_ms = m->now.time_ms;
}

/* Queues the cluster's first entry ahead of all waiting requests. */
static void put_bootstrap(struct member *m)
{
    bool there = m->queue.first && m->queue.first->owner == ASK_BOOTSTRAP;
    if (!catalogue_version(m->catalogue) && !there && m->config.bootstrap)
        put_first(m, ask_new(m->config.bootstrap, ASK_BOOTSTRAP));
}

static bool awaits_large_decision(const struct request *r)
{
    return ask_is_governance(r) || r->kind == REQUEST_LINK || r->kind == REQUEST_SITE ||
           r->kind == REQUEST_SITE_COPY;
}

/* Moves the first request that can be decided now to the head. During a large decision, no other
 * request may change documents. */
static bool next_ask(struct member *m)
{
    struct ask *a = m->queue.first;
    while (a && m->slow && awaits_large_decision(a->request))
        a = a->next;
    if (a && a != m->queue.first) {
        ask_list_remove(&m->queue, a);
        put_first(m, a);
    }
    return a != NULL;
}

static void take_slow(struct member *m)
{
    struct ask *a = large_decision_take(m, &m->facts);
    if (m->facts.n) {
        put_first(m, a);
        m->busy = true;
        propose(m);
    } else {
        decided(m, a);
    }
}

/* Starts the request at the head of the queue. False: it waits for the brokers' report. */
static bool begin(struct member *m)
{
    struct request *r = m->queue.first->request;
    m->busy = true;
    give_entropy(m, r);
    if (m->data_runs && catalogue_wants_report(m->catalogue, r)) {
        m->report = do_put(m, MEMBER_DO_REPORT)->id = who_next_id(m);
        return false;
    }
    decide(m, NULL);
    return true;
}

void requests_reported(struct member *m, const struct member_event *ev)
{
    if (m->busy && m->report && ev->id == m->report)
        decide(m, ev->report);
}

/* Decides the entry that migrates the catalogue of an earlier release. */
static void begin_migration(struct member *m)
{
    struct request *r = request_new(REQUEST_LEVEL);
    r->principal = SLICE_LIT("controller");
    m->again_ms = m->now.boot_ms + MIGRATE_AGAIN_MS;
    put_first(m, ask_new(r, ASK_MIGRATION));
    (void)begin(m);
}

/* Processes the queue until a request has to wait. */
void requests_work(struct member *m)
{
    if (m->now.raft.state != MEMBER_READY || !m->now.raft.open || m->stopping ||
        member_is_applying(m))
        return;
    if (m->view->version && m->view->level < VIEW_LEVEL_LIVE) { /* nothing else is decided */
        if (!m->busy && m->now.boot_ms >= m->again_ms)
            begin_migration(m);
        return;
    }
    if (large_decision_state(m) == SLOW_ENDED ||
        (large_decision_state(m) == SLOW_WAITS && !m->busy))
        take_slow(m);
    if (!m->busy && m->now.boot_ms >= m->again_ms) {
        put_bootstrap(m);
        large_decision_drop_parts(m);
    }
    while (!m->busy && next_ask(m) && begin(m))
        ;
}

/* ---- Entry points ---- */

void requests_begin(struct member *m, struct ask *a)
{
    m->requests++;
    if (m->stopping || !m->now.raft.open)
        ask_refuse_stopping(m, a);
    else if (m->raft_state == MEMBER_FOLLOWER)
        forward_put(m, a);
    else if (!ask_list_put(&m->queue, a))
        ask_refuse(m, a, "controller.busy",
                   "too many requests are waiting for the controller: try again");
}

void requests_own(struct member *m, struct request *r, enum ask_owner owner, uint64_t number)
{
    struct ask *a = ask_new(r, owner);
    a->number = number;
    requests_begin(m, a);
}

static void answer_call(struct member *m, void *to, enum err_code code, const char *why)
{
    struct member_effect *e = do_put(m, MEMBER_DO_RETURN);
    e->to = to;
    e->code = code;
    bytes_add_str(&e->body, why);
}

/* A node may send these requests only on its own behalf. */
static bool may_ask(const struct request *r, int32_t from)
{
    switch (r->kind) {
    case REQUEST_NODE_REGISTER:
    case REQUEST_NODE_KEYS:
        return r->registration.node.id == from;
    case REQUEST_PARTITION_ALTER:
    case REQUEST_HISTORY_START:
    case REQUEST_YIELD:
    case REQUEST_DEFERRAL:
        return r->partitions.sender_id == from;
    case REQUEST_TIER:
        return r->tier.sender_id == from;
    case REQUEST_DAMAGE:
        return r->damage.node_id == from;
    default:
        return true;
    }
}

void requests_received(struct member *m, const struct member_event *ev)
{
    struct request *request = NULL;
    struct err err;
    if (m->raft_state == MEMBER_FOLLOWER) {
        answer_call(m, ev->to, ERR_UNAVAILABLE, "controller.elsewhere");
    } else if (request_decode(ev->body, &request, &err)) {
        answer_call(m, ev->to, err.code, err.msg);
    } else if (!may_ask(request, ev->node)) {
        request_free(request);
        answer_call(m, ev->to, ERR_DENIED, "a node may make this request only for itself");
    } else {
        struct ask *a = ask_new(request, ASK_REMOTE);
        a->to = ev->to;
        requests_begin(m, a);
    }
}

/* ---- Leadership was won or lost ---- */

static void move_all(struct member *m, struct ask_list *from)
{
    struct ask_list all = *from;
    *from = (struct ask_list){0};
    for (struct ask *a; (a = ask_list_take(&all));)
        move_one(m, a);
}

/* Reroutes all requests that were waiting for this node to decide. If the head has already been
 * proposed, it stays and gets its outcome from Raft. */
static void give_up_queue(struct member *m)
{
    struct ask *first = m->busy && m->proposal ? ask_list_take(&m->queue) : NULL;
    struct ask *slow = large_decision_take(m, NULL);
    struct ask_list rest = m->queue;
    m->queue = (struct ask_list){0};
    m->busy = first != NULL;
    m->report = 0;
    if (first)
        ask_list_put(&m->queue, first);
    move_all(m, &rest);
    move_all(m, &m->unenforced);
    if (slow) {
        result_free(&slow->result);
        move_one(m, slow);
    }
}

void requests_leadership(struct member *m)
{
    if (m->raft_state == MEMBER_FOLLOWER)
        give_up_queue(m);
    else
        move_all(m, &m->away);
}

/* ---- Stop ---- */

void requests_drop(struct member *m)
{
    struct ask *slow = large_decision_take(m, NULL);
    m->busy = false;
    if (slow)
        ask_refuse_stopping(m, slow);
    for (struct ask *a; (a = ask_list_take(&m->queue));)
        ask_refuse_stopping(m, a);
    for (struct ask *a; (a = ask_list_take(&m->unenforced));)
        ask_refuse(m, a, "outcome.unknown",
                   "the change was applied, but the node is stopping before it is enforced");
    for (struct ask *a; (a = ask_list_take(&m->away));)
        ask_refuse_stopping(m, a);
}
