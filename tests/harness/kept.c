/* Quarantined records, waiting retries and dead letters in topics whose retention is two seconds.
 * A group commits some of them, a Policy limits others, and one team has little room. Invariants
 * 280 to 282, and 284. */
#include "broker/coordinators/coordinators.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/team_storage.h"
#include "catalogue/kept_records.h"
#include "harness/cluster_plant.h"
#include "harness/exact.h"
#include "harness/tagged.h"
#include "harness/workload.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    RETENTION_MS = 2000,
    LIMIT_MS = 6000,       /* the Policy's */
    CLOCKS_APART_MS = 500, /* of the nodes */
    QUOTA_BYTES = 20000,
    VALUE_BYTES = 400,
    OFFSETS_MAX = 4096,
    PRODUCE_VERSION = 9,
    COMMIT_VERSION = 8,
    PLANT_SILENCE_IS_COMMIT = 2800,
    PLANT_QUARANTINE_EXPIRES,
    PLANT_COMMITS_NOT_SENT,
    PLANT_LIMIT_IGNORED,
    PLANT_ROOM_IGNORED,
    PLANT_GROUP_NOT_CREATED,
};

enum fate { KEPT_FOREVER, KEPT_UNTIL_COMMITTED, KEPT_UNTIL_LIMIT, KEPT_WHILE_ROOM };

/* Records are written to `to`, and end in `topic`. None has a key, which the quarantines' parents
 * require. */
static const struct place {
    const char *to, *topic;
    enum fate fate;
} places[] = {
    {"k.strict", "k.strict.quarantine", KEPT_FOREVER},
    {"k.jobs.retry-1.g", "k.jobs.retry-1.g", KEPT_UNTIL_COMMITTED},
    {"k.jobs.dead.g", "k.jobs.dead.g", KEPT_UNTIL_COMMITTED},
    {"k.jobs.dead.other", "k.jobs.dead.other", KEPT_FOREVER},
    {"k.limited", "k.limited.quarantine", KEPT_UNTIL_LIMIT},
    {"k.limited.dead.g", "k.limited.dead.g", KEPT_UNTIL_LIMIT},
    {"k.small", "k.small.quarantine", KEPT_WHILE_ROOM},
};
enum { PLACES = sizeof places / sizeof *places };

struct kept_writer {
    struct line line; /* the first member */
    const struct place *place;
    int64_t first_sent_us;        /* 0: nothing has been sent */
    int64_t sent_us[OFFSETS_MAX]; /* of the acknowledged ones, in a retry or dead-letter topic */
    int64_t acked_n, acked_end;
    int64_t commit_sent, commit_acked;
    bool is_rejected;
};

static struct kept {
    struct kept_writer writer[PLACES];
    struct sim_caller committer;
    struct kept_writer *committing;
} * kept;

/* ---- planted bugs ---- */

static const struct cluster_plant kept_plants[] = {
    {PLANT_SILENCE_IS_COMMIT, "280", "a leader that has heard of no commit deletes dead letters"},
    {PLANT_QUARANTINE_EXPIRES, "280", "a quarantine has its topic's retention"},
    {PLANT_COMMITS_NOT_SENT, "281", "leaders never learn what groups have committed"},
    {PLANT_LIMIT_IGNORED, "281", "kept records outlast a Policy's maximum"},
    {PLANT_ROOM_IGNORED, "282", "a quarantine grows beyond its team's room"},
    {PLANT_GROUP_NOT_CREATED, "284", "dead letters do not create their group"},
    {0},
};

WRAPPED(int64_t, kept_records_limit_start, const struct broker *b, const struct partition *p,
        int64_t offset)
{
    if (cluster_planted((enum plant)PLANT_SILENCE_IS_COMMIT) && p->kept.committed[0].heard_ms == 0)
        return offset;
    return __real_kept_records_limit_start(b, p, offset);
}

