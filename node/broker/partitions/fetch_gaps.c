/* Fetch: offsets without a record. Compaction, deduplication, quarantine, restores and skipped
 * damage leave empty batches in the log, which Kafka's clients rarely meet and do not all handle.
 * A consumer therefore gets the batches that have records, wherever the next one is. A gap at the
 * end of a response becomes one empty batch, the filler, so that the consumer's position reaches
 * the end of the log. The filler does not end a wait.
 *
 * librdkafka passes an empty batch, but commits only the offsets of records and of transaction
 * markers. Its filler is therefore a commit marker of no producer, at the last offset of the gap.
 * It also gets one after the last visible batch if that may end in a gap. */
#include "broker/partitions/fetch_read.h"

#include "base/log.h"

enum { MARKER_BYTES = WIRE_BATCH_HEADER_BYTES + 17 };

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

uint32_t fetch_filler_bytes(const struct fetch_work *work)
{
    return work->marks_gaps ? MARKER_BYTES : WIRE_BATCH_HEADER_BYTES;
}

/* Is a marker needed for the offsets behind the last record of the last batch? Only the header is
 * examined, so the marker may repeat the offset of that record, which does no harm. No later Fetch
 * returns to the batch, so the marker is sent even if it exceeds the part's room. */
static bool ends_in_sparse_batch(const struct fetch_part *part)
{
    if (!part->work->marks_gaps || !part->reaches_limit)
        return false;
    if (part->sifted.pieces_n > 0)
        return part->sifted.is_last_sparse && part->sifted.gap_first == part->range.next_offset;
    return !part->tiered && plog_range_may_end_sparse(part->partition->log, &part->range);
}

bool fetch_has_filler(const struct fetch_part *part)
{
    if (!part->partition || part->error || part->diverges || part->sent_on)
        return false;
    uint32_t filler_bytes = fetch_filler_bytes(part->work);
    if (part->range.size_bytes == 0)
        return part->from > part->offset && (part->is_first || part->room >= filler_bytes);
    if (part->sifted.pieces_n > 0 && part->sifted.gap_next > part->sifted.gap_first)
        return part->sifted.size_bytes + filler_bytes <= part->room;
    return ends_in_sparse_batch(part);
}

static void put_marker(int64_t offset, int32_t epoch, struct bytes *out)
{
    static const uint8_t key[] = {0, 0, 0, 1}; /* version 0, COMMIT (KIP-98) */
    static const uint8_t value[6] = {0};       /* version 0, and the coordinator's epoch */
    struct wire_batch_builder builder;
    size_t at = out->n;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.attributes = WIRE_BATCH_TRANSACTIONAL | WIRE_BATCH_CONTROL;
    wire_batch_builder_add(&builder, 0, slice_of(key, sizeof key), slice_of(value, sizeof value),
                           NULL, 0);
    int rc = wire_batch_builder_finish(&builder, out, NULL);
    ASSERT(rc == 0 && out->n - at == MARKER_BYTES);
    wire_batch_builder_free(&builder);
    wire_batch_set_base_offset(out->p + at, offset);
    wire_batch_set_leader_epoch(out->p + at, epoch);
}

static int64_t filler_end(const struct fetch_part *part)
{
    if (part->range.size_bytes == 0)
        return part->from;
    return part->sifted.pieces_n > 0 ? part->sifted.gap_next : part->range.next_offset;
}

/* Consumers use the batch's epoch as the epoch of their position (KIP-320). */
void fetch_put_filler(const struct fetch_part *part, struct bytes *out)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    int64_t last = filler_end(part) - 1;
    if (part->work->marks_gaps) {
        put_marker(last, plog_epoch_at(part->partition->log, last), out);
        return;
    }
    int64_t first = part->range.size_bytes == 0 ? part->offset : part->sifted.gap_first;
    if (last - first >= INT32_MAX)
        last = first + INT32_MAX - 1;
    wire_batch_put_empty(batch, first, last, plog_epoch_at(part->partition->log, last));
    bytes_add(out, batch, sizeof batch);
}

uint64_t fetch_size_bytes(const struct fetch_part *part)
{
    return records_bytes(part) + (fetch_has_filler(part) ? fetch_filler_bytes(part->work) : 0);
}
