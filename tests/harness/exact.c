#include "harness/exact_txn.h"
#include "harness/workload.h"

#include <stdio.h>

enum { PAUSE_US = 40000, SETUP_US = 500000 };

/* ---- places ---- */

const char *exact_topic(int place, int32_t *index)
{
    int first = place >= EXACT_WIDE ? EXACT_WIDE : place >= EXACT_NARROW ? EXACT_NARROW : 0;
    *index = place - first;
    return first == EXACT_WIDE ? "x.wide" : first == EXACT_NARROW ? "x.narrow" : "x.plain";
}

struct partition *exact_partition(const struct sim_node *n, int place)
{
    int32_t index;
    const char *name = exact_topic(place, &index);
    struct topic_row *t = n->broker ? topic_by_name(n->broker, slice_str(name)) : NULL;
    return t ? t->partition[index] : NULL;
}

static int leader_by(const struct view *v, int place)
{
    int32_t index;
    const struct view_topic *t = view_topic_by_name(v, slice_str(exact_topic(place, &index)));
    return t && t->partition[index].leader > 0 ? t->partition[index].leader - 1 : -1;
}

int exact_leader(struct cluster *c, int place)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    return node_runs(c, n) && n->serving ? leader_by(member_view(n->core), place) : -1;
}

/* ---- lines ---- */

void line_pause(struct cluster *c, struct line *l)
{
    l->at.wait_until_us = c->now_us + cluster_between(c, PAUSE_US / 8, PAUSE_US);
}

static void line_lost(struct cluster *c, struct sim_caller *at)
{
    bool asked = at->asked != ASKED_NOTHING;
    caller_again(c, at, PAUSE_US);
    if (asked)
        ((struct line *)at)->heard(c, (struct line *)at, NULL);
}

static void line_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct line *l = (struct line *)at;
    void *answer = client_answer(c, frame, l->api, l->version);
    at->asked = ASKED_NOTHING;
    if (answer)
        l->heard(c, l, answer);
}

bool line_is_free(struct cluster *c, struct line *l)
{
    if (l->at.asked && c->now_us - l->at.sent_us > EXACT_GIVE_UP_US)
        line_lost(c, &l->at);
    return !l->at.asked && c->now_us >= l->at.wait_until_us;
}

bool line_ask(struct cluster *c, struct line *l, int node, int16_t api, int16_t version,
              const void *request)
{
    if (node < 0 || !c->node[node].up) {
        line_pause(c, l);
        return false;
    }
    struct sim_conn *k = l->at.conn ? net_find(c, l->at.conn) : NULL;
    if (!k || k->server != node) {
        caller_again(c, &l->at, 0);
        k = net_open(c, node, -1);
        k->caller = &l->at;
        k->address = l->address;
        l->at.conn = k->id;
    }
    l->at.hear = line_hear;
    l->at.lost = line_lost;
    l->api = api;
    l->version = version;
    caller_ask(c, &l->at, ASKED_FETCH /* anything but a search */, api, version, request);
    return true;
}

/* Now and then compressed, and now and then with the time of long ago. */
static struct slice batch_of(struct cluster *c, const struct exact_batch *b)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    int64_t time_ms = c->now_us / 1000 - (cluster_random(c, 8) ? 0 : 86400000);
    bool is_compressed = b->time_ms ? b->time_ms % 4 == 0 : cluster_random(c, 4) == 0;
    time_ms = b->time_ms ? b->time_ms : time_ms;
    wire_batch_builder_init(&bb, is_compressed ? WIRE_CODEC_SNAPPY : WIRE_CODEC_NONE);
    bb.attributes = b->transactional_id ? WIRE_BATCH_TRANSACTIONAL : 0;
    if (b->producer_id >= 0) {
        bb.producer_id = b->producer_id;
        bb.producer_epoch = b->epoch;
        bb.base_sequence = b->sequence;
    }
    for (int i = 0; i < b->n; i++) {
        const struct exact_value *v = &b->value[i];
        struct wire_record_header h = {SLICE_LIT("id"), slice_of(&v->id, sizeof v->id)};
        wire_batch_builder_add(&bb, time_ms, exact_key(b->place, &v->id), slice_of(v, sizeof *v),
                               &h, v->id != EXACT_NO_ID);
    }
    int code = wire_batch_builder_finish(&bb, &batch, NULL);
    ASSERT(code == 0);
    struct slice out = arena_copy(&c->arena, bytes_slice(&batch));
    wire_batch_builder_free(&bb);
    bytes_free(&batch);
    return out;
}

