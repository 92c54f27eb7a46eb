/* Drives the sweeps of an object index (attachments/sweep.h), and deletes the chunks of its
 * garbage. */
#include "broker/partitions/objects/serve.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/rebuild.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/restore/view_hold.h"

enum {
    CALL_TIMEOUT_MS = 10000,
    DOWNLOAD_WAIT_MS = 20, /* after a scan that waits for the tier */
    SWEEP_SOON_MS = 500,
    SWEEP_IDLE_MS = 10000,
    PAUSE_PER_SOURCE_MS = 50,
    OBJECTS_PER_PAUSE_MS = 10,
};

/* ---- the index's log ---- */

static int64_t append_record(void *arg, struct slice key, struct slice value, bool is_unnamed)
{
    struct object_keeper *k = arg;
    ASSERT(k->loaded == plog_end_offset(k->partition->log));
    struct broker *b = k->broker;
    const struct wire_record_header unnamed = {SLICE_LIT(OBJECT_UNNAMED_HEADER), SLICE_LIT("")};
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, b->time_ms, key, value, &unnamed, is_unnamed ? 1 : 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    struct buf *buf = buf_from(batch.p, batch.n);
    struct store_batch in = {.buf = buf,
                             .bytes = buf_bytes(buf),
                             .records_n = 1,
                             .max_timestamp_ms = b->time_ms,
                             .producer_id = -1,
                             .producer_epoch = -1,
                             .base_sequence = -1};
    int64_t offset =
        store_append(b->store, k->partition->log, &in, k->partition->leader_epoch, b->now_ms);
    rebuild_appended(b, k->partition, batch.n);
    k->loaded = offset + 1;
    buf_unref(buf);
    bytes_free(&batch);
    wire_batch_builder_free(&builder);
    return offset;
}

struct object_host object_keeper_host(struct object_keeper *k)
{
    const struct broker *b = k->broker;
    return (struct object_host){.now_ms = b->now_ms,
                                .time_ms = b->time_ms,
                                .time_doubted = b->group_time.doubted,
                                .committed = k->partition->high_watermark,
                                .append = append_record,
                                .arg = k};
}

/* A restore may not have loaded the records yet, and needs the store's offsets for itself. */
static bool is_suspended(const struct broker *b)
{
    return b->view->restore != RESTORE_NONE || b->config.borrowed ||
           !site_accepts_writes(&b->view->site);
}

bool object_keeper_is_writable(const struct broker *b, const struct object_keeper *k)
{
    return !is_suspended(b) && !store_is_full(b->store) &&
           replica_leader_accepts(k->partition->lead) &&
           !view_history(k->partition->topic->view, k->partition->index).refilling;
}

static bool can_append(const struct broker *b, const struct object_keeper *k)
{
    return object_keeper_is_writable(b, k) && store_room(b->store) >= OBJECT_APPEND_ROOM_BYTES;
}

static void call(struct broker *b, struct peer_call *c, enum peer_call_kind kind, int32_t node,
                 struct slice payload)
{
    peer_call(b, c,
              &(struct peer_request){
                  .kind = kind, .node = node, .timeout_ms = CALL_TIMEOUT_MS, .payload = payload});
}

/* ---- deleting chunks ---- */

static void drop_answered(struct broker *b, struct peer_call *c, int16_t error,
                          struct slice response)
{
    struct object_keeper *k = c->arg;
    (void)response;
    k->dropped = error == 0;
    if (k->dropped)
        broker_timer_set(b, &k->timer, OBJECT_STEP_MS);
}

