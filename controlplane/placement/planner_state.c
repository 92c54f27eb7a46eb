/* The planner's accounts of nodes, and the constraints that all goals share. */
#include "placement/planner_state.h"

#include "base/check.h"
#include "base/mem.h"

#include <string.h>

enum {
    LIMIT_PERCENT = 110, /* of the mean */
    /* A lighter replica has no weight, so that it can always move to even out the counts. */
    LIGHT_PERCENT = 2, /* of the average replica, and at least: */
    LIGHT_BYTES = 16 << 10,
    LIGHT_RATE = 16,
    /* The limits are at least this far above the mean. */
    MARGIN_BYTES = 1 << 20,
    MARGIN_RATE = 8 << 10,
};

struct weight planner_leader_weight(const struct planner *s, const struct layout_partition *p)
{
    double rate = (double)p->read_rate + (double)p->write_rate * (p->n - 1);
    return (struct weight){{[LOAD_TRAFFIC] = rate < s->light.of[LOAD_TRAFFIC] ? 0 : rate}};
}

struct weight planner_weight(const struct planner *s, const struct layout_partition *p,
                             bool is_first)
{
    struct weight w = is_first ? planner_leader_weight(s, p) : (struct weight){{0}};
    w.of[LOAD_BYTES] = (double)p->bytes < s->light.of[LOAD_BYTES] ? 0 : (double)p->bytes;
    w.of[LOAD_TRAFFIC] +=
        (double)p->write_rate < s->light.of[LOAD_TRAFFIC] ? 0 : (double)p->write_rate;
    return w;
}

static int32_t slots_of(const struct layout_partition *p)
{
    return p->is_small ? 1 : LAYOUT_MOVE_SLOTS;
}

static void update_open(struct planner *s, size_t node)
{
    int32_t left = s->l->moves_per_node * LAYOUT_MOVE_SLOTS - s->node[node].receiving;
    if (left < LAYOUT_MOVE_SLOTS)
        s->open[false] = mask_without(s->open[false], mask_of(node));
    if (left < 1)
        s->open[true] = mask_without(s->open[true], mask_of(node));
}

/* by: 1 to add the partition's replicas to their nodes, -1 to subtract them. */
static void account(struct planner *s, const struct layout_partition *p, const uint8_t *list,
                    size_t n, int by)
{
    struct weight each = planner_weight(s, p, false);
    for (size_t i = 0; i < n; i++) {
        struct planned_node *node = &s->node[list[i]];
        node->replicas += by;
        node->used_bytes += by * p->bytes;
        for (int k = 0; k < LOAD_KINDS; k++)
            node->load.of[k] += by * each.of[k];
    }
    if (n == 0)
        return;
    s->node[list[0]].firsts += by;
    s->node[list[0]].load.of[LOAD_TRAFFIC] += by * planner_leader_weight(s, p).of[LOAD_TRAFFIC];
}

/* It is lower while the cluster is at rest, so that a replica near it does not begin a new round of
 * balancing. */
static struct weight light_weight(const struct layout *l)
{
    double bytes = 0, rate = 0, share = LIGHT_PERCENT / 100.0 / (double)(l->partitions_n + 1);
    double scale = l->is_balancing ? 1 : 0.5;
    for (size_t i = 0; i < l->partitions_n; i++) {
        bytes += (double)l->partition[i].bytes * share;
        rate += (double)(l->partition[i].write_rate + l->partition[i].read_rate) * share;
    }
    return (struct weight){{[LOAD_BYTES] = scale * (bytes > LIGHT_BYTES ? bytes : LIGHT_BYTES),
                            [LOAD_TRAFFIC] = scale * (rate > LIGHT_RATE ? rate : LIGHT_RATE)}};
}

static void measure_means(struct planner *s)
{
    static const double margin[LOAD_KINDS] = {MARGIN_BYTES, MARGIN_RATE};
    for (struct node_mask rest = s->settled; !mask_is_empty(rest);) {
        uint8_t at = mask_take(&rest);
        const struct planned_node *node = &s->node[at];
        s->mean_replicas += (double)node->replicas / s->settled_n;
        s->mean_firsts += (double)node->firsts / s->settled_n;
        for (int k = 0; k < LOAD_KINDS; k++)
            s->mean.of[k] += node->load.of[k] / s->settled_n;
        s->has_room |= planner_fits(s, &(struct layout_partition){0}, at, DISK_BALANCE_PERCENT);
    }
    for (int k = 0; k < LOAD_KINDS; k++) {
        double above = s->mean.of[k] * (LIMIT_PERCENT - 100) / 100;
        s->limit.of[k] = s->mean.of[k] + (above > margin[k] ? above : margin[k]);
    }
}

