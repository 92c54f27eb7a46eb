/* The world of the simulated cluster: time, order, nodes, effects, faults. */
#include "base/random.h"
#include "harness/accident.h"
#include "harness/cluster_calls.h"
#include "harness/damage.h"
#include "harness/exact.h"
#include "harness/illness.h"
#include "harness/known_faults.h"
#include "harness/sim_gateway.h"
#include "harness/tiered.h"
#include "harness/workload.h"

#include "base/log.h"
#include "kafka/kafka.h"

#include <stdarg.h>
#include <stdio.h>

/* ---- randomness, time, order ---- */

uint64_t cluster_random(struct cluster *c, uint64_t below)
{
    return below ? random_below(&c->rng, below) : random_next(&c->rng);
}

int64_t cluster_between(struct cluster *c, int64_t least_us, int64_t most_us)
{
    return least_us + (int64_t)cluster_random(c, (uint64_t)(most_us - least_us + 1));
}

void cluster_note(struct cluster *c, const void *p, size_t n)
{
    const uint8_t *b = p;
    uint64_t hash = c->result->hash, word;
    for (; n >= sizeof word; n -= sizeof word, b += sizeof word) {
        memcpy(&word, b, sizeof word);
        hash = (hash ^ hash >> 32 ^ word) * 0x100000001B3u;
    }
    while (n-- > 0)
        hash = (hash ^ *b++) * 0x100000001B3u;
    c->result->hash = hash;
}

void cluster_violation(struct cluster *c, const char *format, ...)
{
    if (c->result->violated)
        return;
    char text[320];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    c->result->violated = true;
    snprintf(c->result->what, sizeof c->result->what, "at %.3f s: %s",
             (double)(c->now_us - c->began_us) / 1e6, text);
}

static void trace_begin(const struct cluster *c)
{
    fprintf(stderr, "%9.3f ", (double)(c->now_us - c->began_us) / 1e6);
    if (c->other)
        fprintf(stderr, "%c: ", 'A' + c->site);
}

void cluster_trace(const struct cluster *c, const char *format, ...)
{
    if (!c->options.trace)
        return;
    va_list args;
    trace_begin(c);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
}

/* What rooms log, with --trace. */
static void trace_log(void *arg, enum log_level level, const char *room, const char *event,
                      const struct log_field *field, size_t n)
{
    const struct cluster *c = arg;
    trace_begin(c);
    fprintf(stderr, "    [node %d] %s: %s", c->stepping + 1, room, event);
    (void)level;
    for (size_t i = 0; i < n; i++) {
        if (field[i].type == LOG_FIELD_INT)
            fprintf(stderr, " %s=%lld", field[i].name, (long long)field[i].number);
        else if (field[i].type == LOG_FIELD_TEXT)
            fprintf(stderr, " %s=%s", field[i].name, field[i].text ? field[i].text : "");
        else
            fprintf(stderr, " %s=%.*s", field[i].name, SLICE_FMT(field[i].bytes));
    }
    fputc('\n', stderr);
}

