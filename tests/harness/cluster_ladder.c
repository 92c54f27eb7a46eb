/* A group that climbs a retry ladder (cluster_sim --ladder). One client writes numbers to the
 * topic; one for the topic, for each rung and for the dead letters reads them there, and hands back
 * those that fail, as an idempotent producer. So each topic must have exactly the numbers that fail
 * so often, in order: none is lost, none comes twice, none comes into the topic again. And none is
 * read on a rung before its delay has passed since it was sent there. With some seeds, the dead
 * letters are sent to the dead-letter topic of another topic, whose leader must forward them. */
#include "harness/cluster_impl.h"

#include <stdio.h>

enum { MAIN, RUNG_1, RUNG_2, DEAD, STAGES, FEEDER = STAGES };
enum { NUMBERS_MAX = 2000, ANSWER_US = 3000000, AGAIN_US = 50000, FEED_US = 60000 };
enum { CLOCKS_APART_US = 200000 }; /* node_steady_ms */

static const char *const topic[STAGES] = {"r.data", "r.data.retry-1.g", "r.data.retry-2.g",
                                          "r.data.dead.g"};
static const char other_dead[] = "r.other.dead.g";
static const int64_t delay_us[STAGES] = {[RUNG_1] = 2500000, [RUNG_2] = 700000};

struct climber {
    struct sim_caller at; /* first: the connection's owner is found by it */
    int stage;
    int number;     /* that it expects next; the feeder: that it writes next */
    int64_t offset; /* that it reads next */
    int32_t sequence;
    int16_t api;        /* of what it has asked */
    char to[64];        /* where `batch` goes */
    struct bytes batch; /* that is not acknowledged yet */
};

struct sim_ladder {
    struct climber climber[STAGES + 1];
    int64_t sent_us[STAGES][NUMBERS_MAX]; /* to that stage, the first time */
};

/* How often it fails, and so the last stage that it reaches. */
static int stage_of(int number)
{
    return number % STAGES;
}

static bool shares_dead_letters(const struct cluster *c)
{
    return c->options.seed % 4 == 2;
}

#define LADDER_DOCUMENTS                                                                           \
    ",{\"kind\":\"Producer\",\"name\":\"climbs\",\"team\":\"ops\",\"topics\":"                     \
    "[\"r.data\"],\"principals\":[\"anonymous\"]},"                                                \
    "{\"kind\":\"Topic\",\"name\":\"r.data\",\"team\":\"ops\",\"value\":{"                         \
    "\"format\":\"bytes\"},\"replicas\":3,\"min_insync_replicas\":2,"                              \
    "\"retry\":[\"2500ms\",\"700ms\"]}"

const char *ladder_documents(const struct cluster *c)
{
    if (!c->ladder)
        return "";
    if (!shares_dead_letters(c))
        return LADDER_DOCUMENTS;
    return LADDER_DOCUMENTS ",{\"kind\":\"Topic\",\"name\":\"r.other\",\"team\":\"ops\",\"value\":{"
                            "\"format\":\"bytes\"},\"replicas\":3,\"min_insync_replicas\":2}";
}

/* ---- asking ---- */

static void climber_lost(struct cluster *c, struct sim_caller *at)
{
    caller_seek(c, at, AGAIN_US);
}

static void ask(struct cluster *c, struct climber *k, int node, int16_t api, const void *request)
{
    if (k->at.coordinator != node)
        caller_again(c, &k->at, 0);
    k->at.coordinator = node;
    k->api = api;
    if (caller_ready(c, &k->at))
        caller_ask(c, &k->at, ASKED_FETCH, api, api == WIRE_PRODUCE ? 9 : 12, request);
}

/* By some node's view, maybe an old one. -1: there is none, or that node is asked for the topic. */
static int find_leader(struct cluster *c, struct climber *k, const char *name)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    if (!node_runs(c, n) || !n->serving)
        return -1;
    const struct view_topic *t = view_topic_by_name(member_view(n->core), slice_str(name));
    if (t)
        return t->partition[0].leader > 0 ? t->partition[0].leader - 1 : -1;
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic one = wire_metadata_request_topic_default;
    one.name = slice_str(name);
    req.topics = &one;
    req.topics_n = 1;
    req.allow_auto_topic_creation = strcmp(name, other_dead) == 0;
    ask(c, k, n->at, WIRE_METADATA, &req);
    return -1;
}

