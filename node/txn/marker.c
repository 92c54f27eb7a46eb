#include "txn/marker.h"

#include "base/check.h"
#include "base/codec.h"

enum { KEY_BYTES = 4, VALUE_BYTES = 6, OWN_BYTES = 9, TYPE_ABORT = 0, TYPE_COMMIT = 1 };
static const char own_header[] = "writ";

void txn_marker_build(const struct txn_marker *m, int64_t time_ms, struct bytes *out)
{
    uint8_t key[KEY_BYTES] = {0, 0, 0, m->commit ? TYPE_COMMIT : TYPE_ABORT};
    uint8_t value[VALUE_BYTES] = {0};
    struct bytes own = {0};
    struct wire_batch_builder bb;
    be32_put(value + 2, (uint32_t)m->coordinator_epoch);
    bytes_add_be64(&own, (uint64_t)m->number);
    bytes_add_u8(&own, m->had);
    bytes_add_slice(&own, m->index);
    struct wire_record_header header = {slice_str(own_header), bytes_slice(&own)};
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL | WIRE_BATCH_CONTROL;
    bb.producer_id = m->producer_id;
    bb.producer_epoch = m->epoch;
    bb.base_sequence = -1;
    wire_batch_builder_add(&bb, time_ms, slice_of(key, sizeof key), slice_of(value, sizeof value),
                           &header, 1);
    int code = wire_batch_builder_finish(&bb, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&bb);
    bytes_free(&own);
}

bool txn_marker_read(const struct wire_batch *batch, struct txn_marker *out)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct slice own;
    if (!(batch->attributes & WIRE_BATCH_CONTROL) || wire_batch_codec(batch) != WIRE_CODEC_NONE ||
        batch->producer_id < 0)
        return false;
    wire_record_iter_init(&it, batch->records, batch, false);
    if (wire_record_next(&it, &r, NULL) != 1 || r.key.n < KEY_BYTES || r.value.n < VALUE_BYTES ||
        be16_get(r.key.p + 2) > TYPE_COMMIT)
        return false;
    *out = (struct txn_marker){.producer_id = batch->producer_id,
                               .epoch = batch->producer_epoch,
                               .commit = be16_get(r.key.p + 2) == TYPE_COMMIT,
                               .coordinator_epoch = (int32_t)be32_get(r.value.p + 2),
                               .number = -1};
    if (wire_record_header_find(&r, own_header, &own) && own.n >= OWN_BYTES) {
        out->number = (int64_t)be64_get(own.p);
        out->had = own.p[OWN_BYTES - 1] != 0;
        out->index = slice_of(own.p + OWN_BYTES, own.n - OWN_BYTES);
    }
    return true;
}
