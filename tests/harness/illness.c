/* One illness for each history, chosen by the seed. The first KINDS seeds, and every second run of
 * KINDS seeds after them, have no other fault and check progress (invariants 130 to 132). The
 * others keep all faults and check that exclusions break no other invariant. Their nodes also
 * change their addresses, and differ in their leases or in the form of their heartbeats. */
#include "harness/illness.h"
#include "harness/cluster_plant.h"
#include "harness/workload.h"

#include "base/minmax.h"
#include "broker/fitness.h"

#include <stdio.h>

enum {
    ONSET_US = 4000000, /* after the topics exist */
    HISTORY_MS = 19000,
    PAUSE_MAX_US = 5000000,
    QUICK_AFTER_US = 11000000,
    QUICK_US = 100000, /* of a write, which usually takes a few milliseconds */
    SLOW_SYNC_US = 400000,
    ALL_SLOW_SYNC_US = 100000,
    SYNC_WINDOW_US = 3000, /* a slow disk completes operations only this long after each period */
    PROBE_US = 2000,
    LOSS_ONE_IN = 6,
    RETRANSMIT_US = 200000,
    MACHINE_PAUSE_US = 1000000,
    MACHINE_PAUSE_EVERY_US = 1700000,
    DOWN_US = 1000000, /* these count from the onset of a probation's cause */
    KILL_EVERY_US = 3000000,
    PROBATION_FROM_US = 5000000,
    PROBATION_TO_US = 13000000,
};

enum illness_kind {
    HUNG_CONTROLLER,
    HUNG_DISK,
    SLOW_DISK,
    LOSSY_NETWORK,
    BLOCKED_LISTENER,
    ALL_DISKS_SLOW,
    MACHINE_PAUSES,
    NEW_ADDRESS,
    FLAPPING,
    KINDS
};

enum node_mix { SAME_NODES, SHORT_LEASES, MIXES }; /* of every second node */

static const char *const kind_name[KINDS] = {"the controller's disk hangs",
                                             "a disk hangs",
                                             "a disk is slow",
                                             "packets are lost",
                                             "a replica listener is blocked",
                                             "all disks are slow",
                                             "the machine pauses",
                                             "a node has a new address",
                                             "a node fails twice"};

struct patient {
    uint64_t life;
    struct vitals vitals;
    struct link_faults links;
    struct disk_timings journal, probe;
    int64_t waiting_since_us, probing_since_us; /* 0: nothing is in progress */
};

static struct illness {
    enum illness_kind kind;
    bool checks_progress;
    enum node_mix mix;
    int victim, kills;
    int64_t onset_us, pause_us, excluded_us, longest_wait_us;
    unsigned looks, slow_looks;
    struct patient patient[CLUSTER_NODES_MAX];
} * illness;

/* ---- Faults ---- */

static bool is_active(const struct cluster *c)
{
    return illness && illness->victim >= 0 && c->now_us < c->faults_end_us;
}

static int64_t wait_us_at(const struct cluster *c, int node)
{
    if (!is_active(c) || (node != illness->victim && illness->kind != ALL_DISKS_SLOW))
        return 0;
    if (illness->kind == HUNG_CONTROLLER || illness->kind == HUNG_DISK)
        return c->faults_end_us - c->now_us;
    if (illness->kind != SLOW_DISK && illness->kind != ALL_DISKS_SLOW)
        return 0;
    int64_t period_us = illness->kind == SLOW_DISK ? SLOW_SYNC_US : ALL_SLOW_SYNC_US;
    int64_t into_us = c->now_us % period_us;
    return into_us < SYNC_WINDOW_US ? 0 : period_us - into_us;
}

int64_t illness_disk_wait_us(struct cluster *c, const struct sim_node *n)
{
    if (!illness)
        return 0;
    struct patient *p = &illness->patient[n->at];
    int64_t wait_us = wait_us_at(c, n->at);
    if (wait_us && !p->waiting_since_us)
        p->waiting_since_us = c->now_us;
    if (!wait_us && p->waiting_since_us) {
        p->journal.syncs++;
        p->journal.sync_ns += (uint64_t)(c->now_us - p->waiting_since_us) * 1000;
        p->waiting_since_us = 0;
    }
    return wait_us;
}

