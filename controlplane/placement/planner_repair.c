/* The goals that concern single partitions: replicas leave draining and lost nodes, missing ones
 * are added, and they are spread over the racks. */
#include "placement/planner_state.h"

#include <limits.h>

/* ---- Choosing the node ---- */

static struct node_mask with_room(const struct planner *s, const struct layout_partition *p,
                                  struct node_mask nodes)
{
    struct node_mask found = {0};
    while (!mask_is_empty(nodes)) {
        uint8_t to = mask_take(&nodes);
        if (planner_may_fill(s, p, to, DISK_LIMIT_PERCENT))
            mask_add(&found, to);
    }
    return found;
}

/* Those in the racks with the fewest replicas, and among them the settled ones if there are any. */
static struct node_mask best_placed(const struct planner *s, const struct layout_partition *p,
                                    uint8_t from, struct node_mask nodes)
{
    struct node_mask found = {0};
    for (int most = 0; most <= p->n && mask_is_empty(found); most++)
        found = mask_and(nodes, planner_racks_within(s, p, from, most));
    return mask_is_empty(mask_and(found, s->settled)) ? found : mask_and(found, s->settled);
}

/* The node's load in the respects that this partition adds to, in units of an average replica. */
static double occupancy(const struct planner *s, const struct layout_partition *p, uint8_t node)
{
    struct weight w = planner_weight(s, p, false);
    double sum = s->node[node].replicas, terms = 1;
    for (int k = 0; k < LOAD_KINDS && s->l->may_spread; k++) {
        if (w.of[k] <= 0)
            continue;
        sum += s->node[node].load.of[k] / s->limit.of[k] * s->mean_replicas;
        terms++;
    }
    return sum / terms;
}

/* The least occupied of the nodes that has a free slot. LAYOUT_NONE: the move should wait, because
 * only clearly worse nodes have one, from which the replica would have to move again. */
static uint8_t choose_node(const struct planner *s, const struct layout_partition *p,
                           struct node_mask nodes)
{
    uint8_t best = LAYOUT_NONE;
    double least = INT_MAX, least_open = INT_MAX;
    if (mask_is_empty(mask_and(nodes, s->open[p->is_small])))
        return LAYOUT_NONE;
    while (!mask_is_empty(nodes)) {
        uint8_t to = mask_take(&nodes);
        double has = occupancy(s, p, to);
        least = has < least ? has : least;
        if (mask_has(s->open[p->is_small], to) && (best == LAYOUT_NONE || has < least_open)) {
            best = to;
            least_open = has;
        }
    }
    return least_open <= s->mean_replicas || least_open <= least * 1.1 + 1 ? best : LAYOUT_NONE;
}

/* Plans the move to the best of the nodes, unless it has to wait for slots. */
static void move_to_best(struct planner *s, struct layout_move m, struct node_mask nodes)
{
    const struct layout_partition *p = &s->l->partition[m.partition];
    if (!planner_can_send(s, p))
        return;
    m.to = choose_node(s, p, best_placed(s, p, m.from, nodes));
    if (m.to != LAYOUT_NONE)
        planner_add(s, m);
}

/* ---- Draining and lost nodes ---- */

/* The first draining replica, or else the first lost one; LAYOUT_NONE if there is neither. */
static uint8_t node_to_leave(const struct planner *s, const struct layout_partition *p)
{
    const uint8_t *list = s->replica + p->first;
    bool may_rebuild = p->leader != LAYOUT_NONE && (!s->l->is_outage || p->is_endangered);
    uint8_t lost = LAYOUT_NONE;
    for (size_t i = 0; i < p->n; i++) {
        if (s->l->node[list[i]].is_draining)
            return list[i];
        if (may_rebuild && lost == LAYOUT_NONE && s->l->node[list[i]].is_lost)
            lost = list[i];
    }
    return lost;
}

