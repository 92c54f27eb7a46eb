/* The goals that concern nodes: full disks, bytes and traffic, and counts. Each repeatedly takes
 * the node that is worst off, and moves the best of a sample of its replicas.
 *
 * Bytes and traffic are judged together, by the sum of the squares of all nodes' excess over the
 * limit. A move for load lowers that sum by a clear margin, and a move for counts never raises it.
 */
#include "placement/planner_state.h"

#include "base/mem.h"
#include "base/random.h"

#include <string.h>

enum {
    SAMPLE_REPLICAS = 32,    /* acceptable replicas among which one is chosen */
    JUDGMENTS_MAX = 2000000, /* pairs of a replica and a node that one plan considers */
    HARM_PERCENT = 70,       /* of its relief, at most, that a move for load causes elsewhere */
    UNEVEN_PERCENT = 10,     /* of the mean: counts may differ by this much, */
    UNEVEN_LEAST = 2,        /* and always by less than this */
    EXCHANGE_REPLICAS = 8,   /* of the overloaded node, that are tried in an exchange */
    EXCHANGE_NODES = 4,
    EXCHANGE_SAMPLE = 256, /* replicas of each of those nodes */
    SCORES = 4,
};

struct balance {
    struct planner *s;
    uint32_t *partition; /* the partitions of each node in turn */
    size_t start[LAYOUT_NODES_MAX + 1];
    size_t cursor[LAYOUT_NODES_MAX]; /* where the next sample of a node begins */
    size_t judgments;
    /* The replicas on each node of the topic that begins at this partition; SIZE_MAX: none. */
    size_t topic_first;
    int32_t topic_replicas[LAYOUT_NODES_MAX];
};

struct candidate {
    const struct layout_partition *p; /* NULL: none */
    struct layout_move move;
    bool is_first;
    double score[SCORES]; /* higher is better; the first difference counts */
};

struct goal {
    /* Positive if the node should give up replicas. */
    double (*urgency)(const struct planner *s, uint8_t node);
    /* Is `to` worth considering? *is_preferred: a move should wait for such a node. */
    bool (*is_target)(const struct planner *s, uint8_t from, uint8_t to, bool *is_preferred);
    /* Fills in the reason and the score. False: the move is not acceptable. */
    bool (*judge)(struct balance *b, struct candidate *c);
    bool moves_lagging; /* the replica that leaves may be out of sync */
};

static void balance_open(struct balance *b, struct planner *s)
{
    const struct layout *l = s->l;
    size_t end[LAYOUT_NODES_MAX];
    *b = (struct balance){.s = s,
                          .partition = mem_alloc((l->replicas_n + 1) * sizeof *b->partition),
                          .topic_first = SIZE_MAX};
    for (size_t i = 0; i < l->replicas_n; i++)
        b->start[l->replica[i] + 1]++;
    for (size_t i = 0; i < l->nodes_n; i++) {
        b->start[i + 1] += b->start[i];
        b->cursor[i] = (size_t)(random_mix(l->seed + i) >> 32);
        end[i] = b->start[i];
    }
    for (uint32_t i = 0; i < l->partitions_n; i++)
        for (size_t k = 0; k < l->partition[i].n; k++)
            b->partition[end[l->replica[l->partition[i].first + k]]++] = i;
}

static size_t replicas_on(const struct balance *b, uint8_t node)
{
    return b->start[node + 1] - b->start[node];
}

static uint32_t partition_on(const struct balance *b, uint8_t node, size_t i)
{
    return b->partition[b->start[node] + i % replicas_on(b, node)];
}

static struct candidate candidate_of(const struct planner *s, uint32_t index, uint8_t from)
{
    const struct layout_partition *p = &s->l->partition[index];
    return (struct candidate){.p = p,
                              .move = {.partition = index, .from = from},
                              .is_first = s->replica[p->first] == from};
}

static void keep_better(struct candidate *best, const struct candidate *c)
{
    size_t k = 0;
    while (best->p && k < SCORES && !(c->score[k] > best->score[k]) &&
           !(c->score[k] < best->score[k]))
        k++;
    if (!best->p || (k < SCORES && c->score[k] > best->score[k]))
        *best = *c;
}

/* The settled nodes to which the replica can move without crowding a rack more. */
static struct node_mask destinations(const struct planner *s, const struct candidate *c)
{
    int others = planner_in_rack(s, c->p, c->move.from, c->move.from);
    return mask_and(planner_racks_within(s, c->p, c->move.from, others), s->settled);
}

