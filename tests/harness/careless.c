/* The careless client fills small tables through all faults, and keeps them full until every other
 * client has finished. An operator then removes what it has left. */
#include "harness/careless.h"
#include "harness/cluster_plant.h"

#include <stdio.h>

enum {
    SMALL_COORDINATOR_BYTES = 256 << 10, /* its reserve must hold the other workloads' groups */
    SMALL_PRODUCERS_CEILING = 384,
    SMALL_TOTAL_BYTES = 384 << 10,
    FULL_AFTER_REFUSALS = 8,
    CAREFUL_JOBS_BEFORE = 6, /* at most, before the tables are full */
    CAREFUL_JOBS_AFTER = 3,
    CAREFUL_PAUSE_US = 1500000,
    REMOVE_AGAIN_US = 1000000,
    PLANT_NOBODY_IS_REFUSED = 1900,
    PLANT_NEXT_IS_REFUSED,
};

static struct careless_play {
    struct careless jobs;
    enum { CARELESS_FILLS, CARELESS_FULL, CARELESS_ENDS, CARELESS_REMOVED } phase;
    unsigned careful_jobs_wanted;
    int64_t careful_us, remove_us;
    struct broker_unused *removal[CLUSTER_NODES_MAX];
    uint64_t evicted, evicted_by[CLUSTER_NODES_MAX]; /* groups; by each node since its start */
} * careless;

static const struct cluster_plant careless_plants[] = {
    {PLANT_NOBODY_IS_REFUSED, "261", "a full table refuses nobody"},
    {PLANT_NEXT_IS_REFUSED, "260", "a full table refuses whoever comes next"},
    {0},
};

WRAPPED(struct share *, share_refuses, struct share *s, struct holder *h, int64_t amount)
{
    if (cluster_planted((enum plant)PLANT_NOBODY_IS_REFUSED))
        return NULL;
    if (cluster_planted((enum plant)PLANT_NEXT_IS_REFUSED) &&
        share_used(s) + amount > share_limit(s))
        return s;
    struct share *full = __real_share_refuses(s, h, amount);
    if (full && careless && !slice_eq_str(h->name, "anonymous@" CARELESS_HOST))
        cluster_trace(
            cluster_stepping, "%s refuses %lld to %.*s, which holds %lld: %lld of %lld are used",
            share_name(full), (long long)amount, SLICE_FMT(h->name), (long long)share_held(full, h),
            (long long)share_used(full), (long long)share_limit(full));
    return full;
}

/* This limit has no setting. */
WRAPPED(struct txn_producers *, txn_producers_new, const struct txn_config *config)
{
    struct txn_config small = *config;
    if (careless)
        small.producers_max = SMALL_PRODUCERS_CEILING;
    return __real_txn_producers_new(&small);
}

static void open_careless(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock lets offsets expire */
    careless = MEM_NEW(struct careless_play);
    careless->jobs.log.name = "jobs.careless";
    careless->careful_jobs_wanted = CAREFUL_JOBS_BEFORE;
    job_runners_open(&careless->jobs);
    for (int i = 0; i < c->nodes; i++) {
        struct broker_unused *u = careless->removal[i] = MEM_NEW(struct broker_unused);
        bytes_add_str(&u->who, "anonymous@" CARELESS_HOST);
        u->deletes = true;
    }
}

static void configure_careless(struct cluster *c, struct broker_config *config,
                               struct store_config *store)
{
    (void)c;
    (void)store;
    config->groups.memory_max_bytes = SMALL_COORDINATOR_BYTES;
}

static const char *careless_documents(struct cluster *c)
{
    return quoted(c, "[%s]", tagged_documents(c, &careless->jobs.log, "json", ""));
}

/* In half of the histories, a node's total is reached before the limits of its tables. */
static void limit_totals(struct cluster *c)
{
    for (int i = 0; i < c->nodes && c->options.seed % 2 == 0; i++) {
        if (c->node[i].broker) {
            c->node[i].broker->budgets.state_bytes = SMALL_TOTAL_BYTES;
            c->node[i].broker->budgets.state_most_bytes = 2 * (int64_t)SMALL_TOTAL_BYTES;
        }
    }
}

