#include "broker/partitions/objects/serve.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/objects/keeper.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/tier/steps.h"

#include "base/codec.h"
#include "log/clean.h"
#include "log/repair.h"
#include "tier/attachments.h"

/* ---- scans ---- */

struct scanning {
    struct broker *broker;
    struct peer_incoming *in;
    struct broker_read read;
    struct object_scan request;
    struct bytes response;
    struct map seen; /* digest -> the place of its offset in the response */
    int64_t base_offset, next;
    size_t bytes;
    bool unreadable;
};

/* Changes when compaction removes records, and when a cut does. After a cut, offsets that have been
 * scanned can get other records, whose attachments would otherwise seem unused. */
static int64_t compaction_state(const struct partition *p)
{
    uint64_t compacted =
        (uint64_t)plog_cleaned_offset(p->log) + (uint64_t)plog_purged_offset(p->log);
    return (int64_t)(compacted ^ (uint64_t)plog_generation(p->log) << 40);
}

static int64_t scan_from(const struct scanning *s, const struct partition *p)
{
    int64_t from = object_scan_from(&s->request, compaction_state(p));
    return from > partition_start(p) ? from : partition_start(p);
}

/* The tier's lists of attachments cannot be filtered. */
static bool tier_has_erased_uses(const struct partition *p)
{
    const struct partition_erasures *erasures = view_erased(p->topic->view, p->index);
    struct partition_tier row = partition_tier_row(p);
    return erasures && row.version > 0 && row.erased < erasures->sequence;
}

/* Both nodes must agree on both leaders. From then on, claims from here go to that index leader
 * or to a later one. */
static struct partition *scanned_partition(const struct scanning *s, int16_t *error)
{
    const struct broker *b = s->broker;
    const struct object_source *source = &s->request.source;
    const uint8_t *text = s->in->payload.p;
    const struct topic_row *store = topic_by_id(b, text + OBJECT_SCAN_STORE);
    struct partition *p =
        partition_find(b, topic_by_id(b, source->topic), source->partition, error);
    if (!p)
        return NULL;
    if (!store || p->leader_epoch != source->leader_epoch ||
        store->view->partition[OBJECT_INDEX_PARTITION].leader_epoch !=
            (int32_t)be32_get(text + OBJECT_SCAN_STORE_EPOCH))
        *error = WIRE_E_FENCED_LEADER_EPOCH;
    else if (plog_has_damage(p->log))
        *error = WIRE_E_CORRUPT_MESSAGE;
    else if (!lead_is_settled(p) || tier_start_is_doubted(p) || tier_has_erased_uses(p))
        *error = WIRE_E_NOT_ENOUGH_REPLICAS;
    else
        return p;
    return NULL;
}

/* Reports each object once, with the last record that names it. */
static void add_use(void *arg, int32_t offset_delta, const uint8_t *sha256)
{
    struct scanning *s = arg;
    struct slice key = slice_of(sha256, OBJECT_DIGEST_BYTES);
    size_t *at = map_get(&s->seen, key);
    if (!at) {
        at = arena_alloc(&s->in->arena, sizeof *at);
        map_put(&s->seen, key, at);
        bytes_add_slice(&s->response, key);
        *at = s->response.n;
        bytes_add_be64(&s->response, 0);
    }
    be64_put(s->response.p + *at, (uint64_t)(s->base_offset + offset_delta));
}

static bool scan_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct scanning *s = arg;
    struct wire_batch batch;
    size_t size = 0;
    s->base_offset = base_offset;
    s->unreadable = wire_batch_parse(bytes, &batch, NULL) ||
                    admit_objects(&batch, broker_scratch(s->broker), add_use, s, &size, NULL);
    if (s->unreadable)
        return false;
    s->next = base_offset + wire_batch_offsets(&batch);
    s->bytes += size;
    return s->bytes < OBJECT_READ_BYTES;
}

/* While a block is on its way, the scan makes no progress. */
static int16_t scan_tier(struct scanning *s, struct partition *p)
{
    _Static_assert((int)TIER_USE_BYTES == OBJECT_USE_BYTES,
                   "the tier stores uses as they are sent");
    int64_t from = s->next;
    enum tier_result result =
        tier_read_uses(s->broker, p, &s->next, OBJECT_READ_BYTES, &s->response);
    if (result == TIER_NONE)
        result = partition_scan(s->broker, p, &from, scan_batch, s);
    if (s->unreadable)
        return WIRE_E_CORRUPT_MESSAGE;
    return result == TIER_FAILED ? WIRE_E_KAFKA_STORAGE_ERROR : 0;
}