/* ---- The search ---- */

static bool judge_nodes(struct balance *b, const struct goal *g, struct candidate c,
                        struct node_mask nodes, struct candidate *best)
{
    bool is_acceptable = false;
    for (; !mask_is_empty(nodes); b->judgments++) {
        c.move.to = mask_take(&nodes);
        if (!g->judge(b, &c))
            continue;
        is_acceptable = true;
        keep_better(best, &c);
    }
    return is_acceptable;
}

static struct candidate search(struct balance *b, const struct goal *g, uint8_t from)
{
    const struct planner *s = b->s;
    struct node_mask targets = {0}, preferred = {0};
    struct candidate best = {0};
    for (struct node_mask rest = s->settled; !mask_is_empty(rest);) {
        uint8_t to = mask_take(&rest);
        bool is_preferred = false;
        if (to != from && g->is_target(s, from, to, &is_preferred))
            mask_add(&targets, to);
        if (is_preferred)
            mask_add(&preferred, to);
    }
    size_t left = mask_is_empty(mask_and(targets, s->open[true])) ? 0 : replicas_on(b, from);
    for (size_t seen = 0; left > 0 && seen < SAMPLE_REPLICAS && b->judgments < JUDGMENTS_MAX;
         left--) {
        struct candidate c = candidate_of(s, partition_on(b, from, b->cursor[from]++), from);
        struct node_mask open = s->open[c.p->is_small];
        if (!planner_is_movable(s, c.move.partition, g->moves_lagging ? from : LAYOUT_NONE) ||
            !planner_can_send(s, c.p))
            continue;
        struct node_mask nodes = mask_and(destinations(s, &c), targets);
        bool waits = !mask_is_empty(mask_without(mask_and(nodes, preferred), open));
        if (waits)
            nodes = mask_and(nodes, preferred);
        seen += judge_nodes(b, g, c, mask_and(nodes, open), &best) || waits;
    }
    return best;
}

static uint8_t most_urgent(const struct planner *s, const struct goal *g, struct node_mask except)
{
    uint8_t found = LAYOUT_NONE;
    double most = 0;
    for (uint8_t i = 0; i < s->l->nodes_n; i++) {
        double urgency = mask_has(except, i) ? 0 : g->urgency(s, i);
        if (urgency > most) {
            most = urgency;
            found = i;
        }
    }
    return found;
}

/* Each iteration plans a move or excludes a node. */
static void pursue(struct balance *b, const struct goal *g)
{
    struct node_mask exhausted = {0};
    uint8_t from;
    while (!planner_is_full(b->s) && (from = most_urgent(b->s, g, exhausted)) != LAYOUT_NONE) {
        struct candidate best = search(b, g, from);
        if (best.p)
            planner_add(b->s, best.move);
        else
            mask_add(&exhausted, from);
        b->topic_first = SIZE_MAX;
    }
}

/* ---- Disks ---- */

static double disk_percent(const struct planner *s, uint8_t node)
{
    int64_t disk_bytes = s->l->node[node].disk_bytes;
    return disk_bytes ? 100 * (double)s->node[node].used_bytes / (double)disk_bytes : 0;
}

static double disk_urgency(const struct planner *s, uint8_t node)
{
    return s->l->node[node].is_up ? disk_percent(s, node) - DISK_LIMIT_PERCENT : 0;
}

static bool disk_is_target(const struct planner *s, uint8_t from, uint8_t to, bool *is_preferred)
{
    (void)from;
    *is_preferred = disk_percent(s, to) < DISK_BALANCE_PERCENT;
    return disk_percent(s, to) < DISK_LIMIT_PERCENT;
}

/* Prefers the replica that frees the most of what is needed, and then the smaller one. */
static bool disk_judge(struct balance *b, struct candidate *c)
{
    const struct planner *s = b->s;
    double size = (double)c->p->bytes;
    double needed = (disk_percent(s, c->move.from) - DISK_BALANCE_PERCENT) / 100 *
                    (double)s->l->node[c->move.from].disk_bytes;
    c->move.reason = MOVE_DISK;
    c->score[0] = size < needed ? size : needed;
    c->score[1] = -size;
    c->score[2] = -disk_percent(s, c->move.to);
    return c->p->bytes > 0 && planner_fits(s, c->p, c->move.to, DISK_LIMIT_PERCENT);
}

/* ---- Bytes and traffic ---- */

static double excess_squared(const struct planner *s, int kind, double load)
{
    double excess = load / s->limit.of[kind] - 1;
    return excess > 0 ? excess * excess : 0;
}

