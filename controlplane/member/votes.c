/* Changes Raft's membership on the controller, one change at a time. A node's role in the
 * catalogue says whether it should vote, and votes_tick makes Raft's configuration match. Thus a
 * voter whose data directory was emptied votes again under its new Raft ID after it rejoins. A
 * node that is being removed loses its vote only when it is drained, so that the removal can be
 * canceled until then.
 *
 * Votes also move as placement/voters.h says. A dead voter is removed first, because it only
 * enlarges the majority. A live one is removed after its successor votes, so that the cluster
 * tolerates a failure throughout.
 *
 * A result from Raft or the catalogue may arrive after its change was abandoned on loss of
 * leadership and another change has begun. Each change therefore has a number, and results for
 * other numbers are ignored. */
#include "member/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "decide/chosen_role.h"
#include "placement/moves.h"

#include <stdio.h>

enum { LOOK_MS = 1000, HANDOVER_TRIES = 10 };

enum change_kind { PROMOTE, TAKE_VOTE, MOVE_VOTE, FORGET };

struct change {
    uint64_t number; /* 0: no change is in progress */
    enum change_kind what;
    bool asked, ghost;
    void *to; /* if `asked`: the waiting caller */
    int32_t node;
    uint64_t raft_id;
    struct bytes principal, correlation_id;
};

struct votes {
    struct change change;
    int64_t look_ms;
    size_t turn;
    bool taken;       /* the last change removed a vote */
    bool ghosts_wait; /* removing a ghost failed: try other changes first */
    int32_t stuck;    /* node whose vote could not be removed yet; 0: none */
    char why[200];
    int64_t crowded_ms; /* a vote has belonged in another rack since then; 0: none does */
    int32_t leaving;    /* the voter whose successor is being promoted; 0: none */
    int leaving_tries;
    struct {
        int32_t node;
        uint64_t broker_epoch;
    } stopped[MEMBER_NODES_MAX]; /* each node's last announcement of an orderly stop */
    size_t stopped_n;
};

struct votes *votes_new(void)
{
    return MEM_NEW(struct votes);
}

static void free_change(struct change *w)
{
    bytes_free(&w->principal);
    bytes_free(&w->correlation_id);
    *w = (struct change){0};
}

void votes_free(struct member *m)
{
    free_change(&m->votes->change);
    mem_free(m->votes);
}

bool votes_under_way(const struct member *m)
{
    return m->votes->change.number != 0;
}

void votes_facts(const struct member *m, struct member_facts *out)
{
    out->stuck = m->votes->stuck;
    out->stuck_why = m->votes->why;
}

/* ---- Finishing a change ---- */

static void tell(struct member *m, void *to, enum err_code code, const char *why)
{
    struct member_effect *e = do_put(m, MEMBER_DO_TOLD);
    e->to = to;
    e->code = code;
    bytes_add_str(&e->text, why);
}

static void note_stuck(struct member *m, enum err_code code, const char *why)
{
    struct votes *v = m->votes;
    if (v->change.what != TAKE_VOTE)
        return;
    bool told = v->stuck == v->change.node && code && !strcmp(v->why, why);
    v->stuck = code ? v->change.node : 0;
    snprintf(v->why, sizeof v->why, "%s", why);
    if (code && !told && m->controller)
        log_event(LOG_WARN, "main", "a node that is removed keeps its vote",
                  LOG_I("node", v->change.node), LOG_T("why", why));
}

static void finish(struct member *m, enum err_code code, const char *why)
{
    struct votes *v = m->votes;
    struct change *w = &v->change;
    /* The caller updates the catalogue next, so delay reconciliation until then. */
    if (w->what == FORGET && w->asked)
        v->look_ms = m->now.boot_ms + LOOK_MS;
    if (!code && (w->what == MOVE_VOTE || v->leaving))
        v->look_ms = m->now.boot_ms; /* the other half of the move follows at once */
    if (w->ghost && code) {
        v->ghosts_wait = true;
        v->look_ms = m->now.boot_ms;
    }
    note_stuck(m, code, why);
    if (code && w->what != TAKE_VOTE)
        log_event(LOG_WARN, "main", "membership not changed", LOG_I("node", w->node),
                  LOG_T("why", why));
    else if (!code)
        log_event(LOG_INFO, "main", "membership changed", LOG_I("node", w->node));
    if (w->asked)
        tell(m, w->to, code, why);
    free_change(w);
}

/* ---- The catalogue's part ---- */

void votes_answered(struct member *m, uint64_t number, const struct result *r)
{
    if (number == m->votes->change.number)
        finish(m, r->code, r->message);
}

