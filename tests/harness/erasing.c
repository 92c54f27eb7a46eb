/* The producers and consumers of `--erase`. */
#include "harness/erasing.h"
#include "harness/workload.h"

#include "base/minmax.h"
#include "broker/partitions/discard_state.h"
#include "broker/partitions/transactions/stable.h"

#include <stdio.h>

enum { FETCH_VERSION = 12, BATCH_MAX = 4, OFTEN_KEYS = 6, PAUSE_US = 120000 };

struct erasing *erasing;

/* ---- writing ---- */

/* Few keys are written often, so that most keys keep a value for a long time. */
static void make_records(struct cluster *c, struct table_writer *w, int place, bool transactional)
{
    struct wire_batch_builder bb;
    wire_batch_builder_init(&bb, cluster_random(c, 5) ? WIRE_CODEC_NONE : WIRE_CODEC_SNAPPY);
    if (!erasing->loses) {
        bb.attributes = transactional ? WIRE_BATCH_TRANSACTIONAL : 0;
        bb.producer_id = w->producer_id;
        bb.producer_epoch = w->epoch;
        bb.base_sequence = w->sequence;
    }
    w->n = 1 + (int32_t)cluster_random(c, BATCH_MAX);
    w->first_value = (int32_t)erasing->records_n;
    for (int32_t number = w->first_value; number < w->first_value + w->n; number++) {
        struct erasing_value value = {.record = number, .check = ~number};
        struct erasing_record r = {.place = place, .offset = -1};
        r.person = erasing->active[cluster_random(c, ERASING_ACTIVE)];
        r.key = (int32_t)cluster_random(c, cluster_random(c, 3) ? OFTEN_KEYS : ERASING_KEYS);
        memcpy(value.mark, ERASING_MARK, sizeof value.mark);
        MEM_ROOM(erasing->record, erasing->records_n, erasing->records_cap, 256);
        erasing->record[erasing->records_n++] = r;
        wire_batch_builder_add(&bb, c->now_us / 1000, slice_of(&r.key, sizeof r.key),
                               slice_of(&value, sizeof value), NULL, 0);
    }
    int code = wire_batch_builder_finish(&bb, &w->batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&bb);
}

static void send_records(struct cluster *c, struct table_writer *w, int place,
                         struct slice transactional_id)
{
    if (!w->batch.n)
        make_records(c, w, place, transactional_id.p != NULL);
    table_produce(c, w, erasing_topic_name(place), erasing_find_leader(c, place), transactional_id);
}

static void send_in_transaction(struct cluster *c, struct table_writer *w,
                                struct slice transactional_id)
{
    send_records(c, w, w == &erasing->place[ERASING_LOG].txn.writer ? ERASING_LOG : ERASING_TABLE,
                 transactional_id);
}

/* 112: a producer keeps its sequence, also if its last batches are erased. */
static void producer_heard(struct cluster *c, struct line *l, void *answer)
{
    struct table_writer *w = (struct table_writer *)l;
    const struct wire_produce_response *r = answer;
    const struct wire_produce_response_partition *p =
        r ? &r->responses[0].partition_responses[0] : NULL;
    line_pause(c, l);
    if (p && p->error_code && !wire_error_is_retriable(p->error_code))
        cluster_violation(c, "a producer beside erasures is told %d", p->error_code);
    if (!p || p->error_code)
        return;
    for (int32_t i = 0; i < w->n; i++)
        erasing->record[w->first_value + i].offset = p->base_offset + i;
    c->result->acked += (uint64_t)w->n;
    w->sequence += w->n;
    bytes_clear(&w->batch);
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, PAUSE_US);
}

/* ---- reading ---- */

/* 111 */
static void check_delivered(struct erasing_walk *w, const struct wire_batch *b, int64_t offset,
                            const struct erasing_fact *found)
{
    const struct erasing_reader *reader = w->arg;
    const struct erasing_fact *f = erasing_fact(w->place, offset, b->partition_leader_epoch);
    w->c->result->read++;
    if (f && f->record != found->record)
        cluster_violation(w->c, "a consumer reads another record at offset %lld",
                          (long long)offset);
    if (f && f->erased && f->erased <= reader->known)
        cluster_violation(w->c, "%s: a consumer reads the erased record at offset %lld",
                          erasing_topic_name(w->place), (long long)offset);
}

/* 112, also for the tier. Only erasures remove records from the plain topic's batches. */
static void check_complete(struct cluster *c, const struct wire_batch *b, int64_t from)
{
    int32_t needed = 0;
    for (int64_t at = max_i64(from, b->base_offset); at <= wire_batch_last_offset(b); at++) {
        const struct erasing_fact *f = erasing_fact(ERASING_LOG, at, b->partition_leader_epoch);
        needed += f && f->record >= 0 && !f->erased;
    }
    if (b->records_count < needed)
        cluster_violation(c, "a consumer misses records of the batch at %lld",
                          (long long)b->base_offset);
}