struct wire_produce_request *exact_produce(struct cluster *c, const struct exact_batch *b)
{
    struct wire_produce_request *req = arena_alloc(&c->arena, sizeof *req);
    struct wire_produce_request_topic *t = arena_alloc(&c->arena, sizeof *t);
    struct wire_produce_request_partition *p = arena_alloc(&c->arena, sizeof *p);
    *req = wire_produce_request_default;
    *t = wire_produce_request_topic_default;
    *p = wire_produce_request_partition_default;
    p->records = batch_of(c, b);
    t->name = slice_str(exact_topic(b->place, &p->index));
    t->partition_data = p;
    t->partition_data_n = 1;
    req->transactional_id = b->transactional_id ? slice_str(b->transactional_id) : SLICE_NULL;
    req->acks = -1;
    req->timeout_ms = 2000;
    req->topic_data = t;
    req->topic_data_n = 1;
    return req;
}

/* ---- the play ---- */

#define TOPIC(name, more)                                                                          \
    ",{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"ops\",\"value\":{\"format\":\"bytes\"}" \
    ",\"replicas\":3,\"min_insync_replicas\":2," more "}"

/* Asked for until it is there: faults have begun. */
static void exact_set_up(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool there = view_topic_by_name(v, SLICE_LIT("x.wide")) != NULL;
    view_unref(v);
    c->exact->made = there;
    if (there || c->now_us < c->exact->setup_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    c->exact->setup_us = c->now_us + SETUP_US;
    /* clang-format off */
    client_apply(c, "[{\"kind\":\"Producer\",\"name\":\"exact\",\"team\":\"ops\",\"topics\":[\"x.*\"],"
                    "\"principals\":[\"anonymous\"]}"
        TOPIC("x.plain", "\"partitions\":2,\"mode\":\"off\"")
        TOPIC("x.narrow", "\"partitions\":2,\"once\":{\"header\":\"id\",\"window\":\"1h\",\"replay\":\"partition\"}")
        TOPIC("x.wide", "\"partitions\":3,\"once\":{\"header\":\"id\",\"replay\":\"topic\"}") "]");
    /* clang-format on */
}

static void exact_open(struct cluster *c)
{
    c->options.revoke_ms = 0;
    c->options.clock_ms = 0; /* a window has passed when the clocks say so */
    c->exact = MEM_NEW(struct exact);
    senders_open(c);
    c->exact->txn = MEM_NEW(struct transactions);
    workers_open(c);
    readers_open(c);
}

static void exact_free(struct cluster *c)
{
    for (int i = 0; i < EXACT_PLACES; i++)
        mem_free(c->exact->ledger[i].fact);
    ghosts_free(c);
    mem_free(c->exact->txn);
    mem_free(c->exact);
}

static void exact_tick(struct cluster *c)
{
    if (!c->exact->made) {
        exact_set_up(c);
        return;
    }
    senders_tick(c);
    workers_tick(c);
    ghosts_tick(c);
    readers_tick(c);
}

bool exact_is_in_sync(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool all = true;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n; k++)
            all &=
                t->partition[k].leader > 0 && t->partition[k].isr_n == t->partition[k].replicas_n;
    }
    view_unref(v);
    return all;
}

/* All that any replica has is committed, and so in the ledger. */
static bool logs_are_known(const struct cluster *c)
{
    for (int place = 0; place < EXACT_PLACES; place++) {
        for (int i = 0; i < c->nodes; i++) {
            const struct partition *p = exact_partition(&c->node[i], place);
            if (p && plog_end_offset(p->log) != c->exact->ledger[place].n)
                return false;
        }
    }
    return true;
}

static bool exact_is_whole(struct cluster *c, char *why, size_t size)
{
    const char *lack = !c->exact->made                               ? "the topics are not made"
                       : !workers_are_done(c) || !ghosts_are_gone(c) ? "transactions do not commit"
                       : !ledger_is_decided(c) ? "a transaction hangs" /* 25 */
                       : !senders_are_done(c)  ? "batches with ids are not acknowledged"
                       : !exact_is_in_sync(c)  ? "replicas are not in sync"
                       : !logs_are_known(c)    ? "replicas differ"
                       : !readers_are_done(c)  ? "consumers do not see all that is committed"
                                               : NULL;
    snprintf(why, size, "%s", lack ? lack : "");
    return !lack;
}

const struct workload workload_exact = {
    .option = "--exact",
    .open = exact_open,
    .tick = exact_tick,
    .is_done = exact_is_whole,
    .stepped = ledger_follow,
    .check_end = ledger_check_end,
    .close = exact_free,
};
