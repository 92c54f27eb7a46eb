/* Replicas onto nodes that hold few of them: one that joined, or that is not drained any more. And
 * more replicas for internal topics that were made when there were few nodes.
 *
 * Every move makes it strictly better: racks first (a partition's replicas come to lie in more of
 * them), then the difference between two nodes (by two at least, and by more than a tenth of the
 * mean), then the difference of their preferred leaderships, where replicas only change their
 * order. So it comes to an end, and what has come to rest stays at rest. A node that is fenced
 * takes no part: neither do its replicas move, nor does it count. */
#include "placement/internal.h"

#include <stdio.h>
#include <string.h>

/* ---- who takes part ---- */

struct spread {
    const struct controller *c;
    struct load l;
    bool part[NODES_MAX];
    size_t rack[NODES_MAX];   /* a number for each rack; a node that names none is its own */
    int32_t topic[NODES_MAX]; /* replicas of the topic that is looked at */
    int32_t nodes, replicas, leaders; /* of those that take part */
    int32_t least_replicas, most_replicas, least_leaders, most_leaders;
    bool racks; /* some nodes share one */
};

static size_t rack_of(const struct view *v, size_t at)
{
    for (size_t i = 0; i < at && v->node[at].rack.n; i++)
        if (slice_eq(v->node[i].rack, v->node[at].rack))
            return i;
    return at;
}

static void widen(int32_t n, int32_t *least, int32_t *most)
{
    *least = n < *least ? n : *least;
    *most = n > *most ? n : *most;
}

static void spread_open(struct spread *s, const struct controller *c)
{
    const struct view *v = c->view;
    int64_t settle_ms = c->config.balance_ms;
    if (c->config.rebalance_ms && c->config.rebalance_ms < settle_ms)
        settle_ms = c->config.rebalance_ms;
    memset(s, 0, sizeof *s);
    s->c = c;
    s->least_replicas = s->least_leaders = INT32_MAX;
    load_measure(c, &s->l);
    for (size_t i = 0; i < v->nodes_n && i < NODES_MAX; i++) {
        s->rack[i] = rack_of(v, i);
        s->racks |= s->rack[i] != i;
        s->part[i] = moves_is_settled(c, v->node[i].id, settle_ms);
        if (!s->part[i])
            continue;
        s->nodes++;
        s->replicas += s->l.replicas[i];
        s->leaders += s->l.leaders[i];
        widen(s->l.replicas[i], &s->least_replicas, &s->most_replicas);
        widen(s->l.leaders[i], &s->least_leaders, &s->most_leaders);
    }
}

/* Which nodes there are and which of them serve: when that changes, time begins anew. */
static uint64_t nodes_mark(const struct controller *c)
{
    uint64_t mark = 14695981039346656037u;
    for (size_t i = 0; i < c->view->nodes_n; i++) {
        const struct view_node *n = &c->view->node[i];
        uint64_t state = (uint64_t)(n->fenced | (n->draining ? 2 : 0));
        mark = (mark ^ ((uint64_t)(uint32_t)n->id << 2 | state)) * 1099511628211u;
    }
    return mark;
}

/* All of it is there and in sync: moving it puts nothing at risk. */
static bool is_whole(const struct view_partition *p)
{
    return p->target_n == 0 && p->leader >= 0 && p->isr_n == p->replicas_n &&
           p->replicas_n <= REPLICAS_MAX;
}

static bool is_better(int32_t more, int32_t less, int32_t total, int32_t nodes)
{
    int32_t mean = total / nodes;
    return more - less >= UNEVEN_LEAST && (more - less) * 100 > mean * UNEVEN_PERCENT;
}

/* ---- what would be better ---- */

struct choice {
    const struct view_topic *t;
    int32_t index, at; /* partition, and which of its replicas */
    size_t to;         /* place of the node */
    int32_t gain[4];   /* the first difference counts */
};

