#include "broker/catalogue_wait.h"
#include "broker/partitions/objects/steps.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/masks/view_personal.h"

#include <stdlib.h>

enum {
    LOCATE_TIMEOUT_MS = 10000,
    WAIT_MS = 50, /* for replication, or the removal of garbage */
    STEP_RANGES = ERASURE_STEP_RANGES_MAX - OBJECT_CHUNKS_MAX, /* a further object still fits */
};

/* ---- what the view shows ---- */

/* NULL: the topic is gone, or its records can name no stored object. */
static const struct view_topic *store_of_source(const struct view *v, const struct topic_id *id)
{
    const struct view_topic *t = view_topic_by_id(v, id);
    t = t && !t->deleted && !view_is_object_store(t) ? view_contract_origin(v, t) : NULL;
    return t ? view_object_store(v, t) : NULL;
}

/* Only the last step of a round covers the index, so that partition has the round's sequence. */
static int64_t store_sequence(const struct view_topic *store)
{
    const struct partition_erasures *erasures = view_erased(store, OBJECT_INDEX_PARTITION);
    return erasures ? erasures->sequence : 0;
}

/* Only the steps that cover the source count. Those of another store's round must not call for a
 * new round here, or two stores would extend the erasure in turn for ever. */
static bool lacks_round(const struct view_topic *store, const struct erasure_topic *source)
{
    for (size_t i = 0; i < source->partitions_n; i++)
        if (store_sequence(store) < source->partition[i].sequence)
            return true;
    return false;
}

const struct view_erasure *object_erase_awaited(const struct view *v,
                                                const struct view_topic *store)
{
    const struct view_erasure *e;
    for (size_t i = 0; (e = view_pending_erasure(v, i)); i++)
        for (size_t k = 0; k < e->topics_n; k++)
            if (store_of_source(v, &e->topic[k].id) == store && lacks_round(store, &e->topic[k]))
                return e;
    return NULL;
}

/* The round's steps may belong to another erasure, so the node must have applied them itself. A
 * standby gets them from its primary. */
int64_t object_erase_progress(const struct broker *b)
{
    const struct view *v = b->view;
    const struct view_erasure *e;
    int64_t most = view_erasure_sequence(v);
    int64_t applied = view_erasure_confirmed(v, b->config.node_id, ERASURE_LOGS);
    for (size_t i = 0; !site_copies(&v->site) && (e = view_pending_erasure(v, i)); i++) {
        for (size_t k = 0; k < e->topics_n; k++) {
            const struct view_topic *store = store_of_source(v, &e->topic[k].id);
            if (store && (lacks_round(store, &e->topic[k]) || applied < store_sequence(store)))
                most = min_i64(most, e->sequence - 1);
        }
    }
    return most;
}

/* ---- ranges ---- */

static void range_add(struct object_ranges *list, int32_t partition, struct erased_range range)
{
    struct object_range_item *last = list->n ? &list->item[list->n - 1] : NULL;
    if (last && last->partition == partition && last->range.last + 1 == range.first &&
        last->range.leader_epoch == range.leader_epoch) {
        last->range.last = range.last;
        last->range.min_timestamp = min_i64(last->range.min_timestamp, range.min_timestamp);
        last->range.max_timestamp = max_i64(last->range.max_timestamp, range.max_timestamp);
    } else if (list->n < ERASURE_STEP_RANGES_MAX) { /* compaction removes further entries */
        MEM_ROOM(list->item, list->n, list->cap, 16);
        list->item[list->n++] = (struct object_range_item){partition, range};
    }
}

static struct erasure_partition ranges_of(const struct object_ranges *list, int32_t partition,
                                          struct arena *a)
{
    size_t n = 0;
    for (size_t i = 0; i < list->n; i++)
        n += list->item[i].partition == partition;
    struct erased_range *range = arena_zalloc(a, n + 1, sizeof *range);
    n = 0;
    for (size_t i = 0; i < list->n; i++)
        if (list->item[i].partition == partition)
            range[n++] = list->item[i].range;
    return (struct erasure_partition){.partition = partition, .range = range, .range_n = n};
}

/* ---- requests to the catalogue ---- */

