#include "broker/partitions/record_time.h"
#include "broker/partitions/transactions/stable.h"

struct time_search {
    struct broker *b;
    struct partition *p;
    int64_t from, end, ms, budget_bytes;
    struct partition_time found;
};

static bool is_void(const struct time_search *s, const struct wire_batch *batch)
{
    struct tier_place place;
    int64_t last = wire_batch_last_offset(batch);
    if (batch->attributes & WIRE_BATCH_CONTROL)
        return true;
    if (!(batch->attributes & WIRE_BATCH_TRANSACTIONAL))
        return false;
    if (!tier_serves(s->p, last))
        return partition_is_aborted(s->p, batch->producer_id, last);
    return tier_read_footer(s->b, s->p, last, &place) == TIER_FOUND &&
           tier_aborted_has(tier_block_section(&place.footer, TIER_SECTION_ABORTED),
                            batch->producer_id, last);
}

/* A header may understate the largest time of its records, so it is not consulted. */
static bool look_at_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct time_search *s = arg;
    struct wire_batch batch;
    struct partition_time found;
    (void)base_offset;
    s->budget_bytes -= (int64_t)bytes.n;
    bool is_parsed = wire_batch_parse(bytes, &batch, NULL) == 0;
    if (is_parsed && !is_void(s, &batch) &&
        log_batch_find_time(bytes, s->from, s->ms, &found.offset, &found.timestamp_ms))
        s->found = found;
    return s->found.offset < 0 && s->budget_bytes > 0 &&
           (!is_parsed || wire_batch_last_offset(&batch) + 1 < s->end);
}

enum tier_result record_time_find(struct broker *b, struct partition *p, int64_t ms,
                                  int64_t *budget_bytes, struct partition_time *at)
{
    struct time_search s = {b, p, at->offset, INT64_MAX, ms, *budget_bytes, {-1, -1}};
    enum tier_result result =
        tier_serves(p, at->offset) ? tier_find_records(b, p, ms, &at->offset, &s.end) : TIER_FOUND;
    if (result == TIER_FOUND)
        result = partition_scan(b, p, &at->offset, look_at_batch, &s);
    *budget_bytes = s.budget_bytes;
    at->timestamp_ms = -1;
    if (result == TIER_FAILED && !tier_serves(p, at->offset))
        return TIER_FOUND;
    if (result != TIER_FOUND)
        return result;
    if (s.found.offset < 0 && at->offset < plog_stable_offset(p->log))
        return TIER_WAIT;
    *at = s.found;
    return TIER_FOUND;
}