static bool tables_are_full(void)
{
    const unsigned *refused = careless->jobs.refused_in_a_row;
    return refused[RUN_NEW_ID] >= FULL_AFTER_REFUSALS &&
           refused[RUN_NEW_GROUP] >= FULL_AFTER_REFUSALS &&
           refused[RUN_NEW_PRODUCER] >= FULL_AFTER_REFUSALS;
}

static void remove_unused(struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++) {
        careless->removal[i]->has_more = false;
        if (c->node[i].serving)
            cluster_event(
                c, &c->node[i],
                &(struct event){.kind = EVENT_GROUP_DELETE, .unused = careless->removal[i]});
    }
}

/* A partition forgets its producers only after days, or with its topic. */
static void remove_topic(struct cluster *c)
{
    static struct slice guards[] = {{(const uint8_t *)"loses-records", sizeof "loses-records" - 1},
                                    {(const uint8_t *)"no-grace", sizeof "no-grace" - 1}};
    if (c->leader < 0 || !c->node[c->leader].serving)
        return;
    struct request *r = request_new(REQUEST_DELETE);
    r->name = slice_str(careless->jobs.log.name);
    r->accept = (struct name_list){guards, 2};
    r->deletion.kind = DOCUMENT_TOPIC;
    control_make_root(r);
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

static void tick_careless(struct cluster *c)
{
    struct careless *jobs = &careless->jobs;
    limit_totals(c);
    if (careless->phase == CARELESS_FILLS && tables_are_full()) {
        cluster_trace(c, "the tables are full");
        careless->phase = CARELESS_FULL;
        careless->careful_jobs_wanted = jobs->careful_jobs + CAREFUL_JOBS_AFTER;
    }
    for (int i = 0; i < CARELESS_RUNNERS; i++)
        job_runner_tick(c, &jobs->runner[i],
                        careless->phase <= CARELESS_FULL && jobs->log.tags_n < TAGS_MAX / 2);
    struct job_runner *careful = &jobs->runner[CARELESS_RUNNERS];
    if (careful->step < RUN_STEPS && careless->phase == CARELESS_FILLS)
        careless->careful_us = c->now_us + CAREFUL_PAUSE_US;
    job_runner_tick(c, careful,
                    jobs->careful_jobs < careless->careful_jobs_wanted &&
                        c->now_us >= careless->careful_us);
}

static void follow_evictions(struct cluster *c, const struct sim_node *n)
{
    const struct group_evictions *e = &n->broker->coordinators.evictions;
    if (e->total > 0 && strcmp(e->holder, "anonymous@" CARELESS_HOST) != 0)
        cluster_violation(c, "groups of %s expire because of the careless client", e->holder);
    if (e->total > careless->evicted_by[n->at])
        careless->evicted += e->total - careless->evicted_by[n->at];
    careless->evicted_by[n->at] = e->total;
}

static void check_ceilings(struct cluster *c, struct sim_node *n)
{
    follow_evictions(c, n);
    tagged_follow(c, &careless->jobs.log, n);
    /* Not the total, because a failover brings state that the node cannot refuse. */
    for (struct share *s = NULL; (s = share_next_full(n->broker->account, s));)
        if (strcmp(share_name(s), "group-memory") == 0 &&
            share_used(s) > share_ceiling(share_limit(s)))
            cluster_violation(c, "a coordinator of node %d uses %lld bytes", n->at + 1,
                              (long long)share_used(s));
    const struct topic_row *t = topic_by_name(n->broker, slice_str(careless->jobs.log.name));
    for (int i = 0; t && i < TAGGED_PARTITIONS; i++)
        if (t->partition[i] && t->partition[i]->producers &&
            txn_producers_count(t->partition[i]->producers) > SMALL_PRODUCERS_CEILING)
            cluster_violation(c, "node %d remembers too many producers", n->at + 1);
}

/* Of all nodes together. */
static int64_t careless_count(struct cluster *c, enum usage_kind kind)
{
    int64_t count = 0;
    for (int i = 0; i < c->nodes; i++) {
        if (!c->node[i].broker)
            continue;
        struct holder *h =
            account_client(c->node[i].broker->account, SLICE_NULL, SLICE_LIT(CARELESS_HOST));
        if (h->used[kind] < 0)
            cluster_violation(c, "node %d has a negative count of kind %d", i + 1, kind);
        count += h->used[kind];
        holder_unref(h);
    }
    return count;
}

static bool jobs_have_ended(struct cluster *c)
{
    for (int i = 0; i <= CARELESS_RUNNERS; i++) {
        if (careless->jobs.runner[i].step < RUN_STEPS)
            return false;
        caller_again(c, &careless->jobs.runner[i].line.at, 0);
    }
    return tagged_is_settled(c, &careless->jobs.log);
}

/* Every group and ID that was acknowledged, and has not expired, must be in the account, also after
 * failovers. */
static void check_account(struct cluster *c)
{
    int64_t groups = careless_count(c, USAGE_GROUPS);
    int64_t ids = careless_count(c, USAGE_TRANSACTIONAL_IDS);
    if (groups + (int64_t)careless->evicted < careless->jobs.accepted[RUN_NEW_GROUP] ||
        ids < careless->jobs.accepted[RUN_NEW_ID])
        cluster_violation(c, "the account has only %lld groups and %lld IDs of the careless client",
                          (long long)groups, (long long)ids);
}

static const char *remove_leftovers(struct cluster *c)
{
    bool has_unused =
        careless_count(c, USAGE_GROUPS) > 0 || careless_count(c, USAGE_TRANSACTIONAL_IDS) > 0;
    if (c->now_us >= careless->remove_us) {
        careless->remove_us = c->now_us + REMOVE_AGAIN_US;
        (has_unused ? remove_unused : remove_topic)(c);
    }
    return has_unused                                 ? "groups or IDs are still counted"
           : careless_count(c, USAGE_PRODUCERS) > 0   ? "producers are still counted"
           : careless_count(c, USAGE_CONNECTIONS) > 0 ? "connections are still counted"
                                                      : NULL;
}

/* It is asked only when all other workloads are done. */
static const char *advance_careless(struct cluster *c)
{
    if (careless->phase == CARELESS_FILLS)
        return "the careless client is not refused";
    if (careless->jobs.careful_jobs < careless->careful_jobs_wanted)
        return "a new client makes no progress beside the careless one";
    if (careless->phase < CARELESS_REMOVED) {
        careless->phase = CARELESS_ENDS;
        if (!jobs_have_ended(c))
            return "the careless client cannot finish what it has begun";
        check_account(c);
        careless->phase = CARELESS_REMOVED;
    }
    return remove_leftovers(c);
}

static bool careless_is_done(struct cluster *c, char *why, size_t size)
{
    const char *lack = advance_careless(c);
    (void)snprintf(why, size, "%s", lack ? lack : "");
    return !lack;
}

static void close_careless(struct cluster *c)
{
    const unsigned *accepted = careless->jobs.accepted;
    workload_report(
        c,
        "%d jobs; the careless client got %u IDs, %u groups and %u producers, and lost %llu groups",
        careless->jobs.log.tags_n, accepted[RUN_NEW_ID], accepted[RUN_NEW_GROUP],
        accepted[RUN_NEW_PRODUCER], (unsigned long long)careless->evicted);
    for (int i = 0; i < c->nodes; i++)
        broker_unused_free(careless->removal[i]);
    mem_free(careless);
    careless = NULL;
}

const struct workload workload_careless = {
    .option = "--careless",
    .plants = careless_plants,
    .excludes = MODE_BIT(losses) | MODE_BIT(link) | MODE_BIT(standby) | MODE_BIT(illness) |
                MODE_BIT(power) | MODE_BIT(backup) | MODE_BIT(rejections) | MODE_BIT(access),
    .open = open_careless,
    .configure = configure_careless,
    .documents = careless_documents,
    .topic = "jobs.careless",
    .tick = tick_careless,
    .stepped = check_ceilings,
    .is_done = careless_is_done,
    .close = close_careless,
};
