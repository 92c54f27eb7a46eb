/* Idempotent producers that send invalid records among valid ones. After a rejection, some skip the
 * batch's sequence numbers, and the others renumber the batches behind it. Invariants 190, 191. */
#include "harness/cluster_plant.h"
#include "harness/tagged.h"
#include "txn/skips.h"

#include <stdio.h>

enum {
    REJECTED_PRODUCERS = 6,
    REJECTED_FIRST_ID = 900000,
    REJECTED_TIMEOUT_US = 3000000,
    REJECTED_SETTLE_US = 60000000, /* for leaderships, after the last fault */
    REJECTED_INVALID_ONE_IN = 4,
    PLANT_SKIPS_AT_ONCE = 1800,
    PLANT_FORMER_LEADER_IGNORED,
};

struct pending_batch {
    int32_t tag, sequence;
    int64_t time_ms;
    bool is_finished;
};

/* It works in rounds: it sends all pending batches, and waits for their responses. */
struct rejected_producer {
    struct sim_caller at; /* the first member */
    bool skips;
    int window, leader; /* leader -1: unknown */
    int32_t partition, leader_epoch, sequence;
    int16_t epoch;
    struct pending_batch pending[WINDOW];
    int pending_n, sent_n, heard_n;
    bool has_failed;      /* a batch of this round must be sent again */
    int32_t renumber;     /* from this sequence, when the round ends; -1: no */
    bool has_lost;        /* a connection, in this epoch: copies of its batches may still arrive */
    int32_t last_invalid; /* tag; 0: none */
    bool is_done;
};

static struct rejections {
    struct tagged_topic log;
    struct rejected_producer producer[REJECTED_PRODUCERS];
    bool is_invalid[TAGS_MAX];
    uint8_t sender[TAGS_MAX];
    unsigned stored, rejected, skipped;
} * rejections;

static const struct cluster_plant rejection_plants[] = {
    {PLANT_SKIPS_AT_ONCE, "190", "the batch behind a rejected one is stored when it first arrives"},
    {PLANT_FORMER_LEADER_IGNORED, "191", "a leader lets only its own rejections be skipped"},
    {0},
};

WRAPPED(void, txn_note_unstored, struct txn_producers *t, const struct txn_sending *s,
        enum txn_fate fate, int64_t now_ms)
{
    bool skips = fate == TXN_FATE_REJECTED && cluster_planted((enum plant)PLANT_SKIPS_AT_ONCE);
    __real_txn_note_unstored(t, s, skips ? TXN_FATE_SKIPPED : fate, now_ms);
}

WRAPPED(enum txn_gap_cause, txn_gap_cause, const struct txn_producers *t, const struct txn_batch *b,
        int64_t transaction)
{
    enum txn_gap_cause cause = __real_txn_gap_cause(t, b, transaction);
    bool ignores = cluster_planted((enum plant)PLANT_FORMER_LEADER_IGNORED);
    return cause == TXN_GAP_FORMER_LEADER && ignores ? TXN_GAP_UNEXPLAINED : cause;
}

static int index_of_producer(const struct rejected_producer *p)
{
    return (int)(p - rejections->producer);
}

static void send_pending(struct cluster *c, struct rejected_producer *p,
                         const struct pending_batch *b)
{
    struct wire_batch_builder builder;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = REJECTED_FIRST_ID + index_of_producer(p);
    builder.producer_epoch = p->epoch;
    builder.base_sequence = b->sequence;
    wire_batch_builder_add(&builder, b->time_ms, SLICE_NULL,
                           slice_str(tagged_value(c, b->tag, !rejections->is_invalid[b->tag])),
                           NULL, 0);
    tagged_produce(c, &rejections->log, &p->at, p->partition, &builder, 2000);
}