static void offer(struct choice *best, const struct choice *c)
{
    for (size_t i = 0; i < sizeof c->gain / sizeof c->gain[0]; i++) {
        if (best->t && c->gain[i] < best->gain[i])
            return;
        if (!best->t || c->gain[i] > best->gain[i]) {
            *best = *c;
            return;
        }
    }
}

/* One partition, with the places of its replicas' nodes. */
struct laid {
    const struct view_topic *t;
    int32_t index, n;
    size_t place[REPLICAS_MAX];
};

static bool lay(const struct spread *s, const struct view_topic *t, int32_t index, struct laid *out)
{
    const struct view_partition *p = &t->partition[index];
    if (p->replicas_n < 1 || !is_whole(p))
        return false;
    *out = (struct laid){.t = t, .index = index, .n = p->replicas_n};
    for (int32_t i = 0; i < out->n; i++) {
        out->place[i] = load_place(s->c->view, p->replicas[i]);
        if (out->place[i] == NODES_MAX)
            return false;
    }
    return true;
}

/* Does a replica but that one lie in the rack of the node? */
static bool rack_taken(const struct spread *s, const struct laid *x, int32_t but, size_t node)
{
    for (int32_t i = 0; i < x->n; i++)
        if (i != but && s->rack[x->place[i]] == s->rack[node])
            return true;
    return false;
}

static bool holds(const struct laid *x, size_t node)
{
    for (int32_t i = 0; i < x->n; i++)
        if (x->place[i] == node)
            return true;
    return false;
}

/* One replica to one other node. */
static void weigh(const struct spread *s, const struct laid *x, int32_t at, size_t to, bool shared,
                  struct choice *best)
{
    size_t from = x->place[at];
    int32_t difference = s->l.replicas[from] - s->l.replicas[to];
    bool better = is_better(s->l.replicas[from], s->l.replicas[to], s->replicas, s->nodes);
    if (!s->part[to] || (!shared && !better) || holds(x, to))
        return;
    bool taken = rack_taken(s, x, at, to), racks = shared && !taken;
    if (!racks && (!better || (taken && !shared)))
        return;
    bool wants_leader = s->l.leaders[from] - s->l.leaders[to] >= UNEVEN_LEAST;
    offer(best, &(struct choice){.t = x->t,
                                 .index = x->index,
                                 .at = at,
                                 .to = to,
                                 .gain = {racks, difference, s->topic[from] - s->topic[to],
                                          wants_leader == (at == 0)}});
}

typedef void (*judge)(const struct spread *s, const struct laid *x, struct choice *best);

static void judge_replicas(const struct spread *s, const struct laid *x, struct choice *best)
{
    for (int32_t at = 0; at < x->n; at++) {
        size_t from = x->place[at];
        bool shared = rack_taken(s, x, at, from);
        if (!s->part[from] ||
            (!shared && !is_better(s->l.replicas[from], s->least_replicas, s->replicas, s->nodes)))
            continue;
        for (size_t to = 0; to < s->c->view->nodes_n && to < NODES_MAX; to++)
            weigh(s, x, at, to, shared, best);
    }
}

/* Another of the replicas comes first: nothing is copied. */
static void judge_leaders(const struct spread *s, const struct laid *x, struct choice *best)
{
    int32_t have = s->l.leaders[x->place[0]];
    if (!s->part[x->place[0]] || !is_better(have, s->least_leaders, s->leaders, s->nodes))
        return;
    for (int32_t at = 1; at < x->n; at++) {
        size_t to = x->place[at];
        if (s->part[to] && is_better(have, s->l.leaders[to], s->leaders, s->nodes))
            offer(best, &(struct choice){.t = x->t,
                                         .index = x->index,
                                         .at = at,
                                         .to = to,
                                         .gain = {have - s->l.leaders[to]}});
    }
}

