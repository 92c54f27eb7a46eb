/* A node whose lease is not renewed also sends its heartbeats to all voters. Their responses show
 * who has a newer catalogue, whether there is a controller, and whether this node is isolated.
 * Only the controller's own response grants a lease. See docs/internals/raft.md. */
#include "member/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"

enum {
    UNCONFIRMED_MS = 500, /* without a new lease, before the voters are asked */
    ASK_EVERY_MS = 200,
    SILENCE_MIN_MS = 1500, /* for a shorter liveness timeout */
    STALL_MS = 1000,       /* a longer gap between ticks means that this process did not run */
    REPORT_MS = 1000,      /* how long another node's report of a controller counts */
};

struct contact {
    int64_t tick_ms, asked_ms;
    int64_t confirmed_ms; /* the last new lease, or the end of a stall */
    struct answer_time {
        int32_t node;
        int64_t ms;
    } answered[MEMBER_SERVERS_MAX]; /* of the voters that responded last */
    int32_t controller;             /* as another node reported it */
    int64_t controller_ms;
    size_t pulled; /* the position of the node that was last asked for the feed unprompted */
    bool is_isolated;
};

struct contact *contact_new(void)
{
    return MEM_NEW(struct contact);
}

static bool is_voter(const struct view_node *n)
{
    return n && !view_node_is_gone(n) && slice_eq_str(n->role, "voter");
}

static bool is_unconfirmed(const struct member *m)
{
    return m->config.linked && m->data_runs && !m->stopping &&
           m->now.boot_ms - m->contact->confirmed_ms >= UNCONFIRMED_MS;
}

static void set_isolated(struct member *m, bool is_isolated)
{
    if (m->contact->is_isolated == is_isolated)
        return;
    m->contact->is_isolated = is_isolated;
    do_put(m, MEMBER_DO_ISOLATED)->yes = is_isolated;
    log_event(is_isolated ? LOG_WARN : LOG_INFO, "main",
              is_isolated
                  ? "this node reaches no majority, and disconnects clients that wait for it"
                  : "this node is in contact with the cluster again",
              LOG_I("controller", member_controller(m)));
}

void contact_confirmed(struct member *m)
{
    m->contact->confirmed_ms = m->now.boot_ms;
    set_isolated(m, false);
}

static void note_voter(struct contact *c, int32_t node, int64_t now_ms)
{
    struct answer_time *slot = c->answered;
    for (struct answer_time *a = c->answered; a < c->answered + MEMBER_SERVERS_MAX; a++)
        if (slot->node != node && (a->node == node || a->ms < slot->ms))
            slot = a;
    *slot = (struct answer_time){node, now_ms};
}

void contact_answered(struct member *m, int32_t from, const struct heartbeat_answer *a)
{
    struct contact *c = m->contact;
    if (!is_unconfirmed(m))
        return;
    if (is_voter(who_is(m, from)))
        note_voter(c, from, m->now.boot_ms);
    if (a->controller >= 0 && a->controller != who_self(m)) {
        c->controller = a->controller;
        c->controller_ms = m->now.boot_ms;
    }
    if (a->version > m->view->version)
        feed_pull_from(m, from);
}

static bool reaches_majority(const struct member *m, int64_t since_ms)
{
    size_t voters = 0, reached = is_voter(who_is(m, who_self(m)));
    for (size_t i = 0; i < m->view->nodes_n; i++)
        voters += is_voter(&m->view->node[i]);
    for (size_t i = 0; i < MEMBER_SERVERS_MAX; i++) {
        const struct answer_time *a = &m->contact->answered[i];
        reached += a->ms > since_ms && is_voter(who_is(m, a->node));
    }
    return reached > voters / 2;
}

/* A call is answered on this node's own connection, so it works even if no node can reach this one.
 */
static void pull_from_next_voter(struct member *m)
{
    for (size_t i = 0; i < m->view->nodes_n; i++) {
        const struct view_node *n = &m->view->node[++m->contact->pulled % m->view->nodes_n];
        if (is_voter(n) && n->id != who_self(m)) {
            feed_pull_from(m, n->id);
            return;
        }
    }
}

void contact_beat(struct member *m, const struct heartbeat *h)
{
    if (!is_unconfirmed(m) || m->now.boot_ms - m->contact->asked_ms < ASK_EVERY_MS)
        return;
    m->contact->asked_ms = m->now.boot_ms;
    if (m->contact->is_isolated)
        pull_from_next_voter(m);
    for (size_t i = 0; i < m->view->nodes_n; i++) {
        const struct view_node *n = &m->view->node[i];
        if (!is_voter(n) || n->id == who_self(m) || n->id == member_controller(m))
            continue;
        struct member_effect *e = do_put(m, MEMBER_DO_SEND);
        e->node = n->id;
        e->message = MEMBER_HEARTBEAT;
        heartbeat_encode(h, &e->body);
    }
}

void contact_tick(struct member *m, int64_t lease_until_ms)
{
    struct contact *c = m->contact;
    int64_t now_ms = m->now.boot_ms;
    int64_t since_ms = now_ms - max_i64(m->config.liveness_ms, SILENCE_MIN_MS);
    if (!m->data_runs || (now_ms - c->tick_ms > STALL_MS && !c->is_isolated))
        c->confirmed_ms = now_ms;
    c->tick_ms = now_ms;
    set_isolated(m, is_unconfirmed(m) && now_ms > lease_until_ms && c->confirmed_ms <= since_ms &&
                        !reaches_majority(m, since_ms));
}

void contact_facts(const struct member *m, struct member_facts *out)
{
    const struct contact *c = m->contact;
    bool is_recent = c->controller_ms && m->now.boot_ms - c->controller_ms <= REPORT_MS;
    out->reported_controller = is_recent ? c->controller : -1;
}
