/* Builds the planner's input from the view, the controller's opinion of the nodes, and their usage
 * reports. */
#include "placement/internal.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"
#include "catalogue/replica_growth.h"
#include "policy/defaults.h"

enum { INTERNAL_REPLICAS = 3 }; /* that internal topics have as soon as there are nodes for them */

size_t survey_position(const struct view *v, int32_t node)
{
    size_t low = 0, high = v->nodes_n < LAYOUT_NODES_MAX ? v->nodes_n : LAYOUT_NODES_MAX;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (v->node[middle].id == node)
            return middle;
        if (v->node[middle].id < node)
            low = middle + 1;
        else
            high = middle;
    }
    return LAYOUT_NONE;
}

/* ---- Nodes ---- */

static uint8_t rack_position(const struct view *v, size_t at)
{
    for (size_t i = 0; i < at && v->node[at].rack.n; i++)
        if (slice_eq(v->node[i].rack, v->node[at].rack))
            return (uint8_t)i;
    return (uint8_t)at;
}

static void survey_nodes(struct layout *l, const struct controller *c)
{
    const struct view *v = c->view;
    const struct usage *usage = &c->loop.usage;
    bool is_restarting = false, is_unreported = false;
    l->nodes_n = v->nodes_n < LAYOUT_NODES_MAX ? v->nodes_n : LAYOUT_NODES_MAX;
    for (size_t i = 0; i < l->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        const struct usage_node *u = usage_node_of(usage, n->id);
        enum absence absence = absence_of(c, n);
        l->node[i] = (struct layout_node){.rack = rack_position(v, i),
                                          .is_up = !n->fenced,
                                          .can_receive = node_can_receive(c, n),
                                          .is_settled = node_is_settled(c, n->id),
                                          .is_draining = n->draining,
                                          .is_lost = absence == ABSENCE_LOST,
                                          .disk_bytes = u ? u->disk_bytes : 0,
                                          .other_bytes = u ? u->other_bytes : 0};
        is_restarting |= absence == ABSENCE_RESTART && !n->draining;
        is_unreported |= l->node[i].is_settled && usage->nodes_n && !(u && u->is_complete);
    }
    l->is_outage = c->loop.is_outage;
    l->is_measured = !is_unreported;
    l->may_spread = c->config.rebalance_ms && !is_unreported;
    l->may_balance = !is_restarting; /* the means would change for the duration of the restart */
}

/* ---- Moves in progress ---- */

static uint32_t target_mark(const int32_t *target, int32_t n)
{
    uint64_t mark = 0;
    for (int32_t i = 0; i < n; i++)
        mark = random_mix(mark + (uint32_t)target[i]);
    return (uint32_t)mark | 1;
}

bool survey_knows_move(const struct usage_partition *u, const struct view_partition *p)
{
    return u && u->target_mark == target_mark(p->target, p->target_n);
}

void survey_begin_move(struct usage_partition *u, const int32_t *target, int32_t n,
                       enum move_reason reason, int64_t now_ms)
{
    u->target_mark = target_mark(target, n);
    u->reason = (uint8_t)reason;
    u->copied_bytes = 0;
    u->sampled_ms = u->is_known && reason < MOVE_REQUESTED ? now_ms : 0;
    u->sampled_left_bytes = u->bytes;
}

/* A stalled move takes no slots, so that it cannot block the others. */
static void survey_move(struct layout *l, const struct controller *c, const struct view_topic *t,
                        const struct view_partition *p, struct usage_partition *u)
{
    struct layout_partition *out = &l->partition[l->partitions_n];
    int32_t slots = out->is_small ? 1 : LAYOUT_MOVE_SLOTS;
    if (!survey_knows_move(u, p))
        survey_begin_move(u, p->target, p->target_n,
                          c->loop.has_planned ? MOVE_REQUESTED : MOVE_INHERITED, c->now_ms);
    struct stall stall = stall_of(c, t, p, (enum move_reason)u->reason);
    bool is_running = stall.node < 0 && out->leader != LAYOUT_NONE;
    l->has_moves |= is_running;
    out->may_redirect = stall.may_redirect;
    out->may_give_up = stall.may_cancel;
    if (stall.may_redirect || stall.may_cancel)
        out->stalled = (uint8_t)survey_position(c->view, stall.node);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        size_t at = survey_position(c->view, p->replicas[i]);
        if (at == LAYOUT_NONE)
            continue;
        mask_add(&out->holders, at);
        if (!view_ids_have(p->target, p->target_n, p->replicas[i]))
            l->node[at].leaving_bytes += out->bytes;
        if (is_running && i >= p->replicas_n - p->adding_n) {
            l->node[at].receiving += slots;
            l->node[out->leader].sending += slots;
        }
    }
}

