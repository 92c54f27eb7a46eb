/* Producers that behave as Java's does from 4.2 on: they halve a batch that gets MESSAGE_TOO_LARGE,
 * send batches that have sequence numbers one at a time, and raise their epoch after a rejection.
 * Invariant 192. */
#include "harness/cluster_plant.h"
#include "harness/tagged.h"
#include "txn/skips.h"

#include <stdio.h>

enum {
    SPLITTING_PRODUCERS = 4,
    SPLITTING_FIRST_ID = 910000,
    SPLITTING_TIMEOUT_US = 3000000,
    SPLITTING_RECORDS_MAX = 8, /* of a new batch */
    SPLITTING_BATCHES_MAX = WINDOW * SPLITTING_RECORDS_MAX,
    SPLITTING_INVALID_ONE_IN = 8,
    /* The timeouts of the requests. Faults easily use up the second, which loses no record. */
    PATIENT_MS = 3600000,
    IMPATIENT_MS = 300,
    PLANT_NEVER_SPLITS = 1810,
    PLANT_ALWAYS_SPLITS,
};

struct split_batch {
    int32_t first_tag, records_n, sequence;
    int64_t time_ms;
    bool is_piece;
    int unsplit_n; /* responses in a row that asked in vain for a split */
    int16_t error; /* of this round */
};

/* It works in rounds: it sends the first batch or several new ones, and waits for the responses. */
struct splitting_producer {
    struct sim_caller at; /* the first member */
    bool is_patient;
    bool can_halve;
    bool awaits_versions;
    int leader; /* -1: unknown */
    int32_t partition, leader_epoch, sequence;
    int16_t epoch;
    struct split_batch batch[SPLITTING_BATCHES_MAX];
    int batches_n, sent_n, heard_n;
    bool is_done;
};

static struct splitting {
    struct tagged_topic log;
    struct splitting_producer producer[SPLITTING_PRODUCERS];
    bool is_invalid[TAGS_MAX], has_failed[TAGS_MAX];
    uint8_t sender[TAGS_MAX];
    unsigned splits, neighbours;
} * splitting;

static const struct cluster_plant splitting_plants[] = {
    {PLANT_NEVER_SPLITS, "192", "a batch with valid records is rejected as a whole"},
    {PLANT_ALWAYS_SPLITS, "192", "a producer is asked for ever to split the same batch"},
    {0},
};

WRAPPED(bool, txn_request_split, struct txn_producers *t, int64_t producer_id,
        const struct txn_split_batch *batch, int64_t now_ms)
{
    if (cluster_planted((enum plant)PLANT_NEVER_SPLITS))
        return false;
    return __real_txn_request_split(t, producer_id, batch, now_ms) ||
           cluster_planted((enum plant)PLANT_ALWAYS_SPLITS);
}

static int splitter_index(const struct splitting_producer *p)
{
    return (int)(p - splitting->producer);
}

static void send_split_batch(struct cluster *c, struct splitting_producer *p,
                             const struct split_batch *b)
{
    struct wire_batch_builder builder;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = SPLITTING_FIRST_ID + splitter_index(p);
    builder.producer_epoch = p->epoch;
    builder.base_sequence = b->sequence;
    for (int32_t tag = b->first_tag; tag < b->first_tag + b->records_n; tag++)
        wire_batch_builder_add(&builder, b->time_ms, SLICE_NULL,
                               slice_str(tagged_value(c, tag, !splitting->is_invalid[tag])), NULL,
                               0);
    tagged_produce(c, &splitting->log, &p->at, p->partition, &builder,
                   p->is_patient ? PATIENT_MS : IMPATIENT_MS);
}

static void replace_batch(struct splitting_producer *p, int at, const struct split_batch *by, int n)
{
    ASSERT(p->batches_n - 1 + n <= SPLITTING_BATCHES_MAX);
    memmove(&p->batch[at + n], &p->batch[at + 1],
            (size_t)(p->batches_n - at - 1) * sizeof *p->batch);
    for (int i = 0; i < n; i++)
        p->batch[at + i] = by[i];
    p->batches_n += n - 1;
}

/* The first split returns the batch unchanged. */
static void split_batch_at(struct cluster *c, struct splitting_producer *p, int at)
{
    struct split_batch *b = &p->batch[at];
    splitting->splits++;
    if (!b->is_piece || !p->can_halve) {
        b->is_piece = true;
        if (++b->unsplit_n > 2 * TXN_SPLIT_TIMES_MAX)
            cluster_violation(c, "the batch of record %d is asked to split too often",
                              b->first_tag);
        return;
    }
    struct split_batch half[2] = {*b, *b};
    half[0].records_n = b->records_n / 2;
    half[1].records_n -= half[0].records_n;
    half[1].first_tag += half[0].records_n;
    half[1].sequence += half[0].records_n;
    half[0].unsplit_n = half[1].unsplit_n = 0;
    replace_batch(p, at, half, 2);
}

