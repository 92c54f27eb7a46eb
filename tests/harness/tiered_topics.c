/* The topics that --tier has of its own. One has a retention (92) and producers that repeat batches
 * which have left the disks (91). The other is deleted and created again (93). */
#include "harness/tiered.h"

#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    KEPT_OFFSETS_MAX = 1 << 14,
    VALUE_BYTES = 120,
    TOPICS_US = 300000,
    REMOVE_ONE_IN = 10, /* of those intervals */
    REPEAT_US = 250000,
    NEXT_BATCH_MOST_US = 12000000,
    CLOCK_SLACK_MS = 200, /* between the nodes */
    IDS_VERSION = 4,
};

static const struct view_topic *committed_topic(const struct cluster *c, const char *name)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    view_unref(v);
    return t && !t->deleted ? t : NULL;
}

/* ---- the topics ---- */

static void create_topic(struct cluster *c, const char *name, int64_t time_ms, int64_t size_bytes)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    const struct view_config config[] = {
        {SLICE_LIT("min.insync.replicas"), SLICE_LIT("2")},
        {SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")},
        {SLICE_LIT("local.retention.bytes"), SLICE_LIT("500")},
        {SLICE_LIT("retention.ms"), slice_str(arena_printf(&r->arena, "%" PRId64, time_ms))},
        {SLICE_LIT("retention.bytes"), slice_str(arena_printf(&r->arena, "%" PRId64, size_bytes))}};
    r->name = slice_str(name);
    r->topic = (struct request_topic){
        .partitions = 1,
        .replicas = REPLICATION,
        .config = memcpy(arena_alloc(&r->arena, sizeof config), config, sizeof config),
        .config_n = sizeof config / sizeof *config};
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

static void manage_topics(struct cluster *c)
{
    struct tiered *all = c->tiered;
    const struct view_topic *gone = committed_topic(c, TIERED_GONE);
    if (c->now_us < all->topics_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    all->topics_us = c->now_us + TOPICS_US;
    if (!committed_topic(c, TIERED_KEPT)) {
        create_topic(c, TIERED_KEPT, all->retention_ms, all->retention_bytes);
    } else if (!gone && !c->ending) {
        create_topic(c, TIERED_GONE, -1, -1);
    } else if (gone && gone->tier && !c->ending && all->removals < 2 &&
               cluster_random(c, REMOVE_ONE_IN) == 0) {
        struct request *r = request_new(REQUEST_TOPIC_DELETE);
        r->name = SLICE_LIT(TIERED_GONE);
        all->removals++;
        cluster_trace(c, "the operator deletes " TIERED_GONE);
        control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
    }
}

/* ---- producers ---- */

/* A batch that is deleted, or that an unclean election has passed, may be forgotten. */
static void check_repeat(struct cluster *c, struct tiered_writer *w, int64_t offset)
{
    c->tiered->repeats += w->offset >= 0;
    if (w->offset >= c->tiered->retained && offset != w->offset && !c->result->elections &&
        !c->losses)
        cluster_violation(c, "%s: the batch at %" PRId64 " is stored again at %" PRId64, w->topic,
                          w->offset, offset);
    w->offset = offset;
}

static void writer_heard(struct cluster *c, struct line *l, void *answer)
{
    struct tiered_writer *w = (struct tiered_writer *)l;
    const struct wire_init_producer_id_response *id = answer;
    const struct wire_produce_response *r = answer;
    line_pause(c, l);
    if (answer && l->api == WIRE_INIT_PRODUCER_ID && !id->error_code)
        w->producer_id = id->producer_id;
    if (!answer || l->api != WIRE_PRODUCE)
        return;
    const struct wire_produce_response_partition *p = r->responses[0].partition_responses;
    if (p->error_code)
        return;
    if (w->repeats) {
        check_repeat(c, w, p->base_offset);
        l->at.wait_until_us = c->now_us + cluster_between(c, 0, REPEAT_US);
    }
    ASSERT(p->base_offset < KEPT_OFFSETS_MAX);
    if (strcmp(w->topic, TIERED_KEPT) == 0)
        c->tiered->stamp_ms[p->base_offset] = w->sent_ms;
}

static void writer_produce(struct cluster *c, struct tiered_writer *w, int leader)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    char value[VALUE_BYTES] = "";
    memcpy(value, &w->sent_ms, sizeof w->sent_ms);
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    if (w->repeats) {
        builder.producer_id = w->producer_id;
        builder.producer_epoch = 0;
        builder.base_sequence = 0;
    }
    wire_batch_builder_add(&builder, w->sent_ms, SLICE_NULL, slice_of(value, sizeof value), NULL,
                           0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    c->tiered->batch_bytes = (int64_t)batch.n;
    p.records = bytes_slice(&batch);
    t.name = slice_str(w->topic);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 2000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    line_ask(c, &w->line, leader, WIRE_PRODUCE, EXACT_PRODUCE_VERSION, &req);
    bytes_free(&batch);
}

static void writer_play(struct cluster *c, struct tiered_writer *w)
{
    struct wire_init_producer_id_request init = wire_init_producer_id_request_default;
    const struct view_topic *topic = committed_topic(c, w->topic);
    if (!topic || !line_is_free(c, &w->line) || c->ending)
        return;
    if (w->repeats && c->now_us >= w->next_us) {
        w->producer_id = w->offset = -1;
        w->next_us = c->now_us + cluster_between(c, 0, NEXT_BATCH_MOST_US);
    }
    if (!w->repeats || w->producer_id < 0)
        w->sent_ms = c->now_us / 1000;
    init.transactional_id = SLICE_NULL;
    if (w->repeats && w->producer_id < 0)
        line_ask(c, &w->line, topic->partition->leader - 1, WIRE_INIT_PRODUCER_ID, IDS_VERSION,
                 &init);
    else
        writer_produce(c, w, topic->partition->leader - 1);
}

/* ---- retention ---- */

static bool may_delete(const struct cluster *c, int64_t offset)
{
    const struct tiered *all = c->tiered;
    if (all->retention_bytes >= 0)
        return (all->appended - offset - 1) * all->batch_bytes >= all->retention_bytes;
    return all->retention_ms >= 0 &&
           all->stamp_ms[offset] + all->retention_ms <= c->now_us / 1000 + CLOCK_SLACK_MS;
}

static bool is_doomed(const struct cluster *c, const struct plog *log, int64_t offset)
{
    const struct tiered_partition *t = tiered_find(c, plog_id(log));
    return t && tiered_is_doomed(t, offset);
}

/* 92 */
void own_topics_check(struct cluster *c, struct sim_node *n)
{
    struct tiered *all = c->tiered;
    const struct topic_row *t = topic_by_name(n->broker, SLICE_LIT(TIERED_KEPT));
    if (!t || !t->partition[0])
        return;
    const struct plog *log = t->partition[0]->log;
    all->appended = max_i64(all->appended, plog_end_offset(log));
    for (int64_t start = tiered_log_start(c, log); all->retained < start; all->retained++)
        if (!may_delete(c, all->retained) && !is_doomed(c, log, all->retained))
            cluster_violation(
                c,
                TIERED_KEPT ": offset %" PRId64 " of %" PRId64 " is deleted at the age of %" PRId64
                            " ms; retention is %" PRId64 " ms or %" PRId64 " bytes",
                all->retained, all->appended, c->now_us / 1000 - all->stamp_ms[all->retained],
                all->retention_ms, all->retention_bytes);
}

bool own_topics_are_done(const struct cluster *c, char *why, size_t size)
{
    const struct tiered *all = c->tiered;
    const struct view_topic *topic = committed_topic(c, TIERED_KEPT);
    struct partition_tier row = topic ? view_tier(topic, 0) : (struct partition_tier){0};
    (void)snprintf(why, size, TIERED_KEPT " keeps %" PRId64 " bytes in the store", row.size_bytes);
    if (all->retention_bytes >= 0)
        return row.size_bytes <= all->retention_bytes + all->config.object_bytes;
    return all->retention_ms < 0 || row.size_bytes == 0;
}

void own_topics_open(struct cluster *c)
{
    struct tiered *all = c->tiered;
    uint64_t kind = cluster_random(c, 4);
    all->retention_bytes = kind == 0 ? cluster_between(c, 4000, 40000) : -1;
    all->retention_ms = kind == 1 ? cluster_between(c, 2000, 5000) : -1;
    if (kind == 1) /* ages are as exact as clocks agree */
        c->options.clock_ms = c->options.drift_ppm = 0;
    all->stamp_ms = mem_zalloc(KEPT_OFFSETS_MAX, sizeof *all->stamp_ms);
    for (int i = 0; i < TIERED_WRITERS + TIERED_REPEATERS; i++)
        all->writer[i] = (struct tiered_writer){.line.heard = writer_heard,
                                                .topic = i == 0 ? TIERED_GONE : TIERED_KEPT,
                                                .repeats = i >= TIERED_WRITERS};
}

void own_topics_tick(struct cluster *c)
{
    manage_topics(c);
    for (int i = 0; i < TIERED_WRITERS + TIERED_REPEATERS; i++)
        writer_play(c, &c->tiered->writer[i]);
}