static void send_drop(struct broker *b, struct object_keeper *k, int32_t node)
{
    ASSERT(k->dropping != NULL && !peer_call_is_pending(&k->drop));
    const struct object_drop *d = k->dropping;
    struct wire_batch_builder builder;
    struct bytes payload = {0};
    uint8_t key[OBJECT_CHUNK_KEY_BYTES];
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    for (size_t i = 0; i < d->n; i++) {
        for (uint32_t n = 0; n == 0 || n < d->upload[i].chunks; n++) { /* a batch is never empty */
            object_chunk_key(d->upload[i].id, n, key);
            wire_batch_builder_add(&builder, b->time_ms, slice_of(key, sizeof key), SLICE_NULL,
                                   NULL, 0);
        }
    }
    bytes_add(&payload, k->partition->topic->id.bytes, sizeof(struct topic_id));
    bytes_add_be32(&payload, (uint32_t)d->partition);
    int code = wire_batch_builder_finish(&builder, &payload, NULL);
    ASSERT(code == 0);
    k->drop = (struct peer_call){.done = drop_answered, .arg = k};
    call(b, &k->drop, PEER_CALL_OBJECT_DROP, node, bytes_slice(&payload));
    bytes_free(&payload);
    wire_batch_builder_free(&builder);
}

static void drop_step(struct broker *b, struct object_keeper *k)
{
    const struct view_topic *store = k->partition->topic->view;
    struct object_host host = object_keeper_host(k);
    if (peer_call_is_pending(&k->drop) || !can_append(b, k))
        return;
    if (k->dropped)
        object_index_dropped(k->index, &host, k->dropping);
    k->dropped = false;
    mem_free(k->dropping);
    k->dropping = object_index_counts(k->index).garbage ? MEM_NEW(struct object_drop) : NULL;
    if (k->dropping && object_index_next_drop(k->index, &host, k->dropping) &&
        k->dropping->partition < store->partitions_n)
        send_drop(b, k, store->partition[k->dropping->partition].leader);
}

/* ---- sweeps ---- */

struct sources {
    struct object_source *item;
    size_t n, cap;
    const struct view *view;
    int64_t sequence;   /* of the newest step of an erasure that covers one of them */
    bool has_unapplied; /* a leader may still have erased records */
};

static void note_erasures(struct sources *list, const struct view_topic *t, int32_t partition,
                          struct object_source *s)
{
    const struct partition_erasures *erasures = view_erased(t, partition);
    s->erased = 0;
    if (!erasures)
        return;
    for (size_t i = 0; i < erasures->range_n; i++)
        s->erased = max_i64(s->erased, erasures->range[i].sequence);
    list->sequence = max_i64(list->sequence, erasures->sequence);
    list->has_unapplied |= view_erasure_confirmed(list->view, t->partition[partition].leader,
                                                  ERASURE_LOGS) < erasures->sequence;
}

static void add_topic(struct sources *list, const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++) {
        MEM_ROOM(list->item, list->n, list->cap, 16);
        struct object_source *s = &list->item[list->n++];
        memcpy(s->topic, t->id.bytes, sizeof s->topic);
        s->partition = i;
        s->leader_epoch = t->partition[i].leader_epoch;
        note_erasures(list, t, i, s);
    }
}

/* Adds the topic if it is a retry topic of `owner` or, if `rejected`, its quarantine or one of its
 * dead-letter topics. */
static void add_derived(struct sources *list, const struct view_topic *t, struct slice owner,
                        bool rejected)
{
    if (!view_is_object_store(t) && slice_eq(t->parent.topic, owner) && view_is_rung(t) != rejected)
        add_topic(list, t);
}

/* Soft-deleted topics count, because they can be undeleted. */
static struct sources sources_of(const struct view *v, const struct view_topic *owner)
{
    struct slice name = view_topic_name(owner);
    struct sources list = {.view = v};
    add_topic(&list, owner);
    for (int rejected = 0; rejected <= 1; rejected++) {
        for (size_t i = view_topic_find(v, name);
             i < v->topics_n && slice_starts(view_topic_at(v, i)->name, name); i++)
            add_derived(&list, view_topic_at(v, i), name, rejected);
        for (size_t i = v->topics_n; i < v->topics_all_n; i++)
            add_derived(&list, view_topic_at(v, i), name, rejected);
    }
    return list;
}