static bool item_before(const struct item *a, const struct item *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

void cluster_push(struct cluster *c, struct item item, int64_t delay_us)
{
    if (c->heap_n == c->heap_cap) {
        c->heap_cap = c->heap_cap ? c->heap_cap * 2 : 256;
        c->heap = mem_realloc(c->heap, c->heap_cap * sizeof *c->heap);
    }
    item.at_us = c->now_us + (delay_us > 0 ? delay_us : 0);
    item.order = c->order++;
    size_t i = c->heap_n++;
    while (i > 0 && item_before(&item, &c->heap[(i - 1) / 2])) {
        c->heap[i] = c->heap[(i - 1) / 2];
        i = (i - 1) / 2;
    }
    c->heap[i] = item;
}

void cluster_after(struct cluster *c, int64_t delay_us,
                   void (*fire)(struct cluster *c, uint64_t id), uint64_t id)
{
    cluster_push(c, (struct item){.kind = ITEM_TIMER, .fire = fire, .id = id}, delay_us);
}

static struct item item_pop(struct cluster *c)
{
    struct item top = c->heap[0], last = c->heap[--c->heap_n];
    size_t i = 0;
    for (;;) {
        size_t k = 2 * i + 1;
        if (k >= c->heap_n)
            break;
        if (k + 1 < c->heap_n && item_before(&c->heap[k + 1], &c->heap[k]))
            k++;
        if (!item_before(&c->heap[k], &last))
            break;
        c->heap[i] = c->heap[k];
        i = k;
    }
    if (c->heap_n)
        c->heap[i] = last;
    return top;
}

static void item_release(struct item *item)
{
    admit_job_free(item->job);
    if (item->work)
        item->work->free(item->work);
    ask_free(item->ask);
    letter_free(item->letter);
    tier_op_free(item->tier_op);
    if (item->view)
        view_unref(item->view);
}

bool node_runs(const struct cluster *c, const struct sim_node *n)
{
    return n->up && n->stalled_until_us <= c->now_us;
}

bool nodes_linked(const struct cluster *c, int from, int to)
{
    return from == to || !c->cut[from][to];
}

/* ---- effects ---- */

static void disk_add(struct cluster *c, struct sim_node *n, struct disk_op *op)
{
    bool syncs = op->kind != DISK_WRITE;
    sim_disk_submit_one(n->disk, op);
    op->part = NULL; /* taken */
    op->parts_n = 0;
    cluster_push(c, (struct item){.kind = ITEM_DISK, .node = n->at, .life = n->life},
                 syncs ? cluster_between(c, 150, 2500) : cluster_between(c, 5, 200));
}

static void plain_store_submit(struct cluster *c, const struct sim_node *n, struct tier_op *op)
{
    sim_store_execute(c->plain_store, op);
    tier_op_verify(op);
    cluster_push(c, (struct item){.kind = ITEM_TIER, .node = n->at, .life = n->life, .tier_op = op},
                 cluster_between(c, 200, 8000));
}

static void node_effect(struct cluster *c, struct sim_node *n, struct effect *e)
{
    cluster_note(c, &e->kind, sizeof e->kind);
    switch (e->kind) {
    case EFFECT_SEND:
        net_send(c, n, e);
        break;
    case EFFECT_CLOSE:
        net_close_by_server(c, n, e->conn);
        break;
    case EFFECT_DISK:
        disk_add(c, n, &e->op);
        break;
    case EFFECT_JUDGE:
        cluster_push(
            c, (struct item){.kind = ITEM_JUDGE, .node = n->at, .life = n->life, .job = e->job},
            cluster_between(c, 50, 4000));
        e->job = NULL;
        break;
    case EFFECT_WORK:
        cluster_push(
            c, (struct item){.kind = ITEM_WORK, .node = n->at, .life = n->life, .work = e->work},
            cluster_between(c, 500, 30000));
        e->work = NULL;
        break;
    case EFFECT_ADMIT: /* nobody logs in here */
        break;
    case EFFECT_CATALOGUE:
        control_ask(c, n, e->request, ASK_BROKER);
        e->request = NULL;
        break;
    case EFFECT_READ:
        cluster_push(
            c, (struct item){.kind = ITEM_READ, .node = n->at, .life = n->life, .id = e->read_id},
            cluster_between(c, 100, 3000));
        break;
    case EFFECT_SPAN:
    case EFFECT_TRACE_NOTE:
    case EFFECT_REJECTION:
        break;
    case EFFECT_GROUP_DONE:
        break;
    case EFFECT_VIEW_ENFORCED:
        n->enforced = e->version;
        control_event(c, n,
                      &(struct member_event){.kind = MEMBER_ON_ENFORCED, .index = e->version});
        break;
    case EFFECT_FATAL:
        cluster_violation(c, "node %d ends itself: %s", n->at + 1, e->message);
        break;
    case EFFECT_PEER_SEND:
        net_peer_send(c, n, e);
        break;
    case EFFECT_PEER_CLOSE:
        net_peer_close(c, n, e->node - 1);
        break;
    case EFFECT_TIER:
        (c->plain_store ? plain_store_submit : bucket_submit)(c, n, e->tier_op);
        e->tier_op = NULL;
        break;
    case EFFECT_RESUME: /* nobody has a quota */
        break;
    }
}

static void node_arm_tick(struct cluster *c, struct sim_node *n)
{
    int64_t at_ms = broker_deadline_ms(n->broker);
    if (at_ms == INT64_MAX)
        return;
    int64_t wait_us = (at_ms - node_steady_ms(c, n)) * 1000;
    int64_t at_us = c->now_us + (wait_us < 1000 ? 1000 : wait_us > 1000000 ? 1000000 : wait_us);
    if (n->tick_us > c->now_us && n->tick_us <= at_us)
        return;
    n->tick_us = at_us;
    cluster_push(c, (struct item){.kind = ITEM_TICK, .node = n->at, .life = n->life},
                 at_us - c->now_us);
}

const struct cluster *cluster_stepping;

void cluster_event(struct cluster *c, struct sim_node *n, struct event *ev)
{
    struct effects fx = n->fx; /* the list in use; steps do not nest */
    uint64_t life = n->life;
    memset(&n->fx, 0, sizeof n->fx);
    ev->boot_ms = node_boot_ms(c, n);
    clock_tell(c, n, ev);
    cluster_note(c, &c->now_us, sizeof c->now_us);
    cluster_note(c, &ev->kind, sizeof ev->kind);
    c->stepping = n->at;
    cluster_stepping = c;
    struct batch_notes *notes = NULL; /* about every other frame comes from a network thread */
    if (ev->frame && c->now_us % 2)
        ev->notes = notes = broker_inspect(buf_bytes(ev->frame), ev->kind == EVENT_PEER_RESPONSE);
    /* Not with a planted bug, whose stored seed needs its history. */
    bool is_in_burst =
        ev->kind == EVENT_REQUEST || ev->kind == EVENT_JUDGED || ev->kind == EVENT_PEER_RESPONSE;
    ev->more_follow = cluster_planted(PLANT_NONE) && is_in_burst && c->now_us % 8 == 1;
    broker_step(n->broker, ev, node_steady_ms(c, n), &fx);
    mem_free(notes);
    for (size_t i = 0; i < fx.n && n->life == life; i++)
        node_effect(c, n, &fx.effect[i]);
    effects_clear(&fx);
    effects_free(&n->fx);
    n->fx = fx;
    if (n->life != life)
        return;
    damage_hide(c, n, true);
    check_replicas(c, n);
    check_groups(c, n);
    accidents_check(c, n);
    workloads_stepped(c, n);
    damage_hide(c, n, false);
    node_arm_tick(c, n);
}

/* ---- nodes ---- */

void node_kill(struct cluster *c, struct sim_node *n, bool power)
{
    if (!n->up)
        return;
    cluster_trace(c, "node %d %s", n->at + 1, power ? "loses power" : "is killed");
    check_crashed(c, n);
    n->lost_unsynced |= power;
    n->life++;
    n->stalled_until_us = 0;
    control_lost(c, n);
    n->up = n->serving = false;
    net_node_gone(c, n);
    sim_gateway_killed(c, n);
    workloads_killed(c, n);
    c->stepping = n->at;
    broker_free(n->broker);
    n->broker = NULL;
    effects_free(&n->fx);
    memset(&n->fx, 0, sizeof n->fx);
    n->enforced = 0;
    if (power)
        sim_disk_power_cut(n->disk);
    else
        sim_disk_kill(n->disk);
}

void node_wipe(struct cluster *c, struct sim_node *n)
{
    cluster_trace(c, "node %d loses its data folder", n->at + 1);
    node_kill(c, n, true);
    sim_disk_free(n->disk);
    n->disk = sim_disk_new(cluster_random(c, 0));
    n->wiped = true;
    n->tokens = 0;
    n->last_epoch = n->image_index = 0;
    bytes_clear(&n->image);
    n->incarnation = cluster_random(c, 0) | 1;
    for (int p = 0; p < PARTITIONS; p++)
        n->seen[p] =
            (struct seen){.led_epoch = -1, .lost = n->seen[p].durable, .lost_us = c->now_us};
}

struct store_config cluster_store_config(const struct sim_node *n)
{
    struct store_config store = store_config_default();
    store.journal_file_bytes = 64 << 10;
    store.journal_total_bytes = 512 << 10;
    store.group_max_bytes = 16 << 10;
    store.segment_bytes = 16 << 10;
    store.stored_from_bytes = n->at % 2 ? 0 : 1000; /* nodes of both kinds */
    return store;
}

void node_start(struct cluster *c, struct sim_node *n)
{
    struct err err = {0};
    struct broker_config config = {
        .node_id = n->at + 1,
        .advertised_host = SLICE_LIT("node.example"),
        .advertised_port = 9092 + n->at,
        .after_handover = AFTER_HANDOVER_SERVE, /* both sites have these addresses, and readers */
        .default_partitions = 1,
        .max_request_bytes = 64 << 20,
        .fetch_max_bytes = 50 << 20,
        .replay_memory_bytes = 1 << 20,
        .compaction_memory_bytes = n->at % 2 ? 0 : 400, /* 20 keys */
        .compaction_step_bytes = 2000,
        .replica_lag_ms = 3000,
        .lease_checked = true,
        .replica_wait_ms = 200,
        .replica_fetch_max_bytes = c->table ? 1000 : 1 << 20, /* so that a copy takes its time */
        .groups = members_config(),
        .groups_partitions = 2,
        .seed = cluster_random(c, 0),
        .handlers = kafka_handlers,
    };
    struct store_config store = cluster_store_config(n);
    /* Not with a planted bug, whose stored seed needs its history. */
    if (cluster_planted(PLANT_NONE) && config.seed % 2)
        config.verify_in_pool_above_bytes = 100;
    if (cluster_planted(PLANT_NONE))
        config.once_flush_ids = (uint32_t)(config.seed / 6 % 12);
    struct disk *disk = sim_disk_disk(n->disk);
    disk->read_cached = config.verify_in_pool_above_bytes && config.seed % 3 ? disk->read : NULL;
    damage_configure(c, &config, &store);
    workloads_configure(c, &config, &store);
    store.seed = cluster_random(c, 0);
    if (broker_new(&n->broker, &config, sim_disk_disk(n->disk), &store, node_steady_ms(c, n),
                   &err)) {
        cluster_violation(c, "node %d does not start: %s", n->at + 1, err.msg);
        return;
    }
    clock_start(c, n);
    cluster_trace(c, "node %d starts", n->at + 1);
    n->up = true;
    n->still_us = c->now_us;
    n->tick_us = 0;
    cluster_push(c, (struct item){.kind = ITEM_CLOCK, .node = n->at, .life = n->life},
                 cluster_between(c, 1000, 50000));
    if (!n->wiped)
        control_start(c, n);
}

/* ---- faults ---- */

bool everything_in_sync(struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++)
        if (!node_runs(c, &c->node[i]) || !c->node[i].serving || c->node[i].wiped)
            return false;
    for (int p = 0; p < PARTITIONS; p++) {
        const struct view_partition *v = truth(c, p);
        if (!v || v->leader < 0 || v->isr_n < v->replicas_n)
            return false;
    }
    char why[1];
    bool has_more_topics =
        c->exact || c->table || c->options.modes % (UINT64_C(1) << WORKLOADS) > MODE_BIT(losses);
    return damage_is_healed(c, why, sizeof why) && raft_is_whole(c) && ladder_is_in_sync(c) &&
           (!has_more_topics || exact_is_in_sync(c));
}

