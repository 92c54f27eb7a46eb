#include "harness/kafka_model.h"

#include "base/codec.h"
#include "schema/frame.h"

#include <inttypes.h>

enum { TOMBSTONE_ONE_IN = 7, TRANSACTIONAL_PRODUCER = 0, LOST_MAX = 12, FAULT_ONE_IN = 70 };
#define FIRST_TIME_MS INT64_C(1699999000000)
#define HIGH_START    INT64_C(5000000000)

const char *const model_topic_names[] = {"t.k.plain", "t.k.compacted", "t.k.recreated"};
const char *const model_group_names[] = {"early", "late", "absent"};

/* ---- Records ---- */

struct model_record *model_at(struct model_log *l, int64_t offset)
{
    ASSERT(offset >= l->base && offset < l->end && offset - l->base < MODEL_OFFSETS_MAX);
    return &l->record[offset - l->base];
}

static struct slice key_of_tag(int32_t tag)
{
    return slice_of(&"abcdefghijklmnop"[tag % MODEL_KEYS], 1);
}

static struct slice value_of_tag(const int32_t *tag)
{
    return *tag % TOMBSTONE_ONE_IN ? slice_of(tag, sizeof *tag) : SLICE_NULL;
}

void model_add_tag(struct wire_batch_builder *b, int32_t tag)
{
    struct wire_record_header header = {SLICE_LIT("key"), key_of_tag(tag)};
    uint8_t frame[FRAME_PREFIX_BYTES] = {0};
    be32_put(frame + 1, (uint32_t)rules_schema_of_tag(tag));
    if (rules_schema_of_tag(tag) > 0)
        header = (struct wire_record_header){SLICE_LIT(FRAME_VALUE_HEADER),
                                             slice_of(frame, sizeof frame)};
    wire_batch_builder_add(b, FIRST_TIME_MS + tag, key_of_tag(tag), value_of_tag(&tag), &header, 1);
}

int32_t model_tag_of(const struct wire_batch *b, const struct wire_record *r)
{
    int32_t tag = (int32_t)(wire_record_timestamp(b, r) - FIRST_TIME_MS);
    bool is_intact = tag > 0 && slice_eq(r->key, key_of_tag(tag)) && r->headers_count == 1 &&
                     slice_eq(r->value, value_of_tag(&tag)) && !r->value.p == !value_of_tag(&tag).p;
    return is_intact ? tag : -1;
}

int64_t model_encode_batch(struct model_log *l, int64_t offset, struct bytes *out)
{
    const struct model_record *first = model_at(l, model_at(l, offset)->batch);
    const uint8_t marker[6] = {[3] = first->fate == MODEL_COMMITTED};
    struct wire_batch_builder b;
    size_t at = out->n;
    wire_batch_builder_init(&b, first->tag % 5 == 1 ? WIRE_CODEC_LZ4 : WIRE_CODEC_NONE);
    if (first->producer_id >= 0) {
        b.producer_id = first->producer_id;
        b.producer_epoch = 0;
        b.base_sequence = first->sequence;
    }
    if (first->transaction >= 0)
        b.attributes = WIRE_BATCH_TRANSACTIONAL | (first->tag ? 0 : WIRE_BATCH_CONTROL);
    for (offset = first->batch; offset < l->end && model_at(l, offset)->batch == first->batch;
         offset++) {
        if (model_at(l, offset)->is_removed)
            wire_batch_builder_skip(&b);
        else if (first->tag)
            model_add_tag(&b, model_at(l, offset)->tag);
        else
            wire_batch_builder_add(&b, FIRST_TIME_MS, slice_of(marker, 4), slice_of(marker, 6),
                                   NULL, 0);
    }
    if (b.records_count > 0) {
        int rc = wire_batch_builder_finish(&b, out, NULL);
        ASSERT(rc == 0);
        wire_batch_set_base_offset(out->p + at, first->batch);
        wire_batch_set_leader_epoch(out->p + at, first->epoch);
    }
    wire_batch_builder_free(&b);
    return offset;
}

/* ---- Logs ---- */

void model_append(struct model_log *l, struct model_record r)
{
    r.epoch = l->epochs[l->epochs_n - 1].epoch;
    r.may_be_cut = r.batch == l->end && (l->open < 0 || l->open == l->end);
    l->end++;
    *model_at(l, l->end - 1) = r;
}

