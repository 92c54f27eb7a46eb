/* The placement loop. It runs the planner when its input has changed, delays the moves for balance
 * by rebalance_ms, and turns the plan into a request. While nothing changes, its cost does not
 * depend on the number of partitions. */
#include "placement/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"
#include "catalogue/replica_growth.h"
#include "placement/planner.h"

enum {
    PARTITIONS_PER_MS = 200, /* plans are further apart in a larger cluster */
    REVIEW_MS = 10000,       /* least time between plans for changes that seldom need a move */
    PERIOD_MOST_MS = 60000,  /* of the average of traffic */
    /* Each move changes the catalogue of every node, and creates and removes files beside the
     * clients' records. Without a pace, moves of small replicas would take all spare capacity. */
    PACE_MOVE_MS = 50,
    PACE_AHEAD_MS = 2000,   /* lets a few moves begin without any delay */
    PACE_SLOWED_MOVES = 32, /* in one request, if they delay writes; halved with the pace */
    /* Usage has changed if it differs from that of the last plan by both a share and an amount. */
    DRIFT_SHARE = 32,
    DRIFT_DISK_SHARE = 200,
    DRIFT_BYTES = 256 << 10,
    DRIFT_RATE = 1 << 10,
};

void moves_open(struct controller *c)
{
    struct placement_loop *loop = &c->loop;
    int64_t period_ms = min_i64(max_i64(c->config.rebalance_ms, SCAN_MS), PERIOD_MOST_MS);
    usage_open(&loop->usage, period_ms, c->config.seed, c->now_ms);
    loop->uneven_ms = -1;
    loop->is_due = true;
    loop->leaders.round_ms = c->now_ms + c->config.balance_ms;
    absence_update(c);
}

void moves_close(struct controller *c)
{
    usage_close(&c->loop.usage);
}

/* ---- Usage reports ---- */

bool controller_wants_usage(const struct controller *c, int32_t node, int64_t now_ms,
                            uint64_t *cursor)
{
    const struct usage_node *u = usage_node_of(&c->loop.usage, node);
    *cursor = u ? u->cursor : USAGE_CURSOR_FIRST;
    return c->view->nodes_n > 1 && (!u || now_ms >= u->due_ms);
}

void controller_take_usage(struct controller *c, int32_t node, struct slice report, int64_t now_ms)
{
    struct usage_report r = {.replica = mem_alloc(USAGE_REPLICAS_MAX * sizeof *r.replica)};
    if (usage_decode(report, &r))
        usage_take(&c->loop.usage, c->view, node, &r, now_ms);
    mem_free(r.replica);
}

/* ---- Has the input changed? ---- */

static uint64_t mark_with(uint64_t mark, int64_t value)
{
    return random_mix(mark + (uint64_t)value);
}

/* Which nodes there are, and which of them serve. When that changes, the wait begins again. */
static uint64_t serving_mark(const struct view *v)
{
    uint64_t mark = 0;
    for (const struct view_node *n = v->node; n && n < v->node + v->nodes_n; n++)
        mark = mark_with(mark, (int64_t)n->id * 4 + n->fenced * 2 + n->draining);
    return mark;
}

/* A digest of the planner's input, as far as it is available without visiting the partitions. */
static uint64_t input_mark(const struct controller *c)
{
    const struct view *v = c->view;
    uint64_t mark = mark_with(serving_mark(v), v->moving);
    for (const struct view_node *n = v->node; n && n < v->node + v->nodes_n; n++) {
        const struct usage_node *u = usage_node_of(&c->loop.usage, n->id);
        mark = mark_with(mark, (int64_t)n->broker_epoch);
        mark = mark_with(mark, absence_of(c, n) * 16 + absence_is_long(c, n->id) * 8 +
                                   node_is_settled(c, n->id) * 4 + node_can_receive(c, n) * 2 +
                                   (u && u->is_complete));
    }
    for (const struct view_load *l = v->load; l && l < v->load + v->loads_n; l++)
        mark = mark_with(mark_with(mark_with(mark, l->held), l->replicas), l->first);
    return mark;
}

static bool differs(double now, double then, double by)
{
    return now > then + by || now < then - by;
}

/* Compares each node's usage with that of the last plan. With `record`, it becomes that. */
static bool usage_has_drifted(struct controller *c, bool record)
{
    const struct usage *usage = &c->loop.usage;
    struct usage_clock clock = usage_clock_at(usage, c->now_ms);
    bool has_drifted = false;
    for (const struct usage_node *u = usage->node; u < usage->node + usage->nodes_n; u++) {
        struct watched_node *w = node_watched(c, u->id);
        struct usage_traffic traffic = usage_rates(u->traffic, clock);
        double held = (double)u->held_bytes, used = held + (double)u->other_bytes;
        double disk = (double)u->disk_bytes;
        double rate = (double)(traffic.written + traffic.read);
        if (!w)
            continue;
        has_drifted |=
            differs(held, w->planned_held_bytes, held / DRIFT_SHARE + DRIFT_BYTES) ||
            differs(used, w->planned_used_bytes, disk / DRIFT_DISK_SHARE + DRIFT_BYTES) ||
            differs(disk, w->planned_disk_bytes, disk / DRIFT_SHARE) ||
            differs(rate, w->planned_rate, rate / DRIFT_SHARE + DRIFT_RATE);
        if (record) {
            w->planned_held_bytes = held;
            w->planned_used_bytes = used;
            w->planned_disk_bytes = disk;
            w->planned_rate = rate;
        }
    }
    return has_drifted;
}