/* How the sum of the squares changes if the weight goes from one node to the other. */
struct effect {
    double relief, harm;
};

static struct effect effect_of(const struct planner *s, uint8_t from, uint8_t to, struct weight w)
{
    struct effect e = {0};
    for (int k = 0; k < LOAD_KINDS; k++) {
        double source = s->node[from].load.of[k], target = s->node[to].load.of[k];
        double change[] = {excess_squared(s, k, source - w.of[k]) - excess_squared(s, k, source),
                           excess_squared(s, k, target + w.of[k]) - excess_squared(s, k, target)};
        for (size_t i = 0; i < 2; i++) {
            e.relief -= change[i] < 0 ? change[i] : 0;
            e.harm += change[i] > 0 ? change[i] : 0;
        }
    }
    return e;
}

static double relative_load(const struct planner *s, struct weight w)
{
    return w.of[LOAD_BYTES] / s->limit.of[LOAD_BYTES] +
           w.of[LOAD_TRAFFIC] / s->limit.of[LOAD_TRAFFIC];
}

/* Balancing begins twice as far above the mean as it ends, so that fluctuation moves nothing. */
static bool is_overloaded(const struct planner *s, uint8_t node, int kind)
{
    double margin = s->l->is_balancing ? 0 : s->limit.of[kind] - s->mean.of[kind];
    return s->node[node].load.of[kind] > s->limit.of[kind] + margin;
}

static double load_urgency(const struct planner *s, uint8_t node)
{
    double sum = 0;
    for (int k = 0; k < LOAD_KINDS && s->l->node[node].is_settled; k++)
        sum += is_overloaded(s, node, k) ? excess_squared(s, k, s->node[node].load.of[k]) : 0;
    return sum;
}

static bool load_is_target(const struct planner *s, uint8_t from, uint8_t to, bool *is_preferred)
{
    bool is_lighter = false;
    for (int k = 0; k < LOAD_KINDS; k++) {
        if (!is_overloaded(s, from, k))
            continue;
        is_lighter |= s->node[to].load.of[k] < s->node[from].load.of[k];
        *is_preferred |= s->node[to].load.of[k] < s->mean.of[k];
    }
    return is_lighter;
}

/* Judges the transfer of a weight, which must remove at least the share `least` of an excess. */
static bool judge_weight(const struct planner *s, struct candidate *c, struct weight w,
                         double least)
{
    uint8_t from = c->move.from;
    bool matters = false;
    for (int k = LOAD_KINDS - 1; k >= 0; k--) {
        if (!is_overloaded(s, from, k) ||
            w.of[k] < (s->node[from].load.of[k] - s->limit.of[k]) * least)
            continue;
        matters = true;
        c->move.reason = k == LOAD_BYTES ? MOVE_BYTES : MOVE_TRAFFIC;
    }
    if (!matters)
        return false;
    struct effect e = effect_of(s, from, c->move.to, w);
    c->score[0] = e.relief - e.harm;
    c->score[1] = -relative_load(s, w);
    c->score[2] = -relative_load(s, s->node[c->move.to].load);
    return e.relief > 0 && e.harm <= e.relief * HARM_PERCENT / 100;
}

/* Replicas that are too light for this cannot make up half of the excess together. */
static bool load_judge(struct balance *b, struct candidate *c)
{
    const struct planner *s = b->s;
    return judge_weight(s, c, planner_weight(s, c->p, c->is_first),
                        0.5 / s->node[c->move.from].replicas) &&
           planner_may_fill(s, c->p, c->move.to, DISK_BALANCE_PERCENT);
}

static const struct goal load_goal = {load_urgency, load_is_target, load_judge, false};

/* Gives one of the node's leaderships to another replica, which copies nothing. */
static bool shift_leader(struct balance *b, uint8_t from)
{
    struct planner *s = b->s;
    struct candidate best = {0};
    for (size_t i = 0; i < replicas_on(b, from) && b->judgments < JUDGMENTS_MAX; i++) {
        struct candidate c = candidate_of(s, partition_on(b, from, i), from);
        if (!c.is_first || !planner_is_movable(s, c.move.partition, LAYOUT_NONE))
            continue;
        for (size_t k = 1; k < c.p->n; k++, b->judgments++) {
            c.move.to = s->replica[c.p->first + k];
            if (mask_has(s->settled, c.move.to) &&
                judge_weight(s, &c, planner_leader_weight(s, c.p), 0.5 / s->node[from].firsts))
                keep_better(&best, &c);
        }
    }
    if (best.p)
        planner_add(s, best.move);
    return best.p != NULL;
}