static void count_topic(struct spread *s, const struct view_topic *t)
{
    memset(s->topic, 0, sizeof s->topic);
    for (int32_t k = 0; k < t->partitions_n; k++) {
        int32_t n;
        const int32_t *id = load_replicas(&t->partition[k], &n);
        for (int32_t i = 0; i < n; i++) {
            size_t at = load_place(s->c->view, id[i]);
            if (at < NODES_MAX)
                s->topic[at]++;
        }
    }
}

/* Whether it is worth looking at all the partitions. */
static bool may_move(const struct spread *s)
{
    return s->nodes >= 2 &&
           (s->racks || is_better(s->most_replicas, s->least_replicas, s->replicas, s->nodes));
}

static bool may_order(const struct spread *s)
{
    return s->nodes >= 2 && is_better(s->most_leaders, s->least_leaders, s->leaders, s->nodes);
}

/* any: the first that is better, not the best. */
static struct choice choose(struct spread *s, judge one, bool any)
{
    const struct view *v = s->c->view;
    struct choice best = {0};
    struct laid x;
    for (size_t i = 0; i < v->topics_all_n && !(any && best.t); i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->deleted)
            continue;
        if (!any)
            count_topic(s, t);
        for (int32_t k = 0; k < t->partitions_n && !(any && best.t); k++)
            if (lay(s, t, k, &x))
                one(s, &x, &best);
    }
    return best;
}

/* ---- the request ---- */

static bool take_move(struct spread *s, struct moves *m, const struct choice *best)
{
    const struct view *v = s->c->view;
    const struct view_partition *p = &best->t->partition[best->index];
    int32_t list[REPLICAS_MAX];
    memcpy(list, p->replicas, (size_t)p->replicas_n * sizeof *list);
    size_t from = load_place(v, list[best->at]);
    list[best->at] = v->node[best->to].id;
    if (!moves_want(m, best->t, best->index, list, p->replicas_n))
        return false;
    s->l.replicas[from]--;
    s->l.replicas[best->to]++;
    s->l.leaders[from] -= best->at == 0;
    s->l.leaders[best->to] += best->at == 0;
    return true;
}

static bool take_order(struct spread *s, struct moves *m, const struct choice *best)
{
    const struct view_partition *p = &best->t->partition[best->index];
    int32_t list[REPLICAS_MAX];
    memcpy(list, p->replicas, (size_t)p->replicas_n * sizeof *list);
    list[0] = p->replicas[best->at];
    list[best->at] = p->replicas[0];
    if (!moves_want(m, best->t, best->index, list, p->replicas_n))
        return false;
    s->l.leaders[load_place(s->c->view, p->replicas[0])]--;
    s->l.leaders[best->to]++;
    return true;
}

/* As many as fit into a request, in one pass: each is better when it is taken. */
static void order_leaders(struct spread *s, struct moves *m)
{
    const struct view *v = s->c->view;
    struct laid x;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n && !t->deleted; k++) {
            struct choice best = {0};
            if (lay(s, t, k, &x))
                judge_leaders(s, &x, &best);
            if (best.t && !take_order(s, m, &best))
                return;
        }
    }
}

/* What is done now: the best move, one in a request; leaders when replicas lie where they belong.
 */
static void wish(struct spread *s, struct moves *m)
{
    struct choice best = {0};
    if (s->l.moving < s->c->config.moves_at_once && may_move(s))
        best = choose(s, judge_replicas, false);
    if (best.t)
        take_move(s, m, &best);
    else if (!s->l.moving && may_order(s))
        order_leaders(s, m);
}

/* Whether there is anything to do, without doing it. */
static bool is_uneven(struct spread *s)
{
    return (may_move(s) && choose(s, judge_replicas, true).t) ||
           (may_order(s) && choose(s, judge_leaders, true).t);
}