static bool wait_is_over(const struct controller *c, int64_t at_ms)
{
    return c->loop.uneven_ms >= 0 && at_ms - c->loop.uneven_ms >= c->config.rebalance_ms;
}

static bool plan_is_due(struct controller *c)
{
    const struct placement_loop *loop = &c->loop;
    int64_t rebalance_ms = c->config.rebalance_ms;
    int64_t review_ms = rebalance_ms ? min_i64(rebalance_ms / 3, REVIEW_MS) : REVIEW_MS;
    bool is_review = c->now_ms - loop->planned_ms >= review_ms;
    if (loop->is_due || input_mark(c) != loop->planned_mark ||
        wait_is_over(c, c->now_ms) != wait_is_over(c, loop->planned_ms))
        return true;
    if (c->view->version != loop->planned_version && (is_review || loop->has_lagging))
        return true;
    return is_review && rebalance_ms && usage_has_drifted(c, false);
}

/* ---- From the plan to a request ---- */

static bool is_reordering(const struct layout *l, const struct layout_move *m)
{
    const struct layout_partition *p = &l->partition[m->partition];
    return memchr(l->replica + p->first, m->to, p->n) != NULL;
}

static void hold_until(struct placement_loop *loop, int64_t until_ms)
{
    loop->is_due = true;
    loop->held_until_ms = until_ms;
}

/* Of the plan's first n moves, returns how many may begin while moves delay writes. A partition
 * that is in danger does not wait. */
static size_t admit_slowly(struct controller *c, const struct layout *l,
                           const struct layout_plan *plan, size_t n)
{
    struct placement_loop *loop = &c->loop;
    size_t admitted = 0;
    for (size_t i = 0; i < n; i++)
        if (l->partition[plan->move[i].partition].is_endangered &&
            plan->move[i].reason == MOVE_REBUILD)
            admitted = i + 1;
    if (n > 0 && c->now_ms >= loop->slowed_until_ms) {
        int64_t batch = min_i64((int64_t)n, PACE_SLOWED_MOVES >> c->pace.slowdown);
        loop->slowed_until_ms = c->now_ms + (batch * PACE_MOVE_MS << c->pace.slowdown);
        admitted = (size_t)max_i64((int64_t)admitted, batch);
    }
    if (admitted < n)
        hold_until(loop, loop->slowed_until_ms);
    return admitted;
}

/* Returns how many of the plan's moves are due. The first `urgent` ones always are. */
static size_t count_due_moves(struct controller *c, const struct layout *l,
                              const struct layout_plan *plan, size_t urgent)
{
    struct placement_loop *loop = &c->loop;
    uint64_t serving = serving_mark(c->view);
    if (urgent == plan->n) {
        if (!l->has_moves && plan->n == 0)
            loop->uneven_ms = -1;
        return urgent;
    }
    loop->reason = plan->move[urgent].reason;
    if (loop->uneven_ms < 0 || loop->uneven_nodes != serving) {
        loop->uneven_ms = c->now_ms;
        loop->uneven_nodes = serving;
        loop->asked = 0;
    }
    if (!wait_is_over(c, c->now_ms))
        return urgent;
    int64_t earliest_ms = max_i64(c->pause_until_ms, loop->paced_until_ms - PACE_AHEAD_MS);
    if (c->now_ms >= earliest_ms)
        return plan->n;
    hold_until(loop, urgent > 0 ? 0 : earliest_ms);
    return urgent;
}

/* Returns how many of the plan's moves may begin now. */
static size_t admit_moves(struct controller *c, const struct layout *l,
                          const struct layout_plan *plan)
{
    struct placement_loop *loop = &c->loop;
    size_t urgent = 0;
    while (urgent < plan->n && plan->move[urgent].reason < MOVE_RACKS)
        urgent++;
    size_t n = count_due_moves(c, l, plan, urgent);
    if (c->pace.slowdown > 0)
        n = admit_slowly(c, l, plan, n);
    for (size_t i = urgent; i < n; i++) {
        if (!is_reordering(l, &plan->move[i]))
            loop->paced_until_ms = max_i64(loop->paced_until_ms, c->now_ms) + PACE_MOVE_MS;
        loop->asked++;
    }
    return n;
}

static int32_t node_id_at(const struct view *v, uint8_t position)
{
    return position == LAYOUT_NONE ? -1 : v->node[position].id;
}

