/* Restores a backup. While the catalogue shows a restore in progress (view.h), an append of
 * origin APPEND_RESTORE writes batches as they were stored, with their original offsets,
 * timestamps and arrival times. They were validated when first produced and are not validated
 * again, since their signatures would have expired. The replay memory is still filled, so that a
 * record from the last few minutes is not accepted twice.
 *
 * A log has no gaps, so a batch can only go at its own offset. The first batch sets the start of
 * an empty log, a batch that is already stored is acknowledged, and any other misplaced batch is
 * rejected.
 *
 * A refill (commands/restore/restore_tail.c) can set opens_session. It opens no session here, but
 * has the leader of a held partition first truncate its log at the first batch. OFFSET_OUT_OF_RANGE
 * says that it cannot. OFFSET_NOT_AVAILABLE says that it can, once history_rewind has recorded the
 * offset. */
#include "broker/partitions/restore/restore.h"
#include "broker/lease.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/erasure/erase_arrival.h"
#include "broker/partitions/isr.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/partition.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/arrival.h"
#include "log/clean.h"
#include "log/place.h"
#include "txn/marker.h"
#include "wire/append.h"

#include <stdio.h>

/* Are these complete batches without gaps? *end is the offset after the last one. */
static bool check_run(struct slice records, int64_t *first, int64_t *end, struct err *why)
{
    *first = *end = -1;
    while (records.n > 0) {
        struct wire_batch batch;
        if (wire_batch_parse(records, &batch, why) || wire_batch_check(&batch, why))
            return false;
        if (batch.base_offset < 0 || batch.base_offset > INT64_MAX - wire_batch_offsets(&batch) ||
            (*end >= 0 && batch.base_offset != *end)) {
            err_set(why, ERR_INVALID, "offset %lld follows %lld", (long long)batch.base_offset,
                    (long long)*end - 1);
            return false;
        }
        struct txn_marker marker; /* a refill ends the transactions of an outdated replica */
        if (batch.producer_id >= 0 && !txn_marker_read(&batch, &marker)) {
            err_set(why, ERR_INVALID, "a batch has a producer id from another cluster");
            return false;
        }
        *first = *first < 0 ? batch.base_offset : *first;
        *end = batch.base_offset + wire_batch_offsets(&batch);
        records = slice_of(records.p + batch.bytes.n, records.n - batch.bytes.n);
    }
    if (*first < 0)
        err_set(why, ERR_INVALID, "no batch");
    return *first >= 0;
}

/* Begins the leadership again after lead_end and a cut. The leader epoch stays the same. */
static void lead_again(struct broker *b, struct partition *p)
{
    lead_begin(b, p);
    partition_note(b, p, CHANGED_ROLE);
    start_moved(b, p);
    offsets_watermark(b, p);
    isr_look(b, p);
}

/* Makes a log that was never written start at this offset. Followers find that they are below
 * its start, and do the same. */
static void begin_at(struct broker *b, struct partition *p, int64_t offset)
{
    log_event(LOG_INFO, "broker", "restored from an offset on", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("offset", offset));
    lead_end(p);
    cut_skip_to(b, p, offset);
    lead_again(b, p);
}

enum tail_state {
    TAIL_REMOVABLE,
    TAIL_FIXED,      /* it can never be removed */
    TAIL_BUSY,       /* not until the disk and the uploads have caught up */
    TAIL_UNRECORDED, /* not until the catalogue has the offset */
};

/* May the records from `offset` on be removed from a log whose tail is provisional? */
static enum tail_state check_tail(const struct partition *p, int64_t offset)
{
    /* A truncation cannot bring back what retention or compaction has removed, possibly because of
     * the tail, and it does not change the tier. */
    if (offset < plog_start_wanted(p->log) || offset < plog_cleaned_offset(p->log) ||
        offset < partition_tier_row(p).end)
        return TAIL_FIXED;