static bool falls_due(struct cluster *c, unsigned mean_ms, int64_t step_us)
{
    return mean_ms && cluster_random(c, (uint64_t)mean_ms * 1000) < (uint64_t)step_us;
}

static void fault_crash(struct cluster *c)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    if (cluster_random(c, 8) == 0) { /* all at once */
        for (int i = 0; i < c->nodes; i++) {
            c->result->power_cuts += c->node[i].up;
            node_kill(c, &c->node[i], true);
            cluster_push(c, (struct item){.kind = ITEM_START, .node = i},
                         cluster_between(c, 10000, 1500000));
        }
        return;
    }
    if (!n->up)
        return;
    bool power = cluster_random(c, 2);
    c->result->crashes++;
    c->result->power_cuts += power;
    node_kill(c, n, power);
    cluster_push(c, (struct item){.kind = ITEM_START, .node = n->at},
                 cluster_between(c, 10000, 3000000));
}

static void fault_cut(struct cluster *c)
{
    memset(c->cut, 0, sizeof c->cut);
    c->result->cuts++;
    c->cut_until_us = c->now_us + cluster_between(c, 100000, 4000000);
    int n = c->nodes, a = (int)cluster_random(c, (uint64_t)n), b;
    do
        b = (int)cluster_random(c, (uint64_t)n);
    while (b == a);
    switch (cluster_random(c, 4)) {
    case 0: /* one way */
        c->cut[a][b] = true;
        break;
    case 1: /* one link */
        c->cut[a][b] = c->cut[b][a] = true;
        break;
    case 2: /* one node, both ways; longer than a lease */
        c->cut_until_us += cluster_between(c, 0, 10000000);
        for (int i = 0; i < n; i++)
            c->cut[a][i] = c->cut[i][a] = i != a;
        break;
    default: /* one node hears nobody */
        for (int i = 0; i < n; i++)
            c->cut[i][a] = i != a;
    }
    cluster_trace(c, "links are cut (%d, %d)", a + 1, b + 1);
}

