/* The workload --standby, and the faults that only a pair of sites has. */
#include "harness/sites.h"
#include "harness/modes.h"
#include "harness/sim_gateway.h"
#include "harness/sites_stale.h"
#include "harness/workload.h"

#include "broker/coordinators/groups.h"

#include <stdio.h>

enum {
    DURATION_MS = 30000,
    CHANGE_US = 150000,
    SEGMENT_BYTES = 4096,
    SECOND_SITE_SCHEMAS = 100000
};

/* ---- Faults ---- */

/* A switchover needs both sites in good order for a moment, so the usual faults are rarer. */
static void begin_faults(struct cluster *c)
{
    if (!sites_has_random_faults(c))
        return;
    struct cluster_options usual = cluster_defaults(c->options.seed);
    unsigned rarity = (c->nodes < REPLICATION ? 12U : 4U) << cluster_random(c, 3);
    c->options.crash_ms = usual.crash_ms * rarity;
    c->options.stall_ms = usual.stall_ms * rarity;
    c->options.cut_ms = c->nodes > 1 ? usual.cut_ms * rarity * 2 : 0;
}

static void play_wan(struct cluster *c, struct site *s)
{
    if (known_fault_has_script())
        c->wan.latency_us = sites->latency_us;
    if ((c->now_us < s->wan_until_us || known_fault_has_script()) && !c->ending)
        return;
    if (s->wan_until_us)
        cluster_trace(c, "site: its network is whole");
    s->wan_until_us = 0;
    c->wan = (struct sim_wan){.latency_us = sites->latency_us};
    if (c->ending || !sites_one_in(c, 2000))
        return;
    s->wan_until_us = c->now_us + cluster_between(c, 100000, 5000000);
    if (sites_one_in(c, 3)) {
        c->wan.latency_us = cluster_between(c, 100000, 700000);
        c->wan.byte_us = cluster_between(c, 0, 200);
        cluster_trace(c, "site: its network is slow");
    } else if (sites_one_in(c, 2)) {
        c->wan.refuses = true;
        cluster_trace(c, "site: it cannot be reached");
    } else {
        int node = (int)cluster_random(c, (uint64_t)c->nodes);
        c->wan.is_cut[node] = true;
        cluster_trace(c, "site: node %d is cut off from the other site", node + 1);
    }
}

static bool survives_lost_disk(const struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++)
        if (!node_runs(c, &c->node[i]) || !c->node[i].serving)
            return false;
    return c->nodes >= REPLICATION && c->other->nodes >= REPLICATION && raft_is_whole(c) &&
           exact_is_in_sync(c);
}

static bool roles_are_changing(const struct cluster *c)
{
    return c->now_us - max_i64(sites->site[0].changed_us, sites->site[1].changed_us) < CHANGE_US;
}

static void play_node_faults(struct cluster *c, const struct site *s, struct sim_node *n)
{
    struct item start = {.kind = ITEM_START, .node = n->at};
    if (n->up && c->now_us < s->dead_until_us) {
        node_kill(c, n, true);
        cluster_push(c, start, s->dead_until_us - c->now_us + cluster_between(c, 0, 500000));
    } else if (n->up && roles_are_changing(c) && sites_one_in(c, 1500)) {
        c->result->crashes++;
        node_kill(c, n, sites_one_in(c, 2));
        cluster_push(c, start, cluster_between(c, 10000, 2500000));
    } else if (n->up && roles_are_changing(c) && sites_one_in(c, 1500)) {
        c->result->stalls++;
        n->stalled_until_us = c->now_us + cluster_between(c, 20000, 3000000);
        cluster_trace(c, "node %d stands still", n->at + 1);
    } else if (sites_one_in(c, 20000) && survives_lost_disk(c)) {
        c->result->wipes++;
        node_wipe(c, n);
        cluster_push(c, start, cluster_between(c, 10000, 200000));
    }
}

/* So little is committed that the log of groups would never be rewritten otherwise. */
static void hasten_rewrite(struct cluster *c)
{
    const struct view_topic *t = view_topic_by_name(site_view(c), SLICE_LIT(VIEW_GROUPS_TOPIC));
    int32_t index = t ? (int32_t)cluster_random(c, (uint64_t)t->partitions_n) : 0;
    const struct partition *p = t ? site_replica(c, t->partition[index].leader, t, index) : NULL;
    if (p && p->coordinator)
        p->coordinator->since_rewrite_bytes += BROKER_GROUP_LOG_BYTES;
}

/* ---- The workload ---- */

static void site_tick(struct cluster *c)
{
    struct site *s = &sites->site[c->site];
    if (!sites->has_started)
        return;
    play_wan(c, s);
    for (int i = 0; i < c->nodes && sites_has_random_faults(c); i++)
        play_node_faults(c, s, &c->node[i]);
    if (!c->ending && sites_one_in(c, 500))
        hasten_rewrite(c);
    stale_play(c);
    sites_play_operator(c);
    sites_play_reader(c);
}