    /* The cut reads the tail to forget its signatures, and an upload may contain a part of it. */
    if (plog_stable_offset(p->log) < plog_end_offset(p->log))
        return TAIL_BUSY;
    if (p->tier && p->tier->uploads_n > 0)
        return TAIL_BUSY;

    /* Positions below the offset of the last change of history count as valid, so that offset must
     * be lowered before any record below it is replaced. */
    struct partition_history h = view_history(p->topic->view, p->index);
    ASSERT(h.n > 0); /* a tail is provisional only after a change */
    if (offset < h.change[h.n - 1].offset)
        return TAIL_UNRECORDED;
    return TAIL_REMOVABLE;
}

/* Followers find the divergence by their epochs, because this leader has appended nothing yet.
 * Returns false if the log could not be truncated. */
static bool truncate_tail(struct broker *b, struct partition *p, int64_t offset)
{
    log_event(LOG_WARN, "broker", "a restore replaces records of a former leader",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index), LOG_I("first", offset),
              LOG_I("last", plog_end_offset(p->log) - 1));
    tiering_resign(b, p);
    lead_end(p);
    int code = cut_truncate(b, p, offset, NULL);
    lead_again(b, p);
    tiering_apply(b, p);
    return code == 0;
}

/* Removes the records from `offset` on if the request demands it. Returns false after it has
 * rejected the request. */
static bool remove_tail(struct broker *b, struct produce_part *part, int64_t offset)
{
    struct partition *p = part->partition;
    if (!part->append->link.opens_session || offset >= plog_end_offset(p->log))
        return true;
    /* A repeated request finds its own batch there, which must stay. */
    if (!tier_tail_is_provisional(p))
        return true;

    switch (check_tail(p, offset)) {
    case TAIL_BUSY:
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, "the leader is not ready; try again");
        return false;
    case TAIL_UNRECORDED:
        produce_refuse(b, part, WIRE_E_OFFSET_NOT_AVAILABLE, "the leader is not ready; try again");
        return false;
    case TAIL_REMOVABLE:
        if (truncate_tail(b, p, offset))
            return true;
        break;
    case TAIL_FIXED:
        break;
    }
    produce_refuse(b, part, WIRE_E_OFFSET_OUT_OF_RANGE, "its last records cannot be replaced");
    return false;
}

/* Returns the run without its leading batches below `next`, which are already stored. */
static struct slice skip_stored(struct slice records, int64_t next, int64_t *first)
{
    struct wire_batch batch;
    while (records.n > 0 && wire_batch_parse(records, &batch, NULL) == 0 &&
           wire_batch_last_offset(&batch) < next) {
        records = slice_of(records.p + batch.bytes.n, records.n - batch.bytes.n);
        *first = wire_batch_last_offset(&batch) + 1;
    }
    return records;
}

void restore_append_batch(struct broker *b, const struct produce_part *part,
                          const struct wire_batch *batch)
{
    struct partition *p = part->partition;
    struct buf *own = erase_from_imported(b, p, batch);
    struct wire_batch stored = *batch;
    if (own)
        (void)wire_batch_parse(buf_bytes(own), &stored, NULL);
    struct store_batch in = {
        .buf = own ? own : part->append->buf,
        .bytes = stored.bytes,
        .records_n = wire_batch_offsets(batch),
        .max_timestamp_ms = stored.max_timestamp,
        .producer_id = batch->producer_id,
        .producer_epoch = batch->producer_epoch,
        .base_sequence = -1,
        .is_copy = true,
    };
    if (batch->base_offset < plog_end_offset(p->log)) { /* starts_within_batch */
        wire_batch_set_leader_epoch(in.buf->data + (in.bytes.p - in.buf->data), p->leader_epoch);
        int code = store_append_replica(b->store, p->log, in.buf, in.bytes, b->now_ms, NULL);
        ASSERT(code == 0);
    } else {
        int64_t at = store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
        ASSERT(at == batch->base_offset);
    }
    buf_unref(own);
    rebuild_replicated(b, p, batch, false);
    p->topic->counters.batches_in++;
    p->topic->counters.records_in += (uint64_t)batch->records_count;
    p->topic->counters.bytes_in += batch->bytes.n;
}

