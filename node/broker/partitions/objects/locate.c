#include "broker/partitions/lead.h"
#include "broker/partitions/objects/steps.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "log/repair.h"

struct locating {
    struct broker *broker;
    struct peer_incoming *in;
    struct broker_read read;
    struct object_entry entry;
    struct partition *partition;
    struct bytes response;
};

static int16_t chunk_partition_find(struct locating *l)
{
    int16_t error = 0;
    struct partition *p = l->partition = partition_find(
        l->broker, topic_by_id(l->broker, l->in->payload.p), l->entry.partition, &error);
    if (!p)
        return error;
    if (plog_has_damage(p->log))
        return WIRE_E_CORRUPT_MESSAGE;
    return lead_is_settled(p) ? 0 : WIRE_E_NOT_ENOUGH_REPLICAS;
}

static void chunk_add(struct locating *l, int64_t offset)
{
    bytes_add_be64(&l->response, (uint64_t)offset);
    bytes_add_be32(&l->response, (uint32_t)plog_epoch_at(l->partition->log, offset));
}

/* The table's offsets hold because the log has the root, which was written after them. */
static void chunks_add(struct locating *l, struct slice table, int64_t root_ms)
{
    int64_t first = l->entry.root_offset, first_ms = root_ms;
    bytes_add_be64(&l->response, 0);
    bytes_add_be64(&l->response, 0);
    for (size_t at = 0; at + OBJECT_TABLE_ROW_BYTES <= table.n; at += OBJECT_TABLE_ROW_BYTES) {
        int64_t offset = (int64_t)be64_get(table.p + at);
        if (offset < 0 || offset >= l->entry.root_offset)
            continue;
        chunk_add(l, offset);
        first = min_i64(first, offset);
    }
    chunk_add(l, l->entry.root_offset);
    if (plog_time_at(l->broker->store, l->partition->log, first, &first_ms, NULL) || first_ms < 0)
        first_ms = root_ms - OBJECT_UPLOAD_MAX_MS;
    be64_put(l->response.p, (uint64_t)min_i64(first_ms, root_ms));
    be64_put(l->response.p + 8, (uint64_t)max_i64(first_ms, root_ms));
}

static bool root_batch_visit(void *arg, int64_t base_offset, struct slice bytes)
{
    struct locating *l = arg;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    uint8_t key[OBJECT_CHUNK_KEY_BYTES];
    if (wire_batch_parse(bytes, &batch, NULL))
        return false;
    object_chunk_key(l->entry.upload, l->entry.chunks - 1, key);
    wire_record_iter_init(&it, batch.records, &batch, false);
    while (wire_record_next(&it, &r, NULL) == 1)
        if (base_offset + r.offset_delta == l->entry.root_offset && r.value.p &&
            slice_eq(r.key, slice_of(key, sizeof key)))
            chunks_add(l, l->entry.chunks > 1 ? r.value : SLICE_NULL,
                       wire_record_timestamp(&batch, &r));
    return false;
}

static bool root_is_in_log(const struct locating *l)
{
    const struct plog *log = l->partition->log;
    return l->entry.root_offset >= plog_start_offset(log) &&
           l->entry.root_offset < plog_stable_offset(log);
}

/* If the root could not be read into the page cache, the scan fails too. */
static void root_cached(struct broker *b, struct broker_read *read, int status)
{
    struct locating *l = OWNER_OF(read, struct locating, read);
    int16_t error = chunk_partition_find(l);
    (void)status;
    if (!error && root_is_in_log(l) &&
        plog_scan(b->store, l->partition->log, l->entry.root_offset, root_batch_visit, l, NULL))
        error = WIRE_E_CORRUPT_MESSAGE;
    struct bytes response = l->response; /* the reply frees l */
    peer_reply(b, l->in, error, error ? SLICE_NULL : bytes_slice(&response));
    bytes_free(&response);
}

void object_serve_locate(struct broker *b, struct peer_incoming *in)
{
    struct locating *l = arena_zalloc(&in->arena, 1, sizeof *l);
    struct plog_range range;
    *l = (struct locating){.broker = b, .in = in, .read.done = root_cached};
    if (in->payload.n != OBJECT_LOCATE_BYTES ||
        !object_entry_read(slice_from(in->payload, sizeof(struct topic_id)), &l->entry))
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
    else if (!chunk_partition_find(l) && root_is_in_log(l) &&
             !plog_read(b->store, l->partition->log, l->entry.root_offset, 1, INT64_MAX, &range,
                        NULL) &&
             range.size_bytes > 0 && !range.verified)
        broker_read_begin(b, &l->read, &range);
    else
        root_cached(b, &l->read, 0);
}