static void pair_tick(struct cluster *c)
{
    if (sites->has_started) {
        site_tick(c);
        sites_play_producers();
        sites_play_consumers();
    } else if (stale_set_up(c) && sites_set_up(c)) {
        sites->has_started = true;
        sites->change_us = c->now_us + cluster_between(c, 1000000, 6000000);
        begin_faults(c);
        begin_faults(c->other);
    }
}

static void site_configure(struct cluster *c, struct broker_config *config,
                           struct store_config *store)
{
    (void)c;
    config->replica_wait_ms = 500;
    store->segment_bytes = SEGMENT_BYTES;
}

/* The topics of the other workloads are left out, because their checks know only one history. */
static void open_site(struct cluster *c, enum site_role role)
{
    struct site *s = &sites->site[c->site];
    *s =
        (struct site){.cluster = c, .status.role = role, .led_term = role == SITE_PRIMARY ? 0 : -1};
    if (sites_has_random_faults(c) && sites_one_in(c, 5))
        s->link_us = c->now_us + cluster_between(c, 0, c->site ? 8000000 : 20000000);
    c->setup = 2;
    c->topics_made = true;
    c->schemas = c->site * SECOND_SITE_SCHEMAS;
    sim_gateway_enable(c);
}

static void pair_open(struct cluster *c)
{
    static const struct workload second_site = {.configure = site_configure,
                                                .tick = site_tick,
                                                .stepped = sites_check_logs,
                                                .committed = sites_check_role};
    static const unsigned sizes[] = {1, 2, 3, 3, 3};
    struct cluster_options *o = &c->options;
    o->duration_ms = DURATION_MS;
    o->crash_ms = o->cut_ms = o->stall_ms = o->wipe_ms = o->clock_ms = o->revoke_ms = 0;
    c->faults_end_us = c->now_us + (int64_t)DURATION_MS * 1000;
    struct cluster_options second = *o;
    second.seed = cluster_random(c, 0);
    second.nodes = sizes[cluster_random(c, sizeof sizes / sizeof *sizes)];
    sites = MEM_NEW(struct sites);
    arena_init(&sites->arena, 0);
    map_init(&sites->producer_ids, 0);
    sites->term[0].primary = &sites->site[0];
    sites->has_failovers = !sites_one_in(c, 3);
    sites->latency_us = cluster_between(c, 1000, 60000);
    cluster_add_standby(c, &second, &second_site);
    open_site(c, SITE_PRIMARY);
    open_site(c->other, SITE_STANDBY);
    stale_open(c);
    sites_open_producers();
    sites_open_consumers();
}

/* Once the sites have converged, one more switchover must succeed. */
static bool pair_is_done(struct cluster *c, char *why, size_t size)
{
    const char *left = sites->has_started ? sites_left_over() : "the sites are not set up";
    if (!left && !stale_is_served_at_both_sites())
        left = "a site does not serve the topic whose contract changes";
    const char *problem = site_problem(sites_primary()->other, NULL);
    problem = problem ? problem : site_problem(sites_primary(), NULL);
    (void)snprintf(why, size, "%s (%s)", left ? left : "a problem is reported",
                   problem ? problem : "no problem is reported");
    if (left || problem) {
        cluster_trace(c, "not done: %s", why);
        return false;
    }
    if (sites->final_term == 0)
        sites->final_term = sites->newest_term + 1;
    if (sites->newest_term >= sites->final_term && sites_have_read_all())
        sites_read_committed();
    if (!sites_have_read_all())
        (void)snprintf(why, size, "the readers do not reach the ends of the logs");
    return sites->newest_term >= sites->final_term && sites_have_read_all();
}

static void pair_close(struct cluster *c)
{
    workload_report(
        c, "sites of %d and %d nodes: switchovers %u, failovers %u, resyncs %u, saved %u", c->nodes,
        c->other->nodes, sites->switchovers, sites->failovers, sites->resyncs, sites->saved);
    for (int i = 0; i < sites->logs_n; i++)
        mem_free(sites->log[i].at);
    map_free(&sites->producer_ids);
    arena_free(&sites->arena);
    mem_free(sites);
}

const struct workload workload_standby = {
    .option = "--standby",
    .plants = sites_plants,
    .excludes = ~(MODES_OF_COPIES | MODE_BIT(schemas)),
    .open = pair_open,
    .configure = site_configure,
    .tick = pair_tick,
    .stepped = sites_check_logs,
    .committed = sites_check_role,
    .is_done = pair_is_done,
    .check_end = sites_check_end,
    .close = pair_close,
};