void model_write(struct kafka_model *m, struct model_log *l, bool is_transactional)
{
    struct model_record r = {.batch = l->end, .transaction = -1, .producer_id = -1};
    if (is_transactional) {
        r.transaction = l->open = model_stable_offset(l);
        r.producer_id = TRANSACTIONAL_PRODUCER;
        r.fate = MODEL_OPEN;
    }
    for (int64_t n = cluster_between(m->cluster, 1, 4); n > 0; n--) {
        r.tag = ++m->tags_n;
        model_append(l, r);
    }
}

void model_end_transaction(struct kafka_model *m, struct model_log *l)
{
    if (l->open < 0)
        return;
    enum model_fate fate = cluster_random(m->cluster, 2) ? MODEL_COMMITTED : MODEL_ABORTED;
    model_append(l, (struct model_record){.sequence = -1,
                                          .batch = l->end,
                                          .transaction = l->open,
                                          .producer_id = TRANSACTIONAL_PRODUCER});
    for (int64_t at = l->open; at < l->end; at++)
        if (model_at(l, at)->transaction == l->open)
            model_at(l, at)->fate = fate;
    l->open = -1;
}

int64_t model_stable_offset(const struct model_log *l)
{
    return l->open < 0 ? l->end : l->open;
}

/* The last stable batch stays, as do the newest tombstones and all markers. */
void model_compact(struct model_log *l)
{
    bool has_newer[MODEL_KEYS] = {0};
    if (model_stable_offset(l) == l->start)
        return;
    for (int64_t at = model_at(l, model_stable_offset(l) - 1)->batch - 1; at >= l->start; at--) {
        struct model_record *r = model_at(l, at);
        if (r->tag == 0)
            continue;
        r->is_removed |= r->fate == MODEL_ABORTED || has_newer[r->tag % MODEL_KEYS];
        has_newer[r->tag % MODEL_KEYS] |= r->fate == MODEL_COMMITTED;
    }
}

void model_delete_before(struct model_log *l, int64_t offset)
{
    l->start = max_i64(l->start, min_i64(offset, model_stable_offset(l)));
    while (l->epochs_n > 1 && l->epochs[1].start <= l->start)
        memmove(l->epochs, l->epochs + 1, (size_t)--l->epochs_n * sizeof *l->epochs);
    l->epochs[0].start = l->start;
}

/* Returns how much the replica has in common with the last leader. If it has missed a whole epoch,
 * it may have records of the previous one that were never committed. */
static int64_t lose_records(struct kafka_model *m, struct model_log *l)
{
    struct model_epoch last = l->epochs[l->epochs_n - 1];
    bool has_tail = l->epochs_n > 1 && last.is_clean && cluster_random(m->cluster, 2);
    int64_t end = l->end,
            cut = has_tail ? last.start : end - cluster_between(m->cluster, 1, LOST_MAX);
    cut = max_i64(cut, l->start + 1);
    while (cut < end && (!model_at(l, cut)->may_be_cut || model_at(l, cut - 1)->is_removed))
        cut++;
    if (cut >= end)
        return end;
    l->end = cut;
    l->open = -1;
    if (has_tail && cut == last.start)
        for (l->epochs_n--; l->end < end;)
            model_write(m, l, false);
    return cut;
}

void model_elect(struct kafka_model *m, int topic, int32_t partition, bool is_clean)
{
    struct cluster *c = m->cluster;
    struct model_log *old = m->now.topic[topic].log[partition],
                     *l = arena_alloc(&m->arena, sizeof *l);
    *l = *old;
    l->older = old;
    l->served = 0;
    l->epoch++;
    l->leader = (int32_t)cluster_random(c, MODEL_BROKERS);
    old->is_replaced = true;
    old->kept = is_clean ? old->end : lose_records(m, l);
    while (l->epochs_n > 0 && l->epochs[l->epochs_n - 1].start >= l->end)
        is_clean &= l->epochs[--l->epochs_n].is_clean;
    ASSERT(l->epochs_n < MODEL_EPOCHS_MAX);
    l->epochs[l->epochs_n++] = (struct model_epoch){l->epoch, l->end, is_clean};
    l->behind = l->end > l->start ? model_at(l, l->end - 1)->batch : l->end;
    l->behind_until_us = c->now_us + cluster_between(c, 0, 500000);
    m->now.topic[topic].log[partition] = l;
    cluster_trace(c,
                  "source: broker %d leads %s/%d in epoch %d from %" PRId64 ", and keeps %" PRId64
                  " of %" PRId64,
                  l->leader, model_topic_names[topic], partition, l->epoch, l->end, old->kept,
                  old->end);
}

