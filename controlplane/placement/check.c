/* The invariants of the controller and of its plans. Only tests call these functions. */
#include "placement/internal.h"

#include "base/check.h"
#include "placement/planner.h"

#include <string.h>

/* ---- The controller ---- */

/* Each node has at most one request in progress, and so have moves and elections. */
static void check_requests(const struct controller *c)
{
    for (const struct asked *a = c->asked; a < c->asked + ASKS_MAX; a++) {
        if (!a->id)
            continue;
        const struct member *m = controller_member_of(c, a->node);
        ASSERT(c->config.term << 20 < a->id && a->id <= c->next_id);
        bool is_about_topics = a->kind == REQUEST_REASSIGN || a->kind == REQUEST_ELECT ||
                               a->kind == REQUEST_REPLICAS_GROWN;
        ASSERT(a->node ? m && m->asking : is_about_topics);
        for (const struct asked *b = c->asked; b < a; b++)
            ASSERT(!b->id ||
                   (b->id != a->id && (b->node != a->node || (!a->node && b->kind != a->kind))));
    }
}

static bool has_request(const struct controller *c, int32_t node)
{
    for (size_t i = 0; i < ASKS_MAX; i++)
        if (c->asked[i].id && c->asked[i].node == node)
            return true;
    return false;
}

static void check_member(const struct controller *c, const struct member *m)
{
    const struct view_node *n = view_node_by_id(c->view, m->id);
    ASSERT(controller_member_of(c, m->id) == m);
    ASSERT(!n || n->fenced == (m->fenced_ms >= 0));
    ASSERT(!m->asking || has_request(c, m->id)); /* or it would never be fenced again */
    ASSERT(m->heard_ms <= c->now_ms && m->fenced_ms <= c->now_ms && m->lost_ms <= c->now_ms);
    /* Only a heartbeat of the registered process gives a lease, and for no longer than lease_ms. */
    ASSERT(m->heard_ms >= 0 || (!m->ready && m->lease_until_ms == 0));
    ASSERT(m->heard_ms < 0 || m->lease_until_ms <= m->heard_ms + c->config.lease_ms);
    ASSERT(m->heard_ms < 0 || !n || m->broker_epoch == n->broker_epoch);
    for (const struct probation_term *t = m->probation.term;
         t < m->probation.term + PROBATION_CAUSES; t++) {
        ASSERT(t->length_ms <= PROBATION_MAX_MS && (!t->length_ms || t->seen_ms <= c->now_ms));
        ASSERT(!t->is_running || t->length_ms >= PROBATION_FIRST_MS);
    }
    ASSERT(member_is_slow(m) == (m->fitness.rank != FITNESS_FIT));
}

static void check_loop(const struct controller *c)
{
    const struct placement_loop *loop = &c->loop;
    ASSERT(c->moving == c->view->moving && c->moving <= c->moving_total);
    ASSERT(c->moving > 0 || c->moving_total == 0);
    ASSERT(loop->planned_ms <= c->now_ms && loop->planned_version <= c->view->version);
    ASSERT(loop->uneven_ms < 0 || (loop->has_planned && loop->uneven_ms <= loop->planned_ms));
    ASSERT(loop->uneven_ms < 0 || (loop->reason >= MOVE_RACKS && loop->reason <= MOVE_COUNT));
    for (size_t i = 0; i < loop->usage.nodes_n; i++)
        ASSERT(usage_node_of(&loop->usage, loop->usage.node[i].id) == &loop->usage.node[i]);
}

void controller_check_invariants(const struct controller *c)
{
    for (size_t i = 0; i < c->view->nodes_n && c->members_n < NODES_MAX; i++)
        ASSERT(controller_member_of(c, c->view->node[i].id));
    for (size_t i = 0; i < c->members_n; i++)
        check_member(c, &c->member[i]);
    ASSERT(c->seen_n > 0 && c->seen[c->seen_n - 1].version == c->view->version);
    for (size_t i = 1; i < c->seen_n; i++)
        ASSERT(c->seen[i - 1].version < c->seen[i].version &&
               c->seen[i - 1].since_ms <= c->seen[i].since_ms);
    check_requests(c);
    check_loop(c);
}

/* ---- Plans ---- */

static bool is_replica(const struct layout *l, const struct layout_partition *p, uint8_t node)
{
    return memchr(l->replica + p->first, node, p->n) != NULL;
}

static void check_move(const struct layout *l, const struct layout_move *m)
{
    ASSERT(m->partition < l->partitions_n && m->from != m->to && m->reason <= MOVE_COUNT);
    const struct layout_partition *p = &l->partition[m->partition];
    ASSERT(m->from == LAYOUT_NONE ? p->n < p->wanted : is_replica(l, p, m->from));
    /* A move in progress is changed only where it has stalled. */
    ASSERT(p->is_moving ? m->from == p->stalled && m->reason < MOVE_REPLICAS : !m->cancels);
    ASSERT(m->reason < MOVE_RACKS || (l->may_spread && p->leader != LAYOUT_NONE));
    if (m->to == LAYOUT_NONE) /* the last replica is never dropped */
        ASSERT(p->may_give_up && (m->cancels || p->n > 1));
    else if (mask_has(p->holders, m->to))
        ASSERT(is_replica(l, p, m->to) && m->reason > MOVE_RACKS);
    else
        ASSERT(m->to < l->nodes_n && l->node[m->to].can_receive);
}

void planner_check_plan(const struct layout *l, const struct layout_plan *plan)
{
    int32_t sent[LAYOUT_NODES_MAX] = {0}, received[LAYOUT_NODES_MAX] = {0};
    int32_t slots_max = l->moves_per_node * LAYOUT_MOVE_SLOTS;
    for (const struct layout_move *m = plan->move; m < plan->move + plan->n; m++) {
        check_move(l, m);
        /* The moves that need not wait for rebalance-after come first. */
        ASSERT(m == plan->move || m->reason >= MOVE_RACKS || m[-1].reason < MOVE_RACKS);
        for (const struct layout_move *earlier = plan->move; earlier < m; earlier++)
            ASSERT(earlier->partition != m->partition);
        const struct layout_partition *p = &l->partition[m->partition];
        int32_t slots = p->is_small ? 1 : LAYOUT_MOVE_SLOTS;
        if (m->to == LAYOUT_NONE || mask_has(p->holders, m->to))
            continue;
        received[m->to] += slots;
        ASSERT(l->node[m->to].receiving + received[m->to] <= slots_max);
        if (p->leader == LAYOUT_NONE)
            continue;
        sent[p->leader] += slots;
        ASSERT(l->node[p->leader].sending + sent[p->leader] <= slots_max);
    }
}
