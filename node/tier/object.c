#include "tier/object.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "log/batch.h"
#include "tier/footer_code.h"
#include "wire/batch.h"

#include <openssl/sha.h>

enum { SPARE_BYTES = 64 << 10 }; /* enough for most footers */

void tier_writer_init(struct tier_writer *w, int64_t first, uint32_t piece_bytes,
                      size_t expected_bytes)
{
    size_t spare = expected_bytes < SPARE_BYTES ? expected_bytes : SPARE_BYTES;
    *w = (struct tier_writer){
        .body = buf_new(expected_bytes + spare), .piece_bytes = piece_bytes, .next = first};
}

static uint32_t body_add(struct tier_writer *w, struct slice bytes)
{
    size_t position = w->body->n;
    ASSERT(position + bytes.n <= UINT32_MAX);
    if (position + bytes.n > w->body->cap) {
        struct buf *larger = buf_new(position + bytes.n + position / 8);
        memcpy(larger->data, w->body->data, position);
        buf_unref(w->body);
        w->body = larger;
    }
    memcpy(w->body->data + position, bytes.p, bytes.n);
    w->body->n = position + bytes.n;
    return (uint32_t)position;
}

/* Hashing each piece as it ends finds its bytes in the processor's cache. */
static void piece_end(struct tier_writer *w)
{
    struct tier_entry *piece = &w->piece[w->pieces_n - 1];
    SHA256(w->body->data + piece->position, piece->block_bytes, piece->digest);
}

void tier_writer_add(struct tier_writer *w, struct slice batch, int64_t newest_ms)
{
    struct log_batch b;
    bool parsed = batch.n >= LOG_BATCH_HEADER_BYTES && log_batch_parse(batch.p, &b);
    ASSERT(parsed && b.size_bytes == batch.n);
    ASSERT(b.base_offset <= w->next && w->next <= b.base_offset + b.last_delta);
    uint32_t position = body_add(w, batch);
    w->has_excess |= b.base_offset < w->next;
    w->last_crc = b.crc;
    if (w->pieces_n == 0 || w->piece[w->pieces_n - 1].block_bytes + batch.n > w->piece_bytes) {
        bool is_stamped = b.attributes & WIRE_BATCH_LOG_APPEND_TIME;
        if (w->pieces_n > 0)
            piece_end(w);
        MEM_ROOM(w->piece, w->pieces_n, w->pieces_cap, 32);
        w->piece[w->pieces_n++] =
            (struct tier_entry){.first = w->next,
                                .first_ms = is_stamped ? b.max_timestamp : b.base_timestamp,
                                .newest_ms = -1,
                                .newest_record_ms = -1,
                                .position = position};
    }
    struct tier_entry *piece = &w->piece[w->pieces_n - 1];
    piece->end = w->next = b.base_offset + b.last_delta + 1;
    piece->newest_ms = max_i64(piece->newest_ms, newest_ms);
    if (!(b.attributes & WIRE_BATCH_CONTROL))
        piece->newest_record_ms = max_i64(piece->newest_record_ms, newest_ms);
    piece->size_bytes = piece->block_bytes += b.size_bytes;
}

struct tier_entry tier_writer_add_block(struct tier_writer *w, struct slice block)
{
    struct tier_entry e = {.position = body_add(w, block), .block_bytes = (uint32_t)block.n};
    SHA256(block.p, block.n, e.digest);
    return e;
}

struct tier_entry tier_writer_finish(struct tier_writer *w, int32_t leader_epoch, int64_t time_ms)
{
    struct bytes footer = {0};
    ASSERT(w->pieces_n > 0);
    piece_end(w);
    tier_block_write(&footer, w->piece, w->pieces_n);
    bytes_add_slice(&footer, bytes_slice(&w->sections));
    tier_footer_add_code(&footer);
    struct tier_entry object =
        tier_entry_over(w->piece, w->pieces_n, TIER_LEVEL_OBJECT, bytes_slice(&footer));
    object.position = body_add(w, bytes_slice(&footer));
    object.objects = 1;
    object.has_excess = w->has_excess;
    object.leader_epoch = leader_epoch;
    object.newest_ms = object.newest_ms < 0 ? time_ms : object.newest_ms;
    bytes_free(&footer);
    return object;
}

void tier_writer_free(struct tier_writer *w)
{
    buf_unref(w->body);
    mem_free(w->piece);
    bytes_free(&w->sections);
    *w = (struct tier_writer){0};
}
