/* Several runs redrive selections of one quarantine at the same time, by the protocol of
 * catalogue/redrive/resolved.h. They stall, die, and take each other's claims over. The quarantined
 * records are made up, because no node compares a redriven batch with its source. Invariant 285. */
#include "broker/partitions/redrive/produce_redrive.h"
#include "catalogue/redrive/resolved.h"
#include "harness/cluster_plant.h"
#include "harness/exact.h"
#include "harness/sim_admin.h"
#include "harness/tagged.h"
#include "harness/workload.h"
#include "policy/delivery/quarantine.h"
#include "wire/append.h"

#include <inttypes.h>
#include <stdio.h>

#define REDRIVEN_TOPIC "r.jobs"
#define REDRIVE_SOURCE REDRIVEN_TOPIC QUARANTINE_SUFFIX

enum {
    RUNS = 3,
    SOURCE_OFFSETS = 600,
    CLAIM_RECORDS_MAX = 4,
    STEP_GIVE_UP_US = 1000000,
    PLANT_CLAIM_NOT_CHECKED = 2850,
};

enum run_phase { RUN_READS, RUN_AWAITS_STEP, RUN_SENDS };

struct redrive_run {
    struct line line; /* the first member */
    enum run_phase phase;
    struct partition_resolved state; /* as its last step has left it, or would */
    bool finds_only;                 /* it has taken the claim over */
    int64_t step_us;
};

static struct redrives {
    struct redrive_run run[RUNS];
    int64_t claims_n, takeovers_n;
    int64_t followed; /* the topic's committed records below this offset are in `is_stored` */
    bool is_stored[SOURCE_OFFSETS];
} * redrives;

static const struct cluster_plant redrive_plants[] = {
    {PLANT_CLAIM_NOT_CHECKED, "285", "a leader stores the batch of a claim that was taken over"},
    {0},
};

WRAPPED(enum redrive_decision, redrive_check_conditions, struct broker *b,
        struct produce_part *part)
{
    if (cluster_planted((enum plant)PLANT_CLAIM_NOT_CHECKED))
        return REDRIVE_PROCEED;
    return __real_redrive_check_conditions(b, part);
}

/* ---- the catalogue ---- */

static void read_redrive_state(const struct cluster *c, struct partition_resolved *out)
{
    const struct view *v = catalogue_view(c->truth);
    view_resolved_copy(view_topic_by_name(v, SLICE_LIT(REDRIVE_SOURCE)), 0, out);
    view_unref(v);
}