int64_t illness_loss_us(struct cluster *c, const struct sim_conn *k)
{
    bool is_lossy = is_active(c) && illness->kind == LOSSY_NETWORK && k->client >= 0 &&
                    (k->client == illness->victim || k->server == illness->victim);
    return is_lossy && cluster_random(c, LOSS_ONE_IN) == 0 ? RETRANSMIT_US : 0;
}

bool illness_blocks(const struct cluster *c, const struct sim_conn *k)
{
    return is_active(c) && illness->kind == BLOCKED_LISTENER && k->server == illness->victim;
}

static bool is_probation(void)
{
    return illness->kind == NEW_ADDRESS || illness->kind == FLAPPING;
}

static void begin_illness(struct cluster *c)
{
    const struct view_partition *p = truth(c, 0);
    if (!p || p->leader < 0 || c->leader < 0)
        return;
    int any = p->replicas[cluster_random(c, (uint64_t)p->replicas_n)] - 1;
    illness->victim = illness->kind == HUNG_CONTROLLER    ? c->leader
                      : illness->kind == BLOCKED_LISTENER ? p->leader - 1
                      : is_probation()                    ? p->replicas[0] - 1
                                                          : any;
    illness->onset_us = c->now_us;
    cluster_trace(c, "%s (node %d)", kind_name[illness->kind], illness->victim + 1);
}

static void pause_machine(struct cluster *c)
{
    if (c->now_us < illness->pause_us)
        return;
    illness->pause_us = c->now_us + MACHINE_PAUSE_EVERY_US;
    for (int i = 0; i < c->nodes; i++)
        c->node[i].still_us = c->node[i].stalled_until_us = c->now_us + MACHINE_PAUSE_US;
}

/* The victim fails once or twice, and then the controller does. */
static void kill_nodes(struct cluster *c)
{
    int step = illness->kills;
    if (step > 2 || c->leader < 0 || c->now_us < illness->onset_us + (int64_t)step * KILL_EVERY_US)
        return;
    struct sim_node *n = &c->node[step == 2 ? c->leader : illness->victim];
    illness->kills++;
    if (!n->up || (step == 1 && illness->kind == NEW_ADDRESS))
        return;
    node_kill(c, n, false);
    cluster_push(c, (struct item){.kind = ITEM_START, .node = n->at}, DOWN_US);
}

/* ---- Differences between nodes ---- */

static bool is_mixed(enum node_mix mix, int32_t node)
{
    return illness && illness->mix == mix && node % 2 == 0;
}

int64_t illness_lease_ms(const struct sim_node *n)
{
    return is_mixed(SHORT_LEASES, n->at + 1) ? LEASE_MS / 2 : LEASE_MS;
}

static uint32_t address_of(const struct sim_node *n)
{
    if (!illness->checks_progress)
        return 1 + (uint32_t)n->life / 2;
    return illness->kind == NEW_ADDRESS && n->at == illness->victim ? 2 : 1;
}

/* ---- Measurements ---- */

static uint32_t age_ms(const struct cluster *c, int64_t since_us)
{
    return since_us ? (uint32_t)((c->now_us - since_us) / 1000 + 1) : 0;
}

static void finish_probe(struct cluster *c, uint64_t node)
{
    struct patient *p = &illness->patient[node];
    int64_t wait_us = wait_us_at(c, (int)node);
    if (!p->probing_since_us)
        return;
    if (c->node[node].stalled_until_us > c->now_us)
        wait_us = c->node[node].stalled_until_us - c->now_us;
    if (wait_us) {
        cluster_after(c, wait_us, finish_probe, node);
        return;
    }
    p->probe.syncs++;
    p->probe.sync_ns += (uint64_t)(c->now_us - p->probing_since_us) * 1000;
    p->probing_since_us = 0;
}