/* A source is read again only once for each erasure, so its leader must have applied that. */
static void begin_sweep(struct broker *b, struct object_keeper *k, const struct view_topic *owner)
{
    ASSERT(!k->sweeping && !peer_call_is_pending(&k->scan));
    struct sources list = sources_of(b->view, owner);
    k->sweeping = !list.has_unapplied || !k->erasing.sequence;
    if (k->sweeping)
        object_sweep_begin(k->index, list.item, list.n);
    k->began_ms = b->now_ms;
    k->pause_ms = (int64_t)(list.n * PAUSE_PER_SOURCE_MS +
                            object_index_counts(k->index).objects / OBJECTS_PER_PAUSE_MS);
    mem_free(list.item);
}

static void scan_answered(struct broker *b, struct peer_call *c, int16_t error,
                          struct slice response)
{
    struct object_keeper *k = c->arg;
    ASSERT(k->sweeping);
    if (error || response.n < OBJECT_SCANNED_HEAD_BYTES) {
        k->retry_ms = b->now_ms + OBJECT_RETRY_MS;
        if (error == WIRE_E_CORRUPT_MESSAGE)
            log_limit("broker", "removing unused objects",
                      "a partition whose records may name them is damaged",
                      LOG_S("topic", k->partition->topic->name));
        return;
    }
    struct object_scanned scanned = {.start = (int64_t)be64_get(response.p),
                                     .end = (int64_t)be64_get(response.p + 8),
                                     .next = (int64_t)be64_get(response.p + 16),
                                     .compacted = (int64_t)be64_get(response.p + 24),
                                     .uses = slice_of(response.p + OBJECT_SCANNED_HEAD_BYTES,
                                                      response.n - OBJECT_SCANNED_HEAD_BYTES)};
    struct object_scan scan;
    bool waits = object_sweep_next(k->index, &scan) && !scan.first && scanned.next == scan.from;
    object_sweep_scanned(k->index, &scanned);
    broker_timer_set(b, &k->timer, waits ? DOWNLOAD_WAIT_MS : OBJECT_STEP_MS);
}

/* Abandons the sweep if the source is gone or has another leader. */
static void send_scan(struct broker *b, struct object_keeper *k, const struct object_scan *scan)
{
    const struct object_source *s = &scan->source;
    const struct topic_row *t = topic_by_id(b, s->topic);
    uint8_t text[OBJECT_SCAN_BYTES];
    k->sweeping = t && t->view->partition[s->partition].leader_epoch == s->leader_epoch;
    if (!k->sweeping)
        return;
    memcpy(text + OBJECT_SCAN_STORE, k->partition->topic->id.bytes, sizeof(struct topic_id));
    be32_put(text + OBJECT_SCAN_STORE_EPOCH, (uint32_t)k->partition->leader_epoch);
    memcpy(text + OBJECT_SCAN_TOPIC, s->topic, sizeof s->topic);
    be32_put(text + OBJECT_SCAN_PARTITION, (uint32_t)s->partition);
    be32_put(text + OBJECT_SCAN_EPOCH, (uint32_t)s->leader_epoch);
    be64_put(text + OBJECT_SCAN_FROM, (uint64_t)scan->from);
    be64_put(text + OBJECT_SCAN_COMPACTED, (uint64_t)scan->compacted);
    text[OBJECT_SCAN_FIRST] = scan->first;
    k->scan = (struct peer_call){.done = scan_answered, .arg = k};
    call(b, &k->scan, PEER_CALL_OBJECT_SCAN, t->view->partition[s->partition].leader,
         slice_of(text, sizeof text));
}

static int64_t next_sweep_ms(const struct object_keeper *k, int64_t unused_ms)
{
    bool soon = object_sweep_is_wanted(k->index);
    int64_t interval_ms = soon ? SWEEP_SOON_MS : SWEEP_IDLE_MS;
    return k->began_ms + k->pause_ms + (unused_ms < interval_ms ? unused_ms : interval_ms);
}

