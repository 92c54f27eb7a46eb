#include "trace/batch_reader.h"

#include "base/check.h"
#include "base/codec.h"

enum {
    READ_AHEAD_BYTES = 128 << 10,
    LARGE_BATCH_BYTES = READ_AHEAD_BYTES / 8,
    RECORDS_MAX_BYTES = 64 << 20,
};

void batch_reader_open(struct batch_reader *r, const struct plog_id *id,
                       const struct plog_segment *g)
{
    r->segment = g;
    r->window.n = 0;
    plog_segment_path(id, g, r->path);
}

void batch_reader_free(struct batch_reader *r)
{
    bytes_free(&r->window);
    bytes_free(&r->plain);
    wire_codec_scratch_free(r->codec);
    r->codec = NULL;
}

uint32_t batch_reader_skip(const struct plog_segment *g, uint32_t position)
{
    position = position > g->from ? position : g->from;
    for (uint32_t i = 0; i < g->damage_n; i++)
        if (g->damage[i].position <= position && position < g->damage[i].end)
            position = g->damage[i].end;
    return position < g->to ? position : g->to;
}

static const uint8_t *view_of(struct batch_reader *r, uint32_t position, uint64_t n, size_t ahead)
{
    if (position + n > r->segment->to)
        return NULL;
    if (position >= r->window_at && position + n <= r->window_at + r->window.n)
        return r->window.p + (position - r->window_at);
    size_t left = r->segment->to - position, wanted = n + ahead < left ? n + ahead : left;
    bytes_clear(&r->window);
    bytes_reserve(&r->window, wanted);
    int64_t got = r->disk->read(r->disk, r->path, position, r->window.p, wanted);
    r->window_at = position;
    r->window.n = got > 0 ? (size_t)got : 0;
    return r->window.n >= n ? r->window.p : NULL;
}

bool batch_reader_get(struct batch_reader *r, uint32_t position, bool sequential,
                      struct wire_batch *out)
{
    ASSERT(r->disk && r->segment);
    const uint8_t *p = view_of(r, position, WIRE_BATCH_HEADER_BYTES, 0);
    uint64_t n = p ? WIRE_BATCH_PREFIX_BYTES + (uint64_t)be32_get(p + 8) : 0;
    /* After a large batch, only the next header is read ahead, so that nothing is read twice. */
    size_t ahead = sequential && n < LARGE_BATCH_BYTES ? READ_AHEAD_BYTES : WIRE_BATCH_HEADER_BYTES;
    p = p && n <= 2 * (uint64_t)RECORDS_MAX_BYTES ? view_of(r, position, n, ahead) : NULL;
    return p && wire_batch_parse(slice_of(p, n), out, NULL) == 0 && wire_batch_crc_ok(out) &&
           out->base_offset >= r->segment->base && out->base_offset < r->segment->end;
}

static bool read_header(struct batch_reader *r, uint32_t position, struct log_batch *out)
{
    const uint8_t *p = view_of(r, position, WIRE_BATCH_HEADER_BYTES, 0);
    return p && log_batch_parse(p, out);
}

bool batch_reader_pass(struct batch_reader *r, uint32_t position, int64_t from, int64_t to,
                       struct log_batch *out)
{
    ASSERT(r->disk && r->segment);
    const struct plog_segment *g = r->segment;
    if (!read_header(r, position, out) || out->size_bytes < LARGE_BATCH_BYTES ||
        out->size_bytes > g->to - position)
        return false;
    if (out->base_offset < from || out->base_offset >= to - out->last_delta)
        return false;
    /* The CRC is not verified, so what follows the batch must confirm its size and offsets. */
    int64_t next_offset = out->base_offset + out->last_delta + 1;
    uint32_t next_position = position + out->size_bytes;
    struct log_batch next;
    if (next_position == g->to)
        return next_offset == g->end;
    return read_header(r, next_position, &next) && next.base_offset == next_offset;
}

bool batch_reader_records(struct batch_reader *r, const struct wire_batch *b,
                          struct wire_record_iter *it)
{
    if (!r->codec && wire_batch_codec(b))
        r->codec = wire_codec_scratch_new();
    return b->records_count > 0 && !(b->attributes & WIRE_BATCH_CONTROL) &&
           wire_record_iter_open(it, b, RECORDS_MAX_BYTES, r->codec, &r->plain, NULL) == 0;
}