static void cluster_faults(struct cluster *c)
{
    enum { STEP_US = 20000 };
    const struct cluster_options *o = &c->options;
    if (c->cut_until_us && c->now_us > c->cut_until_us) {
        memset(c->cut, 0, sizeof c->cut);
        c->cut_until_us = 0;
        cluster_trace(c, "links are whole");
    }
    damage_tick(c, STEP_US);
    if (accidents_tick(c, STEP_US) || c->now_us >= c->faults_end_us || !c->topics_made)
        return;
    if (falls_due(c, o->crash_ms, STEP_US))
        fault_crash(c);
    if (falls_due(c, o->cut_ms, STEP_US))
        fault_cut(c);
    if (falls_due(c, o->clock_ms, STEP_US))
        clock_fault(c);
    if (falls_due(c, o->stall_ms, STEP_US)) {
        struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
        if (n->up) {
            n->stalled_until_us = c->now_us + cluster_between(c, 20000, 4000000);
            n->still_us = n->stalled_until_us;
            c->result->stalls++;
            cluster_trace(c, "node %d stands still until %.3f, enforces %llu", n->at + 1,
                          (double)(n->stalled_until_us - c->began_us) / 1e6,
                          (unsigned long long)n->enforced);
        }
    }
    if (falls_due(c, o->wipe_ms, STEP_US) && everything_in_sync(c)) {
        struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
        if (truth(c, GOVERNED)->leader == n->at + 1)
            return; /* nobody else has it */
        c->result->wipes++;
        for (int i = 0; i < c->nodes; i++) /* everything has its copies again */
            for (int p = 0; p < PARTITIONS; p++)
                c->node[i].seen[p].lost = 0;
        node_wipe(c, n);
        cluster_push(c, (struct item){.kind = ITEM_START, .node = n->at},
                     cluster_between(c, 10000, 200000));
        /* The worst moment for another to die is before the first has its records again. */
        c->then_kill_us = c->now_us + cluster_between(c, 50000, 1500000);
    }
    if (c->then_kill_us && c->now_us >= c->then_kill_us) {
        struct sim_node *leader =
            &c->node[truth(c, 0) && truth(c, 0)->leader > 0 ? truth(c, 0)->leader - 1 : 0];
        c->then_kill_us = 0;
        c->result->crashes += leader->up;
        node_kill(c, leader, false);
        cluster_push(c, (struct item){.kind = ITEM_START, .node = leader->at},
                     cluster_between(c, 500000, 3000000));
    }
}