static void end_round(struct cluster *c, struct rejected_producer *p)
{
    if (p->renumber >= 0) {
        bool raises = p->has_lost || cluster_random(c, 2) == 0;
        p->epoch = (int16_t)(p->epoch + raises);
        p->sequence = raises ? 0 : p->renumber;
        p->has_lost = false;
    }
    int kept = 0;
    for (int i = 0; i < p->pending_n; i++) {
        if (p->pending[i].is_finished)
            continue;
        p->pending[kept] = p->pending[i];
        if (p->renumber >= 0)
            p->pending[kept].sequence = p->sequence++;
        kept++;
    }
    p->pending_n = kept;
    p->sent_n = p->heard_n = 0;
    p->renumber = -1;
    p->has_failed = false;
    p->at.asked = ASKED_NOTHING;
    p->at.wait_until_us = c->now_us + cluster_between(c, 20000, 200000);
}

static void on_rejected_lost(struct cluster *c, struct sim_caller *at)
{
    struct rejected_producer *p = (struct rejected_producer *)at;
    caller_again(c, at, 0);
    p->has_lost = true;
    p->leader = -1;
    end_round(c, p);
}

static void hear_stored(struct cluster *c, struct rejected_producer *p, struct pending_batch *b,
                        int64_t offset)
{
    if (p->renumber >= 0)
        cluster_violation(c, "record %d is stored, although its producer renumbers it", b->tag);
    tagged_told(c, &rejections->log, p->partition, offset, b->tag);
    b->is_finished = true;
    rejections->stored++;
    if (p->skips && p->last_invalid > 0 && p->last_invalid < b->tag) {
        rejections->skipped++;
        p->last_invalid = 0;
    }
    p->is_done |= c->ending;
}

static void hear_rejected(struct cluster *c, struct rejected_producer *p, struct pending_batch *b)
{
    if (!rejections->is_invalid[b->tag])
        cluster_violation(c, "record %d is rejected, although it is valid", b->tag);
    if (!p->skips && p->has_failed)
        return; /* it cannot renumber an earlier batch that may be stored */
    b->is_finished = true;
    p->last_invalid = b->tag;
    rejections->rejected++;
    if (!p->skips && p->renumber < 0)
        p->renumber = b->sequence;
}

static void on_rejected_response(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct rejected_producer *p = (struct rejected_producer *)at;
    const struct wire_produce_response *r =
        client_answer(c, frame, WIRE_PRODUCE, TAGGED_PRODUCE_VERSION);
    if (!r)
        return;
    ASSERT(p->heard_n < p->sent_n);
    struct pending_batch *b = &p->pending[p->heard_n++];
    int16_t error = r->responses[0].partition_responses[0].error_code;
    cluster_trace(c, "producer %d: record %d with sequence %d gets %d", index_of_producer(p),
                  b->tag, b->sequence, error);
    if (error == 0) {
        hear_stored(c, p, b, r->responses[0].partition_responses[0].base_offset);
    } else if (error == WIRE_E_INVALID_RECORD) {
        hear_rejected(c, p, b);
    } else if (wire_error_is_retriable(error)) {
        p->has_failed = true;
        p->leader = -1;
    } else {
        cluster_violation(c, "producer %d cannot continue: record %d gets error %d",
                          index_of_producer(p), b->tag, error);
    }
    if (p->heard_n == p->sent_n)
        end_round(c, p);
}

static bool connect_to_leader(struct cluster *c, struct rejected_producer *p)
{
    int32_t leader_epoch = p->leader_epoch;
    int leader = tagged_find_leader(c, &rejections->log, p->partition, &leader_epoch);
    if (p->leader < 0 && leader >= 0) {
        /* Each new leader waits BROKER_GAP_MS before it accepts a gap, and the end of a probation
         * moves leaderships long after the last fault. */
        if (leader_epoch > p->leader_epoch && p->skips && p->last_invalid > 0 &&
            c->now_us - c->faults_end_us < REJECTED_SETTLE_US)
            c->last_stage_us = c->now_us;
        p->leader = leader;
        p->leader_epoch = leader_epoch;
    }
    if (p->leader < 0 || !c->node[p->leader].up) {
        p->leader = -1;
        return false;
    }
    tagged_connect(c, &p->at, p->leader);
    return true;
}