static void ask_role(struct member *m, const char *role)
{
    const struct change *w = &m->votes->change;
    struct request *r = request_new(REQUEST_NODE_ROLE);
    r->principal = w->principal.n ? arena_copy(&r->arena, bytes_slice(&w->principal))
                                  : SLICE_LIT("controller");
    r->correlation_id = arena_copy(&r->arena, bytes_slice(&w->correlation_id));
    r->node.id = w->node;
    r->node.role = slice_str(role);
    r->node.raft_id = w->raft_id;
    requests_own(m, r, ASK_VOTES, w->number);
}

static void raft_has_it(struct member *m)
{
    const struct change *w = &m->votes->change;
    const struct view_node *n = who_is(m, w->node);
    if (w->what == PROMOTE)
        ask_role(m, "voter");
    else if (w->what != FORGET && n && slice_eq_str(n->role, "voter"))
        ask_role(m, "observer");
    else
        finish(m, ERR_OK, "");
}

/* ---- Raft's part ---- */

static const struct member_server *find_server(const struct member *m, uint64_t raft_id)
{
    for (size_t i = 0; i < m->now.raft.servers_n; i++)
        if (m->now.raft.server[i].raft_id == raft_id)
            return &m->now.raft.server[i];
    return NULL;
}

static struct member_effect *ask_raft(struct member *m, enum member_effect_kind kind)
{
    struct member_effect *e = do_put(m, kind);
    e->id = m->votes->change.number;
    e->raft_id = m->votes->change.raft_id;
    return e;
}

static bool hands_over(const struct member *m)
{
    const struct member_server *s = find_server(m, m->votes->change.raft_id);
    return m->votes->change.what != PROMOTE && s && s->self;
}

/* The controller itself is being removed. Another voter must take over first and continue. */
static void handed_over(struct member *m, const struct member_event *ev)
{
    if (ev->outcome == MEMBER_REFUSED && ev->code == ERR_NOT_FOUND)
        finish(m, ERR_CONFLICT,
               "it is the controller, and no other voter is reachable to take over: start one, or "
               "make another node a voter (writ node promote)");
    else if (ev->outcome == MEMBER_REFUSED)
        finish(m, ev->code, ev->why);
    else
        finish(m, ERR_UNAVAILABLE,
               ev->outcome == MEMBER_APPLIED || !*ev->why
                   ? "it is the controller, and another node is now taking over"
                   : ev->why);
}

void votes_changed(struct member *m, const struct member_event *ev)
{
    if (!ev->id || ev->id != m->votes->change.number)
        return;
    if (hands_over(m))
        handed_over(m, ev);
    else if (ev->outcome == MEMBER_APPLIED)
        raft_has_it(m);
    else if (ev->outcome == MEMBER_REFUSED)
        finish(m, ev->code, ev->why);
    else
        finish(m, ERR_UNAVAILABLE,
               *ev->why ? ev->why : "leadership moved in the meantime: try again");
}

static void promote(struct member *m, const struct view_node *n)
{
    const struct member_server *s = find_server(m, n->raft_id);
    if (s && s->votes)
        ask_role(m, "voter");
    else if (!n->raft_id || n->fenced)
        finish(m, ERR_CONFLICT, "the node must be running and caught up before it can vote");
    else if (n->draining)
        finish(m, ERR_CONFLICT, "the node is being drained: writ node undrain first");
    else
        bytes_printf(&ask_raft(m, MEMBER_DO_ADD)->text, "%d@%.*s", n->id,
                     SLICE_FMT(n->peer_address));
}

static void take_out(struct member *m)
{
    const struct member_server *s = find_server(m, m->votes->change.raft_id);
    if (!s)
        raft_has_it(m);
    else
        ask_raft(m, s->self ? MEMBER_DO_TRANSFER : MEMBER_DO_REMOVE);
}

/* ---- Starting a change ---- */

static struct change *begin(struct member *m, enum change_kind what, const struct view_node *n)
{
    struct change *w = &m->votes->change;
    w->number = who_next_id(m);
    w->what = what;
    w->node = n->id;
    w->raft_id = n->raft_id;
    return w;
}

