#include "commands/restore/salvage.h"

#include "wire/batch.h"

enum { EMPTY_OFFSETS_MAX = 1 << 30 }; /* of one batch */

static void count_lost(int64_t first, int64_t end, int64_t lost, struct salvage *s)
{
    if (lost <= 0)
        return;
    s->first = s->lost == 0 ? first : s->first;
    s->last = end - 1;
    s->lost += lost;
}

void salvage_add_empty(int64_t first, int64_t end, struct bytes *out)
{
    while (first < end) {
        uint8_t empty[WIRE_BATCH_HEADER_BYTES] = {0};
        int64_t n = end - first < EMPTY_OFFSETS_MAX ? end - first : EMPTY_OFFSETS_MAX;
        wire_batch_put_empty(empty, first, first + n - 1, 0);
        bytes_add_slice(out, slice_of(empty, sizeof empty));
        first += n;
    }
}

static void add_gap(int64_t first, int64_t end, struct bytes *out, struct salvage *s)
{
    count_lost(first, end, end - first, s);
    salvage_add_empty(first, end, out);
}

/* A spare batch may have been saved without its cut records, so what it lacks counts as lost. */
static void fill_gap(struct slice spare, int64_t first, int64_t end, struct bytes *out,
                     struct salvage *s)
{
    struct wire_batch b;
    for (struct slice left = spare;
         first < end && left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
         left = slice_from(left, b.bytes.n)) {
        int64_t after = wire_batch_last_offset(&b) + 1;
        if (b.base_offset < first || after > end)
            continue;
        add_gap(first, b.base_offset, out, s);
        count_lost(b.base_offset, after, after - b.base_offset - b.records_count, s);
        bytes_add_slice(out, b.bytes);
        first = after;
    }
    add_gap(first, end, out, s);
}

/* A batch's checksum does not cover its first offset, so a neighbour must confirm it. `next` is the
 * offset after the last batch that was kept, and `rest` what follows this one in the file. */
static bool is_in_place(const struct wire_batch *b, int64_t next, int64_t end, struct slice rest)
{
    struct wire_batch following;
    if (b->base_offset < next || b->base_offset >= end ||
        b->last_offset_delta >= end - b->base_offset)
        return false;
    int64_t after = wire_batch_last_offset(b) + 1;
    return rest.n == 0
               ? after == end
               : wire_batch_parse(rest, &following, NULL) == 0 && following.base_offset == after;
}

void salvage_batches(struct slice file, struct slice spare, int64_t first, int64_t end,
                     struct bytes *out, struct salvage *s)
{
    struct wire_batch b;
    int64_t next = first;
    bool adjacent = true; /* nothing was left out since the last batch that was kept */
    while (file.n > 0 && wire_batch_parse(file, &b, NULL) == 0) {
        file = slice_of(file.p + b.bytes.n, file.n - b.bytes.n);
        adjacent = wire_batch_check(&b, NULL) == 0 &&
                   ((adjacent && b.base_offset == next && b.last_offset_delta < end - next) ||
                    is_in_place(&b, next, end, file));
        if (!adjacent)
            continue;
        fill_gap(spare, next, b.base_offset, out, s);
        bytes_add_slice(out, b.bytes);
        next = wire_batch_last_offset(&b) + 1;
    }
    fill_gap(spare, next, end, out, s);
}