/* ---- Topics ---- */

void model_add_partition(struct kafka_model *m, int topic)
{
    struct model_topic *t = &m->now.topic[topic];
    struct model_log *l = arena_zalloc(&m->arena, 1, sizeof *l);
    l->older = t->log[t->partitions_n];
    l->generation = t->generation;
    l->leader = (int32_t)cluster_random(m->cluster, MODEL_BROKERS);
    l->base = topic == MODEL_PLAIN && t->partitions_n == 1 ? HIGH_START : 0;
    l->start = l->end = l->epochs[l->epochs_n++].start = l->base;
    l->open = -1;
    l->kept = INT64_MAX;
    cluster_trace(m->cluster, "source: %s/%d is created in generation %d", model_topic_names[topic],
                  t->partitions_n, t->generation);
    t->log[t->partitions_n++] = l;
}

/* A Fetch by name that was meant for the deleted topic then succeeds. */
static void resemble_older(struct kafka_model *m, struct model_log *l)
{
    if (!l->older || l->older->epoch != l->epoch)
        return;
    l->leader = l->older->leader;
    while (l->end <= l->older->end)
        model_write(m, l, false);
}

void model_recreate(struct kafka_model *m, int topic)
{
    struct model_topic *t = &m->now.topic[topic];
    while (t->partitions_n > 0)
        t->log[--t->partitions_n]->is_replaced = true;
    t->generation++;
    t->max_message_bytes = 1 << 20;
    for (int g = 0; g < MODEL_GROUPS; g++)
        memset(m->offset[g][topic], 0, sizeof m->offset[g][topic]);
    for (int64_t i = topic == MODEL_PLAIN ? 2 : cluster_between(m->cluster, 1, 2); i > 0; i--) {
        model_add_partition(m, topic);
        for (uint64_t k = cluster_random(m->cluster, 4) * 15; k > 0; k--)
            model_write(m, t->log[t->partitions_n - 1], false);
        if (m->is_old)
            resemble_older(m, t->log[t->partitions_n - 1]);
    }
}

void model_open(struct kafka_model *m, struct cluster *c)
{
    m->cluster = c;
    m->is_old = cluster_random(c, 3) == 0;
    arena_init(&m->arena, 0);
    for (int i = 0; i < MODEL_TOPICS; i++)
        model_recreate(m, i);
    model_delete_before(m->now.topic[MODEL_PLAIN].log[0], cluster_between(c, 0, 20));
    model_compact(m->now.topic[MODEL_COMPACTED].log[0]);
}

/* ---- Faults ---- */

void model_move_group(struct kafka_model *m)
{
    struct cluster *c = m->cluster;
    int id = (int)cluster_random(c, MODEL_BROKERS), group = (int)cluster_random(c, MODEL_GROUPS);
    cluster_trace(c, "source: broker %d is to coordinate %s", id, model_group_names[group]);
    m->broker[id].stale = m->now;
    m->broker[id].stale_until_us = c->now_us + cluster_between(c, 0, 1500000);
    m->now.coordinator[group] = id;
}

void model_faults_tick(struct kafka_model *m)
{
    struct cluster *c = m->cluster;
    if (cluster_random(c, FAULT_ONE_IN))
        return;
    int id = (int)cluster_random(c, MODEL_BROKERS), topic = (int)cluster_random(c, MODEL_TOPICS);
    int group = (int)cluster_random(c, MODEL_GROUPS), kind = (int)cluster_random(c, 10);
    int64_t lasts_us = cluster_between(c, 100000, 2000000);
    struct model_broker *b = &m->broker[id];
    if (kind == 0) {
        b->down_until_us = c->now_us + lasts_us / 2;
    } else if (kind == 1) {
        m->cut_until_us[cluster_random(c, (uint64_t)c->nodes)] = c->now_us + lasts_us;
    } else if (kind == 2) {
        cluster_trace(c, "source: broker %d coordinates %s", id, model_group_names[group]);
        m->now.coordinator[group] = id;
        m->loads_until_us[group] = c->now_us + lasts_us / 4;
    } else if (kind <= 5) {
        cluster_trace(c, "source: broker %d is stale for %" PRId64 " ms", id, lasts_us / 1000);
        b->stale = m->now;
        b->stale_until_us = c->now_us + lasts_us;
    } else {
        model_elect(m, topic,
                    (int32_t)cluster_random(c, (uint64_t)m->now.topic[topic].partitions_n), true);
    }
}