static void consumer_heard(struct cluster *c, struct line *l, void *answer)
{
    struct erasing_reader *reader = (struct erasing_reader *)l;
    const struct wire_fetch_response *r = answer;
    const struct wire_fetch_response_partition *p =
        r && r->responses_n ? &r->responses[0].partitions[0] : NULL;
    struct erasing_walk w = {.c = c,
                             .place = reader->place,
                             .below = INT64_MAX,
                             .visit = check_delivered,
                             .arg = reader};
    struct slice rest = p && !p->error_code ? p->records : SLICE_NULL;
    struct wire_batch b;
    while (!wire_batch_parse(rest, &b, NULL) && erasing_walk_batch(&w, b.base_offset, b.bytes)) {
        if (reader->place == ERASING_LOG)
            check_complete(c, &b, reader->offset);
        rest = slice_from(rest, b.bytes.n);
    }
    if (p && p->error_code == WIRE_E_KAFKA_STORAGE_ERROR && !c->damage && !c->tiered)
        cluster_violation(c, "offset %lld cannot be read", (long long)reader->offset);
    if (w.next && w.next <= reader->offset)
        cluster_violation(c, "a consumer does not get past %lld", (long long)reader->offset);
    if (p && p->log_start_offset >= 0 && p->high_watermark >= p->log_start_offset && !w.next)
        reader->offset = cluster_between(c, p->log_start_offset, p->high_watermark);
    else
        reader->offset = w.next ? w.next : (int64_t)cluster_random(c, erasing->records_n / 2 + 1);
    line_pause(c, l);
}

static void consume(struct cluster *c, struct erasing_reader *reader)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    int node = erasing_find_leader(c, reader->place);
    const struct broker *b = node >= 0 ? c->node[node].broker : NULL;
    reader->known = b && b->view ? view_erasure_sequence(b->view) : 0;
    req.min_bytes = 1;
    req.max_wait_ms = c->tiered ? 100 : 0;
    p.fetch_offset = reader->offset;
    p.partition_max_bytes = (int32_t)cluster_random(c, 8000);
    t.topic = slice_str(erasing_topic_name(reader->place));
    t.partitions = &p;
    t.partitions_n = 1;
    req.isolation_level = (int8_t)cluster_random(c, 2);
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &reader->line, node, WIRE_FETCH, FETCH_VERSION, &req);
}

/* ---- the workload ---- */

static void erasing_open(struct cluster *c)
{
    uint64_t others = c->options.modes & ~(MODE_BIT(erase) | MODE_BIT(calls) | MODE_BIT(schemas));
    erasing = MEM_NEW(struct erasing);
    arena_init(&erasing->arena, 0);
    erasing->moves = !others;
    erasing->loses = !others && cluster_random(c, 3) == 0;
    erasing->is_lazy = cluster_random(c, 2);
    erasing->min_lag_ms = cluster_random(c, 3) ? 0 : TABLE_MIN_LAG_MS;
    c->options.clock_ms = 0; /* compaction waits while a clock is in doubt */
    c->options.wipe_ms = erasing->loses ? 0 : c->options.wipe_ms;
    for (int i = 0; i < ERASING_ACTIVE; i++)
        erasing->active[i] = erasing->persons_n++;
    for (int at = 0; at < ERASING_PLACES; at++) {
        struct erasing_place *place = &erasing->place[at];
        map_init(&place->facts, c->options.seed);
        place->txn = (struct table_txn){.name = erasing_topic_name(at),
                                        .topic = erasing_topic_name(at),
                                        .send = send_in_transaction};
        place->reader = (struct erasing_reader){.line.heard = consumer_heard, .place = at};
        for (int i = 0; i < ERASING_WRITERS; i++)
            place->writer[i] = (struct erasing_writer){
                .w = {.line.heard = producer_heard, .producer_id = 2000000 + i}, .place = at};
    }
}

static void erasing_configure(struct cluster *c, struct broker_config *config,
                              struct store_config *store)
{
    (void)config;
    store->hole_least_bytes = c->options.seed % 2 ? 512 : store->hole_least_bytes;
    store->segment_bytes = c->options.seed % 5 < 3 && !c->tiered ? 4096 : store->segment_bytes;
}

static const char *erasing_documents(struct cluster *c)
{
    const char *common =
        arena_printf(&c->arena,
                     "\"kind\":\"Topic\",\"team\":\"ops\",\"value\":{\"format\":\"bytes\"},"
                     "\"replicas\":3,\"min_insync_replicas\":%d,\"mode\":\"off\"",
                     erasing->loses ? 1 : MIN_INSYNC);
    return arena_printf(&c->arena,
                        "[{%s,\"name\":\"%s\"},{%s,\"name\":\"%s\",\"retention\":{\"cleanup\":"
                        "\"compact\"},\"compaction\":{\"max_lag\":\"%s\",\"min_lag\":\"%dms\"}}]",
                        common, erasing_topic_name(ERASING_LOG), common,
                        erasing_topic_name(ERASING_TABLE), erasing->is_lazy ? "1h" : "1s",
                        erasing->min_lag_ms);
}