WRAPPED(int64_t, view_longest_retention_ms, const struct view *v, const struct view_topic *t)
{
    if (cluster_planted((enum plant)PLANT_QUARANTINE_EXPIRES) && view_is_quarantine(t))
        return RETENTION_MS;
    if (cluster_planted((enum plant)PLANT_LIMIT_IGNORED) && view_keeps_records(t))
        return -1;
    return __real_view_longest_retention_ms(v, t);
}

WRAPPED(void, committed_send, struct broker *b)
{
    if (!cluster_planted((enum plant)PLANT_COMMITS_NOT_SENT))
        __real_committed_send(b);
}

WRAPPED(bool, team_storage_can_keep, const struct topic_row *t)
{
    return cluster_planted((enum plant)PLANT_ROOM_IGNORED) || __real_team_storage_can_keep(t);
}

WRAPPED(bool, group_create_empty, struct group_shard *s, struct slice group_id, int64_t now_ms)
{
    return !cluster_planted((enum plant)PLANT_GROUP_NOT_CREATED) &&
           __real_group_create_empty(s, group_id, now_ms);
}

/* ---- writers ---- */

static void writer_heard(struct cluster *c, struct line *l, void *answer)
{
    struct kept_writer *w = (struct kept_writer *)l;
    if (!answer || l->api == WIRE_METADATA) {
        line_pause(c, l);
        return;
    }
    const struct wire_produce_response_partition *r =
        ((const struct wire_produce_response *)answer)->responses[0].partition_responses;
    if (r->error_code == WIRE_E_INVALID_RECORD && w->place->fate == KEPT_WHILE_ROOM) {
        w->is_rejected = true;
    } else if (r->error_code != 0) {
        if (!wire_error_is_retriable(r->error_code)) /* 282: other teams notice nothing */
            cluster_violation(c, "a record for %s gets error %d", w->place->topic, r->error_code);
        line_pause(c, l);
        return;
    } else {
        ASSERT(r->base_offset < OFFSETS_MAX);
        if (strcmp(w->place->to, w->place->topic) == 0)
            w->sent_us[r->base_offset] = l->at.sent_us;
        w->acked_n++;
        w->acked_end = r->base_offset + 1;
    }
    /* A segment ends, and can then expire, when its writer pauses for longer than the retention. */
    bool pauses =
        w->is_rejected || (w->place->fate != KEPT_WHILE_ROOM && cluster_random(c, 5) == 0);
    l->at.wait_until_us = c->now_us + (pauses ? cluster_between(c, 2500000, 5000000) : 100000);
}

static void writer_create_topic(struct cluster *c, struct kept_writer *w, int node)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic topic = wire_metadata_request_topic_default;
    topic.name = slice_str(w->place->to);
    req.topics = &topic;
    req.topics_n = 1;
    req.allow_auto_topic_creation = true;
    (void)line_ask(c, &w->line, node, WIRE_METADATA, 12, &req);
}

static void writer_send(struct cluster *c, struct kept_writer *w, int node)
{
    static const uint8_t value[VALUE_BYTES];
    const struct wire_record_header reason = {slice_str(ladder_header_name[LADDER_REASON]),
                                              SLICE_LIT("not now")};
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, c->now_us / 1000, SLICE_NULL, slice_of(value, sizeof value),
                           &reason, 1);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    p.records = bytes_slice(&batch);
    t.name = slice_str(w->place->to);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 1500;
    req.topic_data = &t;
    req.topic_data_n = 1;
    if (line_ask(c, &w->line, node, WIRE_PRODUCE, PRODUCE_VERSION, &req) && !w->first_sent_us)
        w->first_sent_us = c->now_us;
    wire_batch_builder_free(&builder);
    bytes_free(&batch);
}

static bool writer_has_enough(const struct kept_writer *w)
{
    return w->place->fate == KEPT_WHILE_ROOM ? w->is_rejected : w->acked_n > 0;
}

