/* The workload --tier, and its operator, who turns tiering on and off for any topic. */
#include "harness/tiered.h"
#include "harness/tiered_plant.h"
#include "harness/workload.h"

enum {
    OPERATOR_US = 100000,
    SWITCH_ONE_IN = 15, /* looks at which the operator changes a topic that is tiered */
    PURGE_MARGIN_MS = 2000,
};

#define ONE_OF(c, ...)                                                                             \
    ((const int64_t[]){                                                                            \
        __VA_ARGS__})[cluster_random(c, sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))]

/* ---- the operator ---- */

struct local_limits {
    int64_t time_ms, size_bytes; /* -1: none */
};

void tiered_note_document(struct cluster *c, struct slice topic_json)
{
    struct tiered *all = c->tiered;
    if (!all || c->other)
        return;
    for (size_t i = 0; i < all->documents_n; i++)
        if (slice_eq(slice_of(all->document[i] + 1, strlen(all->document[i]) - 2), topic_json))
            return;
    ASSERT(all->documents_n < TIERED_DOCUMENTS_MAX);
    all->document[all->documents_n++] = arena_printf(&all->arena, "[%.*s]", SLICE_FMT(topic_json));
}

static struct request *contract_request(struct cluster *c, const struct view_topic *t,
                                        struct local_limits limits)
{
    const char *name = arena_printf(&c->arena, "\"name\":\"%.*s\"", SLICE_FMT(t->name));
    for (size_t i = c->tiered->documents_n; i-- > 0;) {
        if (!strstr(c->tiered->document[i], name))
            continue;
        struct request *r = client_documents(c, c->tiered->document[i]);
        struct contract *k = &r->apply.documents->document->topic;
        k->retention.local_ms = limits.time_ms;
        k->retention.local_bytes = limits.size_bytes;
        return r;
    }
    return NULL;
}

static struct slice limit_text(struct request *r, int64_t limit)
{
    return limit < 0 ? SLICE_NULL : slice_str(arena_printf(&r->arena, "%lld", (long long)limit));
}

static struct request *settings_request(const struct view_topic *t, struct local_limits limits)
{
    struct request *r = request_new(REQUEST_CONFIG_SET);
    struct view_config *config = arena_zalloc(&r->arena, 3, sizeof *config);
    bool on = limits.time_ms >= 0 || limits.size_bytes >= 0;
    config[0] = (struct view_config){SLICE_LIT("remote.storage.enable"),
                                     on ? SLICE_LIT("true") : SLICE_LIT("false")};
    config[1] =
        (struct view_config){SLICE_LIT("local.retention.ms"), limit_text(r, limits.time_ms)};
    config[2] =
        (struct view_config){SLICE_LIT("local.retention.bytes"), limit_text(r, limits.size_bytes)};
    r->name = arena_copy(&r->arena, t->name);
    r->topic = (struct request_topic){.config = config, .config_n = 3};
    return r;
}

static void switch_topic(struct cluster *c, const struct view_topic *t, bool on)
{
    struct local_limits limits = {-1, -1};
    if (on && cluster_random(c, 3) == 0)
        limits.time_ms = 1000;
    if (on && (limits.time_ms < 0 || cluster_random(c, 2)))
        limits.size_bytes = ONE_OF(c, 1, 1000, 4000);
    struct request *r = t->contract ? contract_request(c, t, limits) : settings_request(t, limits);
    if (!r)
        return;
    cluster_trace(c, "the operator gives %.*s the local limits %lld ms and %lld bytes",
                  SLICE_FMT(t->name), (long long)limits.time_ms, (long long)limits.size_bytes);
    c->tiered->switches++;
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

/* Without --basic, its topics stay empty. */
static bool may_tier(const struct cluster *c, const struct view_topic *t)
{
    for (int i = 0; i < TOPICS && !(c->options.modes & MODE_BIT(basic)); i++)
        if (memcmp(&t->id, &c->topic[i], sizeof t->id) == 0)
            return false;
    return t->kind == TOPIC_PLAIN && t->cleanup == CLEANUP_DELETE;
}

/* After the faults, the topics stay as they are. */
static void operator_play(struct cluster *c)
{
    struct tiered *all = c->tiered;
    if (c->now_us < all->operator_us || c->ending || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    all->operator_us = c->now_us + OPERATOR_US;
    const struct view *v = catalogue_view(c->truth);
    size_t first = cluster_random(c, v->topics_n);
    bool changes = all->turns_off && cluster_random(c, SWITCH_ONE_IN) == 0;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, (first + i) % v->topics_n);
        if (!may_tier(c, t) || (!changes && (t->tiering.on || t->tier)))
            continue;
        switch_topic(c, t, !t->tiering.on || cluster_random(c, 3) == 0);
        all->operator_us += t->tiering.on ? cluster_between(c, 0, 1000000) : 0;
        break;
    }
    view_unref(v);
}