static void review_discarded(const struct sim_node *n)
{
    struct discarded_files *all = store_discarded(n->broker->store);
    struct disk *disk = sim_disk_disk(n->disk);
    for (const struct discarded_file *f = all->first; f; f = f->next) {
        char path[DISK_PATH_MAX];
        if (f->state != DISCARDED_SAVED || !discard_awaits_review(n->broker, &f->name))
            continue;
        discarded_path(&f->name, path);
        (void)disk->remove(disk, path);
        all->check_at_ms = 0; /* instead of a minute's wait */
    }
}

void erasing_review_discarded(const struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++)
        if (c->node[i].broker)
            review_discarded(&c->node[i]);
}

static void erasing_tick(struct cluster *c)
{
    for (int at = 0; at < ERASING_PLACES; at++) {
        struct erasing_place *place = &erasing->place[at];
        for (int i = 0; i < ERASING_WRITERS; i++) {
            struct table_writer *w = &place->writer[i].w;
            if (line_is_free(c, &w->line) && (!c->ending || w->batch.n))
                send_records(c, w, at, SLICE_NULL);
        }
        if (!erasing->loses)
            table_txn_tick(c, &place->txn);
        /* The pieces that it leaves unread would keep a small cache from the auditors. */
        if (line_is_free(c, &place->reader.line) && !(c->ending && c->tiered))
            consume(c, &place->reader);
    }
    erasing_review_discarded(c);
    erasing_operator_tick(c);
}

static const char *replica_lacks(const struct cluster *c, const struct sim_node *n, int at)
{
    const struct view_partition *v = &erasing_topic(c, at)->partition[0];
    const struct partition *p = erasing_partition(n, at);
    const struct partition *leader = erasing_partition(&c->node[v->leader - 1], at);
    if (!view_ids_have(v->replicas, v->replicas_n, n->at + 1))
        return NULL;
    if (!p || !leader || p->high_watermark != plog_end_offset(leader->log))
        return "a replica lacks records";
    return partition_stable_offset(p) < p->high_watermark ? "a transaction stays open" : NULL;
}

/* 115 */
static bool erasing_is_done(struct cluster *c, char *why, size_t size)
{
    const char *lack = exact_is_in_sync(c) ? NULL : "replicas are not in sync";
    for (int at = 0; at < ERASING_PLACES && !lack; at++) {
        for (int i = 0; i < c->nodes && !lack; i++)
            lack = replica_lacks(c, &c->node[i], at);
        for (int i = 0; i < ERASING_WRITERS; i++)
            lack = erasing->place[at].writer[i].w.batch.n ? "a batch is not acknowledged" : lack;
    }
    for (int i = 0; i < erasing->persons_n && !lack; i++)
        if (erasing->person[i].state != PERSON_ACTIVE && !erasing->person[i].done)
            lack = "an erasure is not done";
    const struct view *v = catalogue_view(c->truth);
    for (int i = 0; i < c->nodes && !lack; i++)
        if (view_erasure_confirmed(v, i + 1, ERASURE_LOGS) < view_erasure_sequence(v))
            lack = "a node has not confirmed its logs";
    view_unref(v);
    (void)snprintf(why, size, "%s", lack ? lack : "");
    return !lack;
}

static void erasing_close(struct cluster *c)
{
    size_t erased = 0;
    for (size_t i = 0; i < erasing->records_n; i++)
        erased += erasing->record[i].erased != 0;
    workload_report(c,
                    "erase: persons %d, records %zu of %zu, disks searched %u, replicas moved %u, "
                    "unclean elections %u",
                    erasing->persons_n - ERASING_ACTIVE, erased, erasing->records_n, erasing->scans,
                    erasing->moved, erasing->elections);
    if (erased > 0)
        workload_took_effect(c, MODE_erase);
    for (int at = 0; at < ERASING_PLACES; at++) {
        for (int i = 0; i < ERASING_WRITERS; i++)
            bytes_free(&erasing->place[at].writer[i].w.batch);
        bytes_free(&erasing->place[at].txn.writer.batch);
        map_free(&erasing->place[at].facts);
    }
    arena_free(&erasing->arena);
    mem_free(erasing->record);
    mem_free(erasing);
    erasing = NULL;
}

const struct workload workload_erase = {
    .option = "--erase",
    .plants = erasing_plants,
    .excludes = MODE_BIT(link),
    .in_pair = &workload_erase_in_pair,
    .open = erasing_open,
    .configure = erasing_configure,
    .documents = erasing_documents,
    .topic = "e.table",
    .tick = erasing_tick,
    .stepped = erasing_stepped,
    .committed = erasing_committed,
    .is_done = erasing_is_done,
    .check_end = erasing_check_end,
    .close = erasing_close,
};
