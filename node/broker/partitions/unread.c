#include "broker/partitions/unread.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/transactions/stable.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/redrive/resolved.h"
#include "log/tail.h"

enum {
    BATCHES_MAX = 10000,     /* skipped in one search */
    TIERED_RANGES_MAX = 8,   /* read in one search */
    NEAR_END_OFFSETS = 1000, /* not counting erased ones */
};

enum holds { HOLDS_NONE, HOLDS_RECORD, HOLDS_UNKNOWN };

/* Judging by the header alone, does the batch have a record at `from` or later? */
static enum holds header_holds(const struct partition *p, const struct wire_batch *batch,
                               int64_t base_offset, int64_t from)
{
    if (batch->records_count == 0 || batch->attributes & WIRE_BATCH_CONTROL ||
        (batch->attributes & WIRE_BATCH_TRANSACTIONAL &&
         partition_is_aborted(p, batch->producer_id, base_offset)))
        return HOLDS_NONE;
    return from <= base_offset || wire_batch_offsets(batch) == batch->records_count ? HOLDS_RECORD
                                                                                    : HOLDS_UNKNOWN;
}

static bool records_reach(struct slice bytes, int64_t from)
{
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_cursor c;
    bool found = !admit_cursor_open(&c, scratch, 0, bytes);
    while (!found && wire_record_next(&c.it, &c.record, NULL) == 1)
        found = wire_record_offset(&c.batch, &c.record) >= from;
    admit_scratch_free(scratch);
    return found;
}

/* Fast path for the usual case, which avoids reading and verifying a whole batch. */
static bool is_record_at(const struct broker *b, struct partition *p, int64_t offset)
{
    struct plog_range range;
    struct wire_batch batch;
    uint8_t h[WIRE_BATCH_HEADER_BYTES];
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) || range.size_bytes == 0 ||
        !store_range_read(b->store, &range, range.position, h, sizeof h))
        return false;
    be32_put(h + 8, WIRE_BATCH_HEADER_BYTES - WIRE_BATCH_PREFIX_BYTES); /* parse the header only */
    return !wire_batch_parse(slice_of(h, sizeof h), &batch, NULL) && batch.base_offset <= offset &&
           header_holds(p, &batch, batch.base_offset, offset) == HOLDS_RECORD;
}

struct search {
    const struct partition *p;
    int64_t at, end; /* there is no record before `at` */
    uint32_t passed;
    bool found;
    struct slice aborted; /* of the tiered object that is being searched */
};

static bool search_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct search *s = arg;
    struct wire_batch batch = {0};
    s->at = base_offset > s->at ? base_offset : s->at;
    s->at = min_i64(view_resolved_skip(s->p->topic->view, s->p->index, s->at), s->end);
    if (s->at >= s->end)
        return false;
    bool is_parsed = wire_batch_parse(bytes, &batch, NULL) == 0;
    if (is_parsed && s->at >= base_offset + wire_batch_offsets(&batch))
        return ++s->passed < BATCHES_MAX;
    enum holds holds = is_parsed ? header_holds(s->p, &batch, base_offset, s->at) : HOLDS_RECORD;
    if (holds != HOLDS_NONE && batch.attributes & WIRE_BATCH_TRANSACTIONAL &&
        tier_aborted_has(s->aborted, batch.producer_id, base_offset))
        holds = HOLDS_NONE;
    s->found = holds == HOLDS_RECORD || (holds == HOLDS_UNKNOWN && records_reach(bytes, s->at));
    if (!s->found)
        s->at = base_offset + wire_batch_offsets(&batch);
    return !s->found && ++s->passed < BATCHES_MAX;
}

static bool is_in_gap(const struct partition *p, int64_t offset)
{
    return partition_has_version(p, p->gap.version) && p->gap.from <= offset && offset < p->gap.to;
}

bool unread_is_known_empty(const struct partition *p, int64_t from, int64_t end)
{
    return is_in_gap(p, from) && p->gap.to >= end;
}