static bool is_whole(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a workload has not finished");
    return damage_is_healed(c, why, size) && workloads_are_done(c, why, size);
}

/* Work that waits for all other workloads may begin here, and then has its own time limit. */
static bool awaits_only_slow_auditors(struct cluster *c, char *why, size_t size)
{
    c->ignores_auditors = c->now_us <= c->slow_auditors_until_us;
    bool is_excused =
        c->ignores_auditors && (is_whole(c, why, size) || c->last_stage_us == c->now_us);
    c->ignores_auditors = false;
    return is_excused;
}

/* All faults end: what is down starts, what is cut is mended. */
static void cluster_heal(struct cluster *c)
{
    cluster_trace(c, "all faults end");
    c->ending = true;
    memset(c->cut, 0, sizeof c->cut);
    c->cut_until_us = 0;
    clock_heal(c);
    for (int i = 0; i < c->nodes; i++) {
        c->node[i].stalled_until_us = 0;
        if (!c->node[i].up)
            node_start(c, &c->node[i]);
    }
}

/* ---- playing ---- */

/* The broker sometimes learns of several results at once. */
static void complete_disk(struct cluster *c, struct sim_node *n)
{
    enum { RESULTS_MAX = 4 };
    struct disk_result r[RESULTS_MAX];
    size_t results_n = 0, steps = c->now_us % 4 == 1 ? RESULTS_MAX : 1;
    while (steps-- && sim_disk_step(n->disk, &r[results_n].id, &r[results_n].status))
        results_n += r[results_n].id != 0;
    if (results_n)
        cluster_event(c, n,
                      &(struct event){.kind = EVENT_DISK_DONE,
                                      .id = r[0].id,
                                      .status = r[0].status,
                                      .later = r + 1,
                                      .later_n = results_n - 1});
}

