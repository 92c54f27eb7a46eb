#include "placement/symptoms.h"

#include "base/check.h"

#include <stdio.h>

enum {
    STUCK_FACTOR = 2, /* of the worst age of the best other node */
    BUSY_FACTOR = 5,  /* of stuck_ms: up to this age, a data thread may be merely overloaded */
    CALM_MS = 1000,   /* of starved_ms */
    OVERDUE_MS = 1500,
    LOSSY_S = 6, /* of RECENT_SECONDS */
    EDGES_MAX = SYMPTOM_NODES_MAX * LINK_FAULTS_MAX,
};

struct comparison {
    const struct symptom_node *node;
    size_t n;
    const struct symptom_limits *limits;
    struct symptom *out;
};

/* ---- Disk and data thread ---- */

static bool are_all_stuck(const struct comparison *c, size_t self, uint32_t age_ms)
{
    bool has_peer = false;
    for (size_t i = 0; i < c->n; i++) {
        if (i == self || !c->node[i].is_fresh)
            continue;
        if (c->node[i].worst_age_ms < age_ms / STUCK_FACTOR)
            return false;
        has_peer = true;
    }
    return has_peer;
}

/* Excluding an overloaded node passes its work to the others. It then looks healthy beside them, so
 * they would be excluded in turn. */
static bool is_overload(const struct comparison *c, size_t self, uint32_t age_ms)
{
    size_t others = 0, busy = 0;
    if (age_ms > BUSY_FACTOR * c->limits->stuck_ms)
        return false;
    for (size_t i = 0; i < c->n; i++) {
        if (i == self || !c->node[i].is_present)
            continue;
        if (c->node[i].was_stuck)
            return true;
        others++;
        busy += c->node[i].worst_age_ms >= age_ms / STUCK_FACTOR;
    }
    return 2 * busy > others;
}

/* The other measurements ignore pauses. As with overload, one node at a time is excluded. */
static bool is_starved(const struct comparison *c, size_t self)
{
    size_t others = 0, calm = 0;
    if (!c->node[self].is_present || c->node[self].vitals.starved_ms < VITALS_STARVED_MS)
        return false;
    for (size_t i = 0; i < c->n; i++) {
        if (i == self || !c->node[i].is_present)
            continue;
        if (c->node[i].was_stuck)
            return false;
        others++;
        calm += c->node[i].vitals.starved_ms < CALM_MS;
    }
    return 2 * calm > others;
}

