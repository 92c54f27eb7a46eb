/* The topics, the faults and the operator of --power. */
#include "harness/power.h"
#include "harness/accident.h"
#include "harness/workload.h"

#include "catalogue/deferral.h"

#include <stdio.h>

enum {
    OUTAGE_EVERY_US = 800000,
    UNHEALED_ONE_IN = 6,
    ISOLATION_ONE_IN = 4,
    ISOLATION_US = 2000000,
    ALTERNATE_EVERY_US = 1000000,
    ELECT_EVERY_US = 500000,
    LONG_ABSENCE_ONE_IN = 6,
};

static struct power_play {
    struct power world;
    int64_t outage_us, alternate_us, elect_us;
    bool alternates_to_sync;
} * outages;

/* In these histories nodes are only killed, so nothing may be lost. */
static bool only_kills(const struct cluster *c)
{
    return c->options.seed % 5 == 0;
}

/* In these, the operator does not wait for a replica that stays away. */
static bool operator_is_hasty(const struct cluster *c)
{
    return c->options.seed % 5 == 4;
}

struct slice power_topic_name(int place, int32_t *index)
{
    *index = place < POWER_ALTERNATING ? place : 0;
    return slice_str(place == POWER_SYNCED        ? "t.synced"
                     : place == POWER_ALTERNATING ? "t.alternating"
                                                  : "t.replicated");
}

const struct view_topic *power_topic(const struct cluster *c, int place, int32_t *index)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, power_topic_name(place, index));
    view_unref(v);
    return t;
}

#define POWER_TOPIC(name, partitions, flush)                                                       \
    "{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"ops\",\"value\":{\"format\":\"bytes\"}," \
    "\"partitions\":" #partitions ",\"replicas\":3,\"min_insync_replicas\":2,\"mode\":\"off\","    \
    "\"flush\":\"" flush "\"}"

static const char *power_documents(struct cluster *c)
{
    return arena_printf(&c->arena, "[%s,%s,%s]", POWER_TOPIC("t.replicated", 2, "replicated"),
                        POWER_TOPIC("t.alternating", 1, "replicated"),
                        POWER_TOPIC("t.synced", 1, "sync"));
}

/* ---- faults ---- */

/* All nodes, or each with an even chance, fail at one moment. */
static void cause_outage(struct cluster *c)
{
    bool hits_all = cluster_random(c, 2), is_mixed = cluster_random(c, 2);
    for (int i = 0; i < c->nodes; i++) {
        if (!c->node[i].up || (!hits_all && cluster_random(c, 2)))
            continue;
        bool loses_power = !only_kills(c) && (!is_mixed || cluster_random(c, 3) > 0);
        bool stays_away = cluster_random(c, LONG_ABSENCE_ONE_IN) == 0;
        c->result->crashes++;
        c->result->power_cuts += loses_power;
        node_kill(c, &c->node[i], loses_power);
        cluster_push(c, (struct item){.kind = ITEM_START, .node = i},
                     cluster_between(c, 10000, stays_away ? 5000000 : 600000));
    }
}

static void cause_outage_later(struct cluster *c, uint64_t id)
{
    (void)id;
    if (!c->ending)
        cause_outage(c);
}

/* A leader that is cut off goes on appending, so the longest log is not the best one. */
static void isolate_before_outage(struct cluster *c)
{
    int32_t index;
    const struct view_topic *t = power_topic(c, 0, &index);
    int leader = t->partition[index].leader - 1;
    int64_t lasts_us = cluster_between(c, ISOLATION_US / 2, ISOLATION_US);
    for (int i = 0; leader >= 0 && i < c->nodes; i++)
        c->cut[leader][i] = c->cut[i][leader] = i != leader;
    c->cut_until_us = c->now_us + lasts_us;
    outages->outage_us += lasts_us;
    cluster_after(c, lasts_us, cause_outage_later, 0);
}

/* ---- the operator ---- */