static void play_disk(struct cluster *c, struct sim_node *n)
{
    bool syncs_overlap = (c->options.seed + (uint64_t)(n - c->node)) % 2;
    if (n->broker)
        store_set_sync_ns(n->broker->store, syncs_overlap ? 1000000 : 100000);
    int64_t wait_us = illness_disk_wait_us(c, n);
    if (wait_us)
        cluster_push(c, (struct item){.kind = ITEM_DISK, .node = n->at, .life = n->life}, wait_us);
    else
        complete_disk(c, n);
}

/* Items of a node that stands still wait; those of a life that has ended are dropped. */
static bool item_is_for_node(enum item_kind kind)
{
    return kind != ITEM_PUMP && kind != ITEM_RAFT && kind != ITEM_CLIENT && kind != ITEM_FAULT &&
           kind != ITEM_START && kind != ITEM_TIMER;
}

static void play_again(struct cluster *c, struct item item, int64_t every_us)
{
    cluster_push(c, item, every_us);
}

static void play_node(struct cluster *c, struct sim_node *n, struct item *item)
{
    switch (item->kind) {
    case ITEM_DISK:
        play_disk(c, n);
        break;
    case ITEM_JUDGE:
        admit_judge(item->job, c->scratch);
        cluster_event(c, n,
                      &(struct event){.kind = EVENT_JUDGED, .id = item->job->id, .job = item->job});
        item->job = NULL;
        break;
    case ITEM_WORK:
        item->work->run(item->work);
        cluster_event(c, n, &(struct event){.kind = EVENT_WORKED, .work = item->work});
        item->work = NULL;
        break;
    case ITEM_READ:
        cluster_event(c, n, &(struct event){.kind = EVENT_READ_DONE, .id = item->id});
        break;
    case ITEM_TIER:
        cluster_event(c, n, &(struct event){.kind = EVENT_TIER_DONE, .tier_op = item->tier_op});
        item->tier_op = NULL;
        break;
    case ITEM_TICK:
        if (n->tick_us == c->now_us || n->tick_us < c->now_us) {
            n->tick_us = 0;
            cluster_event(c, n, &(struct event){.kind = EVENT_TICK});
        }
        break;
    case ITEM_APPLY:
        n->raft.applying = false;
        raft_apply_next(c, n);
        raft_apply_later(c, n);
        break;
    case ITEM_COMMIT:
        raft_commit(c, n);
        break;
    case ITEM_CHANGE:
        raft_change(c, n);
        break;
    case ITEM_CONTROL:
        control_tick(c, n);
        break;
    case ITEM_TURN:
        control_turn(c, n);
        break;
    case ITEM_CLOCK:
        clock_play(c, n);
        cluster_push(c, (struct item){.kind = ITEM_CLOCK, .node = n->at, .life = n->life},
                     cluster_between(c, 90000, 110000));
        break;
    case ITEM_VIEW:
        if (item->view->version < n->viewed) /* it was held up when the node stood still */
            break;
        n->viewed = item->view->version;
        cluster_event(c, n, &(struct event){.kind = EVENT_VIEW, .view = item->view});
        item->view = NULL;
        break;
    case ITEM_LETTER:
        link_letter(c, n, item->letter);
        break;
    case ITEM_RESULT:
        control_result(c, n, item->ask);
        break;
    default:
        UNREACHABLE();
    }
}