struct request *rebalance_next(struct controller *c)
{
    int64_t wait_ms = c->config.rebalance_ms;
    struct spread s;
    if (!wait_ms || c->now_ms < c->rebalance.look_ms || c->now_ms < c->pause_until_ms)
        return NULL;
    /* Looking costs some milliseconds where there are 100,000 partitions. */
    c->rebalance.look_ms = c->now_ms + (wait_ms / 10 > SCAN_MS ? wait_ms / 10 : SCAN_MS);
    spread_open(&s, c);
    uint64_t mark = nodes_mark(c);
    if (!is_uneven(&s)) {
        if (!s.l.moving)
            c->rebalance.since_ms = -1;
        return NULL;
    }
    if (c->rebalance.since_ms < 0 || c->rebalance.nodes != mark) {
        c->rebalance.since_ms = c->now_ms;
        c->rebalance.nodes = mark;
        c->rebalance.asked = 0;
    }
    if (c->now_ms - c->rebalance.since_ms < wait_ms)
        return NULL;
    struct moves m = {.c = c};
    wish(&s, &m);
    c->rebalance.asked += (uint32_t)m.n;
    if (m.r)
        c->rebalance.look_ms = c->now_ms; /* there may be room for more when that is answered */
    return moves_request(&m);
}

/* ---- internal topics ---- */

struct request *rebalance_internal(struct controller *c)
{
    const struct view *v = c->view;
    struct spread s;
    struct moves m = {.c = c};
    bool any = false;
    for (size_t i = 0; i < v->topics_all_n && !any; i++)
        any = view_topic_at(v, i)->internal || view_topic_at(v, i)->replicas_wanted;
    if (!any)
        return NULL;
    spread_open(&s, c);
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        int32_t wanted = t->internal ? INTERNAL_REPLICAS : t->replicas_wanted;
        wanted = s.nodes < wanted ? s.nodes : wanted;
        wanted = REPLICAS_MAX < wanted ? REPLICAS_MAX : wanted;
        for (int32_t k = 0; wanted && !t->deleted && k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            int32_t list[REPLICAS_MAX];
            if (p->target_n || p->leader < 0 || p->replicas_n >= wanted)
                continue;
            int32_t to = moves_replacement(c, &s.l, p, -1);
            if (to < 0)
                continue;
            memcpy(list, p->replicas, (size_t)p->replicas_n * sizeof *list);
            list[p->replicas_n] = to;
            if (s.l.moving + (int32_t)m.n >= c->config.moves_at_once ||
                !moves_want(&m, t, k, list, p->replicas_n + 1))
                return moves_request(&m);
            s.l.replicas[load_place(v, to)]++;
        }
    }
    return moves_request(&m);
}

/* ---- as others see it ---- */

size_t rebalance_job(const struct controller *c, struct controller_job *out)
{
    struct spread s;
    int64_t since_ms = c->rebalance.since_ms;
    if (!c->config.rebalance_ms || since_ms < 0)
        return 0;
    spread_open(&s, c);
    if (!s.nodes)
        return 0;
    int32_t mean = s.replicas / s.nodes, missing = 0;
    size_t least = NODES_MAX;
    for (size_t i = 0; i < c->view->nodes_n && i < NODES_MAX; i++) {
        if (!s.part[i])
            continue;
        missing += s.l.replicas[i] < mean ? mean - s.l.replicas[i] : 0;
        least = least == NODES_MAX || s.l.replicas[i] < s.l.replicas[least] ? i : least;
    }
    uint32_t moving = (uint32_t)c->moving;
    *out = (struct controller_job){.id = "rebalance",
                                   .kind = "rebalance",
                                   .node = -1,
                                   .total = c->rebalance.asked + (uint32_t)missing,
                                   .done = c->rebalance.asked > moving ? c->rebalance.asked - moving
                                                                       : 0};
    int64_t wait_ms = since_ms + c->config.rebalance_ms - c->now_ms;
    char when[64] = "replicas are being moved";
    if (wait_ms > 0)
        snprintf(when, sizeof when, "replicas will be moved in %lld s",
                 (long long)(wait_ms + 999) / 1000);
    snprintf(out->message, sizeof out->message,
             "%s: node %d will hold %d when the current moves finish; the mean is %d", when,
             c->view->node[least].id, s.l.replicas[least], mean);
    return 1;
}