void illness_measure(struct cluster *c, struct sim_node *n)
{
    if (!illness || !n->serving)
        return;
    struct patient *p = &illness->patient[n->at];
    const struct diagnoses *diagnoses = member_diagnoses(n->core);
    struct exclusions exclusions;
    if (p->life != n->life)
        *p = (struct patient){.life = n->life};
    diagnoses_exclusions(diagnoses, &exclusions);
    broker_set_exclusions(n->broker, &exclusions);
    broker_link_faults(n->broker, &p->links);
    if (exclusions.n > 0 && !illness->excluded_us)
        illness->excluded_us = c->now_us;
    p->journal.age_ms = age_ms(c, p->waiting_since_us);
    p->probe.age_ms = age_ms(c, p->probing_since_us);
    struct vitals_input in = {.journal = p->journal,
                              .probe = p->probe,
                              .is_suspected = diagnoses_want_probes(diagnoses, n->at + 1)};
    if (!vitals_step(&p->vitals, &in, node_boot_ms(c, n)))
        return;
    p->probing_since_us = c->now_us;
    cluster_after(c, PROBE_US, finish_probe, (uint64_t)n->at);
}

void illness_look(const struct sim_node *n, struct member_now *now)
{
    const struct patient *p = illness ? &illness->patient[n->at] : NULL;
    if (!p || p->life != n->life)
        return;
    now->address = address_of(n);
    now->disk_age_ms = p->vitals.disk_age_ms;
    now->vitals = (struct vitals_report){.sync_us = p->vitals.sync_us,
                                         .paused_s = p->vitals.paused_s,
                                         .links = p->links,
                                         .starved_ms = p->vitals.starved_ms};
}

/* ---- Progress ---- */

static bool affects_all(void)
{
    return illness->kind == ALL_DISKS_SLOW || illness->kind == MACHINE_PAUSES;
}

/* Of the oldest unacknowledged write to a partition with three replicas; -1: there is none. */
static int64_t longest_wait_us(const struct cluster *c)
{
    int64_t longest_us = -1;
    for (const struct writer *w = c->writer; w < c->writer + WRITERS; w++)
        if (w->partition < GOVERNED && w->acked < w->next)
            longest_us = max_i64(longest_us, c->now_us - w->first_sent_us[w->acked % WINDOW]);
    return longest_us;
}

static void check_progress(struct cluster *c)
{
    int64_t wait_us = longest_wait_us(c);
    illness->longest_wait_us = max_i64(illness->longest_wait_us, wait_us);
    if (affects_all() && illness->excluded_us)
        cluster_violation(c, "a node is excluded because %s", kind_name[illness->kind]);
    if (!affects_all() && wait_us > PAUSE_MAX_US)
        cluster_violation(c, "a write waits for more than 5 s: %s", kind_name[illness->kind]);
    if (wait_us >= 0 && c->now_us - illness->onset_us > QUICK_AFTER_US) {
        illness->looks++;
        illness->slow_looks += wait_us > QUICK_US;
    }
}

static void check_probation(struct cluster *c)
{
    const struct view_partition *p = truth(c, 0);
    int64_t since_us = c->now_us - illness->onset_us;
    if (since_us > PROBATION_FROM_US && since_us < PROBATION_TO_US &&
        p->leader == illness->victim + 1 && p->isr_n > 1)
        cluster_violation(c, "node %d leads although %s", p->leader, kind_name[illness->kind]);
}

static void check_illness_end(struct cluster *c)
{
    if (!illness->checks_progress || affects_all())
        return;
    if (illness->looks == 0)
        cluster_violation(c, "nothing was written at the end of the illness");
    else if (illness->slow_looks > illness->looks / 10)
        cluster_violation(c, "writes stay slow in %u of %u samples: %s", illness->slow_looks,
                          illness->looks, kind_name[illness->kind]);
}

/* ---- The workload ---- */