static void send_batch(struct cluster *c, struct climber *k, int node)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    p.records = bytes_slice(&k->batch);
    t.name = slice_str(k->to);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 1500;
    req.topic_data = &t;
    req.topic_data_n = 1;
    ask(c, k, node, WIRE_PRODUCE, &req);
}

static void fetch(struct cluster *c, struct climber *k, int node)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.fetch_offset = k->offset;
    p.partition_max_bytes = 1; /* one batch, which has one record */
    t.topic = slice_str(topic[k->stage]);
    t.partitions = &p;
    t.partitions_n = 1;
    req.max_wait_ms = 400;
    req.min_bytes = 1;
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    ask(c, k, node, WIRE_FETCH, &req);
}

/* `from`: the record that is handed back; NULL: a new one. */
static void make_batch(struct cluster *c, struct climber *k, struct slice to,
                       const struct wire_record *from)
{
    struct wire_record_header header[LADDER_HEADERS + 2];
    struct wire_header_iter it;
    struct wire_batch_builder bb;
    char text[16];
    size_t n = 0;
    if (from) {
        wire_header_iter_init(&it, from);
        while (n < LADDER_HEADERS && wire_header_next(&it, &header[n]))
            n++;
        header[n++] = (struct wire_record_header){slice_str(ladder_header_name[LADDER_REASON]),
                                                  SLICE_LIT("not now")};
    }
    if (shares_dead_letters(c) && slice_eq_str(to, topic[DEAD])) {
        header[n++] = (struct wire_record_header){SLICE_LIT("__connect.errors.topic"),
                                                  slice_str(topic[k->stage])};
        to = slice_str(other_dead);
    }
    (void)snprintf(text, sizeof text, "%d", k->number);
    (void)snprintf(k->to, sizeof k->to, "%.*s", SLICE_FMT(to));
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.producer_id = (INT64_C(1) << 40) + k->stage;
    bb.producer_epoch = 0;
    bb.base_sequence = k->sequence++;
    wire_batch_builder_add(&bb, c->now_us / 1000, SLICE_NULL, slice_str(text), header, n);
    int rc = wire_batch_builder_finish(&bb, &k->batch, NULL);
    ASSERT(rc == 0);
    wire_batch_builder_free(&bb);
    c->ladder->sent_us[from ? k->stage + 1 : MAIN][k->number] = c->now_us;
}

static void climber_tick(struct cluster *c, struct climber *k)
{
    if (k->at.asked && c->now_us - k->at.sent_us > ANSWER_US)
        climber_lost(c, &k->at);
    if (k->at.asked || c->now_us < k->at.wait_until_us)
        return;
    if (k->stage == FEEDER && !k->batch.n) {
        if (c->ending || k->number == NUMBERS_MAX)
            return;
        make_batch(c, k, slice_str(topic[MAIN]), NULL);
        k->number++;
    }
    int node = find_leader(c, k, k->batch.n ? k->to : topic[k->stage]);
    if (node >= 0)
        (k->batch.n ? send_batch : fetch)(c, k, node);
}

/* ---- hearing ---- */

static void check_record(struct cluster *c, const struct climber *k, const struct wire_record *r)
{
    struct slice attempts = SLICE_LIT("0");
    char expected[16];
    int64_t waited_us = c->now_us - c->ladder->sent_us[k->stage][k->number];
    (void)wire_record_header_find(r, ladder_header_name[LADDER_ATTEMPTS], &attempts);
    (void)snprintf(expected, sizeof expected, "%d", k->number);
    if (!slice_eq_str(r->value, expected))
        cluster_violation(c, "%s has %.*s where %s belongs: lost, twice, or handed back there",
                          topic[k->stage], SLICE_FMT(r->value), expected);
    else if (attempts.n != 1 || attempts.p[0] != '0' + k->stage)
        cluster_violation(c, "%s has %s after %.*s attempts", topic[k->stage], expected,
                          SLICE_FMT(attempts));
    else if (waited_us < delay_us[k->stage] - CLOCKS_APART_US)
        cluster_violation(c, "%s shows %s early, after %lld ms", topic[k->stage], expected,
                          (long long)waited_us / 1000);
}