static void play(struct cluster *c, struct item *item)
{
    struct sim_node *n = &c->node[item->node];
    if (item_is_for_node(item->kind)) {
        if (n->life != item->life || !n->up)
            return;
        if (!node_runs(c, n)) {
            struct item later = *item;
            item->job = NULL;
            item->work = NULL;
            item->ask = NULL;
            item->letter = NULL;
            item->view = NULL;
            item->tier_op = NULL;
            cluster_push(c, later, n->stalled_until_us - c->now_us + 1);
            return;
        }
        play_node(c, n, item);
        return;
    }
    switch (item->kind) {
    case ITEM_PUMP:
        net_pump(c, item->id);
        break;
    case ITEM_RAFT:
        raft_tick_all(c);
        link_tick_all(c);
        control_join_all(c);
        play_again(c, *item, cluster_between(c, 15000, 25000));
        break;
    case ITEM_CLIENT:
        client_tick(c);
        play_again(c, *item, cluster_between(c, 2000, 12000));
        break;
    case ITEM_FAULT:
        cluster_faults(c);
        play_again(c, *item, 20000);
        break;
    case ITEM_TIMER:
        item->fire(c, item->id);
        break;
    case ITEM_START:
        if (!n->up)
            node_start(c, n);
        break;
    default:
        UNREACHABLE();
    }
}

static void set_time(struct cluster *c, int64_t now_us)
{
    c->now_us = now_us;
    if (c->other)
        c->other->now_us = now_us;
}

/* No queue is ever empty. */
void cluster_until(struct cluster *c, int64_t until_us)
{
    while (!c->result->violated) {
        if (c->other && c->other->heap[0].at_us < c->heap[0].at_us)
            c = c->other;
        if (c->heap[0].at_us > until_us)
            break;
        if (c->other && c->options.trace)
            log_set_sink(trace_log, c, LOG_INFO);
        struct item item = item_pop(c);
        set_time(c, item.at_us);
        play(c, &item);
        item_release(&item);
    }
    if (c->now_us < until_us)
        set_time(c, until_us);
}

/* ---- a whole history ---- */

static void cluster_open(struct cluster *c, const struct cluster_options *o)
{
    c->options = *o;
    c->rng = o->seed;
    c->result->hash = 0xCBF29CE484222325u;
    c->began_us = 1700000000000000; /* a day in November 2023 */
    c->now_us = c->now_us ? c->now_us : c->began_us;
    c->faults_end_us = c->now_us + (int64_t)o->duration_ms * 1000;
    c->nodes = (int)o->nodes;
    c->scratch = admit_scratch_new();
    arena_init(&c->arena, 0);
    raft_open_all(c);
    client_open_all(c);
    workloads_open(c);
    if (o->modes & MODE_BIT(damage))
        damage_open(c);
    accidents_open(c);
    for (int p = 0; p < PARTITIONS; p++)
        map_init(&c->history[p].batches, o->seed);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        n->disk = sim_disk_new(cluster_random(c, 0));
        for (int p = 0; p < PARTITIONS; p++)
            n->seen[p].led_epoch = -1;
        unsigned drift = c->options.drift_ppm;
        n->drift_ppm = drift ? (int32_t)cluster_random(c, 2 * drift + 1) - (int32_t)drift : 0;
        node_start(c, n);
    }
    cluster_push(c, (struct item){.kind = ITEM_RAFT}, 1000);
    cluster_push(c, (struct item){.kind = ITEM_CLIENT}, 1000);
    cluster_push(c, (struct item){.kind = ITEM_FAULT}, 1000);
}

void cluster_add_standby(struct cluster *c, const struct cluster_options *o,
                         const struct workload *workload)
{
    struct cluster *standby = c->other = MEM_NEW(struct cluster);
    standby->other = c;
    standby->site = 1;
    standby->result = c->result;
    standby->played[0] = (struct workload_run){.workload = workload, .is_ready = true};
    cluster_open(standby, o);
}

static void cluster_stop(struct cluster *c)
{
    c->options.trace = false;
    for (int i = 0; i < c->nodes; i++)
        node_kill(c, &c->node[i], false);
}

