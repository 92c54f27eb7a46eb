#include "harness/table_plant.h"
#include "harness/erasing.h"

#include "broker/partitions/cleaner.h"
#include "log/clean.h"

static bool planted(enum table_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(bool, cleaner_has_missed, struct broker *b, struct partition *p, int64_t leader_purged)
{
    return __real_cleaner_has_missed(b, p, leader_purged) && !planted(PLANT_TOMBSTONE_MISSED);
}

WRAPPED(struct clean_need, plog_clean_need, const struct plog *p, const struct clean_rules *rules,
        int64_t now_ms)
{
    struct clean_rules other = *rules;
    if (planted(PLANT_ABOVE_WATERMARK))
        other.below = INT64_MAX;
    if (planted(PLANT_OPEN_REPLACES))
        other.below = plog_high_watermark(p);
    return __real_plog_clean_need(p, &other, now_ms);
}

WRAPPED(struct clean_round *, plog_clean_begin, struct plog *p, const struct clean_rules *rules,
        const struct clean_need *need, const struct clean_means *means, int64_t now_ms)
{
    struct clean_rules other = *rules;
    if (planted(PLANT_TOMBSTONE_EARLY))
        other.delete_retention_ms = 0;
    return __real_plog_clean_begin(p, &other, need, means, now_ms);
}

WRAPPED(void, clean_round_producer, struct clean_round *r, int64_t producer_id,
        int64_t oldest_offset)
{
    if (!planted(PLANT_LAST_BATCH_GOES))
        __real_clean_round_producer(r, producer_id, oldest_offset);
}

WRAPPED(void, clean_round_aborted, struct clean_round *r, int64_t producer_id, int64_t first,
        int64_t last)
{
    if (!planted(PLANT_ABORTED_REPLACES))
        __real_clean_round_aborted(r, producer_id, first, last);
}

WRAPPED(int64_t, cleaner_segment_ms, const struct broker *b, const struct view_topic *t)
{
    return planted(PLANT_QUIET_SEGMENT_STAYS) ? 0 : __real_cleaner_segment_ms(b, t);
}

WRAPPED(bool, wire_batch_rest, const struct wire_batch *b, int64_t offset, size_t max_bytes,
        uint8_t out[WIRE_BATCH_HEADER_BYTES])
{
    return !planted(PLANT_GROWN_BATCH_REFUSED) && __real_wire_batch_rest(b, offset, max_bytes, out);
}

WRAPPED(void, plog_set_purged_offset, struct store *s, struct plog *p, int64_t offset)
{
    if (!planted(PLANT_COPY_NEVER_ENDS) && !cluster_planted((enum plant)PLANT_ERASE_PURGED_STAYS))
        __real_plog_set_purged_offset(s, p, offset);
}