static void extended(struct broker *b, struct request_row *row, uint32_t token,
                     const struct result *r)
{
    (void)row;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        const struct partition *p = t->partitions_n ? t->partition[OBJECT_INDEX_PARTITION] : NULL;
        struct object_erasing *x = p && p->objects ? &p->objects->erasing : NULL;
        if (!x || x->token != token)
            continue;
        x->token = 0;
        x->again_ms = catalogue_error(r) ? b->now_ms + OBJECT_RETRY_MS : 0;
        if (!catalogue_error(r))
            x->chunks.n = 0;
    }
}

/* The last step covers every partition, so that compaction removes what has no range: retried
 * chunks, and those of uploads that were removed earlier. It fails if the view has missed a step,
 * which it would otherwise seem to include. */
static void extend(struct broker *b, struct object_keeper *k, const struct view_erasure *e,
                   bool is_last)
{
    struct object_erasing *x = &k->erasing;
    const struct view_topic *store = k->partition->topic->view;
    struct request *r = request_new(REQUEST_ERASURE_EXTEND);
    struct erasure_topic *topic = arena_zalloc(&r->arena, 1, sizeof *topic);
    struct erasure_partition *partition =
        arena_zalloc(&r->arena, (size_t)store->partitions_n, sizeof *partition);
    *topic = (struct erasure_topic){.id = store->id, .partition = partition};
    for (int32_t i = 0; i < store->partitions_n; i++) {
        partition[topic->partitions_n] =
            ranges_of(is_last ? &x->entries : &x->chunks, i, &r->arena);
        topic->partitions_n += is_last || partition[topic->partitions_n].range_n > 0;
    }
    r->erasure = (struct request_erasure){
        .id = e->id, .topic = topic, .topics_n = 1, .if_sequence = view_erasure_sequence(b->view)};
    x->token = (uint32_t)broker_random(b) | 1;
    if (!catalogue_ask(b, r, NULL, x->token, extended))
        extended(b, NULL, x->token, &(struct result){.code = ERR_LIMIT});
}

/* ---- the chunks ---- */

static void located(struct broker *b, struct peer_call *c, int16_t error, struct slice response)
{
    struct object_keeper *k = c->arg;
    struct object_erasing *x = &k->erasing;
    if (error) {
        x->again_ms = b->now_ms + OBJECT_RETRY_MS;
        return;
    }
    for (size_t at = OBJECT_LOCATED_HEAD_BYTES; at + OBJECT_LOCATED_CHUNK_BYTES <= response.n;
         at += OBJECT_LOCATED_CHUNK_BYTES)
        range_add(&x->chunks, x->garbage[x->at].partition,
                  (struct erased_range){.first = (int64_t)be64_get(response.p + at),
                                        .last = (int64_t)be64_get(response.p + at),
                                        .leader_epoch = (int32_t)be32_get(response.p + at + 8),
                                        .min_timestamp = (int64_t)be64_get(response.p),
                                        .max_timestamp = (int64_t)be64_get(response.p + 8)});
    x->at++;
    broker_timer_set(b, &k->timer, OBJECT_STEP_MS);
}

static void locate(struct broker *b, struct object_keeper *k)
{
    struct object_erasing *x = &k->erasing;
    const struct view_topic *store = k->partition->topic->view;
    const struct object_entry *entry = &x->garbage[x->at];
    uint8_t text[OBJECT_LOCATE_BYTES];
    if (entry->partition >= store->partitions_n) {
        x->at++;
        return;
    }
    memcpy(text, store->id.bytes, sizeof store->id.bytes);
    object_entry_write(entry, text + sizeof store->id.bytes);
    x->locate = (struct peer_call){.done = located, .arg = k};
    peer_call(b, &x->locate,
              &(struct peer_request){.kind = PEER_CALL_OBJECT_LOCATE,
                                     .node = store->partition[entry->partition].leader,
                                     .timeout_ms = LOCATE_TIMEOUT_MS,
                                     .payload = slice_of(text, sizeof text)});
}

/* ---- the entries ---- */

struct entry_search {
    struct object_keeper *keeper;
    size_t bytes;
};

static int compare_uploads(const void *a, const void *b)
{
    return memcmp(((const struct object_entry *)a)->upload,
                  ((const struct object_entry *)b)->upload, OBJECT_ID_BYTES);
}