/* Starts a change that a caller requested. If it cannot start, responds and returns NULL. */
static const struct view_node *begin_asked(struct member *m, enum change_kind what,
                                           const struct member_event *ev)
{
    const struct view_node *n = who_is(m, ev->node);
    char why[80];
    snprintf(why, sizeof why, "the cluster has no node %d", ev->node);
    if (m->stopping)
        tell(m, ev->to, ERR_UNAVAILABLE, "the node is stopping: try again");
    else if (!m->controller)
        tell(m, ev->to, ERR_UNAVAILABLE,
             "this node is not the controller: send the request to the controller");
    else if (m->votes->change.number)
        tell(m, ev->to, ERR_UNAVAILABLE, "another change of membership is under way: try again");
    else if (!n)
        tell(m, ev->to, ERR_NOT_FOUND, why);
    if (m->stopping || !m->controller || m->votes->change.number || !n)
        return NULL;
    struct change *w = begin(m, what, n);
    w->asked = true;
    w->to = ev->to;
    bytes_add_slice(&w->principal, ev->body);
    bytes_add_slice(&w->correlation_id, ev->text);
    return n;
}

void votes_promote(struct member *m, const struct member_event *ev)
{
    const struct view_node *n = begin_asked(m, PROMOTE, ev);
    if (!n)
        return;
    if (m->votes->leaving == n->id) /* otherwise end_handover would demote it again */
        m->votes->leaving = 0;
    promote(m, n);
}

void votes_forget(struct member *m, const struct member_event *ev)
{
    if (begin_asked(m, FORGET, ev))
        take_out(m);
}

/* ---- Automatic reconciliation ---- */

static bool can_vote(const struct member *m, const struct view_node *n)
{
    return !view_node_is_gone(n) && !n->fenced && !n->draining && n->raft_id && m->config.linked;
}

/* Starts a change if Raft's configuration differs from the catalogue for this node. False: no
 * change was started. */
static bool put_right(struct member *m, const struct view_node *n)
{
    const struct member_server *s = n->raft_id ? find_server(m, n->raft_id) : NULL;
    bool votes = s && s->votes, means = slice_eq_str(n->role, "voter");
    bool leaves =
        view_node_is_gone(n) || (n->removing && controller_is_drained(m->controller, n->id));
    if (leaves && (s || (means && !view_node_is_gone(n)))) {
        begin(m, TAKE_VOTE, n);
        m->votes->taken = true;
        take_out(m);
        return true;
    }
    if (means == votes || !can_vote(m, n))
        return false;
    begin(m, PROMOTE, n);
    promote(m, n);
    return true;
}

/* Removes a ghost: a voter whose Raft ID no node has, because another data directory joined
 * under its node ID. It will never respond again, yet would count in every majority. */
static bool drop_ghost(struct member *m)
{
    for (size_t i = 0; i < m->now.raft.servers_n; i++) {
        const struct member_server *s = &m->now.raft.server[i];
        bool known = s->self;
        for (size_t k = 0; k < m->view->nodes_n && !known; k++)
            known = m->view->node[k].raft_id == s->raft_id;
        if (known)
            continue;
        begin(m, FORGET, &(struct view_node){.id = s->node, .raft_id = s->raft_id})->ghost = true;
        take_out(m);
        return true;
    }
    return false;
}

/* ---- Moving votes ---- */

static bool votes_may_move(const struct member *m)
{
    return m->config.rebalance_ms && m->config.linked;
}

void votes_announce_stop(struct member *m)
{
    if (!m->config.linked || !m->broker_epoch)
        return;
    struct member_effect *e = do_put(m, MEMBER_DO_SEND);
    e->message = MEMBER_STOPPING;
    bytes_add_be64(&e->body, m->broker_epoch);
}

void votes_heard_stop(struct member *m, int32_t from, struct slice body)
{
    struct votes *v = m->votes;
    size_t at = 0;
    while (at < v->stopped_n && v->stopped[at].node != from)
        at++;
    if (body.n != sizeof(uint64_t) || at == MEMBER_NODES_MAX)
        return;
    v->stopped_n += at == v->stopped_n;
    v->stopped[at].node = from;
    v->stopped[at].broker_epoch = be64_get(body.p);
}

struct electorate {
    struct voter_facts node[MEMBER_NODES_MAX];
    size_t n;
};

/* with_choices: also reads from the catalogue which roles an operator has chosen. */
static void list_electorate(struct member *m, struct electorate *e, bool with_choices)
{
    e->n = 0;
    for (size_t i = 0; i < m->view->nodes_n && e->n < MEMBER_NODES_MAX; i++) {
        const struct view_node *n = &m->view->node[i];
        struct voter_facts *x = &e->node[e->n++];
        *x = (struct voter_facts){.id = n->id,
                                  .rack = n->rack,
                                  .votes = slice_eq_str(n->role, "voter"),
                                  .can_vote = can_vote(m, n),
                                  .is_controller = n->id == who_self(m)};
        if (!votes_may_move(m))
            continue;
        controller_judge_voter(m->controller, x);
        x->is_chosen =
            with_choices && !member_is_applying(m) && chosen_role_applies(m->catalogue, n);
    }
}

