#include "broker/partitions/fetch_read.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/visible.h"

#include "base/log.h"
#include "log/clean.h"
#include "log/tail.h"

int64_t fetch_limit(const struct broker *b, const struct fetch_part *part)
{
    const struct fetch_work *work = part->work;
    struct partition *p = part->partition;
    return work->follower >= 0 ? plog_written_offset(p->log)
                               : visible_offset(b, work->audience, p, work->committed);
}

static void fetch_find_local(struct broker *b, struct fetch_part *part, int64_t limit, uint64_t max)
{
    struct partition *p = part->partition;
    const struct fetch_work *work = part->work;
    struct err err = {0};
    if (repair_blocks(p, part->from)) {
        fetch_unreadable(b, part);
        return;
    }
    int code = work->follower >= 0
                   ? plog_read_written(b->store, p->log, part->from, max, &part->range, &err)
                   : plog_read(b->store, p->log, part->from, max, limit, &part->range, &err);
    if (code == ERR_INVALID) {
        part->error = WIRE_E_OFFSET_OUT_OF_RANGE;
    } else if (code) {
        log_event(LOG_ERROR, "broker", "read failed", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_I("offset", part->from), LOG_T("why", err.msg));
        fetch_unreadable(b, part);
    }
    if (work->searches >= BROKER_FETCH_SEARCHES && part->from > part->offset)
        part->range.verified = false; /* resume the search after the reader thread's turn */
}

/* Finds the range that starts at part->from. */
static void fetch_find(struct broker *b, struct fetch_part *part, int64_t limit)
{
    uint64_t max = part->room;
    if (part->from > part->offset && max < BROKER_FETCH_SEARCH_BYTES)
        max = BROKER_FETCH_SEARCH_BYTES; /* fetch_sift still enforces part->room */
    part->tiered = NULL;
    if (part->work->follower < 0 && tier_serves(part->partition, part->from))
        fetch_find_tiered(b, part, limit, max);
    else
        fetch_find_local(b, part, limit, max);
    if (part->error || (part->range.first_batch_bytes > part->room && !part->is_first))
        part->range.size_bytes = 0;
    part->reaches_limit = part->range.next_offset >= limit;
    part->is_sifted = false;
    part->sifted.pieces_n = 0;
}

/* A standby or a restore truncates a leader's log within its epoch. */
static void forget_truncated(struct fetch_part *part)
{
    if (!part->partition || part->generation == plog_generation(part->partition->log))
        return;
    part->generation = plog_generation(part->partition->log);
    part->from = part->offset;
    part->tiered = NULL;
    part->range.size_bytes = 0;
}

void fetch_look(struct broker *b, struct fetch_part *part, uint64_t room, bool first)
{
    struct partition *p = part->partition;
    const struct fetch_work *work = part->work;
    int64_t limit = fetch_limit(b, part);
    uint64_t max = part->max_bytes < 0 ? 0 : (uint64_t)part->max_bytes;
    int64_t start = work->follower < 0 ? partition_start(p) : plog_start_offset(p->log);
    forget_truncated(part);
    part->range = (struct plog_range){0};
    part->tiered = NULL;
    part->seen_bytes = limit == plog_end_offset(p->log) ? plog_size_bytes(p->log) : UINT64_MAX;
    part->room = max < room ? max : room;
    part->is_first = first;
    /* A consumer that stays connected across a reset of writ dev continues at the start. Its
     * auto.offset.reset could skip the next test's records, or fail. */
    if (part->offset >= 0 && part->offset < start && start <= p->emptied_offset && work->hides_gaps)
        part->offset = part->from = start;
    /* The offset is below a log start that may not be reported to consumers yet, so wait. */
    if (part->offset < start && work->follower < 0 && (!p->lead || start_for_clients(p) < 0)) {
        part->from = part->offset;
        return;
    }
    if (part->offset < start || part->offset > plog_end_offset(p->log)) {
        part->error = WIRE_E_OFFSET_OUT_OF_RANGE;
        return;
    }
    if (part->offset >= plog_start_offset(p->log))
        plog_note_reader(b->store, p->log, work->reader, part->offset);
    do {
        fetch_pass_known_gap(part, limit);
        /* Nothing is visible here yet, so wait. The reader may be ahead of the limit, because a
         * new leader's high watermark lags. */
        if (part->from >= limit) {
            if (work->follower >= 0)
                part->tiered = plog_read_unwritten(p->log, part->from, part->room, &part->range);
            return;
        }
        fetch_find(b, part, limit);
    } while (fetch_sift(b, part, limit));
}