static bool entries_visit(void *arg, int64_t base_offset, struct slice bytes)
{
    struct entry_search *s = arg;
    struct object_erasing *x = &s->keeper->erasing;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    struct object_entry entry;
    if (wire_batch_parse(bytes, &batch, NULL))
        return false;
    wire_record_iter_init(&it, batch.records, &batch, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        int64_t offset = base_offset + r.offset_delta, ms = wire_record_timestamp(&batch, &r);
        if (object_entry_read(r.value, &entry) &&
            bsearch(&entry, x->garbage, x->garbage_n, sizeof entry, compare_uploads))
            range_add(&x->found, OBJECT_INDEX_PARTITION,
                      (struct erased_range){.first = offset,
                                            .last = offset,
                                            .leader_epoch =
                                                plog_epoch_at(s->keeper->partition->log, offset),
                                            .min_timestamp = ms,
                                            .max_timestamp = ms});
    }
    x->offset = base_offset + wire_batch_offsets(&batch);
    s->bytes += bytes.n;
    return s->bytes < OBJECT_READ_BYTES;
}

static int64_t entries_search(struct broker *b, struct object_keeper *k)
{
    struct object_erasing *x = &k->erasing;
    struct plog *log = k->partition->log;
    struct entry_search s = {.keeper = k};
    struct err err = {0};
    x->offset = max_i64(x->offset, plog_start_offset(log));
    if (x->garbage_n == 0 || x->offset >= x->end) {
        x->phase = OBJECT_ERASING_DROPS;
        x->at = 0;
    } else if (plog_scan(b->store, log, x->offset, entries_visit, &s, &err) || s.bytes == 0) {
        log_event(LOG_WARN, "broker", "an erasure cannot read an object index",
                  LOG_T("why", err.msg), LOG_S("topic", k->partition->topic->name),
                  LOG_I("offset", x->offset));
        x->again_ms = b->now_ms + LOCATE_TIMEOUT_MS;
    }
    return OBJECT_STEP_MS;
}

/* ---- the round ---- */

static int64_t garbage_take(struct object_keeper *k)
{
    struct object_erasing *x = &k->erasing;
    x->garbage = object_index_garbage(k->index, &x->garbage_n);
    qsort(x->garbage, x->garbage_n, sizeof *x->garbage, compare_uploads);
    x->end = k->loaded;
    x->phase = OBJECT_ERASING_LOCATES;
    return OBJECT_STEP_MS;
}

/* An entry is erased only when its tombstone is committed, or its chunks could stay for ever. */
static int64_t drops_await(struct object_keeper *k)
{
    struct object_erasing *x = &k->erasing;
    while (x->at < x->garbage_n && !object_index_has_upload(k->index, x->garbage[x->at].upload))
        x->at++;
    if (x->at < x->garbage_n)
        return WAIT_MS;
    for (size_t i = 0; i < x->found.n; i++)
        range_add(&x->entries, OBJECT_INDEX_PARTITION, x->found.item[i].range);
    x->end = k->loaded;
    x->phase = OBJECT_ERASING_ENDS;
    return OBJECT_STEP_MS;
}

int64_t object_erase_step(struct broker *b, struct object_keeper *k, const struct view_erasure *e)
{
    struct object_erasing *x = &k->erasing;
    /* Garbage that is not committed may be lost, and its object would then exist again. */
    if (x->token || peer_call_is_pending(&x->locate) || b->now_ms < x->again_ms ||
        k->partition->high_watermark < x->end)
        return WAIT_MS;
    switch (x->phase) {
    case OBJECT_ERASING_SWEEPS:
        return garbage_take(k);
    case OBJECT_ERASING_LOCATES:
        if (x->at < x->garbage_n && x->chunks.n < STEP_RANGES)
            locate(b, k);
        else if (x->chunks.n > 0)
            extend(b, k, e, false);
        else
            return entries_search(b, k);
        return WAIT_MS;
    case OBJECT_ERASING_DROPS:
        return drops_await(k);
    case OBJECT_ERASING_ENDS:
        extend(b, k, e, true);
        break;
    }
    return WAIT_MS;
}

void object_erase_restart(struct broker *b, struct object_keeper *k)
{
    struct object_erasing *x = &k->erasing;
    struct object_ranges entries = x->entries;
    peer_call_cancel(b, &x->locate);
    x->entries = (struct object_ranges){0};
    object_erase_free(x);
    x->entries = entries;
}

void object_erase_free(struct object_erasing *x)
{
    mem_free(x->garbage);
    mem_free(x->chunks.item);
    mem_free(x->found.item);
    mem_free(x->entries.item);
    *x = (struct object_erasing){0};
}
