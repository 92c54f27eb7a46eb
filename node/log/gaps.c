#include "log/gaps.h"

#include "base/mem.h"
#include "log/internal.h"
#include "wire/batch.h"

/* ---- cache of known gaps ---- */

/* Gaps are cached because a consumer that waits in a long one requests it repeatedly. */
struct log_gaps {
    struct log_gap {
        int64_t first, next;
    } gap[LOG_GAPS];
    uint32_t oldest;
};

static struct log_gap *gap_at(const struct plog *p, int64_t offset)
{
    struct log_gap *found = NULL;
    for (int i = 0; p->gaps && i < LOG_GAPS; i++) {
        struct log_gap *g = &p->gaps->gap[i];
        if (g->first <= offset && offset <= g->next && (!found || g->next > found->next))
            found = g;
    }
    return found;
}

static void gap_remember(struct plog *p, int64_t first, int64_t next)
{
    if (!p->gaps)
        p->gaps = MEM_NEW(struct log_gaps);
    struct log_gap *g = gap_at(p, first);
    if (!g)
        p->gaps->gap[p->gaps->oldest++ % LOG_GAPS] = (struct log_gap){first, next};
    else if (g->next < next)
        g->next = next;
}

int64_t plog_gap_end(const struct plog *p, int64_t offset)
{
    const struct log_gap *g = gap_at(p, offset);
    return g ? g->next : offset;
}

/* ---- sifting ---- */

bool plog_range_may_have_gaps(const struct plog *p, const struct plog_range *r)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    return r->may_begin_in_gap ||
           (r->position < g->empty_hi && r->position + r->size_bytes > g->empty_lo);
}

bool plog_range_may_end_sparse(const struct plog *p, const struct plog_range *r)
{
    return p->segment[log_segment_at(p, r->first_offset)].sparse_hi >= r->position + r->size_bytes;
}

struct sifting {
    const struct plog_sieve *sieve;
    struct plog_sifted *out;
    uint32_t passed; /* batches skipped since the last piece */
};

static bool sift_batch(void *arg, uint32_t position, const struct log_batch *b)
{
    struct sifting *k = arg;
    struct plog_sifted *out = k->out;
    if (b->records_n == 0) {
        /* One that has the IDs of removed records is never sent. */
        k->passed += b->size_bytes == LOG_BATCH_HEADER_BYTES ? 1 : 2;
        return true;
    }
    /* A single empty batch between records harms no client, and costs less than another piece. */
    bool joins = out->pieces_n > 0 && k->passed <= 1;
    uint32_t more = b->size_bytes + (joins ? k->passed * LOG_BATCH_HEADER_BYTES : 0);
    if (out->pieces_n > 0 && (out->size_bytes + more > k->sieve->max_bytes ||
                              (!joins && out->pieces_n == k->sieve->max_pieces))) {
        out->gap_next = out->gap_first;
        return false;
    }
    if (!joins)
        out->piece[out->pieces_n++] = (struct plog_piece){.position = position};
    out->piece[out->pieces_n - 1].size_bytes += more;
    out->size_bytes += more;
    out->gap_first = b->base_offset + b->last_delta + 1;
    out->is_last_sparse = b->records_n <= b->last_delta;
    k->passed = 0;
    return true;
}

/* Advances *from past the range's first batch if that batch should be skipped. */
static int pass_first(struct plog *p, const struct plog_range *range,
                      const struct plog_sieve *sieve, struct log_mark *from, struct err *err)
{
    struct log_reader r = {.disk = p->store->disk,
                           .path = range->path,
                           .position = range->position,
                           .end = range->position + range->first_batch_bytes,
                           .offset = range->first_offset,
                           .epochs = p->epoch,
                           .epochs_n = p->epochs_n,
                           .epoch = range->epoch,
                           .epoch_until = range->epoch_until};
    struct slice bytes;
    struct wire_batch batch;
    uint8_t rest[WIRE_BATCH_HEADER_BYTES];
    int e = log_reader_next(&r, &bytes, err);
    if (e < 0) {
        plog_suspect(p, r.offset, r.offset + 1);
    } else if (e == 1 && r.offset < sieve->limit && wire_batch_parse(bytes, &batch, NULL) == 0 &&
               wire_batch_rest(&batch, sieve->offset, LOG_DECOMPRESS_MAX_BYTES, rest)) {
        from->offset = r.offset;
        from->position = (uint32_t)r.position;
    }
    mem_free(r.bytes);
    return e < 0 ? e : 0;
}

int plog_range_sift(struct store *s, struct plog *p, const struct plog_range *r,
                    const struct plog_sieve *sieve, struct plog_sifted *out, struct err *err)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    struct log_mark from = {.offset = r->first_offset, .position = (uint32_t)r->position};
    struct sifting k = {.sieve = sieve, .out = out};
    ASSERT(sieve->max_pieces > 0);
    *out = (struct plog_sifted){
        .piece = out->piece, .gap_first = sieve->offset, .gap_next = r->next_offset};
    if (log_segment_handle(p, g) != r->segment)
        return err_set(err, ERR_INVALID, "%s is no longer part of the log", r->path);
    int e = r->may_begin_in_gap ? pass_first(p, r, sieve, &from, err) : 0;
    if (!e)
        e = log_headers_scan(s, p, g, from.position, from.offset,
                             (uint32_t)(r->position + r->size_bytes), sift_batch, &k, err);
    if (!e && out->pieces_n == 0)
        gap_remember(p, out->gap_first, out->gap_next);
    return e;
}

void plog_range_sift_memory(struct slice memory, const struct plog_range *r,
                            const struct plog_sieve *sieve, struct plog_sifted *out)
{
    struct sifting k = {.sieve = sieve, .out = out};
    uint64_t at = r->position, end = r->position + r->size_bytes;
    uint8_t rest[WIRE_BATCH_HEADER_BYTES];
    struct wire_batch first;
    struct log_batch b;
    ASSERT(sieve->max_pieces > 0 && end <= memory.n);
    *out = (struct plog_sifted){
        .piece = out->piece, .gap_first = sieve->offset, .gap_next = r->next_offset};
    if (wire_batch_parse(slice_from(memory, at), &first, NULL) == 0 &&
        first.records_count < wire_batch_offsets(&first) &&
        wire_batch_last_offset(&first) + 1 < sieve->limit &&
        wire_batch_rest(&first, sieve->offset, LOG_DECOMPRESS_MAX_BYTES, rest))
        at += first.bytes.n;
    while (at < end && log_batch_parse(memory.p + at, &b) && sift_batch(&k, (uint32_t)at, &b))
        at += b.size_bytes;
}