static void shift_leaders(struct balance *b)
{
    struct node_mask exhausted = {0};
    uint8_t from;
    while (!planner_is_full(b->s) &&
           (from = most_urgent(b->s, &load_goal, exhausted)) != LAYOUT_NONE)
        if (!is_overloaded(b->s, from, LOAD_TRAFFIC) || !shift_leader(b, from))
            mask_add(&exhausted, from);
}

/* ---- Exchanges, for a node whose replicas are all too heavy to move alone ---- */

struct exchange {
    struct candidate out; /* with the score of the pair */
    struct layout_move back;
};

static void judge_exchanges(const struct balance *b, struct candidate out, struct exchange *best)
{
    const struct planner *s = b->s;
    uint8_t from = out.move.from, to = out.move.to;
    size_t n = replicas_on(b, to);
    for (size_t i = 0; i < n; i += n / EXCHANGE_SAMPLE + 1) {
        struct candidate back = candidate_of(s, partition_on(b, to, i), to);
        struct weight net = planner_weight(s, out.p, out.is_first);
        struct weight returned = planner_weight(s, back.p, back.is_first);
        for (int k = 0; k < LOAD_KINDS; k++)
            net.of[k] -= returned.of[k];
        if (!judge_weight(s, &out, net, 0.25) ||
            (best->out.p && out.score[0] <= best->out.score[0]) ||
            !planner_is_movable(s, back.move.partition, LAYOUT_NONE) ||
            !mask_has(destinations(s, &back), from) ||
            !planner_may_fill(s, back.p, from, DISK_BALANCE_PERCENT))
            continue;
        back.move.to = from;
        back.move.reason = out.move.reason;
        *best = (struct exchange){out, back.move};
    }
}

static uint8_t take_lightest(const struct planner *s, struct node_mask *nodes)
{
    struct node_mask rest = *nodes;
    uint8_t found = mask_take(&rest);
    while (!mask_is_empty(rest)) {
        uint8_t node = mask_take(&rest);
        if (relative_load(s, s->node[node].load) < relative_load(s, s->node[found].load))
            found = node;
    }
    *nodes = mask_without(*nodes, mask_of(found));
    return found;
}

/* Fills `heavy` with the node's heaviest movable replicas, in no order. */
static void find_heaviest(const struct balance *b, uint8_t from, struct candidate *heavy)
{
    for (size_t i = 0; i < replicas_on(b, from); i++) {
        struct candidate c = candidate_of(b->s, partition_on(b, from, i), from), *lightest = heavy;
        c.score[0] = relative_load(b->s, planner_weight(b->s, c.p, c.is_first));
        for (size_t k = 1; k < EXCHANGE_REPLICAS; k++)
            if (heavy[k].score[0] < lightest->score[0])
                lightest = &heavy[k];
        if (c.score[0] > lightest->score[0] &&
            planner_is_movable(b->s, c.move.partition, LAYOUT_NONE))
            *lightest = c;
    }
}

static bool exchange_from(struct balance *b, uint8_t from)
{
    struct planner *s = b->s;
    struct candidate heavy[EXCHANGE_REPLICAS] = {0};
    struct exchange best = {0};
    find_heaviest(b, from, heavy);
    for (struct candidate *c = heavy; c < heavy + EXCHANGE_REPLICAS; c++) {
        struct node_mask nodes = c->p ? destinations(s, c) : (struct node_mask){0};
        for (int i = 0; i < EXCHANGE_NODES && !mask_is_empty(nodes); i++) {
            c->move.to = take_lightest(s, &nodes);
            if (planner_may_fill(s, c->p, c->move.to, DISK_BALANCE_PERCENT))
                judge_exchanges(b, *c, &best);
        }
    }
    if (!best.out.p)
        return false;
    planner_add(s, best.out.move);
    planner_add(s, best.back);
    return true;
}

/* Plans at most one exchange. All slots must be free. */
static void plan_exchange(struct balance *b)
{
    struct node_mask exhausted = {0};
    uint8_t from;
    while ((from = most_urgent(b->s, &load_goal, exhausted)) != LAYOUT_NONE &&
           !exchange_from(b, from))
        mask_add(&exhausted, from);
}

/* ---- Counts ---- */

static bool is_uneven(int32_t more, int32_t less, double mean)
{
    return more - less >= UNEVEN_LEAST && (more - less) * 100 > mean * UNEVEN_PERCENT;
}

