/* What the absence of a node means: a restart, an outage of many nodes, or a loss. The times count
 * from when this controller first saw the node fenced. */
#include "placement/internal.h"

#include "base/minmax.h"

enum {
    VOTE_WAIT_MS = 60 * 1000,
    RESTART_MS = 5 * 60 * 1000, /* added to the waits after an orderly stop */
    AWAY_GRACES = 20,           /* grace periods that a move waits for a node that is down */
};

static size_t watched_position(const struct placement_loop *loop, int32_t node)
{
    size_t i = 0;
    while (i < loop->nodes_n && loop->node[i].id != node)
        i++;
    return i;
}

static const struct watched_node *watched(const struct controller *c, int32_t node)
{
    size_t at = watched_position(&c->loop, node);
    return at < c->loop.nodes_n ? &c->loop.node[at] : NULL;
}

struct watched_node *node_watched(struct controller *c, int32_t node)
{
    size_t at = watched_position(&c->loop, node);
    return at < c->loop.nodes_n ? &c->loop.node[at] : NULL;
}

/* A node that an operator is draining or adding says nothing about an outage. */
static bool counts_for_outage(const struct view_node *n)
{
    return !view_node_is_gone(n) && !n->draining && !slice_eq_str(n->state, "joining");
}

/* Are at least two nodes down, and with them the node's whole rack or half of the cluster? */
static bool is_in_outage(const struct view *v, const struct view_node *node)
{
    size_t all = 0, down = 0, in_rack = 0, down_in_rack = 0;
    if (!node->fenced || !counts_for_outage(node))
        return false;
    for (const struct view_node *n = v->node; n && n < v->node + v->nodes_n; n++) {
        if (!counts_for_outage(n))
            continue;
        bool is_neighbor = n->rack.n && slice_eq(n->rack, node->rack);
        all++;
        down += n->fenced;
        in_rack += is_neighbor;
        down_in_rack += is_neighbor && n->fenced;
    }
    return (in_rack >= 2 && down_in_rack == in_rack) || (down >= 2 && 2 * down >= all);
}

void absence_update(struct controller *c)
{
    struct placement_loop *loop = &c->loop;
    loop->is_outage = false;
    for (const struct view_node *n = c->view->node; n && n < c->view->node + c->view->nodes_n;
         n++) {
        const struct member *m = controller_member_of(c, n->id);
        struct watched_node *w = node_watched(c, n->id);
        if (!w && loop->nodes_n < LAYOUT_NODES_MAX) {
            w = &loop->node[loop->nodes_n++];
            *w = (struct watched_node){.id = n->id, .serving_ms = c->now_ms, .outage_ms = -1};
        }
        if (!w || !m)
            continue;
        if (n->fenced || w->broker_epoch != n->broker_epoch)
            w->serving_ms = c->now_ms;
        w->broker_epoch = n->broker_epoch;
        w->replicas =
            n->fenced ? (int32_t)max_i64(w->replicas, view_load_of(c->view, n->id).held) : 0;
        if (m->stopping)
            w->stopped_epoch = n->broker_epoch;
        if (is_in_outage(c->view, n)) {
            w->outage_ms = c->now_ms;
            loop->is_outage = true;
        }
    }
}

void controller_expect_restart(struct controller *c, int32_t node, uint64_t broker_epoch)
{
    struct watched_node *w = node_watched(c, node);
    if (w && broker_epoch > w->stopped_epoch)
        w->stopped_epoch = broker_epoch;
}

bool absence_is_planned(const struct controller *c, const struct view_node *n)
{
    const struct watched_node *w = watched(c, n->id);
    return w && w->stopped_epoch && w->stopped_epoch >= n->served_epoch;
}

/* When the waits for a fenced node begin. */
static int64_t missed_ms(const struct controller *c, const struct view_node *n)
{
    const struct member *m = controller_member_of(c, n->id);
    return m ? m->fenced_ms + (absence_is_planned(c, n) ? RESTART_MS : 0) : c->now_ms;
}

/* The wait begins again after an outage, because its nodes do not all return at the same moment. */
int64_t absence_rebuild_ms(const struct controller *c, const struct view_node *n)
{
    const struct watched_node *w = watched(c, n->id);
    if (!w || !c->config.replace_ms || !c->config.rebalance_ms)
        return INT64_MAX;
    return max_i64(missed_ms(c, n), w->outage_ms) + c->config.replace_ms;
}

enum absence absence_of(const struct controller *c, const struct view_node *n)
{
    if (!n->fenced || view_node_is_gone(n))
        return ABSENCE_NONE;
    if (c->now_ms < missed_ms(c, n))
        return ABSENCE_RESTART;
    if (c->loop.is_outage && is_in_outage(c->view, n))
        return ABSENCE_OUTAGE;
    return c->now_ms >= absence_rebuild_ms(c, n) ? ABSENCE_LOST : ABSENCE_SHORT;
}

int32_t absence_replicas(const struct controller *c, int32_t node)
{
    const struct watched_node *w = watched(c, node);
    return w ? w->replicas : 0;
}

bool absence_is_long(const struct controller *c, int32_t node)
{
    const struct view_node *n = view_node_by_id(c->view, node);
    const struct member *m = controller_member_of(c, node);
    return !n || !m || (n->fenced && c->now_ms - m->fenced_ms >= AWAY_GRACES * c->grace_ms);
}

static bool is_healthy_for(const struct controller *c, int32_t node, int64_t ms)
{
    return controller_prefers(c, node) &&
           c->now_ms - controller_member_of(c, node)->healthy_since_ms >= ms;
}

bool node_is_settled(const struct controller *c, int32_t node)
{
    const struct controller_config *k = &c->config;
    return is_healthy_for(
        c, node, k->rebalance_ms ? min_i64(k->rebalance_ms, k->balance_ms) : k->balance_ms);
}

bool node_may_lead(const struct controller *c, int32_t node)
{
    const struct watched_node *w = watched(c, node);
    return w && c->now_ms - w->serving_ms >= c->config.balance_ms / 2 &&
           is_healthy_for(c, node, c->config.balance_ms);
}

bool node_can_receive(const struct controller *c, const struct view_node *n)
{
    const struct member *m = controller_member_of(c, n->id);
    return !n->fenced && !n->draining && !(m && member_is_full(m));
}

void controller_judge_voter(const struct controller *c, struct voter_facts *facts)
{
    const struct view_node *n = view_node_by_id(c->view, facts->id);
    int64_t replace_ms = c->config.replace_ms;
    int64_t wait_ms = replace_ms ? min_i64(replace_ms, VOTE_WAIT_MS) : VOTE_WAIT_MS;
    facts->is_settled = node_is_settled(c, facts->id);
    /* An initial voter that has never started may still come with its bundle. */
    facts->is_dead =
        n && n->fenced && !view_node_is_awaited(n) && c->now_ms - missed_ms(c, n) >= wait_ms;
}