static int16_t scan(struct scanning *s, struct partition *p)
{
    ASSERT(p->lead != NULL);
    static const uint8_t head[OBJECT_SCANNED_HEAD_BYTES];
    struct broker *b = s->broker;
    if (s->request.first && !object_barrier_pass(&p->object_scans, object_claim_waiting(p)))
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    bytes_add(&s->response, head, sizeof head);
    s->next = scan_from(s, p);
    int16_t error = 0;
    if (tier_serves(p, s->next))
        error = scan_tier(s, p);
    else if (plog_scan(b->store, p->log, s->next, scan_batch, s, NULL) || s->unreadable)
        error = WIRE_E_CORRUPT_MESSAGE;
    if (error)
        return error;
    be64_put(s->response.p, (uint64_t)partition_start(p));
    be64_put(s->response.p + 8, (uint64_t)plog_end_offset(p->log));
    be64_put(s->response.p + 16, (uint64_t)s->next);
    be64_put(s->response.p + 24, (uint64_t)compaction_state(p));
    return 0;
}

/* The range is in the page cache now. If it could not be read, the scan fails too. */
static void scan_cached(struct broker *b, struct broker_read *read, int status)
{
    struct scanning *s = OWNER_OF(read, struct scanning, read);
    int16_t error = 0;
    struct partition *p = scanned_partition(s, &error);
    (void)status;
    map_init(&s->seen, broker_random(b));
    if (p)
        error = scan(s, p);
    map_free(&s->seen);
    struct bytes response = s->response; /* the reply frees s */
    peer_reply(b, s->in, error, error ? SLICE_NULL : bytes_slice(&response));
    bytes_free(&response);
}

void object_serve_scan(struct broker *b, struct peer_incoming *in)
{
    const uint8_t *text = in->payload.p;
    struct plog_range range;
    int16_t error = 0;
    if (in->payload.n != OBJECT_SCAN_BYTES) {
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
        return;
    }
    struct scanning *s = arena_zalloc(&in->arena, 1, sizeof *s);
    s->broker = b;
    s->in = in;
    s->read.done = scan_cached;
    s->request = (struct object_scan){
        .source = {.partition = (int32_t)be32_get(text + OBJECT_SCAN_PARTITION),
                   .leader_epoch = (int32_t)be32_get(text + OBJECT_SCAN_EPOCH)},
        .first = text[OBJECT_SCAN_FIRST] != 0,
        .from = (int64_t)be64_get(text + OBJECT_SCAN_FROM),
        .compacted = (int64_t)be64_get(text + OBJECT_SCAN_COMPACTED)};
    memcpy(s->request.source.topic, text + OBJECT_SCAN_TOPIC, sizeof s->request.source.topic);
    struct partition *p = scanned_partition(s, &error);
    if (p && !tier_serves(p, scan_from(s, p)) &&
        plog_read(b->store, p->log, scan_from(s, p), OBJECT_READ_BYTES, INT64_MAX, &range, NULL) ==
            0 &&
        range.size_bytes > 0 && !range.verified)
        broker_read_begin(b, &s->read, &range);
    else
        scan_cached(b, &s->read, 0);
}

/* ---- deleting chunks ---- */

struct dropping {
    struct append append;
    struct peer_incoming *in;
};

static void dropped(struct broker *b, struct append *a)
{
    peer_reply(b, OWNER_OF(a, struct dropping, append)->in, a->part->error, SLICE_NULL);
}

void object_serve_drop(struct broker *b, struct peer_incoming *in)
{
    struct slice text = in->payload;
    int16_t error = WIRE_E_INVALID_REQUEST;
    struct partition *p =
        text.n < OBJECT_DROP_HEAD_BYTES
            ? NULL
            : partition_find(b, topic_by_id(b, text.p), (int32_t)be32_get(text.p + 16), &error);
    if (!p) {
        peer_reply(b, in, error, SLICE_NULL);
        return;
    }
    struct dropping *d = arena_alloc(&in->arena, sizeof *d);
    d->in = in;
    d->append = (struct append){.origin = APPEND_OBJECT,
                                .buf = in->buf,
                                .arena = &in->arena,
                                .principal = in->principal,
                                .client_id = SLICE_LIT("writ-objects"),
                                .acks = -1,
                                .timeout_ms = in->timeout_ms,
                                .source.leader_epoch = -1,
                                .done = dropped};
    append_begin(&d->append, 1);
    append_add(b, d->append.part, p,
               slice_of(text.p + OBJECT_DROP_HEAD_BYTES, text.n - OBJECT_DROP_HEAD_BYTES));
    append_release(b, &d->append);
}