/* Returns the time until its next step. A response to a scan brings that forward. */
static int64_t sweep_step(struct broker *b, struct object_keeper *k, const struct view_topic *owner)
{
    int64_t unused_ms = owner->kept_until_ms ? INT64_MAX : attachments_unused_ms(owner->contract);
    struct object_host host = object_keeper_host(k);
    struct object_scan scan;
    if (!k->sweeping) {
        int64_t wait_ms = next_sweep_ms(k, unused_ms) - b->now_ms;
        if (object_index_counts(k->index).objects == 0) {
            k->swept_ms = b->now_ms;
            return OBJECT_RETRY_MS;
        }
        if (wait_ms > 0)
            return wait_ms < OBJECT_RETRY_MS ? wait_ms : OBJECT_RETRY_MS;
        begin_sweep(b, k, owner);
    }
    if (!k->sweeping)
        return SWEEP_SOON_MS;
    if (peer_call_is_pending(&k->scan) || b->now_ms < k->retry_ms)
        return OBJECT_RETRY_MS;
    if (object_sweep_next(k->index, &scan)) {
        send_scan(b, k, &scan);
        return OBJECT_RETRY_MS;
    }
    if (!can_append(b, k))
        return OBJECT_RETRY_MS;
    k->sweeping = object_sweep_decide(k->index, &host, unused_ms);
    if (!k->sweeping)
        k->swept_ms = b->now_ms;
    return OBJECT_STEP_MS;
}

static int64_t suspend_sweeps(struct broker *b, struct object_keeper *k)
{
    peer_call_cancel(b, &k->scan);
    k->sweeping = false;
    k->swept_ms = b->now_ms;
    return OBJECT_RETRY_MS;
}

/* Begins a round for erasures, and another whenever a source has a new step. */
static void erasing_look(struct broker *b, struct object_keeper *k, const struct view_topic *owner,
                         const struct view_erasure *erasure)
{
    struct sources list = erasure ? sources_of(b->view, owner) : (struct sources){0};
    mem_free(list.item);
    list.sequence = max_i64(list.sequence, erasure != NULL);
    if (list.sequence == k->erasing.sequence)
        return;
    object_erase_restart(b, k);
    if (!erasure)
        object_erase_free(&k->erasing);
    k->erasing.sequence = list.sequence;
    object_sweep_hasten(k->index, erasure != NULL);
    peer_call_cancel(b, &k->scan);
    k->sweeping = false;
}

static const struct view_topic *owner_of(const struct view *v, const struct view_topic *store,
                                         const struct view_erasure *erasure)
{
    const struct view_topic *kept =
        erasure && store->kept_until_ms ? view_topic_kept(v, store->parent.topic) : NULL;
    return kept ? kept : view_parent(v, store);
}

int64_t object_removal_step(struct broker *b, struct object_keeper *k)
{
    ASSERT(k->partition->lead != NULL);
    const struct view_topic *store = k->partition->topic->view;
    const struct view_erasure *erasure = object_erase_awaited(b->view, store);
    const struct view_topic *owner = owner_of(b->view, store, erasure);
    erasing_look(b, k, owner, owner ? erasure : NULL);
    /* A soft-deleted topic keeps everything that is not erased. */
    if (!owner || is_suspended(b))
        return suspend_sweeps(b, k);
    struct object_host host = object_keeper_host(k);
    if (can_append(b, k))
        object_index_expire(k->index, &host);
    if (!erasure || k->erasing.phase >= OBJECT_ERASING_DROPS)
        drop_step(b, k);
    if (erasure && (k->erasing.phase != OBJECT_ERASING_SWEEPS ||
                    (!k->sweeping && object_sweep_is_settled(k->index))))
        return object_erase_step(b, k, erasure);
    /* After a resync, the link has yet to copy the records that name the objects. */
    if (!erasure && view_suspends_retention(b->view, owner))
        return suspend_sweeps(b, k);
    return sweep_step(b, k, owner);
}