static void begin_round(struct cluster *c, struct rejected_producer *p)
{
    /* The broker remembers five batches, so new ones wait until all earlier ones are finished. */
    int new_n = p->pending_n > 0 ? 0 : 1 + (int)cluster_random(c, (uint64_t)p->window);
    for (int i = 0; i < new_n; i++) {
        int32_t tag = tagged_new_tag(&rejections->log);
        rejections->is_invalid[tag] = cluster_random(c, REJECTED_INVALID_ONE_IN) == 0;
        rejections->sender[tag] = (uint8_t)index_of_producer(p);
        p->pending[p->pending_n++] =
            (struct pending_batch){tag, p->sequence++, c->now_us / 1000, false};
    }
    for (p->sent_n = 0; p->sent_n < p->pending_n; p->sent_n++)
        send_pending(c, p, &p->pending[p->sent_n]);
}

static bool has_finished(const struct rejected_producer *p)
{
    return p->is_done && p->pending_n == 0;
}

static void tick_rejections(struct cluster *c)
{
    for (int i = 0; i < REJECTED_PRODUCERS; i++) {
        struct rejected_producer *p = &rejections->producer[i];
        if (p->at.asked && c->now_us - p->at.sent_us > REJECTED_TIMEOUT_US)
            on_rejected_lost(c, &p->at);
        if (!p->at.asked && !has_finished(p) && c->now_us >= p->at.wait_until_us &&
            connect_to_leader(c, p))
            begin_round(c, p);
    }
}

static void open_rejections(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock would reject valid records */
    rejections = MEM_NEW(struct rejections);
    rejections->log.name = "strict";
    for (int i = 0; i < REJECTED_PRODUCERS; i++)
        rejections->producer[i] = (struct rejected_producer){
            .at = {.hear = on_rejected_response, .lost = on_rejected_lost},
            .skips = i < 4,
            .window = i < 2 ? 1 : WINDOW,
            .leader = -1,
            .partition = i % TAGGED_PARTITIONS,
            .renumber = -1};
}

static const char *rejections_documents(struct cluster *c)
{
    return quoted(c, "[%s]", tagged_documents(c, &rejections->log, "json", ""));
}

static void follow_rejections(struct cluster *c, struct sim_node *n)
{
    tagged_follow(c, &rejections->log, n);
}

static bool rejections_are_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a producer does not continue after a rejection");
    for (int i = 0; i < REJECTED_PRODUCERS; i++)
        if (!has_finished(&rejections->producer[i]))
            return false;
    return tagged_is_settled(c, &rejections->log);
}

static void check_rejections(struct cluster *c)
{
    int64_t next[REJECTED_PRODUCERS] = {0};
    for (int32_t tag = 1; tag <= rejections->log.tags_n; tag++) {
        const struct tag_place *place = &rejections->log.place[tag];
        if (place->is_known == rejections->is_invalid[tag])
            cluster_violation(c, "record %d is %s", tag,
                              place->is_known ? "invalid, but stored" : "valid, but missing");
        if (!place->is_known)
            continue;
        if (place->offset < next[rejections->sender[tag]])
            cluster_violation(c, "record %d is stored before an earlier one of its producer", tag);
        next[rejections->sender[tag]] = place->offset + 1;
    }
}

static void close_rejections(struct cluster *c)
{
    workload_report(c, "idempotent producers: stored %u, rejected %u, gaps skipped %u",
                    rejections->stored, rejections->rejected, rejections->skipped);
    mem_free(rejections);
}

const struct workload workload_rejections = {
    .option = "--rejections",
    .plants = rejection_plants,
    .excludes = MODE_BIT(rejections) - 1,
    .open = open_rejections,
    .documents = rejections_documents,
    .topic = "strict",
    .tick = tick_rejections,
    .stepped = follow_rejections,
    .is_done = rejections_are_done,
    .check_end = check_rejections,
    .close = close_rejections,
};