static void evacuate(struct planner *s, uint32_t index, struct node_mask draining)
{
    const struct layout_partition *p = &s->l->partition[index];
    bool is_drain = !mask_is_empty(mask_and(p->holders, draining));
    struct layout_move m = {.partition = index,
                            .from = p->is_moving ? p->stalled : node_to_leave(s, p),
                            .to = LAYOUT_NONE,
                            .reason = is_drain ? MOVE_DRAIN : MOVE_REBUILD};
    struct node_mask all = {0};
    if (m.from == LAYOUT_NONE)
        return;
    if (!p->is_moving || p->may_redirect)
        all = mask_without(s->receivers, p->holders);
    if (mask_is_empty(all)) {
        m.cancels = p->is_moving;
        if (p->may_give_up && (is_drain || p->is_moving))
            planner_add(s, m);
    } else if (planner_can_send(s, p) && !mask_is_empty(mask_and(all, s->open[p->is_small]))) {
        /* An operator's drain exceeds the limit on disks if it cannot finish otherwise. */
        struct node_mask nodes = with_room(s, p, all);
        move_to_best(s, m, is_drain && mask_is_empty(nodes) ? all : nodes);
    }
}

void planner_evacuate(struct planner *s)
{
    const struct layout *l = s->l;
    struct node_mask draining = {0}, leaving = {0};
    for (size_t i = 0; i < l->nodes_n; i++) {
        if (l->node[i].is_draining)
            mask_add(&draining, i);
        if (l->node[i].is_draining || l->node[i].is_lost)
            mask_add(&leaving, i);
    }
    for (int pass = 0; pass < 2; pass++) { /* endangered partitions first */
        for (uint32_t i = 0; i < l->partitions_n && !planner_is_full(s); i++) {
            const struct layout_partition *p = &l->partition[i];
            if (p->is_endangered == (pass == 0) &&
                (p->is_moving || !mask_is_empty(mask_and(p->holders, leaving))))
                evacuate(s, i, draining);
        }
    }
}

/* ---- Missing replicas ---- */

void planner_add_replicas(struct planner *s)
{
    for (uint32_t i = 0; i < s->l->partitions_n && !planner_is_full(s); i++) {
        const struct layout_partition *p = &s->l->partition[i];
        if (p->n >= p->wanted || p->n >= s->settled_n || p->is_moving || s->is_planned[i] ||
            p->leader == LAYOUT_NONE || !planner_can_send(s, p))
            continue;
        if (p->needs_room && !s->l->is_measured)
            continue;

        /* A replica for which the topic has asked is added even if no disk has room. */
        struct node_mask all = mask_without(s->receivers, p->holders), nodes = with_room(s, p, all);
        if (mask_is_empty(nodes) && !p->needs_room)
            nodes = all;
        move_to_best(
            s, (struct layout_move){.partition = i, .from = LAYOUT_NONE, .reason = MOVE_REPLICAS},
            nodes);
    }
}

/* ---- Racks ---- */

static void spread(struct planner *s, uint32_t index)
{
    const struct layout_partition *p = &s->l->partition[index];
    const uint8_t *list = s->replica + p->first;
    uint8_t from = LAYOUT_NONE;
    int most = 0;
    for (size_t i = 0; i < p->n; i++) {
        int others = planner_in_rack(s, p, list[i], list[i]);
        if (others == 0 || others < most || !s->l->node[list[i]].is_settled)
            continue;
        if (others > most || occupancy(s, p, list[i]) >= occupancy(s, p, from))
            from = list[i];
        most = others;
    }
    if (from == LAYOUT_NONE)
        return;
    struct node_mask nodes = mask_and(planner_racks_within(s, p, from, most - 1), s->settled);
    if (!mask_is_empty(mask_and(nodes, s->open[p->is_small])))
        move_to_best(s,
                     (struct layout_move){.partition = index, .from = from, .reason = MOVE_RACKS},
                     with_room(s, p, nodes));
}

void planner_spread_racks(struct planner *s)
{
    bool is_shared = false;
    for (size_t i = 0; i < s->l->nodes_n; i++)
        is_shared |= s->l->node[i].rack != i;
    for (uint32_t i = 0; is_shared && i < s->l->partitions_n && !planner_is_full(s); i++)
        if (planner_is_movable(s, i, LAYOUT_NONE) && planner_can_send(s, &s->l->partition[i]))
            spread(s, i);
}
