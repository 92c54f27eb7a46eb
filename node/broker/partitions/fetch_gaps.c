/* Fetch: offsets without a record. Compaction, deduplication, quarantine, restores and skipped
 * damage leave empty batches in the log, which Kafka's clients rarely meet and do not all handle.
 * A consumer therefore gets the batches that have records, wherever the next one is. A gap at the
 * end of a response becomes one empty batch, the filler, so that the consumer's position reaches
 * the end of the log. The filler does not end a wait. */
#include "broker/partitions/fetch_read.h"

#include "base/log.h"

void fetch_pass_known_gap(struct fetch_part *part, int64_t limit)
{
    const struct fetch_work *work = part->work;
    const struct partition *p = part->partition;
    if (!work->hides_gaps)
        return;
    if (part->from_epoch != p->leader_epoch)
        part->from = part->offset; /* the log may have been truncated */
    part->from_epoch = p->leader_epoch;
    int64_t end = plog_gap_end(p->log, part->from);
    end = end < limit ? end : limit;
    part->from = end > part->offset ? end : part->offset;
}

/* Reuses the array because a waiting fetch is sifted many times. */
static void keep_pieces(struct fetch_part *part, const struct plog_sifted *found)
{
    struct plog_piece *piece = part->sifted.piece;
    if (found->pieces_n > part->pieces_cap) {
        part->pieces_cap = 2 * found->pieces_n;
        piece = arena_alloc(part->work->arena, part->pieces_cap * sizeof *piece);
    }
    memcpy(piece, found->piece, found->pieces_n * sizeof *piece);
    part->sifted = *found;
    part->sifted.piece = piece;
}

static bool is_sent_whole(const struct fetch_part *part)
{
    const struct plog_range *r = &part->range;
    bool fits = r->size_bytes <= part->room || r->size_bytes == r->first_batch_bytes;
    return fits && !part->tiered && !plog_range_may_have_gaps(part->partition->log, r);
}

bool fetch_needs_sifting(const struct fetch_part *part)
{
    return part->work->hides_gaps && !part->is_sifted && !is_sent_whole(part);
}

static void sift_failed(struct broker *b, struct fetch_part *part, const struct err *err)
{
    part->range.size_bytes = 0;
    if (err->code == ERR_INVALID)
        return; /* removed by retention; the client will retry */
    log_event(LOG_ERROR, "broker", "read failed", LOG_S("topic", part->partition->topic->name),
              LOG_I("partition", part->partition->index), LOG_I("offset", part->from),
              LOG_T("why", err->msg));
    fetch_unreadable(b, part);
}

bool fetch_sift(struct broker *b, struct fetch_part *part, int64_t limit)
{
    struct fetch_work *work = part->work;
    if (!work->hides_gaps || part->range.size_bytes == 0 || !part->range.verified ||
        part->is_sifted)
        return false;
    part->is_sifted = true;
    if (is_sent_whole(part))
        return false;
    struct plog_piece piece[BROKER_FETCH_PIECES];
    struct plog_sifted found = {.piece = piece};
    struct plog_sieve sieve = {
        .offset = part->from,
        .limit = limit,
        .max_bytes = part->room,
        .max_pieces = work->pieces < BROKER_FETCH_PIECES_ALL ? BROKER_FETCH_PIECES : 1};
    struct err err = {0};
    if (part->tiered) {
        plog_range_sift_memory(buf_bytes(part->tiered), &part->range, &sieve, &found);
    } else if (plog_range_sift(b->store, part->partition->log, &part->range, &sieve, &found,
                               &err)) {
        sift_failed(b, part, &err);
        return false;
    }
    if (found.pieces_n == 0) {
        part->from = found.gap_next;
        part->range.size_bytes = 0;
        work->searches++;
        return true;
    }
    if (found.size_bytes > part->room && !part->is_first) {
        part->range.size_bytes = 0;
        return false;
    }
    keep_pieces(part, &found);
    work->pieces += found.pieces_n;
    return false;
}

/* ---- the response ---- */

static uint64_t records_bytes(const struct fetch_part *part)
{
    bool in_pieces = part->range.size_bytes > 0 && part->sifted.pieces_n > 0;
    return in_pieces ? part->sifted.size_bytes : part->range.size_bytes;
}

bool fetch_has_filler(const struct fetch_part *part)
{
    if (!part->partition || part->error || part->diverges || part->sent_on)
        return false;
    if (part->range.size_bytes == 0)
        return part->from > part->offset &&
               (part->is_first || part->room >= WIRE_BATCH_HEADER_BYTES);
    return part->sifted.pieces_n > 0 && part->sifted.gap_next > part->sifted.gap_first &&
           part->sifted.size_bytes + WIRE_BATCH_HEADER_BYTES <= part->room;
}

void fetch_put_filler(const struct fetch_part *part, struct bytes *out)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    bool alone = part->range.size_bytes == 0;
    int64_t first = alone ? part->offset : part->sifted.gap_first;
    int64_t last = (alone ? part->from : part->sifted.gap_next) - 1;
    if (last - first >= INT32_MAX)
        last = first + INT32_MAX - 1;
    /* Consumers use the batch's epoch as the epoch of their position (KIP-320). */
    wire_batch_put_empty(batch, first, last, plog_epoch_at(part->partition->log, last));
    bytes_add(out, batch, sizeof batch);
}

uint64_t fetch_size_bytes(const struct fetch_part *part)
{
    return records_bytes(part) + (fetch_has_filler(part) ? WIRE_BATCH_HEADER_BYTES : 0);
}