void planner_open(struct planner *s, const struct layout *l, struct layout_plan *plan)
{
    *s = (struct planner){.l = l,
                          .plan = plan,
                          .light = light_weight(l),
                          .replica = mem_alloc(l->replicas_n + 1),
                          .is_planned = mem_zalloc(l->partitions_n + 1, sizeof(bool))};
    plan->n = 0;
    if (l->replicas_n)
        memcpy(s->replica, l->replica, l->replicas_n);
    for (size_t i = 0; i < l->nodes_n; i++) {
        const struct layout_node *n = &l->node[i];
        s->node[i] = (struct planned_node){.sending = n->sending,
                                           .receiving = n->receiving,
                                           .used_bytes = n->other_bytes,
                                           .leaving_bytes = n->leaving_bytes};
        mask_add(&s->rack[n->rack], i);
        if (n->can_receive)
            mask_add(&s->receivers, i);
        if (n->is_settled)
            mask_add(&s->settled, i);
        s->settled_n += n->is_settled;
    }
    s->open[false] = s->open[true] = s->receivers;
    for (size_t i = 0; i < l->nodes_n; i++)
        update_open(s, i);
    for (size_t i = 0; i < l->partitions_n; i++) {
        const struct layout_partition *p = &l->partition[i];
        account(s, p, l->replica + p->first, p->n, 1);
    }
    measure_means(s);
}

void planner_close(struct planner *s)
{
    mem_free(s->replica);
    mem_free(s->is_planned);
}

bool planner_is_movable(const struct planner *s, size_t partition, uint8_t except)
{
    const struct layout_partition *p = &s->l->partition[partition];
    return !p->is_moving && !s->is_planned[partition] && p->leader != LAYOUT_NONE &&
           (p->behind == LAYOUT_NONE || p->behind == except);
}

bool planner_can_send(const struct planner *s, const struct layout_partition *p)
{
    return p->leader == LAYOUT_NONE ||
           s->node[p->leader].sending + slots_of(p) <= s->l->moves_per_node * LAYOUT_MOVE_SLOTS;
}

bool planner_fits(const struct planner *s, const struct layout_partition *p, uint8_t to,
                  int percent)
{
    int64_t disk_bytes = s->l->node[to].disk_bytes;
    return disk_bytes == 0 || s->node[to].used_bytes + s->node[to].leaving_bytes + p->bytes <=
                                  disk_bytes / 100 * percent;
}

bool planner_may_fill(const struct planner *s, const struct layout_partition *p, uint8_t to,
                      int percent)
{
    return planner_fits(s, p, to, percent) || (p->is_small && !s->has_room);
}

int planner_in_rack(const struct planner *s, const struct layout_partition *p, uint8_t node,
                    uint8_t except)
{
    const uint8_t *list = s->replica + p->first;
    int n = 0;
    for (size_t i = 0; i < p->n; i++)
        n += list[i] != except && s->l->node[list[i]].rack == s->l->node[node].rack;
    return n;
}

struct node_mask planner_racks_within(const struct planner *s, const struct layout_partition *p,
                                      uint8_t from, int most)
{
    const uint8_t *list = s->replica + p->first;
    struct node_mask nodes = mask_without(s->receivers, p->holders);
    for (size_t i = 0; i < p->n; i++)
        if (list[i] != from && (most == 0 || planner_in_rack(s, p, list[i], from) > most))
            nodes = mask_without(nodes, s->rack[s->l->node[list[i]].rack]);
    return nodes;
}

void planner_add(struct planner *s, struct layout_move m)
{
    const struct layout_partition *p = &s->l->partition[m.partition];
    uint8_t list[LAYOUT_REPLICAS_MAX + 1];
    ASSERT(!planner_is_full(s) && !s->is_planned[m.partition] && p->n <= LAYOUT_REPLICAS_MAX);
    s->plan->move[s->plan->n++] = m;
    s->is_planned[m.partition] = true;
    if (m.cancels)
        return;
    memcpy(list, s->replica + p->first, p->n);
    account(s, p, list, p->n, -1);
    size_t n = planner_apply(&m, list, p->n);
    account(s, p, list, n, 1);
    if (n == p->n)
        memcpy(s->replica + p->first, list, n);
    if (m.to == LAYOUT_NONE || mask_has(p->holders, m.to))
        return;
    if (m.from != LAYOUT_NONE)
        s->node[m.from].leaving_bytes += p->bytes;
    if (p->leader != LAYOUT_NONE)
        s->node[p->leader].sending += slots_of(p);
    s->node[m.to].receiving += slots_of(p);
    update_open(s, m.to);
}

size_t planner_apply(const struct layout_move *m, uint8_t *list, size_t n)
{
    size_t kept = 0;
    if (m->cancels)
        return 0;
    for (size_t i = 0; i < n; i++) {
        uint8_t node = list[i] == m->from ? m->to : list[i] == m->to ? m->from : list[i];
        if (node != LAYOUT_NONE)
            list[kept++] = node;
    }
    if (m->from == LAYOUT_NONE)
        list[kept++] = m->to;
    return kept;
}