static void fail_first_batch(struct cluster *c, struct splitting_producer *p)
{
    const struct split_batch *b = &p->batch[0];
    for (int32_t tag = b->first_tag; tag < b->first_tag + b->records_n; tag++) {
        splitting->has_failed[tag] = true;
        splitting->neighbours += !splitting->is_invalid[tag];
        if (!splitting->is_invalid[tag] && p->can_halve)
            cluster_violation(c, "record %d is rejected, although it is valid", tag);
    }
    replace_batch(p, 0, NULL, 0);
    p->epoch++;
    p->sequence = 0;
    for (int i = 0; i < p->batches_n; i++) {
        p->batch[i].sequence = p->sequence;
        p->batch[i].unsplit_n = 0;
        p->sequence += p->batch[i].records_n;
    }
}

/* A rejection counts only for the first batch, because an earlier one that may be stored cannot be
 * renumbered. */
static void finish_splitting_round(struct cluster *c, struct splitting_producer *p)
{
    int16_t first_error = 0;
    for (int i = p->heard_n - 1; i >= 0; i--) {
        int16_t error = p->batch[i].error;
        if (error == 0)
            replace_batch(p, i, NULL, 0);
        else
            first_error = error;
        if (error == WIRE_E_MESSAGE_TOO_LARGE)
            split_batch_at(c, p, i);
    }
    if (first_error == WIRE_E_INVALID_RECORD)
        fail_first_batch(c, p);
    p->sent_n = p->heard_n = 0;
    p->at.asked = ASKED_NOTHING;
    p->at.wait_until_us = c->now_us + cluster_between(c, 5000, 100000);
}

static void on_splitter_lost(struct cluster *c, struct sim_caller *at)
{
    struct splitting_producer *p = (struct splitting_producer *)at;
    caller_again(c, at, 0);
    p->leader = -1;
    finish_splitting_round(c, p);
}

static void on_splitter_response(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct splitting_producer *p = (struct splitting_producer *)at;
    if (p->awaits_versions) {
        p->awaits_versions = false;
        p->at.asked = ASKED_NOTHING;
        return;
    }
    const struct wire_produce_response *r =
        client_answer(c, frame, WIRE_PRODUCE, TAGGED_PRODUCE_VERSION);
    if (!r)
        return;
    ASSERT(p->heard_n < p->sent_n);
    const struct wire_produce_response_partition *o = r->responses[0].partition_responses;
    struct split_batch *b = &p->batch[p->heard_n++];
    b->error = o->error_code;
    cluster_trace(c, "producer %d: %d records from %d with sequence %d get %d", splitter_index(p),
                  b->records_n, b->first_tag, b->sequence, b->error);
    bool is_next = p->heard_n == 1 || b[-1].error == 0;
    if (b->error == 0) {
        for (int32_t i = 0; i < b->records_n; i++)
            tagged_told(c, &splitting->log, p->partition, o->base_offset + i, b->first_tag + i);
        p->is_done |= c->ending;
    } else if (b->error == WIRE_E_NOT_LEADER_OR_FOLLOWER) {
        p->leader = -1;
    } else if (b->error == WIRE_E_MESSAGE_TOO_LARGE && b->records_n == 1) {
        cluster_violation(c, "record %d is asked to split, although it is alone", b->first_tag);
    } else if (b->error == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER && is_next) {
        cluster_violation(c, "record %d is out of sequence, although it is next", b->first_tag);
    }
    if (p->heard_n == p->sent_n)
        finish_splitting_round(c, p);
}

/* True if the producer is connected to its leader, and has given its version. */
static bool reach_leader(struct cluster *c, struct splitting_producer *p)
{
    if (p->leader < 0)
        p->leader = tagged_find_leader(c, &splitting->log, p->partition, &p->leader_epoch);
    if (p->leader < 0 || !c->node[p->leader].up) {
        p->leader = -1;
        return false;
    }
    if (!tagged_connect(c, &p->at, p->leader))
        return true;
    struct wire_api_versions_request request = wire_api_versions_request_default;
    request.client_software_name = SLICE_LIT("apache-kafka-java");
    request.client_software_version = SLICE_LIT("4.2.0");
    p->awaits_versions = true;
    caller_ask(c, &p->at, ASKED_FETCH, WIRE_API_VERSIONS, 3, &request);
    for (int i = 0; i < p->batches_n; i++) /* the leader counts for each connection */
        p->batch[i].unsplit_n = 0;
    return false;
}