/* ---- Partitions ---- */

static void survey_replicas(struct layout *l, const struct view *v, const struct view_partition *p)
{
    struct layout_partition *out = &l->partition[l->partitions_n];
    const int32_t *list = p->target_n ? p->target : p->replicas;
    int32_t n = p->target_n ? p->target_n : p->replicas_n;
    for (int32_t i = 0; i < n; i++) {
        size_t at = survey_position(v, list[i]);
        if (at == LAYOUT_NONE || out->n == LAYOUT_REPLICAS_MAX) {
            out->is_moving = true; /* the list is incomplete, so it must not be changed */
            continue;
        }
        l->replica[out->first + out->n++] = (uint8_t)at;
        mask_add(&out->holders, at);
        if (p->isr_n < p->replicas_n && !view_ids_have(p->isr, p->isr_n, list[i]))
            out->behind = out->behind == LAYOUT_NONE ? (uint8_t)at : LAYOUT_SEVERAL;
    }
    l->replicas_n += out->n;
}

static void survey_topic(struct survey *s, struct controller *c, const struct view_topic *t,
                         struct usage_clock clock)
{
    struct layout *l = &s->layout;
    struct usage_partition *usage = usage_partitions(&c->loop.usage, t);
    int64_t asked = t->internal ? INTERNAL_REPLICAS : t->replicas_wanted, wanted = asked;
    if (replica_growth_applies(c->view, t) && replica_growth_is_open(c->view))
        wanted = max_i64(asked, DEFAULT_REPLICAS);
    uint32_t topic_first = (uint32_t)l->partitions_n;
    for (int32_t k = 0; k < t->partitions_n; k++, l->partitions_n++) {
        const struct view_partition *p = &t->partition[k];
        struct usage_partition *u = &usage[k];
        struct usage_traffic rate = usage_rates(u->traffic, clock);
        s->topic[l->partitions_n] = t;
        s->has_lagging |= p->isr_n < p->replicas_n || p->leader < 0;
        l->partition[l->partitions_n] = (struct layout_partition){
            .bytes = u->bytes,
            .write_rate = rate.written,
            .read_rate = rate.read,
            .first = (uint32_t)l->replicas_n,
            .topic_first = topic_first,
            .topic_n = (uint32_t)t->partitions_n,
            .wanted = (uint8_t)min_i64(wanted, LAYOUT_REPLICAS_MAX),
            .leader = (uint8_t)survey_position(c->view, p->leader),
            .behind = LAYOUT_NONE,
            .stalled = LAYOUT_NONE,
            .is_moving = p->target_n > 0,
            .needs_room = p->replicas_n >= asked,
            .is_small = u->is_known && u->bytes < LAYOUT_SMALL_BYTES,
            .is_endangered = p->isr_n < 2 || p->isr_n < t->min_insync_replicas,
            .may_give_up = replica_may_drop(c->view, t, p)};
        survey_replicas(l, c->view, p);
        if (p->target_n)
            survey_move(l, c, t, p, u);
        else
            u->target_mark = 0;
    }
}

void survey_open(struct survey *s, struct controller *c)
{
    const struct view *v = c->view;
    struct usage_clock clock = usage_clock_at(&c->loop.usage, c->now_ms);
    size_t partitions = 1, replicas = 1;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        partitions += (size_t)t->partitions_n;
        for (int32_t k = 0; k < t->partitions_n; k++)
            replicas += (size_t)max_i64(t->partition[k].replicas_n, t->partition[k].target_n);
    }
    *s = (struct survey){
        .layout = {.partition = mem_alloc(partitions * sizeof(struct layout_partition)),
                   .replica = mem_alloc(replicas),
                   .moves_per_node = c->config.moves_per_node,
                   .seed = c->config.seed + v->version},
        .topic = mem_alloc(partitions * sizeof(const struct view_topic *))};
    survey_nodes(&s->layout, c);
    for (size_t i = 0; i < v->topics_all_n; i++)
        if (!view_topic_at(v, i)->deleted)
            survey_topic(s, c, view_topic_at(v, i), clock);
    usage_sweep(&c->loop.usage, v);
}

void survey_close(struct survey *s)
{
    mem_free(s->layout.partition);
    mem_free(s->layout.replica);
    mem_free(s->topic);
}