static void take_record(struct cluster *c, struct climber *k, struct slice records)
{
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    struct slice next = slice_str(topic[RUNG_1]);
    int rc = wire_batch_parse(records, &batch, NULL);
    ASSERT(rc == 0 && wire_batch_crc_ok(&batch));
    wire_record_iter_init(&it, batch.records, &batch, true);
    rc = wire_record_next(&it, &r, NULL);
    ASSERT(rc == 1);
    check_record(c, k, &r);
    (void)wire_record_header_find(&r, ladder_header_name[LADDER_NEXT], &next);
    if (stage_of(k->number) > k->stage)
        make_batch(c, k, next, &r);
    c->result->retried += k->stage != MAIN;
    k->offset++;
    do
        k->number++;
    while (stage_of(k->number) < k->stage);
}

static void climber_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct climber *k = (struct climber *)at;
    at->asked = ASKED_NOTHING;
    if (k->api == WIRE_METADATA) {
        at->wait_until_us = c->now_us + AGAIN_US;
    } else if (k->api == WIRE_PRODUCE) {
        const struct wire_produce_response *r = client_answer(c, frame, WIRE_PRODUCE, 9);
        if (!r || caller_refused(c, at, r->responses[0].partition_responses[0].error_code))
            return;
        bytes_clear(&k->batch);
        at->wait_until_us = c->now_us + (k->stage == FEEDER ? FEED_US : 0);
    } else {
        const struct wire_fetch_response *r = client_answer(c, frame, WIRE_FETCH, 12);
        const struct wire_fetch_response_partition *p = r ? &r->responses[0].partitions[0] : NULL;
        if (p && p->error_code == WIRE_E_OFFSET_OUT_OF_RANGE) /* of a leader that is none by now */
            climber_lost(c, at);
        else if (p && !caller_refused(c, at, p->error_code) && p->records.n > 0)
            take_record(c, k, p->records);
    }
}

/* ---- all of them ---- */

void ladder_open(struct cluster *c)
{
    if (!(c->options.modes & MODE_BIT(ladder)))
        return;
    c->ladder = MEM_NEW(struct sim_ladder);
    for (int i = 0; i <= STAGES; i++)
        c->ladder->climber[i] = (struct climber){.at = {.group = "ladder",
                                                        .coordinator = -1,
                                                        .hear = climber_hear,
                                                        .lost = climber_lost},
                                                 .stage = i,
                                                 .number = i == FEEDER ? 0 : i};
}

void ladder_close(struct cluster *c)
{
    for (int i = 0; c->ladder && i <= STAGES; i++)
        bytes_free(&c->ladder->climber[i].batch);
    mem_free(c->ladder);
}

void ladder_tick(struct cluster *c)
{
    for (int i = 0; c->ladder && i <= STAGES; i++)
        climber_tick(c, &c->ladder->climber[i]);
}

bool ladder_is_climbed(const struct cluster *c, char *why, size_t size)
{
    for (int i = 0; c->ladder && i <= STAGES; i++) {
        const struct climber *k = &c->ladder->climber[i];
        if (k->batch.n == 0 && k->number >= c->ladder->climber[FEEDER].number)
            continue;
        (void)snprintf(why, size, "number %d does not get to %s", k->number,
                       k->batch.n ? k->to : topic[i]);
        return false;
    }
    return true;
}

bool ladder_is_in_sync(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool all = true;
    for (int i = 0; c->ladder && i < STAGES; i++) {
        const struct view_topic *t = view_topic_by_name(v, slice_str(topic[i]));
        all = all && t && t->partition[0].leader >= 0 &&
              t->partition[0].isr_n == t->partition[0].replicas_n;
    }
    view_unref(v);
    return all;
}