static void add_split_batch(struct cluster *c, struct splitting_producer *p)
{
    struct split_batch *b = &p->batch[p->batches_n++];
    *b = (struct split_batch){.first_tag = splitting->log.tags_n + 1,
                              .records_n = 1 + (int32_t)cluster_random(c, SPLITTING_RECORDS_MAX),
                              .sequence = p->sequence,
                              .time_ms = c->now_us / 1000};
    p->sequence += b->records_n;
    for (int32_t i = 0; i < b->records_n; i++) {
        int32_t tag = tagged_new_tag(&splitting->log);
        splitting->is_invalid[tag] = cluster_random(c, SPLITTING_INVALID_ONE_IN) == 0;
        splitting->sender[tag] = (uint8_t)splitter_index(p);
    }
}

static void begin_splitting_round(struct cluster *c, struct splitting_producer *p)
{
    p->sent_n = 1;
    if (p->batches_n == 0) {
        if (splitting->log.tags_n > TAGS_MAX / 2 && !c->ending)
            return;
        p->sent_n += (int)cluster_random(c, WINDOW);
        for (int i = 0; i < p->sent_n; i++)
            add_split_batch(c, p);
    }
    for (int i = 0; i < p->sent_n; i++)
        send_split_batch(c, p, &p->batch[i]);
}

static bool splitter_has_finished(const struct splitting_producer *p)
{
    return p->is_done && p->batches_n == 0;
}

static void tick_splitting(struct cluster *c)
{
    for (int i = 0; i < SPLITTING_PRODUCERS; i++) {
        struct splitting_producer *p = &splitting->producer[i];
        if (p->at.asked && c->now_us - p->at.sent_us > SPLITTING_TIMEOUT_US)
            on_splitter_lost(c, &p->at);
        if (!p->at.asked && !splitter_has_finished(p) && c->now_us >= p->at.wait_until_us &&
            reach_leader(c, p))
            begin_splitting_round(c, p);
    }
}

static void open_splitting(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock would reject valid records */
    splitting = MEM_NEW(struct splitting);
    splitting->log.name = "strict";
    for (int i = 0; i < SPLITTING_PRODUCERS; i++)
        splitting->producer[i] = (struct splitting_producer){
            .at = {.hear = on_splitter_response, .lost = on_splitter_lost},
            .is_patient = i != 2,
            .can_halve = i != 3,
            .leader = -1,
            .partition = i % TAGGED_PARTITIONS};
}

static const char *splitting_documents(struct cluster *c)
{
    return quoted(c, "[%s]", tagged_documents(c, &splitting->log, "json", ""));
}

static void follow_splitting(struct cluster *c, struct sim_node *n)
{
    tagged_follow(c, &splitting->log, n);
}

static bool splitting_is_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a producer does not finish splitting its batches");
    for (int i = 0; i < SPLITTING_PRODUCERS; i++)
        if (!splitter_has_finished(&splitting->producer[i]))
            return false;
    return tagged_is_settled(c, &splitting->log);
}

static void check_splitting(struct cluster *c)
{
    int64_t next[SPLITTING_PRODUCERS] = {0};
    for (int32_t tag = 1; tag <= splitting->log.tags_n; tag++) {
        const struct tag_place *place = &splitting->log.place[tag];
        if (place->is_known == splitting->has_failed[tag])
            cluster_violation(c, "record %d %s", tag,
                              place->is_known ? "has failed, but is stored" : "is missing");
        if (!place->is_known)
            continue;
        if (splitting->is_invalid[tag])
            cluster_violation(c, "record %d is invalid, but stored", tag);
        if (place->offset < next[splitting->sender[tag]])
            cluster_violation(c, "record %d overtakes an earlier one of its producer", tag);
        next[splitting->sender[tag]] = place->offset + 1;
    }
}

static void close_splitting(struct cluster *c)
{
    workload_report(c, "splitting producers: records %d, splits %u, valid records rejected %u",
                    splitting->log.tags_n, splitting->splits, splitting->neighbours);
    mem_free(splitting);
}

const struct workload workload_splitting = {
    .option = "--splitting",
    .plants = splitting_plants,
    .excludes = MODE_BIT(splitting) - 1,
    .open = open_splitting,
    .documents = splitting_documents,
    .topic = "strict",
    .tick = tick_splitting,
    .stepped = follow_splitting,
    .is_done = splitting_is_done,
    .check_end = check_splitting,
    .close = close_splitting,
};