/* A move that only just keeps it does not begin a new round of balancing, because every fluctuation
 * would make a few such moves possible. */
static bool keeps_load(const struct planner *s, uint8_t from, uint8_t to, struct weight w)
{
    for (int k = 0; k < LOAD_KINDS && !s->l->is_balancing; k++)
        if (w.of[k] > 0 && s->node[to].load.of[k] + w.of[k] > (s->mean.of[k] + s->limit.of[k]) / 2)
            return false;
    struct effect e = effect_of(s, from, to, w);
    return e.harm <= e.relief;
}

static double count_urgency(const struct planner *s, uint8_t node)
{
    return s->l->node[node].is_settled ? s->node[node].replicas : 0;
}

static bool count_is_target(const struct planner *s, uint8_t from, uint8_t to, bool *is_preferred)
{
    *is_preferred = s->node[to].replicas < s->mean_replicas;
    return is_uneven(s->node[from].replicas, s->node[to].replicas, s->mean_replicas);
}

static const int32_t *topic_replicas(struct balance *b, const struct layout_partition *p)
{
    const struct layout_partition *first = &b->s->l->partition[p->topic_first];
    const struct layout_partition *last = first + p->topic_n - 1;
    if (b->topic_first != p->topic_first) {
        b->topic_first = p->topic_first;
        memset(b->topic_replicas, 0, sizeof b->topic_replicas);
        for (size_t i = first->first; i < last->first + last->n; i++)
            b->topic_replicas[b->s->replica[i]]++;
    }
    return b->topic_replicas;
}

/* Prefers a replica that does not take the node's load above the mean, so that more can follow.
 * Then prefers moves that also even out the topic, and then the preferred leaders. */
static bool count_judge(struct balance *b, struct candidate *c)
{
    const struct planner *s = b->s;
    uint8_t from = c->move.from, to = c->move.to;
    struct weight w = planner_weight(s, c->p, c->is_first);
    if (!planner_may_fill(s, c->p, to, DISK_BALANCE_PERCENT) || !keeps_load(s, from, to, w))
        return false;
    const int32_t *of_topic = topic_replicas(b, c->p);
    c->move.reason = MOVE_COUNT;
    c->score[0] = -s->node[to].replicas;
    c->score[1] = 0;
    for (int k = 0; k < LOAD_KINDS; k++)
        if (s->node[to].load.of[k] + w.of[k] > s->mean.of[k])
            c->score[1] -= w.of[k] / s->limit.of[k];
    c->score[2] = of_topic[from] - of_topic[to];
    c->score[3] = c->is_first == (s->node[from].firsts - s->node[to].firsts >= UNEVEN_LEAST);
    return true;
}

static void order_leader(struct planner *s, uint32_t index)
{
    const struct layout_partition *p = &s->l->partition[index];
    const uint8_t *list = s->replica + p->first;
    uint8_t from = list[0], best = from;
    for (size_t i = 1; i < p->n; i++) {
        uint8_t to = list[i];
        if (s->node[to].firsts < s->node[best].firsts &&
            is_uneven(s->node[from].firsts, s->node[to].firsts, s->mean_firsts) &&
            mask_has(s->settled, from) && mask_has(s->settled, to) &&
            keeps_load(s, from, to, planner_leader_weight(s, p)))
            best = to;
    }
    if (best != from)
        planner_add(s, (struct layout_move){
                           .partition = index, .from = from, .to = best, .reason = MOVE_COUNT});
}

static void order_leaders(struct planner *s)
{
    for (uint32_t i = 0; i < s->l->partitions_n && !planner_is_full(s); i++)
        if (s->l->partition[i].n > 1 && planner_is_movable(s, i, LAYOUT_NONE))
            order_leader(s, i);
}

/* ---- All of them ---- */

static bool is_idle(const struct planner *s)
{
    return !s->l->has_moves && s->plan->n == 0;
}

void planner_balance(struct planner *s)
{
    static const struct goal disk_goal = {disk_urgency, disk_is_target, disk_judge, true};
    static const struct goal count_goal = {count_urgency, count_is_target, count_judge, false};
    struct balance b;
    balance_open(&b, s);
    pursue(&b, &disk_goal);
    if (s->l->may_balance) {
        if (is_idle(s))
            shift_leaders(&b);
        pursue(&b, &load_goal);
        if (is_idle(s))
            plan_exchange(&b);
        b.judgments = 0;
        pursue(&b, &count_goal);
        if (is_idle(s))
            order_leaders(s);
    }
    mem_free(b.partition);
}