static void append_run(struct broker *b, struct produce_part *part)
{
    struct slice left = part->batch.bytes;
    while (left.n > 0) {
        struct wire_batch batch;
        int code = wire_batch_parse(left, &batch, NULL);
        ASSERT(code == 0); /* check_run has parsed it */
        restore_append_batch(b, part, &batch);
        left = slice_of(left.p + batch.bytes.n, left.n - batch.bytes.n);
    }
}

static void refuse_place(struct broker *b, struct produce_part *part, int64_t first, int64_t next)
{
    char why[160];
    snprintf(why, sizeof why,
             "the backup continues at offset %lld but this partition at %lld: something else has "
             "been written to it",
             (long long)first, (long long)next);
    produce_refuse(b, part, WIRE_E_OFFSET_OUT_OF_RANGE, why);
}

/* Deleting records can leave the start within a batch. An empty log takes that batch whole, as a
 * follower's does. */
static bool starts_within_batch(const struct partition *p, int64_t first)
{
    int64_t next = plog_end_offset(p->log);
    struct plog_span oldest;
    if (first >= next || next > INT64_MAX - INT32_MAX || partition_start(p) != next)
        return false;
    return plog_span_at(p->log, 0, &oldest) && oldest.first == next && oldest.size_bytes == 0;
}

/* Can a run that begins at this offset be appended, without a gap or an overlap? */
static bool continues_log(const struct partition *p, int64_t first)
{
    int64_t next = plog_end_offset(p->log);
    if (first == next || starts_within_batch(p, first))
        return true;
    return next == 0 && plog_start_wanted(p->log) == 0; /* an unused log can begin anywhere */
}

/* The response waits until all in-sync replicas have the offsets [first, end). */
static void await_replicas(struct broker *b, struct produce_part *part, int64_t first, int64_t end)
{
    ASSERT(end <= plog_end_offset(part->partition->log));
    part->base_offset = first;
    part->needed_offset = end;
    produce_wait(b, part);
}

bool restore_decide(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    struct slice records = part->batch.bytes;
    struct err why = {0};
    int64_t first, end;
    if (part->acks != -1) {
        produce_refuse(b, part, WIRE_E_INVALID_REQUIRED_ACKS, "a restore needs acks=all");
        return true;
    }
    if (!check_run(records, &first, &end, &why)) {
        produce_refuse(b, part, WIRE_E_INVALID_RECORD, why.msg);
        return true;
    }
    if (!remove_tail(b, part, first))
        return true;
    int64_t next = plog_end_offset(p->log);
    if (end > next)
        records = part->batch.bytes = skip_stored(records, next, &first);
    size_t size_bytes = erase_imported_bytes(b, p, records);
    if (size_bytes > store_room_max(b->store)) {
        produce_refuse(b, part, WIRE_E_MESSAGE_TOO_LARGE, "too large for one journal write");
        return true;
    }

    /* A retry after a lost response. The batches are stored, but may not be replicated yet. */
    if (end <= next) {
        await_replicas(b, part, first, end);
        return true;
    }
    if (!continues_log(p, first)) {
        refuse_place(b, part, first, next);
        return true;
    }

    /* The remaining obstacles are temporary. They are checked last, so that the command does not
     * repeat a request that can never succeed. */
    if (!lease_holds(b, p) || !replica_leader_accepts(p->lead) || store_is_full(b->store)) {
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                       "too few replicas are in sync, or the disk is full; try again");
        return true;
    }
    if (store_room(b->store) < size_bytes)
        return false;
    if (tier_space_holds_import(b, p)) {
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, WIRE_APPEND_AWAITS_UPLOADS);
        return true;
    }

    if (first > next)
        begin_at(b, p, first);
    plog_add_arrivals(b->store, p->log, part->append->link.arrivals);
    append_run(b, part);
    await_replicas(b, part, first, end);
    return true;
}