struct unread unread_first(const struct broker *b, struct partition *p, int64_t from, int64_t end)
{
    from = view_resolved_skip(p->topic->view, p->index, from);
    bool resumes = is_in_gap(p, from);
    struct search s = {.p = p, .at = resumes ? p->gap.to : from, .end = end};
    if (s.at >= end)
        return (struct unread){end, true};
    if (is_record_at(b, p, s.at) || plog_scan(b->store, p->log, s.at, search_batch, &s, NULL) ||
        s.found)
        return (struct unread){s.at, s.at < partition_stable_offset(p)};
    /* All groups that are caught up are in the same gap, so only one gap is cached. */
    s.at = s.passed < BATCHES_MAX || s.at > end ? end : s.at;
    p->gap = (struct partition_gap){resumes ? p->gap.from : from, s.at, partition_version(p)};
    return (struct unread){s.at, s.at == end};
}

/* Resolved records count as erased ones. */
static int64_t erased_offsets(const struct partition *p, int64_t from, int64_t end)
{
    const struct view_topic *t = p->topic->view;
    const struct partition_erasures *e = view_erased(t, p->index);
    int64_t n = view_resolved_count(t, p->index, from, end);
    if (n == 0)
        return erasures_count(e, from, end);

    /* An erased record may be resolved too. */
    int64_t counted_end = from;
    for (size_t i = e ? erasures_find(e, from) : 0; e && i < e->range_n; i++) {
        int64_t first = max_i64(e->range[i].first, counted_end);
        counted_end = max_i64(first, min_i64(e->range[i].last + 1, end));
        n += counted_end - first - view_resolved_count(t, p->index, first, counted_end);
    }
    return n;
}

static bool is_near_end(const struct partition *p, int64_t from, int64_t end)
{
    return end - from - erased_offsets(p, from, end) <= NEAR_END_OFFSETS;
}

bool unread_may_be_erased(const struct partition *p, int64_t from, int64_t end)
{
    return erased_offsets(p, from, end) > 0 && is_near_end(p, from, end);
}

/* Searches one range. False: it is not available yet. */
static bool search_tiered(struct broker *b, struct partition *p, struct search *s)
{
    struct tier_reading reading = {.offset = s->at, .limit = INT64_MAX, .max_bytes = UINT64_MAX};
    struct tier_range range;
    struct log_batch batch;
    struct slice bytes;
    if (tier_read(b, p, reading, &range) != TIER_FOUND)
        return false;
    s->aborted = range.aborted;
    for (bool more = true; more && tier_batch_take(&range.batches.bytes, &bytes, &batch);)
        more = search_batch(s, batch.base_offset, bytes);
    return true;
}

struct unread unread_first_tiered(struct broker *b, struct partition *p, int64_t from, int64_t end)
{
    bool resumes = is_in_gap(p, from);
    struct search s = {.p = p, .at = resumes ? p->gap.to : from, .end = end};
    if (!is_near_end(p, s.at, end))
        return (struct unread){s.at, true};
    for (int i = 0; i < TIERED_RANGES_MAX && !s.found && s.at < end && tier_serves(p, s.at); i++)
        if (!search_tiered(b, p, &s))
            break;
    if (s.found)
        return (struct unread){s.at, true};
    s.at = min_i64(s.at, end);
    if (s.at > from)
        p->gap = (struct partition_gap){resumes ? p->gap.from : from, s.at, partition_version(p)};
    return s.at < end && tier_serves(p, s.at) ? (struct unread){s.at, false}
                                              : unread_first(b, p, from, end);
}

/* Offsets can be used again after an erasure, so only the log shows whether any record is left. */
int64_t unread_count(const struct broker *b, struct partition *p, int64_t from, int64_t end)
{
    if (p->outcomes || erased_offsets(p, from, end) > 0)
        from = unread_first(b, p, from, end).offset;
    return from < end ? max_i64(end - from - erased_offsets(p, from, end), 1) : 0;
}