/* ---- the workload ---- */

bool tiered_workers_rest(const struct cluster *c)
{
    return c->tiered && c->now_us >= c->tiered->rest_from_us &&
           c->now_us < c->tiered->rest_until_us;
}

static void tiered_open(struct cluster *c)
{
    struct tiered *all = c->tiered = MEM_NEW(struct tiered);
    arena_init(&all->arena, 0);
    all->config.has_store = true;
    all->config.piece_bytes = (uint32_t)ONE_OF(c, 600, 1500, 3000);
    all->config.object_bytes = (uint32_t)ONE_OF(c, 3000, 8000);
    all->config.page_entries = (uint32_t)ONE_OF(c, 2, 3, 8);
    all->config.cache_bytes = (uint64_t)ONE_OF(c, 1, 20000, 200000, 200000);
    all->config.upload_after_ms = ONE_OF(c, 500, 3000, 3600000);
    all->config.commit_ms = ONE_OF(c, 300, 2000);
    all->config.sweep_ms = ONE_OF(c, 1000, 3000);
    /* No upload can be later than that. */
    all->config.purge_ms = c->options.duration_ms + PURGE_MARGIN_MS;
    all->segment_bytes = (uint64_t)ONE_OF(c, 1024, 4096);
    all->turns_off = cluster_random(c, 2);
    all->goes_back = cluster_random(c, 2);
    bool is_short = cluster_random(c, 4) == 0 && !(c->options.modes & MODE_BIT(link));
    all->short_node = is_short ? (int)cluster_random(c, (uint64_t)c->nodes) : -1;
    own_topics_open(c);
    all->rest_from_us = c->now_us + (int64_t)(c->options.seed % 5) * 1000000;
    all->rest_until_us = c->faults_end_us - (int64_t)(c->options.seed % 3) * 2000000;
}

static void tiered_configure(struct cluster *c, struct broker_config *config,
                             struct store_config *store)
{
    struct tiered *all = c->tiered;
    size_t at = (size_t)config->node_id - 1;
    uint64_t start = ++all->starts[at];
    config->tier = all->config;
    config->tier.directory = 1;
    config->tier.run = all->run[at];
    config->tier.runs_n = start < TIERED_RUNS ? start : TIERED_RUNS;
    for (size_t i = 0; i < config->tier.runs_n; i++)
        all->run[at][i] = start - (config->tier.runs_n - 1 - i);
    store->segment_bytes = c->tiered->segment_bytes;
}

static void tiered_tick(struct cluster *c)
{
    bucket_faults_tick(c);
    tiered_rewind_tick(c);
    for (int i = 0; i < c->nodes; i++)
        if (c->node[i].serving)
            tiered_remove_reported(c, &c->node[i]);
    tiered_space_tick(c);
    operator_play(c);
    own_topics_tick(c);
    auditors_tick(c);
}

static void tiered_stepped(struct cluster *c, struct sim_node *n)
{
    tiered_check_replicas(c, n);
    own_topics_check(c, n);
    tiered_skip_lost(c, n);
}

static bool tiered_is_done(struct cluster *c, char *why, size_t size)
{
    return auditors_are_done(c, why, size) && own_topics_are_done(c, why, size) &&
           tiered_is_tidy(c, why, size) && tiered_space_is_free(c, why, size);
}

static void tiered_close(struct cluster *c)
{
    struct tiered *all = c->tiered;
    workload_report(c, "store: operations %u, failed %u, executed anyway %u, copies hurt %u",
                    all->store.operations, all->store.failures, all->store.late, all->store.hurt);
    workload_report(
        c,
        "tier: commits %u, reads %u, time lookups %u, repeated batches %u, switches %u, "
        "topics deleted %u",
        all->commits, all->reads, all->lookups, all->repeats, all->switches, all->removals);
    if (all->reads > 0)
        workload_took_effect(c, MODE_tier);
    workload_report(c, "rewinds of the store: %u, lost ranges skipped %u", all->rewinds,
                    all->skips);
    bucket_close(c);
    sim_store_free(&all->snapshot);
    for (size_t i = 0; i < all->partitions_n; i++) {
        mem_free(all->partition[i].batch);
        mem_free(all->partition[i].doomed);
    }
    mem_free(all->stamp_ms);
    arena_free(&all->arena);
    mem_free(all);
    c->tiered = NULL;
}

/* Each site has a store of its own. The pair's operator and readers use and check them. */
static const struct workload tier_in_pair = {
    .open = tiered_open,
    .configure = tiered_configure,
    .tick = bucket_faults_tick,
    .close = tiered_close,
};

const struct workload workload_tier = {
    .option = "--tier",
    .plants = tier_plants,
    .in_pair = &tier_in_pair,
    .open = tiered_open,
    .configure = tiered_configure,
    .tick = tiered_tick,
    .stepped = tiered_stepped,
    .is_done = tiered_is_done,
    .close = tiered_close,
};