/* The check of the next range overlaps with the client's work on this one. */
static void fetch_check_ahead(struct broker *b, const struct fetch_part *part)
{
    if (part->range.verified && pool_check_suits(b, &part->range))
        pool_check_start(
            b, range_check_ahead(part->partition->log, &part->range, part->was_in_pool), NULL);
}

void fetch_verify(struct broker *b, struct fetch_part *part)
{
    struct partition *p = part->partition;
    struct err err = {0};
    forget_truncated(part);
    if (part->tiered && part->is_in_job)
        return;         /* the job has a copy */
    if (part->tiered) { /* the cache may have dropped it while other parts were being read */
        part->tiered = NULL;
        part->range.size_bytes = 0;
        if (p && !part->error && tier_serves(p, part->from) && part->from < fetch_limit(b, part))
            fetch_find(b, part, fetch_limit(b, part));
        return;
    }
    if (p && plog_range_is_replaced(p->log, &part->range))
        part->range.size_bytes = 0; /* compacted meanwhile; the client will retry */
    if (p && part->from < plog_start_offset(p->log))
        part->range.size_bytes = 0; /* its file may be gone, although the range is verified */
    if (!p || part->error || part->range.size_bytes == 0)
        return;
    if (!fetch_role_serves(part) || p->leader_epoch != part->read_epoch) {
        /* The log may have been truncated since the read, so the data is no longer valid. */
        part->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        part->range.size_bytes = 0;
        return;
    }
    if (store_range_is_verified(b->store, &part->range))
        return;
    if (part->was_in_pool && plog_range_refresh(p->log, &part->range)) {
        fetch_check_ahead(b, part);
        return;
    }
    if (plog_verify(b->store, p->log, &part->range, &err) == 0) {
        part->range.verified = true;
        return;
    }
    if (part->offset < plog_start_offset(p->log)) {
        part->range.size_bytes = 0; /* removed by retention; the client will retry */
        return;
    }
    b->metrics.corrupt_ranges++;
    log_event(LOG_ERROR, "broker", "damaged records are not served", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("offset", part->from), LOG_T("why", err.msg));
    fetch_unreadable(b, part);
}

bool fetch_read_first(struct broker *b, struct fetch_work *work)
{
    uint64_t budget = BROKER_VERIFY_AT_ONCE_BYTES;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct fetch_part *part = &work->part[i];
        if (part->range.size_bytes == 0 || part->tiered)
            continue;
        part->read_epoch =
            part->partition->leader_epoch; /* its verification may expire meanwhile */
        if (fetch_ask_check(b, part, false)) {
            work->reads++;
            continue;
        }
        if (pool_check_suits(b, &part->range)) {
            fetch_check_ahead(b, part);
        } else if (part->range.size_bytes <= budget) {
            budget -= part->range.verified ? 0 : part->range.size_bytes;
            plog_verify_cached(b->store, part->partition->log, &part->range);
        }
        /* A range with gaps is sifted when the read completes, even if it is cached. Other
         * requests are thus served during the search through a long gap. */
        if (part->range.verified && !fetch_needs_sifting(part))
            continue;
        fetch_ask_read(b, part);
        work->reads++;
    }
    work->reading = work->reads > 0;
    return work->reading;
}