static void open_illness(struct cluster *c)
{
    struct cluster_options *o = &c->options;
    illness = MEM_NEW(struct illness);
    illness->kind = (enum illness_kind)((o->seed - 1) % KINDS);
    illness->checks_progress = (o->seed - 1) / KINDS % 2 == 0;
    illness->victim = -1;
    c->faults_end_us = c->now_us + (int64_t)HISTORY_MS * 1000;
    illness->mix = illness->checks_progress ? SAME_NODES : (enum node_mix)(o->seed % MIXES);
    if (illness->mix == SHORT_LEASES) /* a restarted node forgets the durations (member/lease.c) */
        o->crash_ms = o->wipe_ms = 0;
    if (illness->checks_progress)
        o->crash_ms = o->cut_ms = o->stall_ms = o->wipe_ms = o->clock_ms = o->loss_ppm = 0;
}

static void configure_illness(struct cluster *c, struct broker_config *config,
                              struct store_config *store)
{
    (void)c;
    (void)store;
    if (illness->checks_progress) /* so that only the judgement can remove a follower */
        config->replica_lag_ms = HISTORY_MS;
}

static void tick_illness(struct cluster *c)
{
    if (!illness->onset_us && c->topics_made)
        illness->onset_us = c->now_us + ONSET_US;
    if (illness->victim < 0 && illness->onset_us && c->now_us >= illness->onset_us)
        begin_illness(c);
    if (is_active(c) && illness->kind == MACHINE_PAUSES)
        pause_machine(c);
    if (is_active(c) && is_probation())
        kill_nodes(c);
    if (is_active(c) && illness->checks_progress)
        check_progress(c);
    if (is_active(c) && illness->checks_progress && is_probation())
        check_probation(c);
}

static bool illness_is_over(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a node is still excluded");
    return c->leader >= 0 && c->node[c->leader].core &&
           member_diagnoses(c->node[c->leader].core)->n == 0;
}

static void close_illness(struct cluster *c)
{
    int64_t after_ms =
        illness->excluded_us ? (illness->excluded_us - illness->onset_us) / 1000 : -1;
    workload_report(c, "%s: excluded after %lld ms, longest wait %lld ms, slow samples %u of %u",
                    kind_name[illness->kind], (long long)after_ms,
                    (long long)illness->longest_wait_us / 1000, illness->slow_looks,
                    illness->looks);
    mem_free(illness);
    illness = NULL;
}

/* ---- Planted bugs ---- */

enum { PLANT_ILL_STAYS_IN_SYNC = 1300, PLANT_ILL_CONTROLLER_STAYS, PLANT_PROBATION_FORGOTTEN };

static const struct cluster_plant illness_plants[] = {
    {PLANT_ILL_STAYS_IN_SYNC, "130", "an ill node stays in the in-sync sets"},
    {PLANT_ILL_CONTROLLER_STAYS, "130", "a controller with a hung disk keeps its role"},
    {PLANT_PROBATION_FORGOTTEN, "133", "a new controller knows of no probation"},
    {0},
};

WRAPPED(bool, exclusions_keep_out, const struct exclusions *e, int32_t node, const int32_t *isr,
        int32_t isr_n, int32_t min_insync)
{
    return !cluster_planted((enum plant)PLANT_ILL_STAYS_IN_SYNC) &&
           __real_exclusions_keep_out(e, node, isr, isr_n, min_insync);
}

WRAPPED(bool, controller_should_resign, const struct controller *c)
{
    return !cluster_planted((enum plant)PLANT_ILL_CONTROLLER_STAYS) &&
           __real_controller_should_resign(c);
}

WRAPPED(void, controller_inherit, struct controller *c, const struct diagnoses *from,
        int64_t age_ms)
{
    if (!cluster_planted((enum plant)PLANT_PROBATION_FORGOTTEN))
        __real_controller_inherit(c, from, age_ms);
}

const struct workload workload_illness = {
    .option = "--illness",
    .plants = illness_plants,
    .excludes = (MODE_BIT(illness) - 1) & ~MODE_BIT(basic),
    .open = open_illness,
    .configure = configure_illness,
    .tick = tick_illness,
    .is_done = illness_is_over,
    .check_end = check_illness_end,
    .close = close_illness,
};