/* The upper median of the other nodes, so that a slow majority is the usual case. 0: unknown. */
static uint32_t usual_sync_us(const struct comparison *c, size_t self)
{
    uint32_t sorted[SYMPTOM_NODES_MAX];
    size_t n = 0;
    for (size_t i = 0; i < c->n; i++) {
        uint32_t us = c->node[i].vitals.sync_us;
        if (i == self || !c->node[i].is_fresh || !us)
            continue;
        size_t at = n++;
        for (; at > 0 && sorted[at - 1] > us; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = us;
    }
    return n ? sorted[n / 2] : 0;
}

static struct symptom local_symptom(const struct comparison *c, size_t self)
{
    const struct symptom_node *x = &c->node[self];
    bool is_hung = x->disk_age_ms > c->limits->stuck_ms;
    if (is_hung || x->data_age_ms > c->limits->stuck_ms) {
        uint32_t age_ms = is_hung ? x->disk_age_ms : x->data_age_ms;
        return (struct symptom){.kind = is_hung ? SYMPTOM_DISK_HUNG : SYMPTOM_DATA_STUCK,
                                .value = age_ms,
                                .is_shared = are_all_stuck(c, self, age_ms) ||
                                             (!is_hung && is_overload(c, self, age_ms))};
    }
    /* An excluded node must get well below the limits, so that it does not hover around them. */
    uint64_t judged_us = (uint64_t)x->vitals.sync_us * (x->is_excluded ? 2 : 1);
    uint32_t usual_us = judged_us >= VITALS_SLOW_SYNC_US ? usual_sync_us(c, self) : 0;
    if (usual_us && judged_us / VITALS_SLOW_FACTOR >= usual_us)
        return (struct symptom){
            .kind = SYMPTOM_DISK_SLOW, .value = x->vitals.sync_us, .usual = usual_us};
    return (struct symptom){0};
}

/* ---- Network ---- */

/* A bad connection between two places in comparison.node. */
struct edge {
    uint8_t follower, leader;
    bool is_silent;
    uint32_t value;
};

struct graph {
    struct edge edge[EDGES_MAX];
    size_t n;
};

static void add_edge(const struct comparison *c, size_t follower, const struct link_fault *f,
                     struct graph *g)
{
    size_t leader = 0;
    while (leader < c->n && c->node[leader].id != f->leader)
        leader++;
    if (leader == c->n || leader == follower || !c->node[leader].is_steady)
        return;
    /* A busy processor at either end delays responses too. */
    int64_t late_s =
        (int64_t)f->late_s - c->node[follower].vitals.paused_s - c->node[leader].vitals.paused_s;
    bool is_silent = f->overdue_ms >= OVERDUE_MS;
    if (is_silent || late_s >= LOSSY_S)
        g->edge[g->n++] = (struct edge){.follower = (uint8_t)follower,
                                        .leader = (uint8_t)leader,
                                        .is_silent = is_silent,
                                        .value = is_silent ? f->overdue_ms : f->late_s};
}

/* The node to blame next: an excluded one if possible, because that changes nothing, and else the
 * one with the most bad connections. Of two ends, the follower is chosen: it keeps using the
 * connection while it is excluded, so the symptom lasts as long as the fault. */
static size_t most_suspect(const struct comparison *c, const struct graph *g)
{
    enum { AS_FOLLOWER = 1, PER_EDGE = 2 * LINK_FAULTS_MAX, EXCLUDED = PER_EDGE * EDGES_MAX };
    uint32_t score[SYMPTOM_NODES_MAX] = {0};
    size_t best = 0;
    for (size_t i = 0; i < g->n; i++) {
        score[g->edge[i].follower] += PER_EDGE + AS_FOLLOWER;
        score[g->edge[i].leader] += PER_EDGE;
    }
    for (size_t i = 0; i < c->n; i++) {
        if (score[i] && c->node[i].is_excluded)
            score[i] += EXCLUDED;
        if (score[i] > score[best])
            best = i;
    }
    return best;
}

/* Removes the node's edges, and returns the worst of them as its symptom. */
static struct symptom take_edges(const struct comparison *c, struct graph *g, size_t node)
{
    struct symptom s = {0};
    size_t kept = 0;
    for (size_t i = 0; i < g->n; i++) {
        struct edge e = g->edge[i];
        if (e.follower != node && e.leader != node)
            g->edge[kept++] = e;
        else if (s.kind != SYMPTOM_LINK_SILENT)
            s = (struct symptom){.kind = e.is_silent ? SYMPTOM_LINK_SILENT : SYMPTOM_LINK_LOSSY,
                                 .value = e.value,
                                 .peer = c->node[e.follower == node ? e.leader : e.follower].id};
    }
    g->n = kept;
    return s;
}

/* Finds few nodes whose absence leaves no bad connection. */
static void find_network_symptoms(const struct comparison *c)
{
    struct graph g;
    struct symptom found[SYMPTOM_NODES_MAX] = {0};
    size_t suspects = 0, others = 0;
    g.n = 0;
    for (size_t i = 0; i < c->n; i++)
        for (size_t k = 0; c->node[i].is_steady && k < c->node[i].vitals.links.n; k++)
            add_edge(c, i, &c->node[i].vitals.links.item[k], &g);
    for (size_t i = 0; i < c->n; i++) {
        uint32_t unanswered_ms = c->node[i].vitals.unanswered_ms;
        if (!c->node[i].is_present || unanswered_ms < c->limits->unanswered_ms)
            continue;
        take_edges(c, &g, i);
        found[i] = (struct symptom){.kind = SYMPTOM_UNANSWERED, .value = unanswered_ms};
    }
    while (g.n > 0) {
        size_t node = most_suspect(c, &g);
        found[node] = take_edges(c, &g, node);
    }
    for (size_t i = 0; i < c->n; i++) {
        suspects += found[i].kind != SYMPTOM_NONE;
        others += found[i].kind == SYMPTOM_NONE && c->node[i].is_fresh;
    }
    for (size_t i = 0; i < c->n; i++) {
        if (c->out[i].kind != SYMPTOM_NONE || found[i].kind == SYMPTOM_NONE)
            continue;
        c->out[i] = found[i];
        c->out[i].is_shared = suspects > others;
    }
}

void symptoms_find(const struct symptom_node *node, size_t n, const struct symptom_limits *limits,
                   struct symptom *out)
{
    const struct comparison c = {.node = node, .n = n, .limits = limits, .out = out};
    ASSERT(n <= SYMPTOM_NODES_MAX);
    for (size_t i = 0; i < n; i++)
        out[i] = node[i].is_present ? local_symptom(&c, i) : (struct symptom){0};
    find_network_symptoms(&c);
    for (size_t i = 0; i < n; i++)
        if (out[i].kind == SYMPTOM_NONE && is_starved(&c, i))
            out[i].kind = SYMPTOM_STARVED;
}

const char *symptom_name(enum symptom_kind kind)
{
    static const char names[SYMPTOM_KINDS][24] = {
        [SYMPTOM_NONE] = "none",
        [SYMPTOM_DISK_HUNG] = "hung disk",
        [SYMPTOM_DATA_STUCK] = "stuck data thread",
        [SYMPTOM_DISK_SLOW] = "slow disk",
        [SYMPTOM_UNANSWERED] = "one-way network",
        [SYMPTOM_LINK_SILENT] = "blocked replication",
        [SYMPTOM_LINK_LOSSY] = "lossy network",
        [SYMPTOM_STARVED] = "starved process",
    };
    return names[kind];
}

void symptom_describe(const struct symptom *s, char out[SYMPTOM_TEXT_BYTES])
{
    const size_t size = SYMPTOM_TEXT_BYTES;
    double scaled = s->value / 1000.0;
    switch (s->kind) {
    case SYMPTOM_DISK_HUNG:
        (void)snprintf(out, size, "a disk write has not completed for %.1f s", scaled);
        break;
    case SYMPTOM_DATA_STUCK:
        (void)snprintf(out, size, "its data thread has not responded for %.1f s", scaled);
        break;
    case SYMPTOM_DISK_SLOW:
        (void)snprintf(out, size, "a disk sync takes %.0f ms, compared with %.1f ms on other nodes",
                       scaled, s->usual / 1000.0);
        break;
    case SYMPTOM_UNANSWERED:
        (void)snprintf(out, size, "it has received nothing from the controller for %.1f s", scaled);
        break;
    case SYMPTOM_LINK_SILENT:
        (void)snprintf(out, size, "replication with node %d has had no response for %.1f s",
                       s->peer, scaled);
        break;
    case SYMPTOM_LINK_LOSSY:
        (void)snprintf(out, size, "replication with node %d was delayed in %u of %d seconds",
                       s->peer, s->value, RECENT_SECONDS);
        break;
    case SYMPTOM_STARVED:
        (void)snprintf(out, size, "its process runs for less than a quarter of the time");
        break;
    default:
        *out = 0;
    }
}
