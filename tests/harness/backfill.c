/* A producer writes month-old rows through all faults. Every replica must know when each of them
 * arrived, however late it has copied it. Invariants 290 and 291. */
#include "harness/cluster_plant.h"
#include "harness/exact.h"
#include "harness/tagged.h"
#include "harness/workload.h"
#include "log/arrival.h"

#include <inttypes.h>
#include <stdio.h>

#define BACKFILL_TOPIC "backfill.rows"

enum {
    BACKFILL_RETENTION_MS = 12000,
    BACKFILL_PRECISION_MS = 1000,
    BACKFILL_CLOCKS_APART_MS = 500,
    BACKFILL_OFFSETS_MAX = 4096,
    BACKFILL_PRODUCE_VERSION = 9,
    PLANT_COPY_LACKS_ARRIVALS = 2900,
    PLANT_COPY_ARRIVES_ANEW,
    PLANT_RESTART_FORGETS_ARRIVALS,
};

static const int64_t backfill_age_ms = INT64_C(30) * 86400000;

static struct backfill {
    struct line line; /* the first member */
    struct {
        int64_t sent_ms, acked_ms; /* 0: not acknowledged */
    } row[BACKFILL_OFFSETS_MAX];
    int64_t acked_end, checked_n;
    int64_t now_ms; /* for a planted bug */
} * backfill;

/* ---- planted bugs ---- */

static const struct cluster_plant backfill_plants[] = {
    {PLANT_COPY_LACKS_ARRIVALS, "290", "a follower goes by the records' timestamps"},
    {PLANT_COPY_ARRIVES_ANEW, "291", "a follower counts from the time of its copy"},
    {PLANT_RESTART_FORGETS_ARRIVALS, "290", "recovery ignores the journal's arrival times"},
    {0},
};

WRAPPED(void, plog_add_arrivals, struct store *s, struct plog *p, struct slice encoded)
{
    uint8_t anew[ARRIVAL_MARK_BYTES];
    if (cluster_planted((enum plant)PLANT_COPY_ARRIVES_ANEW) && encoded.n > 0) {
        arrival_mark_put(anew, (struct arrival_mark){plog_end_offset(p),
                                                     backfill->now_ms + BACKFILL_PRECISION_MS});
        encoded = slice_of(anew, sizeof anew);
    }
    if (!cluster_planted((enum plant)PLANT_COPY_LACKS_ARRIVALS))
        __real_plog_add_arrivals(s, p, encoded);
}

WRAPPED(void, log_arrivals_replay, struct arrivals *a, struct slice inline_bytes)
{
    if (!cluster_planted((enum plant)PLANT_RESTART_FORGETS_ARRIVALS))
        __real_log_arrivals_replay(a, inline_bytes);
}

/* ---- the producer ---- */

static void backfill_heard(struct cluster *c, struct line *l, void *answer)
{
    if (!answer) { /* the connection has ended */
        line_pause(c, l);
        return;
    }
    const struct wire_produce_response_partition *r =
        ((const struct wire_produce_response *)answer)->responses[0].partition_responses;
    if (r->error_code != 0) {
        if (!wire_error_is_retriable(r->error_code))
            cluster_violation(c, "an old row gets error %d", r->error_code);
        line_pause(c, l);
        return;
    }
    ASSERT(r->base_offset < BACKFILL_OFFSETS_MAX);
    backfill->row[r->base_offset].sent_ms = l->at.sent_us / 1000;
    backfill->row[r->base_offset].acked_ms = c->now_us / 1000;
    backfill->acked_end = r->base_offset + 1;
    l->at.wait_until_us = c->now_us + cluster_between(c, 50000, 700000);
}

static void backfill_send(struct cluster *c, int node)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, c->now_us / 1000 - backfill_age_ms, SLICE_NULL,
                           SLICE_LIT("row"), NULL, 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    p.records = bytes_slice(&batch);
    t.name = SLICE_LIT(BACKFILL_TOPIC);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 1500;
    req.topic_data = &t;
    req.topic_data_n = 1;
    (void)line_ask(c, &backfill->line, node, WIRE_PRODUCE, BACKFILL_PRODUCE_VERSION, &req);
    wire_batch_builder_free(&builder);
    bytes_free(&batch);
}

