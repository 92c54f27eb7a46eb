#include "wire/batch_filter.h"

#include "base/check.h"
#include "wire/removed_ids.h"

void wire_rebuild_begin(struct wire_batch_builder *bb, const struct wire_batch *b)
{
    wire_batch_builder_init(bb, wire_batch_codec(b));
    bb->attributes = (int16_t)(b->attributes & ~WIRE_BATCH_CODEC_MASK);
    bb->producer_id = b->producer_id;
    bb->producer_epoch = b->producer_epoch;
    bb->base_sequence = b->base_sequence;
    bb->times_given = true;
    bb->base_timestamp = b->base_timestamp;
    bb->max_timestamp = b->max_timestamp;
}

void wire_rebuild_keep(struct wire_batch_builder *bb, const struct wire_batch *b,
                       const struct wire_record *record)
{
    ASSERT(record->offset_delta >= bb->offsets);
    bb->offsets = record->offset_delta;
    wire_batch_builder_copy(bb, b, record, NULL, 0);
}

int wire_rebuild_finish(struct wire_batch_builder *bb, const struct wire_batch *b,
                        struct bytes *out, struct err *err)
{
    size_t start = out->n;
    bb->offsets = wire_batch_offsets(b);
    int e = wire_batch_builder_finish(bb, out, err);
    if (!e) {
        wire_batch_set_base_offset(out->p + start, b->base_offset);
        wire_batch_set_leader_epoch(out->p + start, b->partition_leader_epoch);
    }
    return e;
}

void wire_batch_add_emptied(const struct wire_batch *b, struct bytes *out)
{
    struct wire_batch_builder bb;
    struct wire_batch header = *b;
    header.attributes &= WIRE_BATCH_TRANSACTIONAL;
    header.base_timestamp = header.max_timestamp = -1;
    wire_rebuild_begin(&bb, &header);
    int e = wire_rebuild_finish(&bb, &header, out, NULL);
    ASSERT(!e); /* nothing is compressed */
    wire_batch_builder_free(&bb);
}

void wire_filter_free(struct wire_filter *f)
{
    bytes_free(&f->records);
    bytes_free(&f->built);
}

/* Returns false, and adds nothing, if the record is left to a later result. */
static bool add_replacement(const struct wire_filter *f, struct wire_batch_builder *bb,
                            const struct wire_record *record, int64_t time_ms,
                            const struct wire_replacement *with)
{
    size_t before = bb->records.n;
    bb->offsets = record->offset_delta;
    wire_batch_builder_add(bb, time_ms, with->key, with->value, with->header, with->headers_n);
    if (bb->records.n <= f->max_bytes || bb->records_count == 1) {
        return true;
    }
    bb->records.n = before;
    bb->records_count--;
    return false;
}

/* Passes each record to `decide`. Sets *newest to the largest time of those that remain. */
static int filter_records(struct wire_filter *f, const struct wire_batch *b,
                          struct wire_batch_builder *bb, int64_t *newest, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    int more;
    wire_record_iter_open(&it, b, f->max_bytes, f->codec, &f->records, err);
    while ((more = wire_record_next(&it, &record, err)) == 1) {
        struct wire_replacement with = {.key = record.key, .value = record.value};
        int64_t time_ms = wire_record_timestamp(b, &record);
        int action = f->decide(f->ctx, b, &record, &with);
        if (action < 0) {
            return action;
        }
        if (action == WIRE_FILTER_DROP) {
            f->dropped++;
            continue;
        }
        if (action == WIRE_FILTER_KEEP) {
            f->kept++;
            wire_rebuild_keep(bb, b, &record);
        } else {
            ASSERT(action == WIRE_FILTER_REPLACE);
            if (!add_replacement(f, bb, &record, time_ms, &with)) {
                f->rest_delta = record.offset_delta;
                return 0;
            }
            f->replaced++;
        }
        *newest = time_ms > *newest ? time_ms : *newest;
    }
    return more;
}

static int finish_filtered(const struct wire_filter *f, const struct wire_batch *b,
                           struct wire_batch_builder *bb, int64_t newest, struct bytes *out,
                           struct err *err)
{
    struct wire_batch header = *b;
    struct bytes ids = {0};
    size_t start = out->n;
    bool keeps_ids = !f->replaced && !f->rest_delta && wire_removed_ids_get(b, &ids);
    if (!bb->records_count && (!keeps_ids || f->omits_ids)) {
        wire_batch_add_emptied(b, out);
        bytes_free(&ids);
        return 0;
    }
    if (f->rest_delta) {
        header.last_offset_delta = f->rest_delta - 1;
    }
    if ((f->dropped || f->rest_delta) && !keeps_ids &&
        !(b->attributes & WIRE_BATCH_LOG_APPEND_TIME)) {
        bb->max_timestamp = newest;
    }
    int e = wire_rebuild_finish(bb, &header, out, err);
    if (!e && keeps_ids) {
        wire_removed_ids_attach(out, start, bytes_slice(&ids));
    }
    bytes_free(&ids);
    return e;
}

int wire_batch_filter(struct wire_filter *f, const struct wire_batch *b, struct bytes *out,
                      struct err *err)
{
    ASSERT(f->decide && f->max_bytes);
    f->kept = f->dropped = f->replaced = f->rest_delta = 0;
    if (!b->records_count && f->omits_ids && wire_removed_ids_are_claimed(b)) {
        wire_batch_add_emptied(b, out);
        return 0;
    }
    if ((b->attributes & WIRE_BATCH_CONTROL) || !b->records_count) {
        bytes_add_slice(out, b->bytes);
        return 0;
    }
    if (wire_batch_codec(b) >= WIRE_CODECS_N) {
        return err_set(err, ERR_UNSUPPORTED, "compression codec %d", wire_batch_codec(b));
    }
    struct wire_batch_builder bb;
    int64_t newest = -1;
    wire_rebuild_begin(&bb, b);
    bb.records = f->built;
    bytes_clear(&bb.records);
    int e = filter_records(f, b, &bb, &newest, err);
    if (!e && !f->dropped && !f->rest_delta && !f->replaced) {
        bytes_add_slice(out, b->bytes);
    } else if (!e) {
        e = finish_filtered(f, b, &bb, newest, out, err);
    }
    f->built = bb.records;
    return e;
}