static void writer_step(struct cluster *c, struct kept_writer *w)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    if (!line_is_free(c, &w->line) || (c->ending && writer_has_enough(w)) || !n->serving)
        return;
    const struct view_topic *t = view_topic_by_name(n->broker->view, slice_str(w->place->to));
    if (t)
        writer_send(c, w, t->partition[0].leader - 1);
    else
        writer_create_topic(c, w, n->at);
}

/* ---- the group ---- */

/* In the end, the last dead letter stays uncommitted. */
static int64_t final_commit(const struct kept_writer *w)
{
    return w->acked_end - (strstr(w->place->topic, LADDER_DEAD_MARK) != NULL);
}

static void committer_lost(struct cluster *c, struct sim_caller *at)
{
    caller_seek(c, at, 50000);
}

static void committer_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    const struct wire_offset_commit_response *r =
        client_answer(c, frame, WIRE_OFFSET_COMMIT, COMMIT_VERSION);
    if (!r || caller_refused(c, at, r->topics[0].partitions[0].error_code))
        return;
    kept->committing->commit_acked = kept->committing->commit_sent;
    at->asked = ASKED_NOTHING;
    at->wait_until_us = c->now_us + (c->ending ? 0 : cluster_between(c, 100000, 4000000));
}

static void committer_step(struct cluster *c)
{
    struct sim_caller *at = &kept->committer;
    struct kept_writer *w = &kept->writer[cluster_random(c, PLACES)];
    if (at->asked && c->now_us - at->sent_us > EXACT_GIVE_UP_US)
        committer_lost(c, at);
    if (at->asked || c->now_us < at->wait_until_us || w->place->fate != KEPT_UNTIL_COMMITTED ||
        w->commit_acked >= final_commit(w) || !caller_ready(c, at))
        return;
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    int64_t left = final_commit(w) - w->commit_sent;
    w->commit_sent += c->ending ? left : left / 2;
    p.committed_offset = w->commit_sent;
    t.name = slice_str(w->place->topic);
    t.partitions = &p;
    t.partitions_n = 1;
    req.group_id = slice_str(at->group);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    kept->committing = w;
    caller_ask(c, at, ASKED_COMMIT, WIRE_OFFSET_COMMIT, COMMIT_VERSION, &req);
}

/* ---- checks ---- */

static const struct partition *replica_of(const struct sim_node *n, const struct kept_writer *w)
{
    const struct topic_row *t =
        n->broker ? topic_by_name(n->broker, slice_str(w->place->topic)) : NULL;
    return t ? t->partition[0] : NULL;
}

/* May the record below this log start be gone? */
static bool may_be_deleted(const struct cluster *c, const struct kept_writer *w, int64_t start)
{
    if (w->place->fate == KEPT_UNTIL_COMMITTED)
        return start <= w->commit_sent;
    if (w->place->fate != KEPT_UNTIL_LIMIT)
        return false;
    int64_t sent_us = w->sent_us[start - 1] ? w->sent_us[start - 1] : w->first_sent_us;
    return (c->now_us - sent_us) / 1000 >= LIMIT_MS - CLOCKS_APART_MS;
}

static void kept_stepped(struct cluster *c, struct sim_node *n)
{
    for (const struct kept_writer *w = kept->writer; w < kept->writer + PLACES; w++) {
        const struct partition *p = replica_of(n, w);
        int64_t start = p ? plog_start_offset(p->log) : 0;
        if (start > 0 && !may_be_deleted(c, w, start)) /* 280 */
            cluster_violation(c, "node %d has deleted kept records of %s below %" PRId64, n->at + 1,
                              w->place->topic, start);

        /* 282. A node that has just started, or is cut off, does not know the team's bytes. */
        if (w->place->fate == KEPT_WHILE_ROOM && w->acked_n * VALUE_BYTES > 2 * QUOTA_BYTES)
            cluster_violation(c, "%s has taken %" PRId64 " records", w->place->topic, w->acked_n);
    }
}