static void cluster_close(struct cluster *c)
{
    for (size_t i = 0; i < c->heap_n; i++)
        item_release(&c->heap[i]);
    mem_free(c->heap);
    net_free(c);
    raft_close_all(c);
    mem_free(c->call);
    for (int i = 0; i < c->nodes; i++)
        sim_disk_free(c->node[i].disk);
    for (int p = 0; p < PARTITIONS; p++) {
        map_free(&c->history[p].batches);
        mem_free(c->history[p].value);
    }
    for (int i = 0; i < WRITERS; i++)
        mem_free(c->writer[i].offset);
    ladder_close(c);
    members_free_all(c);
    workloads_close(c);
    damage_free(c);
    accidents_free(c);
    mem_free(c->gateways);
    mem_free(c->ids);
    admit_scratch_free(c->scratch);
    arena_free(&c->arena);
}

void cluster_open_apart(struct cluster *c, const struct cluster *source,
                        const struct cluster_options *o, const struct workload *workload)
{
    uint64_t hash = source->result->hash;
    c->result = source->result;
    c->now_us = source->now_us;
    c->next_conn = UINT32_MAX; /* cluster_calls.c may still hold frames of the source */
    c->played[0] = (struct workload_run){.workload = workload, .is_ready = true};
    c->setup = 2;
    c->topics_made = true;
    log_set_sink(o->trace ? trace_log : NULL, c, LOG_INFO);
    cluster_open(c, o);
    cluster_note(c, &hash, sizeof hash);
}

void cluster_close_apart(struct cluster *c)
{
    log_set_sink(NULL, NULL, LOG_ERROR);
    cluster_stop(c);
    cluster_close(c);
    mem_free(c);
}

void cluster_run(const struct cluster_options *options, struct cluster_result *result)
{
    enum { WHOLE_MS = 60000, STEP_MS = 250 };
    struct cluster *c = MEM_NEW(struct cluster);
    char why[200] = "";
    memset(result, 0, sizeof *result);
    c->result = result;
    cluster_plant_set(options->plant);
    log_set_sink(options->trace ? trace_log : NULL, c, LOG_INFO);
    cluster_open(c, options);
    known_fault_play(c);
    cluster_until(c, c->faults_end_us);
    cluster_heal(c);
    if (c->other)
        cluster_heal(c->other);
    int64_t healed_us = c->now_us;
    while (!result->violated) {
        cluster_until(c, c->now_us + STEP_MS * 1000);
        if (is_whole(c, why, sizeof why))
            break;
        if (c->now_us - healed_us > WHOLE_MS * 1000 &&
            c->now_us - c->last_stage_us > WHOLE_MS * 1000 &&
            !awaits_only_slow_auditors(c, why, sizeof why))
            cluster_violation(c, "not whole %d s after the last fault: %s", WHOLE_MS / 1000, why);
    }
    result->end_ms = (c->now_us - healed_us) / 1000;
    workloads_check_end(c);
    cluster_stop(c);
    if (c->other) {
        cluster_stop(c->other);
        cluster_close(c->other);
    }
    cluster_close(c);
    calls_close();
    log_set_sink(NULL, NULL, LOG_ERROR);
    mem_free(c->other);
    mem_free(c);
}

struct cluster_options cluster_defaults(uint64_t seed)
{
    uint64_t x = seed * 0x9E3779B97F4A7C15u ^ (seed >> 7);
    x ^= x >> 29;
    return (struct cluster_options){
        .seed = seed,
        .nodes = seed % 4 == 3   ? 5
                 : seed % 4 == 2 ? 4
                                 : 3,
        .duration_ms = 12000,
        .crash_ms = x % 3 == 0 ? 800 : 2500,
        .cut_ms = x / 3 % 3 == 0 ? 1000 : 4000,
        .stall_ms = x / 9 % 3 == 0 ? 1200 : 5000,
        .wipe_ms = x / 27 % 2 ? 4000 : 0,
        .revoke_ms = 1500,
        .clock_ms = x / 432 % 2 ? 1500 : 0,
        /* After a wipe nobody may know a producer whose records are gone. */
        .retention_bytes = x / 27 % 2 == 0 && x / 216 % 2 ? 40000 : 0,
        .loss_ppm = x / 54 % 2 ? 50000 : 1000,
        .drift_ppm = x / 108 % 2 ? 20000 : 0,
    };
}
