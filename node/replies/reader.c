#include "replies/reader.h"

#include "events/value.h"
#include "policy/masks/subjects.h"

enum { BATCH_PLAIN_MAX_BYTES = 128 << 20 };

void id_reader_select(struct id_reader *r, const struct view *v, const struct view_topic *t,
                      struct slice place)
{
    if (!r->ids)
        r->ids = record_ids_new();
    r->place = place;
    record_ids_lift_limit(r->ids);
    record_ids_values(r->ids)->prints_zeros = true; /* 0 is an ID like any other */
    record_ids_select_items(r->ids, v, t, &(struct subject_items){.item = {place}, .n = 1});
}

void id_reader_open(struct id_reader *r, const struct wire_batch *b, struct wire_record_iter *it)
{
    if (!r->scratch.codec && wire_batch_codec(b) != WIRE_CODEC_NONE)
        r->scratch.codec = wire_codec_scratch_new();
    (void)wire_record_iter_open(it, b, BATCH_PLAIN_MAX_BYTES, r->scratch.codec, &r->scratch.plain,
                                NULL);
}

size_t id_reader_read(struct id_reader *r, int32_t partition, const struct wire_batch *b,
                      const struct wire_record *record, const struct record_id **out)
{
    bool is_undecodable;
    return record_ids_read_stored(r->ids, partition, b, record, out, &is_undecodable);
}

bool id_reader_has_failed(const struct id_reader *r)
{
    return record_ids_lacks(r->ids, INDEX_KEY) || record_ids_lacks(r->ids, INDEX_VALUE);
}

void id_reader_free(struct id_reader *r)
{
    record_ids_free(r->ids);
    chunk_scratch_free(&r->scratch);
    *r = (struct id_reader){0};
}
