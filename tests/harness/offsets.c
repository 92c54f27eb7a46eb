/* Groups commit once and then pause, through all faults, while one of their topics gets more
 * partitions. Invariants 262 and 263. */
#include "harness/cluster_plant.h"
#include "harness/exact_txn.h"
#include "harness/tagged.h"

#include <stdio.h>

#define LASTING "offsets.lasting"
#define BRIEF   "offsets.brief"

enum {
    PAUSED_GROUPS = 48, /* the last one first reads when all partitions have long been there */
    PAUSED_PARTITIONS_MAX = 8,
    PAUSED_OFFSETS_RETENTION_MS = 1000,
    PAUSED_COMMIT_VERSION = 8,
    PAUSED_FETCH_VERSION = 7,
    PAUSED_GROW_ONE_IN = 300, /* ticks */
    PAUSED_NEW_ONE_IN = 8,    /* requests */
    PAUSED_REQUEST_US = 30000,
    PAUSED_SETTLE_US = 5000000,
    PLANT_OFFSETS_IGNORE_RETENTION = 2620,
    PLANT_OFFSETS_NEVER_EXPIRE,
    PLANT_ADDED_PARTITIONS_IGNORED,
};

struct paused_group {
    int32_t partitions_n; /* of LASTING when its commit was acknowledged; 0: it was not */
    bool has_expired;     /* in BRIEF, as seen since all faults have ended */
};

static struct paused_play {
    struct line line; /* the first member */
    struct paused_group group[PAUSED_GROUPS];
    int groups_n;    /* that have committed */
    int current;     /* -1: none. It commits if it is groups_n, and otherwise fetches. */
    int coordinator; /* -1: unknown */
    int32_t partitions_n;
    int64_t calm_us; /* since when there have been no faults and no new partitions */
    unsigned first_offsets;
} * paused;

static const struct cluster_plant paused_plants[] = {
    {PLANT_OFFSETS_IGNORE_RETENTION, "262", "offsets expire before their topic's records"},
    {PLANT_OFFSETS_NEVER_EXPIRE, "262", "offsets never expire"},
    {PLANT_ADDED_PARTITIONS_IGNORED, "263", "a group has no offset in an added partition"},
    {0},
};

WRAPPED(struct group_shard *, group_shard_new, const struct group_config *config, int32_t index,
        int64_t now_ms)
{
    struct group_config planted = *config;
    if (cluster_planted((enum plant)PLANT_OFFSETS_IGNORE_RETENTION))
        planted.retention_ms = NULL;
    if (cluster_planted((enum plant)PLANT_OFFSETS_NEVER_EXPIRE))
        planted.offsets_retention_ms = INT32_MAX;
    if (cluster_planted((enum plant)PLANT_ADDED_PARTITIONS_IGNORED))
        planted.counts_partitions = NULL;
    return __real_group_shard_new(&planted, index, now_ms);
}

/* ---- the topics ---- */

static const char *paused_topic(struct cluster *c, const char *name, int32_t partitions_n,
                                const char *retention)
{
    return quoted(c,
                  "{'kind':'Topic','name':'%s','team':'ops','partitions':%d,'replicas':3,"
                  "'value':{'format':'bytes'},'retention':{%s}}",
                  name, partitions_n, retention);
}

static const char *lasting_topic(struct cluster *c, int32_t partitions_n)
{
    return paused_topic(c, LASTING, partitions_n,
                        c->options.seed % 2 ? "'time':'1h'" : "'time':'forever'");
}

static const char *paused_documents(struct cluster *c)
{
    return quoted(c, "[%s,%s]", lasting_topic(c, 1), paused_topic(c, BRIEF, 1, "'time':'1s'"));
}

static void follow_partitions(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(LASTING));
    if (t && t->partitions_n != paused->partitions_n) {
        paused->partitions_n = t->partitions_n;
        paused->calm_us = c->now_us;
    }
    view_unref(v);
}

static void grow_sometimes(struct cluster *c)
{
    if (paused->partitions_n == PAUSED_PARTITIONS_MAX || cluster_random(c, PAUSED_GROW_ONE_IN) ||
        c->leader < 0 || !c->node[c->leader].core || !node_runs(c, &c->node[c->leader]))
        return;
    const char *documents = quoted(c, "[%s]", lasting_topic(c, paused->partitions_n + 1));
    control_ask(c, &c->node[c->leader], client_documents(c, documents), ASK_UNHEARD);
}

/* ---- requests ---- */

static const char *paused_name(struct cluster *c)
{
    return quoted(c, "paused-%d", paused->current);
}

static bool request_first_commit(struct cluster *c)
{
    struct wire_offset_commit_request request = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition partition =
        wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic topics[] = {
        {.name = SLICE_LIT(LASTING), .partitions = &partition, .partitions_n = 1},
        {.name = SLICE_LIT(BRIEF), .partitions = &partition, .partitions_n = 1}};
    partition.committed_offset = 0;
    request.group_id = slice_str(paused_name(c));
    request.topics = topics;
    request.topics_n = 2;
    return line_ask(c, &paused->line, paused->coordinator, WIRE_OFFSET_COMMIT,
                    PAUSED_COMMIT_VERSION, &request);
}

