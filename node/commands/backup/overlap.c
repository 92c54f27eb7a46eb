#include "commands/backup/overlap.h"

#include "base/check.h"
#include "commands/backup/parts.h"

static bool side_open(struct overlap_side *side, const struct wire_batch *b)
{
    return b->records_count != 0 && (b->attributes & WIRE_BATCH_CONTROL) == 0 &&
           wire_record_iter_open(&side->records, b, RECORDS_MAX_BYTES, NULL, &side->scratch,
                                 NULL) == 0;
}

static bool side_next(struct overlap_side *side, struct wire_record *out)
{
    struct err ignored;
    return wire_record_next(&side->records, out, &ignored) == 1;
}

/* Moves to the saved batch that has this offset. False if there is none. */
static bool seek_batch(struct overlap *o, int64_t offset)
{
    while (o->batch.bytes.n == 0 || wire_batch_last_offset(&o->batch) < offset) {
        struct wire_batch next;
        if (o->left.n == 0 || wire_batch_parse(o->left, &next, NULL) != 0)
            return false;
        o->batch = next;
        o->left = slice_of(o->left.p + next.bytes.n, o->left.n - next.bytes.n);
        o->is_open = false;
    }
    return o->batch.base_offset <= offset;
}

/* Moves to the record of that batch that has this offset. False if there is none. */
static bool seek_record(struct overlap *o, int64_t offset)
{
    ASSERT(o->batch.base_offset <= offset && offset <= wire_batch_last_offset(&o->batch));
    if (!o->is_open)
        o->has_record = side_open(&o->saved, &o->batch) && side_next(&o->saved, &o->record);
    o->is_open = true;
    while (o->has_record && wire_record_offset(&o->batch, &o->record) < offset)
        o->has_record = side_next(&o->saved, &o->record);
    return o->has_record && wire_record_offset(&o->batch, &o->record) == offset;
}

static bool is_same(const struct overlap *o, const struct wire_batch *b,
                    const struct wire_record *r)
{
    ASSERT(o->is_open && o->has_record);
    return wire_record_timestamp(&o->batch, &o->record) == wire_record_timestamp(b, r) &&
           (o->is_blank ||
            (slice_eq(o->record.key, r->key) && slice_eq(o->record.value, r->value) &&
             slice_eq(o->record.headers, r->headers)));
}

void overlap_begin(struct overlap *o, struct slice saved)
{
    o->left = saved;
    o->batch = (struct wire_batch){0};
}

void overlap_take(struct overlap *o, const struct wire_batch *live)
{
    struct wire_record r;
    if (seek_batch(o, live->base_offset))
        o->other_epoch |= o->batch.partition_leader_epoch != live->partition_leader_epoch;
    if (!side_open(&o->live, live))
        return;
    while (!o->conflict && side_next(&o->live, &r)) {
        int64_t offset = wire_record_offset(live, &r);
        if (!seek_batch(o, offset))
            continue;
        bool other_epoch = o->batch.partition_leader_epoch != live->partition_leader_epoch;
        bool saved = seek_record(o, offset), same = saved && is_same(o, live, &r);
        /* Within its epoch, a record that was not saved is aborted or was compacted away. */
        o->conflict = saved ? !same : other_epoch && offset >= o->start;
        o->matched |= same;
        o->rewritten |= same && other_epoch;
    }
}

void overlap_free(struct overlap *o)
{
    bytes_free(&o->saved.scratch);
    bytes_free(&o->live.scratch);
}
