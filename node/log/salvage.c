#include "log/salvage.h"

#include "base/mem.h"

enum {
    KEPT_MAX_BYTES = 32 << 20,
    CHECKED_MAX_BYTES =
        256 << 20, /* a record can hold many headers that each claim a large batch */
};

static int64_t next_of(const struct log_batch *b)
{
    return b->base_offset + b->last_delta + 1;
}

/* The range's first batch is known to be damaged, perhaps only in its base offset, which no CRC
 * covers. */
static bool may_begin(const uint8_t *p, uint32_t position, const struct plog_damage *range,
                      struct log_batch *b)
{
    return position > range->position && p[LOG_BATCH_MAGIC_AT] == 2 && log_batch_parse(p, b) &&
           b->base_offset > range->first && b->base_offset < range->next &&
           b->last_delta < range->next - b->base_offset && b->size_bytes <= range->end - position;
}

/* Bytes inside an intact batch are not searched. */
static void search(struct salvage *s, struct log_reader r, const struct plog_damage *range)
{
    uint8_t *chunk = mem_alloc(LOG_SCAN_BYTES + LOG_BATCH_HEADER_BYTES);
    uint64_t checked = 0;
    int64_t kept_next = 0;
    uint32_t at = range->position;
    while (range->end - at >= LOG_BATCH_HEADER_BYTES) {
        uint32_t from = at, n = range->end - at - LOG_BATCH_HEADER_BYTES + 1;
        n = n < LOG_SCAN_BYTES ? n : LOG_SCAN_BYTES;
        if (r.disk->read(r.disk, r.path, from, chunk, n + LOG_BATCH_HEADER_BYTES - 1) < 0) {
            break;
        }
        while (at - from < n) {
            struct log_batch b;
            struct slice batch;
            bool intact = checked < CHECKED_MAX_BYTES && s->batches.n < KEPT_MAX_BYTES &&
                          may_begin(chunk + (at - from), at, range, &b);
            if (intact) {
                r.position = at;
                r.offset = b.base_offset;
                checked += b.size_bytes;
                intact = log_reader_next(&r, &batch, NULL) == 1 && batch.n == b.size_bytes;
            }
            if (intact) {
                s->ambiguous |= b.base_offset < kept_next;
                kept_next = next_of(&b);
                bytes_add_slice(&s->batches, batch);
            }
            at += intact ? b.size_bytes : 1;
        }
    }
    mem_free(r.bytes);
    mem_free(chunk);
}

struct salvage_part salvage_part(struct salvage *s, const struct log_reader *file,
                                 const struct plog_damage *range, int64_t first, int64_t next)
{
    struct salvage_part part = {.tail_offset = next};
    if (s->range_next != range->next) {
        bytes_clear(&s->batches);
        s->range_next = range->next;
        s->ambiguous = false;
        search(s,
               (struct log_reader){.disk = file->disk,
                                   .path = file->path,
                                   .end = range->end,
                                   .epochs = file->epochs,
                                   .epochs_n = file->epochs_n},
               range);
    }
    if (s->ambiguous || !s->batches.n) {
        return part;
    }
    /* [begin, head) continues from `first`; [run, end) is the last run of contiguous offsets. */
    size_t begin = 0, head = 0, run = 0, end = 0;
    int64_t head_next = first, run_first = 0, run_next = 0;
    struct log_batch b;
    while (end < s->batches.n && log_batch_parse(s->batches.p + end, &b) && b.base_offset < next) {
        size_t at = end;
        end += b.size_bytes;
        if (next_of(&b) <= first) {
            begin = head = run = end;
        } else if (at == head && b.base_offset == head_next && next_of(&b) <= next) {
            head = run = end;
            head_next = next_of(&b);
        } else {
            if (b.base_offset != run_next) {
                run = at;
                run_first = b.base_offset;
            }
            run_next = next_of(&b);
        }
    }
    if (run_next == next && next < range->next && run_first >= head_next) {
        part.tail_offset = run_first;
    } else {
        run = end;
    }
    part.head = slice_of(s->batches.p + begin, head - begin);
    part.middle = slice_of(s->batches.p + head, run - head);
    part.tail = slice_of(s->batches.p + run, end - run);
    return part;
}