static bool request_all_offsets(struct cluster *c)
{
    int32_t indexes[PAUSED_PARTITIONS_MAX];
    struct wire_offset_fetch_request request = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic topics[] = {
        {.name = SLICE_LIT(LASTING),
         .partition_indexes = indexes,
         .partition_indexes_n = paused->partitions_n},
        {.name = SLICE_LIT(BRIEF), .partition_indexes = indexes, .partition_indexes_n = 1}};
    for (int32_t i = 0; i < PAUSED_PARTITIONS_MAX; i++)
        indexes[i] = i;
    request.group_id = slice_str(paused_name(c));
    request.topics = topics;
    request.topics_n = 2;
    return line_ask(c, &paused->line, paused->coordinator, WIRE_OFFSET_FETCH, PAUSED_FETCH_VERSION,
                    &request);
}

/* A coordinator may learn of a partition late, so only the last group is sure to get no offsets in
 * those that it has found there. */
static void check_offsets(struct cluster *c, const struct wire_offset_fetch_response *r)
{
    struct paused_group *g = &paused->group[paused->current];
    for (int32_t i = 0; i < r->topics[0].partitions_n; i++) {
        int64_t offset = r->topics[0].partitions[i].committed_offset;
        bool is_added = i >= g->partitions_n, is_last = paused->current == PAUSED_GROUPS - 1;
        if (i == 0 && offset != 0)
            cluster_violation(c, "group %d has lost its offset", paused->current);
        if (is_added && offset != 0)
            cluster_violation(c, "group %d skips the start of partition %d", paused->current, i);
        if (i > 0 && !is_added && is_last && offset != -1)
            cluster_violation(c, "a new group cannot choose its start in partition %d", i);
        paused->first_offsets += is_added;
    }
    g->has_expired = c->ending && r->topics[1].partitions[0].committed_offset == -1;
}

static bool is_committed(const struct wire_offset_commit_response *r)
{
    return !r->topics[0].partitions[0].error_code && !r->topics[1].partitions[0].error_code;
}

static void paused_heard(struct cluster *c, struct line *l, void *response)
{
    const struct wire_offset_fetch_response *fetched = response;
    if (l->api == WIRE_FIND_COORDINATOR) {
        paused->coordinator = coordinator_heard(c, l, response);
        return;
    }
    if (response && l->api == WIRE_OFFSET_COMMIT && is_committed(response))
        paused->group[paused->groups_n++].partitions_n = paused->partitions_n;
    if (response && l->api == WIRE_OFFSET_FETCH && !fetched->error_code)
        check_offsets(c, fetched);
    paused->current = paused->coordinator = -1;
    l->at.wait_until_us = c->now_us + PAUSED_REQUEST_US;
}

/* Returns -1 if no group has anything to do. */
static int choose_group(struct cluster *c)
{
    bool is_calm = c->now_us - paused->calm_us > PAUSED_SETTLE_US;
    bool may_begin = paused->groups_n < PAUSED_GROUPS - (is_calm ? 0 : 1);
    if (may_begin && (c->ending || !paused->groups_n || !cluster_random(c, PAUSED_NEW_ONE_IN)))
        return paused->groups_n;
    if (!c->ending)
        return (int)cluster_random(c, (uint64_t)paused->groups_n);
    for (int i = 0; i < paused->groups_n; i++)
        if (!paused->group[i].has_expired)
            return i;
    return -1;
}

static void tick_paused(struct cluster *c)
{
    if (!c->ending) {
        paused->calm_us = c->now_us;
        grow_sometimes(c);
    }
    if (!line_is_free(c, &paused->line))
        return;
    if (paused->current < 0)
        paused->current = choose_group(c);
    if (paused->current < 0)
        return;
    if (paused->coordinator < 0)
        coordinator_find(c, &paused->line, paused_name(c), false);
    else if (!(paused->current == paused->groups_n ? request_first_commit(c)
                                                   : request_all_offsets(c)))
        paused->coordinator = -1;
}

/* ---- life ---- */

static void open_paused(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock lets offsets expire */
    paused = MEM_NEW(struct paused_play);
    paused->line.heard = paused_heard;
    paused->current = paused->coordinator = -1;
}

static void configure_paused(struct cluster *c, struct broker_config *config,
                             struct store_config *store)
{
    (void)c;
    (void)store;
    config->groups.offsets_retention_ms = PAUSED_OFFSETS_RETENTION_MS;
}

static bool paused_is_done(struct cluster *c, char *why, size_t size)
{
    (void)c;
    for (int i = 0; i < PAUSED_GROUPS; i++) {
        if (paused->group[i].has_expired)
            continue;
        (void)snprintf(why, size, "the offset of group %d in " BRIEF " has not expired", i);
        return false;
    }
    return true;
}

static void close_paused(struct cluster *c)
{
    workload_report(c, "paused groups: %d partitions, and %u offsets fetched in added ones",
                    paused->partitions_n, paused->first_offsets);
    mem_free(paused);
}

const struct workload workload_offsets = {
    .option = "--offsets",
    .plants = paused_plants,
    .excludes = MODE_BIT(offsets) - 1,
    .open = open_paused,
    .configure = configure_paused,
    .documents = paused_documents,
    .topic = LASTING,
    .tick = tick_paused,
    .committed = follow_partitions,
    .is_done = paused_is_done,
    .close = close_paused,
};