static struct slice offsets_text(struct request *r, const struct offset_set *offsets)
{
    struct bytes text = {0};
    offset_set_write(offsets, &text);
    struct slice copy = arena_copy(&r->arena, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

/* The run never hears the response. */
static void send_step(struct cluster *c, struct redrive_run *run, const struct redrive_claim *claim,
                      const struct offset_set *resolves)
{
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    run->phase = RUN_READS;
    if (n == NULL || !n->serving || !node_runs(c, n))
        return;
    struct request *r = request_new(REQUEST_REDRIVE_STEP);
    struct redrive_step *step = arena_alloc(&r->arena, sizeof *step);
    *step =
        (struct redrive_step){.serial = run->state.serial++,
                              .history_ms = run->state.history_ms,
                              .resolves = offsets_text(r, resolves),
                              .claim = {.producer_id = claim->producer_id, .epoch = claim->epoch},
                              .claims = offsets_text(r, &claim->offsets)};
    r->name = SLICE_LIT(REDRIVE_SOURCE);
    r->redrive = (struct request_redrive){step, 1};
    run->step_us = c->now_us;
    if (claim->producer_id != 0)
        run->phase = RUN_AWAITS_STEP;
    control_ask(c, n, r, ASK_UNHEARD);
}

static void claim_some(struct cluster *c, struct redrive_run *run)
{
    struct redrive_claim *claim = &run->state.claim;
    int64_t offset = offset_set_skip(&run->state.offsets, 0);
    for (int i = 0; i < CLAIM_RECORDS_MAX && offset < SOURCE_OFFSETS; i++) {
        offset_set_add(&claim->offsets, offset, offset + 1);
        offset = offset_set_skip(&run->state.offsets, offset + cluster_between(c, 1, 3));
    }
    if (claim->offsets.n == 0)
        return;
    claim->producer_id = QUARANTINE_PRODUCER_ID + (run - redrives->run);
    claim->epoch = (int16_t)++redrives->claims_n;
    ASSERT(redrives->claims_n < INT16_MAX);
    send_step(c, run, claim, &(struct offset_set){0});
}

static void run_read(struct cluster *c, struct redrive_run *run)
{
    resolved_free(&run->state);
    read_redrive_state(c, &run->state);
    run->finds_only = run->state.claim.producer_id != 0;
    run->line.at.wait_until_us = c->now_us + cluster_between(c, 10000, 200000);
    if (!run->finds_only && !c->ending)
        claim_some(c, run);
    else if (run->finds_only && cluster_random(c, 10) == 0)
        send_step(c, run, &run->state.claim, &(struct offset_set){0});
}

static void run_await_step(struct cluster *c, struct redrive_run *run)
{
    struct partition_resolved now;
    read_redrive_state(c, &now);
    if (now.serial == run->state.serial && now.claim.epoch == run->state.claim.epoch) {
        run->phase = RUN_SENDS;
        redrives->takeovers_n += run->finds_only;
        if (!c->ending && cluster_random(c, 5) == 0) /* it stalls */
            run->line.at.wait_until_us = c->now_us + cluster_between(c, 100000, 2000000);
    } else if (now.serial >= run->state.serial || c->now_us - run->step_us > STEP_GIVE_UP_US) {
        run->phase = RUN_READS;
    }
    resolved_free(&now);
}

/* ---- the topic ---- */

static void build_claimed_batch(const struct redrive_claim *claim, struct bytes *out)
{
    struct wire_record_header header[QUARANTINE_HEADERS];
    struct wire_batch_builder builder;
    char value[24];
    for (int i = 0; i < QUARANTINE_HEADERS; i++)
        header[i] =
            (struct wire_record_header){slice_str(quarantine_header_name[i]), SLICE_LIT("0")};
    header[QUARANTINE_TIME].value = SLICE_LIT("2026-01-01T00:00:00.000Z");
    header[QUARANTINE_PRINCIPAL].value = SLICE_LIT("anonymous");
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = claim->producer_id;
    builder.producer_epoch = claim->epoch;
    builder.base_sequence = 0;
    for (int64_t offset = 0; offset < SOURCE_OFFSETS; offset++) {
        if (!offset_set_has(&claim->offsets, offset))
            continue;
        (void)snprintf(value, sizeof value, "%" PRId64, offset);
        wire_batch_builder_add(&builder, 0, SLICE_NULL, slice_str(value), header,
                               QUARANTINE_HEADERS);
    }
    int code = wire_batch_builder_finish(&builder, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
}

static void run_send(struct cluster *c, struct redrive_run *run)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    struct wire_append_request req = wire_append_request_default;
    struct bytes batch = {0};
    if (!n->serving)
        return;
    const struct view_topic *t = view_topic_by_name(n->broker->view, SLICE_LIT(REDRIVEN_TOPIC));
    if (t == NULL)
        return;
    if (!run->finds_only)
        build_claimed_batch(&run->state.claim, &batch);
    req.purpose = run->finds_only ? WIRE_PURPOSE_REDRIVE_DRY_RUN : WIRE_PURPOSE_REDRIVE;
    req.finds_only = run->finds_only;
    req.is_selection = true;
    req.claim_serial = run->state.serial;
    req.topic = SLICE_LIT(REDRIVEN_TOPIC);
    req.records = bytes_slice(&batch);
    req.timeout_ms = 1500;
    if (line_ask(c, &run->line, t->partition[0].leader - 1, WIRE_APPEND, WIRE_APPEND_VERSION, &req))
        net_find(c, run->line.at.conn)->visitor.caller = sim_admin_caller();
    bytes_free(&batch);
}

static void run_heard(struct cluster *c, struct line *l, void *answer)
{
    struct redrive_run *run = (struct redrive_run *)l;
    const struct wire_append_response *r = answer;
    const struct offset_set none = {0};
    bool dies = !c->ending && cluster_random(c, 8) == 0;
    line_pause(c, l);
    if (dies || (r && r->error_code == WIRE_E_PRODUCER_FENCED)) {
        run->phase = RUN_READS;
    } else if (r && r->error_code == 0) {
        bool is_stored = !run->finds_only || r->base_offset >= 0;
        send_step(c, run, &(struct redrive_claim){0},
                  is_stored ? &run->state.claim.offsets : &none);
    } else if (r && !wire_error_is_retriable(r->error_code)) {
        cluster_violation(c, "a redrive gets error %d: %.*s", r->error_code,
                          SLICE_FMT(r->error_message));
    }
}

/* ---- checks ---- */

struct redriven_scan {
    struct cluster *c;
    int64_t end;
};

static bool note_redriven(void *arg, int64_t base_offset, struct slice bytes)
{
    struct redriven_scan *s = arg;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record record;
    if (wire_batch_parse(bytes, &batch, NULL) || base_offset + wire_batch_offsets(&batch) > s->end)
        return false;
    wire_record_iter_init(&it, batch.records, &batch, false);
    while (wire_record_next(&it, &record, NULL) == 1) {
        int64_t original = slice_to_int(record.value, SOURCE_OFFSETS - 1);
        ASSERT(original >= 0);
        if (redrives->is_stored[original]) /* 285 */
            cluster_violation(s->c, "the quarantined record %" PRId64 " is stored twice", original);
        redrives->is_stored[original] = true;
    }
    redrives->followed = base_offset + wire_batch_offsets(&batch);
    return true;
}

static void redrives_stepped(struct cluster *c, struct sim_node *n)
{
    const struct topic_row *t =
        n->broker ? topic_by_name(n->broker, SLICE_LIT(REDRIVEN_TOPIC)) : NULL;
    struct partition *p = t ? t->partition[0] : NULL;
    if (p && p->high_watermark > redrives->followed)
        (void)plog_scan(n->broker->store, p->log, redrives->followed, note_redriven,
                        &(struct redriven_scan){c, p->high_watermark}, NULL);
}

/* 285 */
static bool redrives_are_done(struct cluster *c, char *why, size_t size)
{
    struct partition_resolved state;
    read_redrive_state(c, &state);
    bool is_done = state.claim.producer_id == 0;
    (void)snprintf(why, size, "a claim of a redrive is never settled");
    for (int64_t offset = 0; is_done && offset < SOURCE_OFFSETS; offset++) {
        is_done = offset_set_has(&state.offsets, offset) == redrives->is_stored[offset];
        (void)snprintf(why, size, "the quarantined record %" PRId64 " is %s", offset,
                       redrives->is_stored[offset] ? "stored but not resolved"
                                                   : "resolved but not stored");
    }
    for (const struct redrive_run *run = redrives->run; run < redrives->run + RUNS; run++)
        is_done &= run->phase == RUN_READS;
    resolved_free(&state);
    return is_done;
}

/* ---- the workload ---- */

static const char *redrives_documents(struct cluster *c)
{
    return quoted(c, "[{'kind':'Producer','name':'redriven','team':'ops','topics':['r.*'],"
                     "'principals':['anonymous']},"
                     "{'kind':'Topic','name':'" REDRIVEN_TOPIC "','team':'ops','partitions':1,"
                     "'value':{'format':'bytes'},'replicas':3,'min_insync_replicas':2,"
                     "'retention':{'time':'forever'},'mode':'quarantine'}]");
}

static void redrives_open(struct cluster *c)
{
    (void)c;
    redrives = MEM_NEW(struct redrives);
    for (int i = 0; i < RUNS; i++)
        redrives->run[i].line.heard = run_heard;
}

static void redrives_tick(struct cluster *c)
{
    for (struct redrive_run *run = redrives->run; run < redrives->run + RUNS; run++) {
        if (!line_is_free(c, &run->line))
            continue;
        if (run->phase == RUN_READS)
            run_read(c, run);
        else if (run->phase == RUN_AWAITS_STEP)
            run_await_step(c, run);
        else
            run_send(c, run);
    }
}

static void redrives_close(struct cluster *c)
{
    workload_report(
        c, "redrives: %" PRId64 " claims, %" PRId64 " taken over, %" PRId64 " records stored",
        redrives->claims_n, redrives->takeovers_n, redrives->followed);
    for (int i = 0; i < RUNS; i++)
        resolved_free(&redrives->run[i].state);
    mem_free(redrives);
}

const struct workload workload_redrives = {
    .option = "--redrives",
    .plants = redrive_plants,
    .excludes = MODE_BIT(redrives) - 1,
    .open = redrives_open,
    .documents = redrives_documents,
    .topic = REDRIVE_SOURCE,
    .tick = redrives_tick,
    .stepped = redrives_stepped,
    .is_done = redrives_are_done,
    .close = redrives_close,
};
