/* The nodes' clocks: machines whose clock of the day jumps by any amount and is set right again,
 * and what the nodes make of it (placement/clock.h). */
#include "harness/cluster_impl.h"

#include "placement/clock_note.h"

#include <stdlib.h>

/* Clocks of nodes drift apart; CLOCK_BOOTTIME goes on while a process is stopped. */
static int64_t since_ms(const struct cluster *c, const struct sim_node *n)
{
    int64_t t = c->now_us - c->began_us;
    return (t + t * n->drift_ppm / 1000000) / 1000;
}

int64_t node_boot_ms(const struct cluster *c, const struct sim_node *n)
{
    return INT64_C(1000000) * (n->at + 1) + since_ms(c, n);
}

int64_t node_steady_ms(const struct cluster *c, const struct sim_node *n)
{
    return c->began_us / 1000 + since_ms(c, n) + INT64_C(37) * n->at;
}

int64_t node_wall_ms(const struct cluster *c, const struct sim_node *n)
{
    return node_steady_ms(c, n) + n->clock_off_ms;
}

int64_t node_time_ms(const struct cluster *c, const struct sim_node *n)
{
    return node_boot_ms(c, n) + n->clock.offset_ms;
}

void clock_tell(const struct cluster *c, const struct sim_node *n, struct event *ev)
{
    ev->time.ms = node_time_ms(c, n);
    ev->time.or_ms = n->clock.sure ? 0 : ev->boot_ms + clock_other_ms(&n->clock);
}

/* Machines that were switched off and begin with the same wrong clock run on it, although they
 * delete nothing by it. */
static bool is_misled(const struct cluster *c, const struct sim_node *n)
{
    int same = 0;
    for (int i = 0; i < c->nodes; i++)
        same += llabs(c->node[i].began_off_ms - n->began_off_ms) <= 2 * CLOCK_JUMP_MS;
    return llabs(n->began_off_ms) > CLOCK_JUMP_MS && same > c->nodes / 2;
}

void clock_start(struct cluster *c, struct sim_node *n)
{
    n->began_off_ms = n->clock_off_ms;
    c->misled = c->misled || is_misled(c, n);
    /* One node of three or more always loses its note, and every other start is a reboot. */
    struct clock_note note;
    bool has_note = clock_note_make(&n->clock, &note) &&
                    (c->nodes < 3 || c->options.seed % (uint64_t)c->nodes != (uint64_t)n->at);
    clock_begin(&n->clock, node_boot_ms(c, n), node_wall_ms(c, n), (size_t)c->nodes - 1);
    if (has_note)
        clock_note_apply(&note, (c->options.seed + (uint64_t)n->life) % 2 == 0, &n->clock);
}

void clock_play(struct cluster *c, struct sim_node *n)
{
    for (int i = 0; i < c->nodes; i++) {
        const struct sim_node *k = &c->node[i];
        if (k == n || !node_runs(c, k) || !nodes_linked(c, n->at, i) || !nodes_linked(c, i, n->at))
            continue;
        struct clock_word word = clock_word(&k->clock, node_boot_ms(c, k));
        word.time_ms -= cluster_between(c, 0, 1500); /* on its way */
        clock_heard(&n->clock, i + 1, &word, node_boot_ms(c, n));
    }
    int32_t controller = n->core ? member_controller(n->core) : -1;
    clock_look(&n->clock, node_boot_ms(c, n), node_wall_ms(c, n), (size_t)c->nodes - 1,
               controller == n->at + 1 ? -1 : controller);
    cluster_note(c, &n->clock.offset_ms, sizeof n->clock.offset_ms);
}

void clock_fault(struct cluster *c)
{
    static const int64_t most_ms[] = {90000, 3600000, 8 * 86400000LL, 50 * 365 * 86400000LL};
    int64_t most = most_ms[cluster_random(c, sizeof most_ms / sizeof *most_ms)];
    int64_t off_ms = cluster_between(c, -most, most);
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    bool all = cluster_random(c, 6) == 0, right = n->clock_off_ms && cluster_random(c, 2);
    for (int i = 0; i < c->nodes; i++)
        if (all || n->at == i)
            c->node[i].clock_off_ms = right ? 0 : off_ms;
    c->result->jumps++;
    cluster_trace(c, "the clock of %s %d is %lld s ahead", all ? "all nodes, not only" : "node",
                  n->at + 1, (long long)(right ? 0 : off_ms / 1000));
}

/* Some are never set right: nothing may depend on that, as long as most are and vouch for it, which
 * a clock that has jumped does not. */
void clock_heal(struct cluster *c)
{
    int wrong = 0;
    for (int i = 0; i < c->nodes; i++)
        wrong += llabs(c->node[i].clock_off_ms) > CLOCK_JUMP_MS || c->node[i].clock.jumped;
    bool all = c->options.seed % 3 || c->misled || 2 * wrong >= c->nodes;
    for (int i = 0; i < c->nodes && all; i++)
        c->node[i].clock_off_ms = 0;
}
