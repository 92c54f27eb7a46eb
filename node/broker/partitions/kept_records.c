#include "broker/partitions/kept_records.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/kept_records.h"

/* ---- how far the group has committed ---- */

static void committed_take(struct broker *b, const uint8_t *entry)
{
    int32_t index = (int32_t)be32_get(entry + 16), leader_epoch = (int32_t)be32_get(entry + 20);
    int64_t offset = (int64_t)be64_get(entry + 24);
    uint8_t reader = entry[32];
    int16_t error;
    struct partition *p = partition_find(b, topic_by_id(b, entry), index, &error);

    /* A coordinator with another epoch may not know of a change of the partition's history. */
    if (!p || leader_epoch != p->leader_epoch || reader >= RETRY_READERS)
        return;

    /* A tool can commit any offset, but nobody has processed records that do not exist. */
    if (offset > plog_end_offset(p->log))
        return;
    p->kept.committed[reader] = (struct partition_committed){
        .offset = offset, .heard_ms = b->now_ms, .version = partition_version(p)};
}

void kept_records_serve_committed(struct broker *b, struct peer_incoming *in)
{
    for (size_t at = 0; b->view && at + COMMITTED_ENTRY_BYTES <= in->payload.n;
         at += COMMITTED_ENTRY_BYTES)
        committed_take(b, in->payload.p + at);
    peer_reply(b, in, 0, SLICE_NULL);
}

/* The highest offset that this leader has heard of since that time, from `first_reader` and those
 * after it; 0: none. */
static int64_t committed_since(const struct partition *p, enum retry_reader first_reader,
                               int64_t since_ms)
{
    int64_t offset = 0;
    for (int reader = (int)first_reader; reader < RETRY_READERS; reader++) {
        const struct partition_committed *c = &p->kept.committed[reader];
        if (c->heard_ms >= since_ms && partition_has_version(p, c->version))
            offset = max_i64(offset, c->offset);
    }
    return offset;
}

int64_t kept_records_committed_for_group(const struct broker *b, const struct partition *p)
{
    return committed_since(p, RETRY_READER_SPRING, b->now_ms - COMMITTED_VALID_MS);
}

/* ---- retention ---- */

int64_t kept_records_limit_start(const struct broker *b, const struct partition *p, int64_t offset)
{
    const struct view_topic *t = p->topic->view;
    int64_t limit_ms = p->topic->longest_retention_ms;
    ASSERT(p->lead);
    int64_t in_force_ms = view_retention_in_force_ms(b->view, t, limit_ms, b->time_ms);
    if (in_force_ms != limit_ms)
        return min_i64(offset,
                       plog_retention_within(p->log, in_force_ms, t->retention_bytes, b->now_ms));
    if (!view_is_ladder(t) || limit_ms == t->retention_ms)
        return offset;

    /* Only a recent offset counts, because the group may have been reset or deleted since. Without
     * one, as while its coordinator is unavailable, every record is kept. */
    int64_t first_kept = committed_since(p, RETRY_READER_GROUP, b->now_ms - COMMITTED_VALID_MS);

    /* The limit applies to kept records too. It is longer than the usual retention. */
    ASSERT(limit_ms < 0 || limit_ms > t->retention_ms);
    int64_t overdue = plog_retention_within(p->log, limit_ms, -1, b->now_ms);
    return min_i64(offset, max_i64(first_kept, overdue));
}

/* ---- estimates ---- */

int64_t kept_records_estimate_first(const struct broker *b, const struct partition *p)
{
    ASSERT(view_keeps_records(p->topic->view));
    int64_t first = committed_since(p, RETRY_READER_GROUP, INT64_MIN);

    /* Most records of a retry topic have been processed. A new leader that has not heard so yet
     * would otherwise raise alarms and reject records. A coordinator of release 0.7.0 never says
     * so. */
    if (first == 0 && view_is_rung(p->topic->view)) {
        if (!p->lead || b->view->level < VIEW_LEVEL_EIGHTH)
            first = p->high_watermark;
        else if (b->now_ms - p->led_since_ms < COMMITTED_VALID_MS)
            first = replica_leader_epoch_start(p->lead);
    }
    return max_i64(min_i64(first, p->high_watermark), plog_start_offset(p->log));
}

int64_t kept_records_size_bytes(const struct broker *b, struct partition *p)
{
    int64_t first = kept_records_estimate_first(b, p);
    if (first >= plog_end_offset(p->log))
        return 0;
    plog_place_find(b->store, p->log, first, &p->kept.place);
    return (int64_t)plog_bytes_from(p->log, &p->kept.place);
}