/* ---- checks ---- */

static const struct partition *backfill_replica(const struct sim_node *n)
{
    const struct topic_row *t =
        n->broker ? topic_by_name(n->broker, SLICE_LIT(BACKFILL_TOPIC)) : NULL;
    return t ? t->partition[0] : NULL;
}

static void check_row(struct cluster *c, const struct sim_node *n, const struct partition *p,
                      int64_t offset)
{
    int64_t sent_ms = backfill->row[offset].sent_ms, acked_ms = backfill->row[offset].acked_ms;
    int64_t age_ms = c->now_us / 1000 - sent_ms + BACKFILL_CLOCKS_APART_MS;
    if (offset < plog_start_offset(p->log)) {
        if (age_ms < BACKFILL_RETENTION_MS) /* 290 */
            cluster_violation(c, "node %d has deleted row %" PRId64 " too early", n->at + 1,
                              offset);
        return;
    }
    int64_t time_ms = arrivals_time_at(plog_arrivals(p->log), offset);
    if (time_ms < sent_ms - BACKFILL_CLOCKS_APART_MS) /* 290 */
        cluster_violation(c, "node %d lacks the arrival of row %" PRId64, n->at + 1, offset);
    if (time_ms >
        acked_ms + BACKFILL_PRECISION_MS + BACKFILL_CLOCKS_APART_MS + age_ms / 12) /* 291 */
        cluster_violation(c, "node %d counts row %" PRId64 " from %" PRId64 " ms after its arrival",
                          n->at + 1, offset, time_ms - acked_ms);
    backfill->checked_n++;
}

/* Above its high watermark, a replica may have other records than the acknowledged ones. */
static void check_replica(struct cluster *c, const struct sim_node *n)
{
    const struct partition *p = backfill_replica(n);
    for (int64_t i = 0; p && i < backfill->acked_end && i < p->high_watermark; i++)
        if (backfill->row[i].acked_ms > 0)
            check_row(c, n, p, i);
}

/* 291 */
static bool backfill_is_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "the backfill does not finish, or does not expire");
    for (int i = 0; i < c->nodes; i++) {
        const struct partition *p = backfill_replica(&c->node[i]);
        if (p && plog_start_offset(p->log) < backfill->acked_end)
            return false;
    }
    return backfill->acked_end > 0 && !backfill->line.at.asked;
}

/* ---- the workload ---- */

static const char *backfill_documents(struct cluster *c)
{
    return quoted(
        c,
        "[{'kind':'Producer','name':'backfill','team':'ops','topics':['backfill.*'],"
        "'principals':['anonymous']},"
        "{'kind':'Topic','name':'" BACKFILL_TOPIC "','team':'ops','replicas':3,"
        "'min_insync_replicas':2,'value':{'format':'bytes'},'retention':{'time':'%dms'}}]",
        BACKFILL_RETENTION_MS);
}

static void backfill_open(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock would change the rows' ages */
    backfill = MEM_NEW(struct backfill);
    backfill->line.heard = backfill_heard;
}

static void backfill_tick(struct cluster *c)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    backfill->now_ms = c->now_us / 1000;
    check_replica(c, n);
    if (!line_is_free(c, &backfill->line) || (c->ending && backfill->acked_end > 0) || !n->serving)
        return;
    const struct view_topic *t = view_topic_by_name(n->broker->view, SLICE_LIT(BACKFILL_TOPIC));
    if (t)
        backfill_send(c, t->partition[0].leader - 1);
}

static void backfill_close(struct cluster *c)
{
    workload_report(c, "backfill: %" PRId64 " rows, %" PRId64 " arrivals checked",
                    backfill->acked_end, backfill->checked_n);
    mem_free(backfill);
}

const struct workload workload_backfill = {
    .option = "--backfill",
    .plants = backfill_plants,
    .excludes = MODE_BIT(backfill) - 1,
    .open = backfill_open,
    .documents = backfill_documents,
    .topic = BACKFILL_TOPIC,
    .tick = backfill_tick,
    .is_done = backfill_is_done,
    .close = backfill_close,
};