static bool group_exists(const struct cluster *c, const char *group)
{
    const struct group_shard *shard;
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++)
        if (n->serving && broker_group(n->broker, slice_str(group), &shard) == 0 &&
            group_find_fact(shard, slice_str(group), &(struct group_fact){0}))
            return true;
    return false;
}

/* 281 and 284 */
static bool kept_is_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a group that has only dead letters does not exist");
    if (!group_exists(c, "other"))
        return false;
    for (const struct kept_writer *w = kept->writer; w < kept->writer + PLACES; w++) {
        (void)snprintf(why, size, "the writer of %s does not finish", w->place->topic);
        if (!writer_has_enough(w) || w->line.at.asked)
            return false;
        (void)snprintf(why, size, "%s keeps records that should be deleted", w->place->topic);
        for (int i = 0; i < c->nodes; i++) {
            const struct partition *p = replica_of(&c->node[i], w);
            int64_t start = p ? plog_start_offset(p->log) : INT64_MAX;
            if (w->place->fate == KEPT_UNTIL_COMMITTED && start < final_commit(w))
                return false;
            if (w->place->fate == KEPT_UNTIL_LIMIT && p && start < plog_end_offset(p->log))
                return false;
        }
    }
    return true;
}

/* ---- the workload ---- */

static const char *kept_documents(struct cluster *c)
{
    static const char topic[] = "'kind':'Topic','value':{'format':'bytes'},'replicas':3,"
                                "'min_insync_replicas':2,'retention':{'time':'2s'}";
    static const char strict[] = "'mode':'quarantine','key':{'required':true}";
    return quoted(
        c,
        "[{'kind':'Team','name':'small'},"
        "{'kind':'Quota','name':'small','principal':'team:small','storage':%d},"
        "{'kind':'Policy','name':'limited','prefix':'k.limited','retention':{'max':'%dms'}},"
        "{'kind':'Producer','name':'keeps','team':'ops','topics':['k.*'],"
        "'principals':['anonymous']},"
        "{%s,%s,'name':'k.strict','team':'ops'},{%s,%s,'name':'k.small','team':'small'},"
        "{%s,%s,'name':'k.limited','team':'ops','retry':['100ms']},"
        "{%s,'name':'k.jobs','team':'ops','retry':['100ms']}]",
        QUOTA_BYTES, LIMIT_MS, topic, strict, topic, strict, topic, strict, topic);
}

static void kept_open(struct cluster *c)
{
    c->options.clock_ms = 0; /* a wrong clock would change the records' ages */
    kept = MEM_NEW(struct kept);
    for (int i = 0; i < PLACES; i++) {
        kept->writer[i].line.heard = writer_heard;
        kept->writer[i].place = &places[i];
    }
    kept->committer = (struct sim_caller){
        .group = "g", .coordinator = -1, .hear = committer_hear, .lost = committer_lost};
}

static void kept_tick(struct cluster *c)
{
    for (int i = 0; i < PLACES; i++)
        writer_step(c, &kept->writer[i]);
    committer_step(c);
}

static void kept_close(struct cluster *c)
{
    int64_t acked = 0, committed = 0;
    for (int i = 0; i < PLACES; i++) {
        acked += kept->writer[i].acked_n;
        committed += kept->writer[i].commit_acked;
    }
    workload_report(c, "kept records: %" PRId64 " written, %" PRId64 " committed", acked,
                    committed);
    mem_free(kept);
}

const struct workload workload_kept = {
    .option = "--kept",
    .plants = kept_plants,
    .excludes = MODE_BIT(kept) - 1,
    .open = kept_open,
    .documents = kept_documents,
    .topic = "k.jobs",
    .tick = kept_tick,
    .stepped = kept_stepped,
    .is_done = kept_is_done,
    .close = kept_close,
};