static void alternate(struct cluster *c)
{
    outages->alternates_to_sync = !outages->alternates_to_sync;
    const char *document = outages->alternates_to_sync
                               ? "[" POWER_TOPIC("t.alternating", 1, "sync") "]"
                               : "[" POWER_TOPIC("t.alternating", 1, "replicated") "]";
    control_ask(c, &c->node[c->leader], client_documents(c, document), ASK_UNHEARD);
}

static void elect_where_awaited(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    for (int place = 0; place < POWER_PLACES; place++) {
        int32_t index, none = 0;
        const struct view_topic *t = view_topic_by_name(v, power_topic_name(place, &index));
        if (t->partition[index].leader >= 0 || !deferral_awaits_comparison(v, t, index))
            continue;
        cluster_trace(c, "the operator elects uncleanly: place %d", place);
        outages->world.has_elected = true;
        accidents_ask(c, REQUEST_ELECT,
                      (struct request_partition){
                          .topic = t->id, .partition = index, .replica = &none, .unclean = true});
    }
    view_unref(v);
}

static bool is_time(struct cluster *c, int64_t *at_us, int64_t mean_us)
{
    bool is_due = *at_us && c->now_us >= *at_us;
    if (is_due || !*at_us)
        *at_us = c->now_us + cluster_between(c, mean_us / 4, 2 * mean_us);
    return is_due;
}

static void power_tick(struct cluster *c)
{
    power_clients_tick(c);
    if (c->ending)
        return;
    /* Most outages wait for a cluster that accepts writes. */
    if (is_time(c, &outages->outage_us, OUTAGE_EVERY_US) &&
        (exact_is_in_sync(c) || cluster_random(c, UNHEALED_ONE_IN) == 0))
        (cluster_random(c, ISOLATION_ONE_IN) ? cause_outage : isolate_before_outage)(c);
    if (c->leader < 0 || !c->node[c->leader].core || !node_runs(c, &c->node[c->leader]))
        return;
    /* With --tier, another operator changes the contracts. */
    if (!c->tiered && is_time(c, &outages->alternate_us, ALTERNATE_EVERY_US))
        alternate(c);
    if (operator_is_hasty(c) && is_time(c, &outages->elect_us, ELECT_EVERY_US))
        elect_where_awaited(c);
}

/* ---- the workload ---- */

static void power_open(struct cluster *c)
{
    c->options.revoke_ms = c->options.wipe_ms = c->options.clock_ms = 0;
    c->options.crash_ms = only_kills(c) ? 0 : 4 * c->options.crash_ms;
    c->options.cut_ms *= 3;
    c->options.stall_ms *= 3;
    c->options.duration_ms *= 2;
    c->faults_end_us = c->now_us + (int64_t)c->options.duration_ms * 1000;
    outages = MEM_NEW(struct power_play);
    power_clients_open(&outages->world);
}

static void power_stepped(struct cluster *c, struct sim_node *n)
{
    power_follow(c, &outages->world, n);
}

static void power_killed(struct cluster *c, struct sim_node *n)
{
    power_note_killed(c, &outages->world, n);
}

static bool power_is_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a producer makes no progress");
    return power_replicas_agree(c, why, size) && power_clients_are_done();
}

static void power_end(struct cluster *c)
{
    power_check_end(c, &outages->world);
}

static void power_close(struct cluster *c)
{
    (void)c;
    for (int place = 0; place < POWER_PLACES; place++)
        for (int i = 0; i < CLUSTER_NODES_MAX; i++)
            mem_free(outages->world.log[place][i].record);
    mem_free(outages->world.record);
    mem_free(outages->world.committed);
    mem_free(outages);
}

const struct workload workload_power = {
    .option = "--power",
    .plants = power_plants,
    .excludes = ((MODE_BIT(power) - 1) & ~MODE_BIT(tier)) | MODE_BIT(damage) | MODE_BIT(snapshots),
    .open = power_open,
    .documents = power_documents,
    .topic = "t.replicated",
    .tick = power_tick,
    .stepped = power_stepped,
    .killed = power_killed,
    .is_done = power_is_done,
    .check_end = power_end,
    .close = power_close,
};