static struct request_partition reassignment(struct controller *c, const struct survey *s,
                                             const struct layout_move *m, struct arena *a)
{
    const struct layout_partition *x = &s->layout.partition[m->partition];
    const struct view_topic *t = s->topic[m->partition];
    int32_t index = (int32_t)(m->partition - x->topic_first);
    const struct view_partition *p = &t->partition[index];
    uint8_t list[LAYOUT_REPLICAS_MAX + 1];
    memcpy(list, s->layout.replica + x->first, x->n);
    int32_t n = (int32_t)planner_apply(m, list, x->n);
    int32_t *target = arena_alloc(a, (size_t)(n + 1) * sizeof *target);
    for (int32_t i = 0; i < n; i++)
        target[i] = node_id_at(c->view, list[i]);
    if (!m->cancels)
        survey_begin_move(&usage_partitions(&c->loop.usage, t)[index], target, n, m->reason,
                          c->now_ms);
    if (p->target_n)
        log_event(LOG_WARN, "placement",
                  m->cancels ? "a move is called off: its node is away or drained"
                             : "a move goes to another node: its own is away or drained",
                  LOG_S("topic", t->name), LOG_I("partition", index),
                  LOG_I("node", node_id_at(c->view, m->from)),
                  LOG_I("to", node_id_at(c->view, m->to)));
    return (struct request_partition){.topic = t->id,
                                      .partition = index,
                                      .leader_epoch = p->leader_epoch,
                                      .partition_epoch = p->partition_epoch,
                                      .replica = target,
                                      .replicas_n = n};
}

static struct request *plan_moves(struct controller *c)
{
    struct placement_loop *loop = &c->loop;
    struct layout_plan plan;
    struct survey s;
    survey_open(&s, c);
    s.layout.is_balancing = wait_is_over(c, c->now_ms) && loop->asked > 0 &&
                            loop->uneven_nodes == serving_mark(c->view);
    planner_plan(&s.layout, &plan);
    loop->is_due = false;
    loop->held_until_ms = 0;
    size_t n = admit_moves(c, &s.layout, &plan);
    struct request *r = n ? controller_request(c, REQUEST_REASSIGN, 0) : NULL;
    if (r) {
        struct request_partition *item = arena_alloc(&r->arena, n * sizeof *item);
        for (size_t i = 0; i < n; i++)
            item[i] = reassignment(c, &s, &plan.move[i], &r->arena);
        r->partitions.item = item;
        r->partitions.n = n;
    }
    loop->is_due |= n > 0; /* the request may fail, and more may be possible after it */
    loop->has_planned = true;
    loop->has_lagging = s.has_lagging;
    loop->planned_mark = input_mark(c);
    loop->planned_version = c->view->version;
    loop->planned_ms = c->now_ms;
    usage_has_drifted(c, true);
    survey_close(&s);
    return r;
}

static bool is_pending(const struct controller *c, enum request_kind kind)
{
    for (size_t i = 0; i < ASKS_MAX; i++)
        if (c->asked[i].id && c->asked[i].kind == kind)
            return true;
    return false;
}

/* Asks for the new numbers of one contract whose added replicas are in sync. The search continues
 * where it has stopped, so that a request which fails does not block the other topics. */
static struct request *next_grown_contract(struct controller *c)
{
    const struct view *v = c->view;
    if (c->loop.growth.version == v->version)
        return NULL;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, c->loop.growth.next++ % v->topics_n);
        if (!replica_growth_is_complete(v, t))
            continue;
        struct request *r = controller_request(c, REQUEST_REPLICAS_GROWN, 0);
        if (r)
            r->name = arena_copy(&r->arena, t->name);
        return r;
    }
    c->loop.growth.version = v->version;
    return NULL;
}

struct request *moves_next(struct controller *c)
{
    int64_t earliest_ms = c->loop.planned_ms + c->view->partitions_n / PARTITIONS_PER_MS;
    /* Planning is costly, so while moves are held it only looks for more urgent ones. */
    earliest_ms =
        max_i64(earliest_ms, min_i64(c->loop.held_until_ms, c->loop.planned_ms + SCAN_MS));
    bool is_reassigning = is_pending(c, REQUEST_REASSIGN),
         is_electing = is_pending(c, REQUEST_ELECT),
         is_growing = is_pending(c, REQUEST_REPLICAS_GROWN);
    struct request *r = NULL;
    absence_update(c);
    bool is_due = !is_reassigning && plan_is_due(c);
    if (is_due && c->now_ms >= earliest_ms) {
        r = plan_moves(c);
        is_due = false;
    }
    if (!r && !is_electing)
        r = leaders_next(c);
    if (!r && !is_growing)
        r = next_grown_contract(c);
    bool is_busy = is_due || is_reassigning || is_electing || is_growing;
    if (!r)
        c->scan_ms = c->now_ms + (is_busy ? TICK_MS : SCAN_MS);
    return r;
}