static void begin_promotion(struct member *m, int32_t node)
{
    const struct view_node *n = view_node_by_id(m->view, node);
    begin(m, PROMOTE, n);
    promote(m, n);
}

/* If the node is the controller, it only hands over, and its successor continues. */
static void begin_demotion(struct member *m, int32_t node)
{
    begin(m, MOVE_VOTE, view_node_by_id(m->view, node));
    take_out(m);
}

static size_t count_voters(const struct view *v)
{
    size_t voters = 0;
    for (size_t i = 0; i < v->nodes_n; i++)
        voters += slice_eq_str(v->node[i].role, "voter");
    return voters;
}

/* An even number of voters tolerates no more failures than one fewer. So after a voter is
 * removed, promote a ready node, preferably from the rack with the fewest votes. */
static bool make_odd(struct member *m)
{
    struct electorate e;
    if (count_voters(m->view) % 2)
        return false;
    list_electorate(m, &e, true);
    const struct voter_facts *best = voters_choose(e.node, e.n, NULL);
    if (best)
        begin_promotion(m, best->id);
    return best != NULL;
}

/* Removes the voter whose successor has been promoted. */
static bool end_handover(struct member *m)
{
    struct votes *v = m->votes;
    const struct view_node *n = v->leaving ? who_is(m, v->leaving) : NULL;
    if (!n || !slice_eq_str(n->role, "voter") || count_voters(m->view) % 2 ||
        v->leaving_tries++ == HANDOVER_TRIES) {
        v->leaving = 0;
        return false;
    }
    begin_demotion(m, n->id);
    return true;
}

static struct vote_move plan_vote(struct member *m, struct electorate *e)
{
    list_electorate(m, e, false);
    if (!voters_plan(e->node, e->n).from)
        return (struct vote_move){0};
    list_electorate(m, e, true);
    return voters_plan(e->node, e->n);
}

static void move_vote(struct member *m)
{
    struct votes *v = m->votes;
    struct electorate e;
    if (!votes_may_move(m) || member_is_applying(m))
        return;
    struct vote_move move = plan_vote(m, &e);
    if (!move.from || !v->crowded_ms)
        v->crowded_ms = move.from ? m->now.boot_ms : 0;
    if (!move.from ||
        (!move.from->is_dead && m->now.boot_ms - v->crowded_ms < m->config.rebalance_ms))
        return;
    v->crowded_ms = 0;
    log_event(LOG_INFO, "placement",
              move.from->is_dead ? "the vote of a node that is down moves to another node"
                                 : "a vote moves to a rack with fewer voters",
              LOG_I("node", move.from->id), LOG_I("to", move.to->id));
    if (move.from->is_dead || move.from->is_controller) {
        v->taken = true;
        begin_demotion(m, move.from->id);
    } else {
        v->leaving = move.from->id;
        v->leaving_tries = 0;
        begin_promotion(m, move.to->id);
    }
}

/* ---- The periodic check ---- */

static void look(struct member *m)
{
    struct votes *v = m->votes;
    bool ghosts_wait = v->ghosts_wait;
    v->look_ms = m->now.boot_ms + LOOK_MS;
    v->ghosts_wait = false;
    if ((!ghosts_wait && drop_ghost(m)) || end_handover(m))
        return;
    /* Replace a removed vote before removing the next: if two of three voters leave at once, the
     * remaining count would be odd. */
    bool taken = v->taken;
    v->taken = false;
    if (taken && make_odd(m))
        return;
    for (size_t i = 0; i < m->view->nodes_n; i++) { /* rotate, so a stuck node blocks no other */
        size_t at = ++v->turn % m->view->nodes_n;
        if (put_right(m, &m->view->node[at]))
            return;
    }
    if (!make_odd(m))
        move_vote(m);
}

void votes_tick(struct member *m)
{
    struct votes *v = m->votes;
    for (size_t i = 0; m->controller && i < v->stopped_n; i++)
        controller_expect_restart(m->controller, v->stopped[i].node, v->stopped[i].broker_epoch);
    if (!m->controller && v->change.number)
        finish(m, ERR_UNAVAILABLE, "leadership moved in the meantime: try again");
    if (!m->controller) {
        v->stuck = v->leaving = 0;
        v->crowded_ms = 0;
    }
    if (m->controller && !v->change.number && m->now.boot_ms >= v->look_ms)
        look(m);
}

void votes_drop(struct member *m)
{
    if (m->votes->change.number)
        finish(m, ERR_UNAVAILABLE, "the node is stopping: try again");
}
